package dev.quorate.junit;

import dev.quorate.client.Api;
import dev.quorate.client.JobHandler;
import dev.quorate.client.Json;
import dev.quorate.client.Quorate;
import dev.quorate.client.Worker;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A {@code quorate dev} of its own for tests, on a free port and with a clock that they move. The program is the one
 * in {@code QUORATE_BIN}, or else {@code quorate} on the {@code PATH}.
 */
public final class DevServer implements AutoCloseable {
    private static final Pattern ADDRESS = Pattern.compile("(?m)^REST +(\\S+)/v1\\s");
    /** Generous, because the machines that run tests are busy. */
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Set<String> UNDONE = Set.of("offered", "unserved", "leased");
    private static final int STOPS_MAX = 10_000;

    private final Program program;
    private final String address;
    private final Quorate client;
    private final Set<String> awaited = ConcurrentHashMap.newKeySet();
    private final List<Worker> workers = new CopyOnWriteArrayList<>();

    private DevServer(Program program) {
        this.program = program;
        address = program.await(ADDRESS);
        client = Quorate.builder().addresses(address).callTimeout(PATIENCE).attemptTimeout(PATIENCE).build();
    }

    /** Starts a server without endpoints. */
    public static DevServer start() {
        return builder().start();
    }

    /** Begins a server with endpoints or other settings. */
    public static Builder builder() {
        return new Builder();
    }

    /** Its address, such as {@code http://127.0.0.1:41234}. */
    public String address() {
        return address;
    }

    /** A client of it. */
    public Quorate client() {
        return client;
    }

    /** Deploys these files of the class path together. */
    public void deployResources(String... names) {
        Map<String, byte[]> files = new LinkedHashMap<>();
        for (String name : names) {
            String path = name.replaceFirst("^/", "");
            try (InputStream file = Thread.currentThread().getContextClassLoader().getResourceAsStream(path)) {
                if (file == null) {
                    throw new IllegalArgumentException(name + " is not on the class path");
                }
                files.put(path, file.readAllBytes());
            } catch (IOException error) {
                throw new UncheckedIOException("can't read " + name, error);
            }
        }
        client.deploy(files);
    }

    /** Starts a worker that ends with the server. The clock waits for its jobs. */
    public Worker worker(String jobType, JobHandler handler) {
        Worker worker = client.worker(jobType).start(handler);
        workers.add(worker);
        return worker;
    }

    /** Lets the clock wait for the jobs of these types, which the application's own workers do. */
    public void awaitWorkers(String... jobTypes) {
        awaited.addAll(List.of(jobTypes));
    }

    /** The server's time. Between moves it runs like any clock. */
    public Instant now() {
        return client.getClock().send().now();
    }

    /** Moves the clock on. Returns its time once all that became due has happened, in order. */
    public Instant advance(Duration by) {
        if (by.isNegative()) {
            throw new IllegalArgumentException("the clock can't go back by " + by.negated());
        }
        Api.AdvanceClockReply clock = settled();
        return moveTo(clock, clock.now().plus(by));
    }

    /** Does the same up to a time. */
    public Instant advanceTo(Instant time) {
        if (time.isBefore(now())) {
            throw new IllegalArgumentException("the clock can't go back to " + time);
        }
        return moveTo(settled(), time);
    }

    /** Waits until all that is due has happened: timers, calls of handlers, and the jobs of known workers. */
    public Instant settle() {
        return settled().now();
    }

    /** Begins assertions about an instance. */
    public InstanceAssert assertThat(String instanceKey) {
        return InstanceAssert.assertThat(client, instanceKey);
    }

    /** Begins assertions about the instance of a reply. */
    public InstanceAssert assertThat(Api.CommandReply reply) {
        return assertThat(reply.instanceKey());
    }

    /** Ends the program and removes its data. */
    @Override
    public void close() {
        try (program) {
            workers.forEach(Worker::stop);
            workers.forEach(it -> it.close(Duration.ofSeconds(5)));
        }
    }

