package dev.quorate.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.quorate.client.Answer;
import dev.quorate.client.Api;
import dev.quorate.client.BusinessError;
import dev.quorate.client.Json;
import dev.quorate.client.Variables;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class JsonTest {
    enum Kind { TRAVEL }

    record Line(BigDecimal amount, LocalDate day, Kind kind) {}

    record Expense(long id, List<Line> lines, Optional<String> note, Duration within) {}

    public static final class Bean {
        private boolean paid;

        public boolean isPaid() {
            return paid;
        }

        public void setPaid(boolean value) {
            paid = value;
        }
    }

    @Test
    void recordsAndBeansKeepEveryDigit() {
        Line line = new Line(new BigDecimal("12345678901234567.890"), LocalDate.of(2027, 1, 31), Kind.TRAVEL);
        Expense expense = new Expense(Long.MAX_VALUE, List.of(line), Optional.empty(), Duration.ofHours(1));
        String text = "{\"id\":9223372036854775807,\"lines\":[{\"amount\":12345678901234567.890,"
                + "\"day\":\"2027-01-31\",\"kind\":\"TRAVEL\"}],\"note\":null,\"within\":\"PT1H\"}";
        assertEquals(text, Json.write(expense));
        assertEquals(expense, Json.convert(Json.parse(text), Expense.class));
        assertEquals("{\"paid\":true}", Json.write(Json.convert(Map.of("paid", true, "more", 1), Bean.class)));
        assertEquals("[1000,0.1]", Json.write(List.of(new BigDecimal("1E+3"), 0.1f)));
    }

    @Test
    void whatDoesNotFitIsRefusedWithItsName() {
        Variables variables = Variables.of(Map.of("amount", new BigDecimal("1.5")));
        String said = assertThrows(IllegalArgumentException.class, () -> variables.get("amount", Long.class))
                .getMessage();
        assertTrue(said.startsWith("variable amount: 1.5 does not fit"), said);
        List<Object> circle = new ArrayList<>();
        circle.add(circle);
        for (Object value : List.of(Double.NaN, new Object(), circle)) {
            assertThrows(IllegalArgumentException.class, () -> Json.write(value));
        }
        for (String text : List.of("", "{} 1", "[1,", "[".repeat(5000))) {
            assertThrows(IllegalArgumentException.class, () -> Json.parse(text));
        }
    }

    @Test
    void whatALaterServerAddsDoesNoHarm() {
        Api.Standing standing = Json.convert(Json.parse("""
                {"new": 1, "outcome": {"class": "later"}, "current_nodes": [{"waits_for": {"kind": "later"}}]}"""),
                Api.Standing.class);
        assertEquals("later", standing.outcome().outcomeClass());
        assertEquals(new Api.UnknownWaitsFor("later"), standing.currentNodes().get(0).waitsFor());
        assertEquals(List.of(), standing.incidents());
    }

    @Test
    void anErrorAnAnswerOrAPromiseIsNoResult() {
        Map<Object, String> hints = Map.of(new BusinessError("NO"), "throw it", Answer.block("no"), "for events",
                new CompletableFuture<>(), "wait for", Stream.of(1), "wait for");
        hints.forEach((result, hint) -> {
            for (Object it : List.of(result, Optional.of(result), Map.of("named", result))) {
                String said = assertThrows(IllegalArgumentException.class, () -> Variables.of(it)).getMessage();
                assertTrue(said.contains(hint), said);
            }
        });
    }
}
