package dev.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Leases the jobs of one type, gives them to a handler and reports the results. It never holds more jobs than it may
 * work on, and extends the lease of each while the handler runs. Its threads keep the program alive until it is closed.
 */
public final class Worker implements AutoCloseable {
    private static final int MESSAGE_CHARS_MAX = 4000;
    private static final Duration GRACE = Duration.ofSeconds(30);

    private final Quorate quorate;
    private final String jobType;
    private final Duration lease;
    private final Duration pollWait;
    private final Requests.ActivateJobs poll;
    private final JobHandler handler;
    private final Semaphore room;
    private final Thread poller;
    private final ExecutorService threads;
    private final AtomicInteger active = new AtomicInteger();
    private volatile boolean isStopping;
    private volatile QuorateException failure;

    private Worker(Builder settings, JobHandler handler) {
        this.handler = Objects.requireNonNull(handler);
        quorate = settings.quorate;
        jobType = settings.jobType;
        lease = settings.lease;
        pollWait = settings.pollWait;
        poll = quorate.activateJobs(jobType, settings.name).lease(lease).fetch(settings.fetch);
        room = new Semaphore(settings.concurrency);
        ThreadFactory factory = Threads.named("quorate-worker-" + jobType);
        threads = Executors.newCachedThreadPool(factory);
        poller = factory.newThread(this::pollUntilStopped);
    }

    /** The type of its jobs. */
    public String jobType() {
        return jobType;
    }

    /** True until it is told to stop. */
    public boolean isRunning() {
        return !isStopping && poller.isAlive();
    }

    /** The number of jobs that it has and has not yet reported. */
    public int activeJobs() {
        return active.get();
    }

    /** Why the last request for jobs failed. The worker keeps trying. */
    public Optional<QuorateException> failure() {
        return Optional.ofNullable(failure);
    }

    /** Takes no more jobs, and returns at once. */
    public void stop() {
        isStopping = true;
        poller.interrupt();
    }

