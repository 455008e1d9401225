package dev.quorate.mover;

import java.math.BigInteger;
import java.time.Instant;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Pattern;

/** One row of a table. A column that this engine or version lacks is null. */
record Row(Map<String, Integer> columns, Object[] cells) {
    private static final Pattern COUNTED = Pattern.compile("\\d+");
    private static final Pattern TIMED = Pattern.compile("\\p{XDigit}{8}-\\p{XDigit}{4}-1\\p{XDigit}{3}-"
            + "\\p{XDigit}{4}-\\p{XDigit}{12}");

    Object get(String column) {
        Integer at = columns.get(column);
        return at == null ? null : cells[at];
    }

    String id() {
        return text("ID_");
    }

    /** The first of these columns that is filled. An empty text counts as null, as it does in Oracle. */
    String text(String... names) {
        for (String name : names) {
            Object cell = get(name);
            if (cell != null && !cell.toString().isEmpty()) {
                return cell.toString();
            }
        }
        return null;
    }

    Long number(String column) {
        return get(column) instanceof Number number ? Long.valueOf(number.longValue()) : null;
    }

    boolean is(String column, long value) {
        return Long.valueOf(value).equals(number(column));
    }

    boolean flag(String column) {
        return Boolean.TRUE.equals(get(column)) || is(column, 1);
    }

    Instant time(String column) {
        return (Instant) get(column);
    }

    byte[] bytes(String column) {
        return (byte[]) get(column);
    }

    String tenant() {
        return text("TENANT_ID_") == null ? "" : text("TENANT_ID_");
    }

    /** The place of this row among those made by the same engine, or null if its id is random. */
    BigInteger rank() {
        String id = id().substring(id().lastIndexOf(':') + 1);
        if (COUNTED.matcher(id).matches()) {
            return new BigInteger(id);
        }
        return TIMED.matcher(id).matches() ? BigInteger.valueOf(UUID.fromString(id).timestamp()) : null;
    }
}
