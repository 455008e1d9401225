package dev.quorate.client;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Follows the feeds of all partitions from their stored positions. After a failure of the cluster or the listener it
 * tries the same page again, so it never passes over a fact. Its threads keep the program alive until it is closed.
 */
public final class Feed implements AutoCloseable {
    private static final Duration POLL_WAIT = Duration.ofSeconds(10);
    /** The pause between two looks for added partitions. */
    private static final long LOOK_MS = 3000;

    private final Quorate quorate;
    private final String definition;
    private final PositionStore positions;
    private final boolean skipsGaps;
    private final FeedListener listener;
    private final ExecutorService threads = Executors.newCachedThreadPool(Threads.named("quorate-feed"));
    /** Held while a page is delivered and its position saved, so that closing interrupts neither. */
    private final ReentrantLock delivering = new ReentrantLock(true);
    /** By partition; -1 stands for the search for partitions. */
    private final Map<Integer, RuntimeException> failures = new ConcurrentHashMap<>();
    /** By partition, the removals that are no news: those before the first read from 0, and skipped gaps. */
    private final Map<Integer, Long> known;
    private volatile boolean isClosed;

    private Feed(Builder settings, FeedListener listener) {
        this.listener = Objects.requireNonNull(listener);
        quorate = settings.quorate;
        definition = settings.definition;
        positions = settings.positions;
        skipsGaps = settings.skipsGaps;
        known = settings.known;
    }

    /** Why a partition is not being read at the moment. The reader keeps trying. */
    public Optional<RuntimeException> failure() {
        return failures.values().stream().findFirst();
    }

    /** True until it is closed. */
    public boolean isRunning() {
        return !isClosed;
    }

    /** Stops. It waits until the listener has had the present page and its position is saved. */
    @Override
    public void close() {
        isClosed = true;
        if (delivering.isHeldByCurrentThread()) {
            threads.shutdown();
            return;
        }
        delivering.lock();
        try {
            threads.shutdownNow();
        } finally {
            delivering.unlock();
        }
    }

    private List<Integer> partitions() {
        return quorate.getStatus().send().partitions().stream().map(it -> Math.toIntExact(it.partition())).toList();
    }

    private void followAll() {
        Set<Integer> begun = new HashSet<>();
        repeat(-1, () -> {
            partitions().stream().filter(begun::add).forEach(it -> threads.execute(() -> follow(it)));
            failures.remove(-1);
            Threads.pause(LOOK_MS);
        });
    }

    private void follow(int partition) {
        // Only an answer ends a failure, so a health check should not have to wait for one.
        repeat(partition, () -> read(partition, failures.containsKey(partition) ? Duration.ZERO : POLL_WAIT));
    }

    /** Runs a step until the reader is closed, with pauses after failures. */
    private void repeat(int partition, Runnable step) {
        int count = 0;
        while (!isClosed) {
            try {
                step.run();
                failures.remove(partition);
                count = 0;
            } catch (RuntimeException | Error thrown) {
                if (isClosed) {
                    return;
                }
                RuntimeException error = thrown instanceof RuntimeException it ? it : new IllegalStateException(thrown);
                failures.put(partition, error);
                if (count++ == 0) {
                    Threads.LOG.log(System.Logger.Level.WARNING, "can't follow the feed, and keeps trying", error);
                }
                Threads.pause(Threads.pauseMs(count, error));
                Thread.interrupted();
            }
        }
    }

    private Api.FeedPage read(int partition, Duration wait) {
        long after = positions.load(partition);
        Api.FeedPage page =
                quorate.readFeed().partition(partition).after(after).definitionKey(definition).waitUpTo(wait).send();
        if (after == 0) {
            known.putIfAbsent(partition, page.removedUntil());
        }
        if (page.removedUntil() > Math.max(after, known.getOrDefault(partition, 0L))) {
            FeedGapException gap = new FeedGapException(partition, after, page.removedUntil());
            if (!skipsGaps) {
                throw gap;
            }
            Threads.LOG.log(System.Logger.Level.WARNING, "the feed goes on after a gap", gap);
            known.put(partition, page.removedUntil());
        }
        delivering.lock();
        try {
            if (!isClosed && page.nextAfter() > after) {
                positions.advance(partition, after, page.nextAfter(), () -> page.entries().forEach(this::deliver));
            }
        } finally {
            delivering.unlock();
        }
        return page;
    }

    private void deliver(Api.FeedEntry entry) {
        try {
            listener.accept(entry);
        } catch (RuntimeException error) {
            throw error;
        } catch (Exception error) {
            throw new IllegalStateException(
                    "the listener failed at fact " + entry.sequence() + " of instance " + entry.instanceKey(), error);
        }
    }

    /** The settings of a reader. */
    public static final class Builder {
        private final Quorate quorate;
        private String definition;
        private PositionStore positions = PositionStore.inMemory();
        private boolean skipsGaps;
        /** It lasts from one drain to the next, as the positions do. */
        private Map<Integer, Long> known = new ConcurrentHashMap<>();

        Builder(Quorate quorate) {
            this.quorate = quorate;
        }

        /** Reads only the instances of this definition. */
        public Builder definition(String key) {
            definition = key;
            return this;
        }

        /** Where the positions are kept; in memory by default. */
        public Builder positions(PositionStore store) {
            positions = Objects.requireNonNull(store);
            known = new ConcurrentHashMap<>();
            return this;
        }

        /** Logs a {@link FeedGapException} as a warning and reads on, where retention has removed unread facts. */
        public Builder skipGaps() {
            skipsGaps = true;
            return this;
        }

        /** Starts to follow the feed in the background. */
        public Feed start(FeedListener listener) {
            Feed feed = new Feed(this, listener);
            feed.threads.execute(feed::followAll);
            return feed;
        }

        /** Reads to the present end in this thread, and returns the number of facts. It throws at any failure. */
        public long drain(FeedListener listener) {
            try (Feed feed = new Feed(this, listener)) {
                long count = 0;
                for (int partition : feed.partitions()) {
                    Api.FeedPage page;
                    do {
                        page = feed.read(partition, Duration.ZERO);
                        count += page.entries().size();
                    } while (page.truncated());
                }
                return count;
            }
        }
    }
}
