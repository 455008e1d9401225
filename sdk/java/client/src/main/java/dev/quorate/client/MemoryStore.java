package dev.quorate.client;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;

/** Answers in memory. Calls with different keys do not wait for each other. */
final class MemoryStore implements HandlerStore {
    private static final int KEYS_MAX = 100_000;

    private final Map<String, String> texts = new LinkedHashMap<>();
    private final Map<String, CompletableFuture<Void>> busy = new ConcurrentHashMap<>();

    @Override
    public String update(String key, UnaryOperator<String> work) {
        CompletableFuture<Void> turn = new CompletableFuture<>();
        for (var other = busy.putIfAbsent(key, turn); other != null; other = busy.putIfAbsent(key, turn)) {
            other.join();
        }
        try {
            return put(key, work.apply(get(key)));
        } finally {
            busy.remove(key);
            turn.complete(null);
        }
    }

    private synchronized String get(String key) {
        return texts.get(key);
    }

    private synchronized String put(String key, String text) {
        texts.put(key, text);
        if (texts.size() > KEYS_MAX) {
            texts.remove(texts.keySet().iterator().next());
        }
        return text;
    }
}