    /**
     * Takes no more jobs, and waits for those that it has. After this time it interrupts their handlers; these jobs
     * are offered again.
     *
     * @return true if all jobs ended in time
     */
    public boolean close(Duration grace) {
        stop();
        try {
            if (threads.awaitTermination(grace.toNanos(), TimeUnit.NANOSECONDS)) {
                return true;
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        threads.shutdownNow();
        return false;
    }

    /** Does the same with 30 seconds. */
    @Override
    public void close() {
        close(GRACE);
    }

    private void pollUntilStopped() {
        try {
            int failures = 0;
            while (!isStopping) {
                room.acquire();
                try {
                    pollOnce(1 + room.drainPermits());
                    failure = null;
                    failures = 0;
                } catch (RuntimeException error) {
                    if (isStopping) {
                        break;
                    }
                    // A supplier of tokens can throw anything.
                    failure = error instanceof QuorateException it ? it
                            : new OutcomeUnknownException("UNAVAILABLE", error.toString(), null, error);
                    if (failures++ == 0) {
                        warn("can't get jobs, and keeps trying: " + error.getMessage(), null);
                    }
                    Thread.sleep(Threads.pauseMs(failures, error));
                }
            }
        } catch (InterruptedException stopped) {
            isStopping = true;
        } finally {
            threads.shutdown();
        }
    }

    private void pollOnce(int places) {
        int free = places;
        try {
            // Only an answer ends a failure, so a health check should not have to wait for one.
            poll.waitUpTo(failure == null ? pollWait : Duration.ZERO);
            for (Api.Job job : poll.jobsMax(places).send().jobs()) {
                CountDownLatch done = new CountDownLatch(1);
                active.incrementAndGet();
                threads.execute(() -> keepLease(job, done));
                threads.execute(() -> {
                    try {
                        work(job);
                    } finally {
                        done.countDown();
                        active.decrementAndGet();
                        room.release();
                    }
                });
                free--;
            }
        } finally {
            room.release(free);
        }
    }

    private void keepLease(Api.Job job, CountDownLatch done) {
        try {
            while (!done.await(lease.toNanos() / 3, TimeUnit.NANOSECONDS)) {
                try {
                    quorate.updateJob(job.key()).attempt(job.attempt()).lease(lease).send();
                } catch (QuorateException error) {
                    if (error.repair() != Repair.REPEAT) {
                        return;
                    }
                }
            }
        } catch (InterruptedException abandoned) {
            Thread.currentThread().interrupt();
        }
    }

    private void work(Api.Job job) {
        Call<?, ?> result;
        try {
            Variables variables = Variables.of(handler.handle(job));
            result = quorate.completeJob(job.key()).attempt(job.attempt()).variables(variables).view("none");
        } catch (BusinessError error) {
            result = quorate.throwError(job.key(), error.code()).attempt(job.attempt())
                    .message(shortened(error.getMessage())).variables(error.variables()).view("none");
        } catch (Throwable error) {
            warn("job " + job.key() + " failed", error);
            // A job that is cut short by the end of the program has not used up an attempt.
            result = isStopping && error instanceof InterruptedException
                    ? quorate.updateJob(job.key()).attempt(job.attempt()).lease(Duration.ZERO) : failed(job, error);
        }
        // A handler may leave its thread interrupted, which would keep the report from being sent.
        Thread.interrupted();
        RefusedException refusal = report(job, result);
        // Otherwise a result that never fits would be offered again for ever, without an incident.
        if (refusal != null && refusal.repair() == Repair.ASK && !(result instanceof Requests.FailJob)) {
            report(job, failed(job, refusal));
        }
    }

    private Requests.FailJob failed(Api.Job job, Throwable error) {
        String message = error instanceof JobFailure && error.getMessage() != null
                ? error.getMessage() : error.toString();
        Requests.FailJob fail = quorate.failJob(job.key(), shortened(message)).attempt(job.attempt()).view("none");
        if (error instanceof JobFailure wish) {
            fail.backoff(wish.backoff());
            if (wish.attemptsLeft() != null) {
                fail.attemptsLeft(wish.attemptsLeft());
            }
        }
        return fail;
    }

    /** Repeats a report for as long as a lease lasts. Returns its refusal, or null. */
    private RefusedException report(Api.Job job, Call<?, ?> result) {
        long end = System.nanoTime() + lease.toNanos();
        while (true) {
            try {
                result.send();
                return null;
            } catch (RefusedException refusal) {
                warn("the result of job " + job.key() + " was refused: " + refusal.getMessage(), null);
                return refusal;
            } catch (OutcomeUnknownException unknown) {
                if (System.nanoTime() - end >= 0 || !Threads.pause(Threads.pauseMs(1, unknown))) {
                    warn("job " + job.key() + " may come again: " + unknown.getMessage(), null);
                    return null;
                }
            }
        }
    }

    private static String shortened(String text) {
        if (text == null || text.length() <= MESSAGE_CHARS_MAX) {
            return text;
        }
        return text.substring(0, text.offsetByCodePoints(MESSAGE_CHARS_MAX, -1)) + "...";
    }

    private void warn(String what, Throwable cause) {
        Threads.LOG.log(System.Logger.Level.WARNING, "worker " + jobType + ": " + what, cause);
    }

    /** The settings of a worker. Wrong ones throw {@code IllegalArgumentException}. */
    public static final class Builder {
        private static final int CONCURRENCY_MAX = 1000;

        private final Quorate quorate;
        private final String jobType;
        private String name = "worker-" + ProcessHandle.current().pid();
        private Duration lease = Duration.ofSeconds(30);
        private Duration pollWait = Duration.ofSeconds(10);
        private int concurrency = 16;
        private List<String> fetch = List.of();

        Builder(Quorate quorate, String jobType) {
            if (jobType == null || jobType.isEmpty()) {
                throw new IllegalArgumentException("name the type of the jobs");
            }
            this.quorate = quorate;
            this.jobType = jobType;
        }

        /** The name that lists of jobs show. */
        public Builder name(String value) {
            name = Objects.requireNonNull(value);
            return this;
        }

        /** How soon a job is offered again if this program dies; 30 seconds by default, and a day at most. */
        public Builder lease(Duration value) {
            lease = within(value, Duration.ofDays(1), "lease");
            return this;
        }

        /** How long one request waits for jobs; 10 seconds by default, and a minute at most. */
        public Builder pollWait(Duration value) {
            pollWait = within(value, Duration.ofMinutes(1), "pollWait");
            return this;
        }

        /** Most jobs that are worked on at once, 1 to 1000; 16 by default. */
        public Builder concurrency(int value) {
            if (value < 1 || value > CONCURRENCY_MAX) {
                throw new IllegalArgumentException("concurrency must be between 1 and " + CONCURRENCY_MAX);
            }
            concurrency = value;
            return this;
        }

        /** The variables that the handler gets; all by default. */
        public Builder fetch(String... names) {
            fetch = List.of(names);
            return this;
        }

        /** Starts to work in the background. */
        public Worker start(JobHandler handler) {
            Worker worker = new Worker(this, handler);
            worker.poller.start();
            return worker;
        }

        private static Duration within(Duration value, Duration most, String name) {
            if (Threads.positive(value, name).compareTo(most) > 0) {
                throw new IllegalArgumentException(name + " can be at most " + most);
            }
            return value;
        }
    }
}
