package dev.quorate.client;

import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Remembers how far the feed of each partition has been read. */
public interface PositionStore {
    /** The saved position, or 0. The reader asks before each page. */
    long load(int partition);

    /** Saves a position. */
    void save(int partition, long position);

    /**
     * Gives one page to the listener, and saves the position behind it. After a crash between the two, the page comes
     * again. To get each fact once, override this and do both in one transaction.
     */
    default void advance(int partition, long from, long to, Runnable work) {
        work.run();
        save(partition, to);
    }

    /** A store that forgets when the program ends. */
    static PositionStore inMemory() {
        Map<Integer, Long> positions = new ConcurrentHashMap<>();
        return new PositionStore() {
            @Override
            public long load(int partition) {
                return positions.getOrDefault(partition, 0L);
            }

            @Override
            public void save(int partition, long position) {
                positions.put(partition, position);
            }
        };
    }

    /** A store in a file of JSON, for one reader. */
    static PositionStore inFile(Path file) {
        return new PositionFile(file);
    }
}
