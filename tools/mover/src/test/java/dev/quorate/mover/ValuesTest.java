package dev.quorate.mover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Date;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ValuesTest {
    /** Tells whether somebody has unpacked it. */
    static final class Order implements Serializable {
        private static final long serialVersionUID = 1;
        static boolean wasUnpacked;

        private void readObject(ObjectInputStream in) {
            wasUnpacked = true;
        }
    }

    @Test
    void columnsBecomeExactJson() throws Exception {
        assertEquals("9007199254740993", read("long", "LONG_", 9007199254740993L));
        assertEquals("0.1", read("double", "DOUBLE_", 0.1));
        assertEquals("12345678901234567.890", read("bigdecimal", "TEXT_", "12345678901234567.890"));
        assertEquals("false", read("boolean", "LONG_", 0L));
        assertEquals("\"\"", read("string", "TEXT_", ""));
        assertEquals("\"\"", read("string", "TEXT2_", "!emptyString!"));
        assertEquals("\"2023-11-14T22:13:20.123Z\"", read("date", "LONG_", 1700000000123L));
        assertEquals("{\"cost\":0.30}", read("json", "TEXT_", "{\"cost\": 0.30}"));
        long day = LocalDate.of(2026, 3, 1).atStartOfDay(ZoneId.systemDefault()).toInstant().toEpochMilli();
        assertEquals("\"2026-03-01\"", read("jodadate", "LONG_", day));
        assertEquals("\"1970-01-03\"", read("localdate", "LONG_", 2L));
        assertEquals("\"1970-01-01T00:01:00\"", read("localdatetime", "LONG_", 60_000L));
        for (String type : List.of("null", "string", "boolean", "integer", "double", "date", "json", "serializable")) {
            assertEquals("null", read(type, "TEXT_", null), type);
        }
    }

    @Test
    void byteArraysAreReadByTheirType() throws Exception {
        assertEquals("[\"上海\"]", read("spin://application/json", "[\"上海\"]".getBytes(StandardCharsets.UTF_8)));
        assertEquals("\"AQI=\"", read("bytes", new byte[] {1, 2}));
        assertEquals("\"" + "long".repeat(2000) + "\"", read("longString", packed("long".repeat(2000))));
    }

    @Test
    void plainClassesAreUnpacked() throws Exception {
        for (Object list : List.of(new ArrayList<>(List.of("a", "b")), List.of("a", "b"), Arrays.asList("a", "b"),
                Collections.unmodifiableList(new ArrayList<>(List.of("a", "b"))), new String[] {"a", "b"})) {
            assertEquals("[\"a\",\"b\"]", read("serializable", packed(list)));
        }
        assertEquals("1.10", read("serializable", packed(new BigDecimal("1.10"))));
        assertEquals("{\"a\":[1,2],\"b\":\"1970-01-01T00:00:00Z\",\"c\":\"2026-01-02T03:04:00\",\"d\":{\"7\":true}}",
                read("serializable", packed(new TreeMap<>(Map.of("a", new int[] {1, 2}, "b", new Date(0),
                        "c", LocalDateTime.of(2026, 1, 2, 3, 4), "d", new HashMap<>(Map.of(7L, true)))))));
    }

    @Test
    void anotherClassIsNeverUnpacked() throws Exception {
        for (Object value : List.of(new Order(), List.of("a", new Order()), new Order[] {new Order()})) {
            refused("ValuesTest$Order, which is no plain class", "serializable", packed(value));
        }
        assertFalse(Order.wasUnpacked);
    }

    @Test
    void whatJsonCannotHoldIsRefusedWithItsReason() throws Exception {
        refused("JPA entity", "jpa-entity", null);
        refused("the file", "file", null);
        refused("type mine is not known", "mine", null);
        refused("is missing", "serializable", null);
        refused("no serialized Java value", "serializable", Arrays.copyOf(packed("some text"), 9));
        refused("no JSON", "json", "{} x".getBytes(StandardCharsets.UTF_8));
        refused("not in UTF-8", "json", new byte[] {'"', (byte) 0xE4, '"'});
        refused("levels", "json", ("[".repeat(65) + "]".repeat(65)).getBytes(StandardCharsets.UTF_8));
        refused("no number", "serializable", packed(Double.NaN));
        refused("distinct texts", "serializable", packed(new HashMap<>(Map.of(1, "a", "1", "b"))));
        refused("larger than", "bytes", new byte[Values.VALUE_BYTES_MAX]);
    }

    @Test
    void unpackingHasLimits() throws Exception {
        List<Object> circle = new ArrayList<>();
        circle.add(circle);
        refused("contains itself", "serializable", packed(circle));
        Object wide = "x";
        Set<Object> deep = new HashSet<>();
        for (int level = 0; level < 40; level++) {
            wide = level < 20 ? new ArrayList<>(Collections.nCopies(10, wide)) : wide;
            deep = new HashSet<>(Set.of(deep));
        }
        refused("larger than", "serializable", packed(wide));
        refused("nested too deeply", "serializable", packed(deep));
        refused("too large", "serializable", packed(new byte[1 << 20]));
    }

    @Test
    void aCycleKnowsHowOftenItStillFires() {
        Instant second = Instant.parse("2026-01-01T12:00:00.400Z");
        assertEquals(1, Jobs.repeatsLeft(Engine.FLOWABLE, "R2/2026-01-01T10:00:00Z/PT1H", second));
        assertEquals(3, Jobs.repeatsLeft(Engine.CAMUNDA, "R5/2026-01-01T11:00:00+0100/PT1H", second));
        assertEquals(0, Jobs.repeatsLeft(Engine.CAMUNDA, "R2/2026-01-01T10:00:00Z/PT1H", second));
        assertNull(Jobs.repeatsLeft(Engine.FLOWABLE, "R/PT1H", second));
        assertNull(Jobs.repeatsLeft(Engine.CAMUNDA, "0 0 * * * ?", second));
    }

    private static void refused(String reason, String type, byte[] bytes) {
        String said = assertThrows(Values.Uncarried.class, () -> read(type, bytes)).getMessage();
        assertTrue(said.contains(reason), said);
    }

    private static String read(String type, String column, Object cell) throws Values.Uncarried {
        return Values.read(new Row(Map.of("TYPE_", 0, column, 1), new Object[] {type, cell}), null).toString();
    }

    private static String read(String type, byte[] bytes) throws Values.Uncarried {
        return Values.read(new Row(Map.of("TYPE_", 0, "BYTEARRAY_ID_", 1), new Object[] {type, "1"}), bytes).toString();
    }

    private static byte[] packed(Object value) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
            out.writeObject(value);
        }
        return bytes.toByteArray();
    }
}
