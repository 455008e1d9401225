package dev.quorate.client;

import java.time.Duration;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/** What the loops of workers and readers share. */
final class Threads {
    static final System.Logger LOG = System.getLogger("dev.quorate");
    private static final long PAUSE_MS_MIN = 500;
    private static final long PAUSE_MS_MAX = 30_000;

    private Threads() {}

    /** False if the thread was interrupted, which it then stays. */
    static boolean pause(long millis) {
        try {
            Thread.sleep(millis);
            return true;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** The pause after so many failures in a row. A cluster that is away is asked more often than one that refuses. */
    static long pauseMs(int failures, Exception last) {
        return last instanceof OutcomeUnknownException ? PAUSE_MS_MIN
                : Math.min(PAUSE_MS_MAX, PAUSE_MS_MIN << Math.min(failures - 1, 10));
    }

    static ThreadFactory named(String name) {
        AtomicInteger count = new AtomicInteger();
        return work -> {
            Thread thread = new Thread(work, name + "-" + count.incrementAndGet());
            thread.setDaemon(false);
            return thread;
        };
    }

    static Duration positive(Duration value, String name) {
        if (value.isNegative() || value.toMillis() == 0) {
            throw new IllegalArgumentException(name + " must be at least a millisecond");
        }
        return value;
    }
}