    private Instant moveTo(Api.AdvanceClockReply from, Instant end) {
        Api.AdvanceClockReply clock = from;
        for (int stops = 0; clock.now().isBefore(end); stops++) {
            if (stops == STOPS_MAX) {
                throw new AssertionError("more than " + STOPS_MAX + " times are due before " + end);
            }
            // The server does not know the workers, so each due time is a stop at which they get their turn.
            boolean isStop = !jobTypes().isEmpty() && clock.nextDue() != null && clock.nextDue().isBefore(end);
            Instant next = isStop ? clock.nextDue() : end;
            Instant now = now();
            client.advanceClock().to(next.isAfter(now) ? next.plusNanos(999_999).truncatedTo(ChronoUnit.MILLIS) : null)
                    .send();
            clock = settled();
        }
        return clock.now();
    }

    private Api.AdvanceClockReply settled() {
        long end = System.nanoTime() + PATIENCE.toNanos();
        while (true) {
            List<Api.Position> before = jobTypes().isEmpty() ? List.of() : client.listJobs().send().positions();
            List<String> open = new ArrayList<>(openJobs());
            Api.AdvanceClockReply clock = client.advanceClock().send();
            // A job may have come and gone meanwhile, and left more to do. Then the feed has new facts.
            if (clock.settled() && open.isEmpty() && before.stream().noneMatch(this::hasFactsAfter)) {
                return clock;
            }
            if (System.nanoTime() - end > 0) {
                open.addAll(clock.open());
                throw new AssertionError("not all that is due has happened: " + String.join("; ", open));
            }
            Program.pause();
        }
    }

    private boolean hasFactsAfter(Api.Position position) {
        return !client.readFeed().partition(position.partition()).after(position.index()).send().entries().isEmpty();
    }

    private Set<String> jobTypes() {
        return Stream.concat(awaited.stream(), workers.stream().filter(Worker::isRunning).map(Worker::jobType))
                .collect(Collectors.toSet());
    }

    private List<String> openJobs() {
        Set<String> types = jobTypes();
        return types.isEmpty() ? List.of() : client.listJobs().stream()
                .filter(it -> types.contains(it.jobType()) && UNDONE.contains(it.state()))
                .map(it -> "job " + it.jobType() + " of instance " + it.instanceKey() + " is " + it.state()).toList();
    }

    /** The settings of a server. */
    public static final class Builder {
        private final Map<String, String> files = new HashMap<>();
        private final StringBuilder own = new StringBuilder();
        private final StringBuilder endpoints = new StringBuilder();

        private Builder() {}

        /** An endpoint that models may call. Addresses of this machine are allowed. */
        public Builder endpoint(String name, String url) {
            endpoints.append("[endpoints.%s]\nurl = %s\n".formatted(Json.write(name), Json.write(url)));
            // The default is too short on a busy machine.
            endpoints.append("timeout_ms = 20000\n");
            return this;
        }

        /** The same with a secret that signs its calls. */
        public Builder endpoint(String name, String url, String secret) {
            String file = "secret-" + files.size();
            files.put(file, secret);
            endpoint(name, url).endpoints.append("secret = { file = \"%s\" }\n".formatted(file));
            return this;
        }

        /** More of the file that {@code quorate dev --config} takes. Give paths in it as absolute ones. */
        public Builder config(String toml) {
            own.append(toml).append('\n');
            return this;
        }

        /** Starts the server, and returns when it answers. */
        public DevServer start() {
            boolean hasOutbound = Pattern.compile("(?m)^\\s*\\[?\\s*outbound\\b").matcher(own).find();
            String outbound = hasOutbound ? "" : "[outbound]\nallow_networks = [\"127.0.0.0/8\", \"::1\"]\n";
            Map<String, String> all = new HashMap<>(files);
            all.put("dev.toml", own + outbound + endpoints);
            Program program =
                    new Program(all, "dev", "--empty", "--port", "0", "--data", "data", "--config", "dev.toml");
            try {
                return new DevServer(program);
            } catch (RuntimeException error) {
                program.close();
                throw error;
            }
        }
    }
}
