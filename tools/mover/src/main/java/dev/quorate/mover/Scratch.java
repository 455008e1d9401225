package dev.quorate.mover;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;

/** Lists that grow with the database. They are in a file, so that memory stays bounded. */
final class Scratch implements AutoCloseable {
    private static final int CACHE_MEBIBYTES = 8;
    private static final int UNSAVED_KIBIBYTES_MAX = 4096;

    private final Path file;
    private final MVStore store;

    Scratch(Path folder) throws IOException {
        file = temporary(folder);
        store = new MVStore.Builder().fileName(file.toString()).cacheSize(CACHE_MEBIBYTES)
                .autoCommitBufferSize(UNSAVED_KIBIBYTES_MAX).open();
    }

    /** A file that only this user can read, and that goes when the program ends. */
    static Path temporary(Path folder) throws IOException {
        Path file = Files.createTempFile(folder, ".quorate-mover-", ".part");
        file.toFile().deleteOnExit();
        return file;
    }

    boolean has(String list) {
        return store.hasMap(list);
    }

    /** A sorted map from texts to texts. */
    MVMap<String, String> list(String name) {
        return store.openMap(name);
    }

    static void add(MVMap<String, String> index, String key, String id) {
        index.put(key + '\0' + id, "");
    }

    /** The ids that {@link #add} has put under the key. */
    static List<String> find(MVMap<String, String> index, String key) {
        String start = key + '\0';
        List<String> ids = new ArrayList<>();
        for (Iterator<String> keys = index.keyIterator(start); keys.hasNext();) {
            String found = keys.next();
            if (!found.startsWith(start)) {
                break;
            }
            ids.add(found.substring(start.length()));
        }
        return ids;
    }

    @Override
    public void close() throws IOException {
        store.closeImmediately();
        Files.deleteIfExists(file);
    }
}
