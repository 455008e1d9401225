package dev.quorate.spring;

import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;

/**
 * The settings below {@code quorate}. An unknown one stops the start. A time without a unit is in seconds.
 *
 * @param addresses Addresses of the nodes, each with its base path if there is a proxy.
 * @param token Token to sign in with.
 * @param user Person to sign in as, in place of a token.
 * @param password Password of that person.
 * @param tenant Tenant of that person. A token knows its own.
 * @param authority PEM file with the certificates of your own CA.
 * @param callTimeout How long a call may take, with all its repeats.
 * @param models Patterns of the BPMN, DMN and form files to deploy at the start. Empty deploys nothing.
 * @param workers Workers, delegates and readers of the feed.
 * @param handlers The endpoint that the engine calls.
 * @param store The tables in the application's database.
 * @param delegates The Java code of imported files.
 */
@ConfigurationProperties("quorate")
public record QuorateProperties(
        @DefaultValue("http://127.0.0.1:7400") List<String> addresses,
        String token,
        String user,
        String password,
        String tenant,
        Path authority,
        @DefaultValue("10s") @DurationUnit(ChronoUnit.SECONDS) Duration callTimeout,
        @DefaultValue(QuorateProperties.MODELS) List<String> models,
        @DefaultValue Workers workers,
        @DefaultValue Handlers handlers,
        @DefaultValue Store store,
        @DefaultValue Delegates delegates) {
    /** Where models are, unless {@code quorate.models} says otherwise. */
    public static final String MODELS = "classpath*:processes/**";

    /** Leaves the secrets out. */
    @Override
    public String toString() {
        return "Quorate at " + addresses;
    }

    /**
     * The settings below {@code quorate.workers}.
     *
     * @param enabled Whether this copy of the application takes jobs and reads the feed.
     * @param concurrency Most jobs at a time for each worker, and for all delegates together.
     * @param lease How soon a job is offered again if the application dies. It is extended while the job runs.
     * @param grace How long running jobs may take when the application stops.
     */
    public record Workers(
            @DefaultValue("true") boolean enabled,
            @DefaultValue("8") int concurrency,
            @DefaultValue("30s") @DurationUnit(ChronoUnit.SECONDS) Duration lease,
            @DefaultValue("25s") @DurationUnit(ChronoUnit.SECONDS) Duration grace) {}

    /**
     * The settings below {@code quorate.handlers}.
     *
     * @param path Path at which the application takes the engine's calls.
     * @param secret Secret of the endpoint. Signed calls need no login and no CSRF token.
     * @param formerSecret A second secret that is accepted while the nodes change to the first.
     * @param unsigned Whether to take calls without a secret. Only the application's own filters guard them then.
     */
    public record Handlers(
            @DefaultValue("/quorate/events") String path,
            String secret,
            String formerSecret,
            @DefaultValue("false") boolean unsigned) {
        /** Leaves the secrets out. */
        @Override
        public String toString() {
            return path;
        }
    }

    /**
     * The settings below {@code quorate.store}.
     *
     * @param createTables Whether to create missing tables. Their DDL is in the jar, in dev/quorate/spring.
     * @param keep Days to keep answers; for ever if not set. A call that is repeated later acts again.
     * @param scope Keeps the records of several clusters or applications apart in one database. Change it when a
     *     cluster begins anew, because keys and positions then come again.
     */
    public record Store(
            @DefaultValue("true") boolean createTables,
            @DurationUnit(ChronoUnit.DAYS) Duration keep,
            @DefaultValue("") String scope) {}

    /**
     * The settings below {@code quorate.delegates}.
     *
     * @param enabled Whether to serve the jobs that classes, delegates, listeners and bean calls become.
     * @param beans Beans whose public methods any deployed model may call, not only those on the class path.
     * @param ignore Job types that another program serves.
     * @param locals Local variables that may be kept as variables of the process. Code that sets others fails.
     * @param variableTypes The class that delegates expect for a variable, by its name.
     * @param searchEvery How often to look for jobs of models that are not on the class path.
     */
    public record Delegates(
            @DefaultValue("true") boolean enabled,
            @DefaultValue Set<String> beans,
            @DefaultValue Set<String> ignore,
            @DefaultValue Set<String> locals,
            @DefaultValue Map<String, Class<?>> variableTypes,
            @DefaultValue("2s") @DurationUnit(ChronoUnit.SECONDS) Duration searchEvery) {}
}
