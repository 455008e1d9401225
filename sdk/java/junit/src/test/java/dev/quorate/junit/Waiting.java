package dev.quorate.junit;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/** Waits for conditions, with a deadline that only a broken test reaches. */
final class Waiting {
    static final Duration PATIENCE = Duration.ofSeconds(90);

    private Waiting() {}

    static void until(BooleanSupplier condition) {
        long end = System.nanoTime() + PATIENCE.toNanos();
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() - end < 0, "the condition never held");
            Program.pause();
        }
    }
}
