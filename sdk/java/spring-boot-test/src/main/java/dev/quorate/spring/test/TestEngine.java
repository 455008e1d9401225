package dev.quorate.spring.test;

import dev.quorate.client.Api;
import dev.quorate.client.JobHandler;
import dev.quorate.client.Quorate;
import dev.quorate.client.Worker;
import dev.quorate.junit.DevServer;
import dev.quorate.junit.InstanceAssert;
import dev.quorate.spring.QuorateRuntime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** The server of a {@link QuorateBootTest}: its clock, and assertions about its instances. */
public final class TestEngine {
    private static final Log LOG = LogFactory.getLog(TestEngine.class);
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration PAUSE = Duration.ofMillis(5);
    private static final int STOPS_MAX = 10_000;

    private final DevServer server;
    private final Supplier<QuorateRuntime> runtime;

    TestEngine(DevServer server, Supplier<QuorateRuntime> runtime) {
        this.server = server;
        this.runtime = runtime;
    }

    /** The server's address. */
    public String address() {
        return server.address();
    }

    /** The server's time. Between moves it runs like any clock. */
    public Instant now() {
        return server.now();
    }

    /** Moves the clock on. It {@link #settle settles} before, at each due time on the way, and at the end. */
    public Instant advance(Duration by) {
        if (by.isNegative()) {
            throw new IllegalArgumentException("the clock can't go back by " + by.negated());
        }
        return timed(() -> moveTo(settle().plus(by)));
    }

    /** Does the same up to a time. */
    public Instant advanceTo(Instant time) {
        if (time.isBefore(now())) {
            throw new IllegalArgumentException("the clock can't go back to " + time);
        }
        return timed(() -> {
            settle();
            return moveTo(time);
        });
    }

    private static Instant timed(Supplier<Instant> move) {
        long start = System.nanoTime();
        Instant now = move.get();
        LOG.info("The clock reached " + now + " in " + Duration.ofNanos(System.nanoTime() - start).toMillis() + " ms");
        return now;
    }

    private Instant moveTo(Instant end) {
        for (int stops = 0; stops < STOPS_MAX; stops++) {
            Api.Clock clock = server.client().getClock().send();
            if (!clock.now().isBefore(end)) {
                return clock.now();
            }
            Instant next = clock.nextDue() != null && clock.nextDue().isBefore(end) ? clock.nextDue() : end;
            server.advance(next.isAfter(clock.now()) ? Duration.between(clock.now(), next) : Duration.ZERO);
            settle();
        }
        throw new AssertionError("more than " + STOPS_MAX + " times are due before " + end);
    }

    /**
     * Waits until all that is due has happened: timers, and the application's handlers, workers, delegates and
     * readers of the feed. Returns the server's time.
     */
    public Instant settle() {
        Quorate client = server.client();
        long end = System.nanoTime() + PATIENCE.toNanos();
        while (true) {
            // Each part can give work to another, so only a round in which the log has not grown counts.
            var before = client.listJobs().send().positions();
            List<String> open = openWork(client);
            if (open.isEmpty()) {
                Instant now = server.settle();
                runtime.get().catchUp();
                if (before.equals(client.listJobs().send().positions())) {
                    return now;
                }
            }
            if (System.nanoTime() - end > 0) {
                throw new AssertionError("the application does not come to rest: " + open);
            }
            LockSupport.parkNanos(PAUSE.toNanos());
        }
    }

    private List<String> openWork(Quorate client) {
        List<String> open = new ArrayList<>();
        for (Api.JobItem it : client.listJobs()) {
            if (it.state().matches("offered|unserved|leased") && runtime.get().serves(it.jobType())) {
                open.add(it.jobType() + " of instance " + it.instanceKey() + " is " + it.state());
            }
        }
        for (Api.Dispatch it : client.listDispatches()) {
            if (it.state().matches("calling|leased") && runtime.get().serves(it.receiver())) {
                open.add(it.receiver() + " has not answered " + it.event() + " of instance " + it.instanceKey());
            }
        }
        return open;
    }

    /** Starts a worker in the place of another program's. It ends with the server, and the clock waits for it. */
    public Worker worker(String jobType, JobHandler handler) {
        return server.worker(jobType, handler);
    }

    /** Deploys these files of the class path as somebody else would. They do not count as the application's own. */
    public void deployResources(String... names) {
        server.deployResources(names);
    }

    /** {@link #settle Settles}, and begins assertions about an instance. */
    public InstanceAssert assertThat(String instanceKey) {
        settle();
        return server.assertThat(instanceKey);
    }

    /** The same for the instance of a reply. */
    public InstanceAssert assertThat(Api.CommandReply reply) {
        return assertThat(reply.instanceKey());
    }
}
