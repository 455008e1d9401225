package dev.quorate.client;

import java.util.function.UnaryOperator;

/**
 * Keeps one text for each event key. For a business that acts exactly once, keep it in a table, in the transaction
 * in which the handler books.
 */
@FunctionalInterface
public interface HandlerStore {
    /**
     * Locks the key, even a new one, calls {@code work} with its text or null, and stores and returns the result.
     * If {@code work} throws, it rolls back and throws the same exception.
     */
    String update(String key, UnaryOperator<String> work);

    /** A store for the newest 100,000 keys, which forgets when the program ends. */
    static HandlerStore inMemory() {
        return new MemoryStore();
    }
}
