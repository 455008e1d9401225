package dev.quorate.client;

import java.lang.reflect.Array;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.Currency;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.stream.BaseStream;

/** Copies an application's value into the plain values that {@link Json#parse} gives. */
final class Flattener {
    private static final int DEPTH_MAX = 200;

    private Flattener() {}

    static Object flatten(Object value) {
        return flatten(value, 0);
    }

    private static Object flatten(Object value, int depth) {
        if (depth > DEPTH_MAX) {
            throw new IllegalArgumentException("a value is nested " + DEPTH_MAX + " deep; does it contain itself?");
        }
        if (value == null || value instanceof String || value instanceof Boolean) {
            return value;
        }
        if (value instanceof Number number) {
            return number(number);
        }
        if (value instanceof Optional<?> optional) {
            return flatten(optional.orElse(null), depth + 1);
        }
        String text = text(value);
        if (text != null) {
            return text;
        }
        if (value instanceof Map<?, ?> map) {
            Map<String, Object> members = new LinkedHashMap<>();
            map.forEach((name, it) -> members.put(String.valueOf(flatten(name, depth + 1)), flatten(it, depth + 1)));
            return members;
        }
        List<Object> items = new ArrayList<>();
        if (value instanceof Collection<?> collection) {
            collection.forEach(it -> items.add(flatten(it, depth + 1)));
        } else if (value.getClass().isArray()) {
            for (int at = 0; at < Array.getLength(value); at++) {
                items.add(flatten(Array.get(value, at), depth + 1));
            }
        } else {
            return members(value, depth);
        }
        return items;
    }

    private static Object number(Number number) {
        if (number instanceof Integer || number instanceof Long || number instanceof BigDecimal
                || number instanceof BigInteger) {
            return number;
        }
        if (number instanceof Short || number instanceof Byte) {
            return number.intValue();
        }
        try {
            return new BigDecimal(number.toString());
        } catch (NumberFormatException error) {
            throw new IllegalArgumentException("JSON has no number " + number, error);
        }
    }

    /** Null if the value is not written as a text. */
    private static String text(Object value) {
        if (value instanceof Enum<?> constant) {
            return constant.name();
        }
        if (value instanceof java.sql.Date date) {
            return date.toLocalDate().toString();
        }
        if (value instanceof Date date) {
            return Instant.ofEpochMilli(date.getTime()).toString();
        }
        if (value instanceof byte[] bytes) {
            return Base64.getEncoder().encodeToString(bytes);
        }
        // Their toString leaves out seconds that are zero, which RFC 3339 requires.
        if (value instanceof OffsetDateTime || value instanceof ZonedDateTime) {
            return DateTimeFormatter.ISO_OFFSET_DATE_TIME.format((TemporalAccessor) value);
        }
        if (value instanceof LocalDateTime time) {
            return DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(time);
        }
        boolean isText = value instanceof CharSequence || value instanceof Character || value instanceof UUID
                || value instanceof TemporalAccessor || value instanceof TemporalAmount || value instanceof URI
                || value instanceof Currency || value instanceof ZoneId;
        return isText ? value.toString() : null;
    }

    private static Object members(Object value, int depth) {
        // These have getters too. As the result of a job they would report work as done that has failed or not begun.
        String name = value.getClass().getName();
        if (value instanceof Throwable) {
            throw new IllegalArgumentException(name + " is no data; throw it");
        }
        if (value instanceof Answer) {
            throw new IllegalArgumentException("an Answer is for events; a worker returns variables, or throws a"
                    + " BusinessError. For the job of a pre-event, return the answer's members()");
        }
        if (value instanceof Future || value instanceof CompletionStage || value instanceof BaseStream) {
            throw new IllegalArgumentException(name + " is no data yet; wait for its result");
        }
        Shape shape = Shape.of(value.getClass());
        if (shape.members().isEmpty() && !value.getClass().isRecord()) {
            throw new IllegalArgumentException(
                    name + " has no form in JSON; use a record, a map, or a class with getters");
        }
        Map<String, Object> members = new LinkedHashMap<>();
        for (Shape.Member member : shape.members()) {
            Object it;
            try {
                it = member.getter() != null ? member.getter().invoke(value) : member.field().get(value);
            } catch (ReflectiveOperationException error) {
                throw new IllegalArgumentException(name + "." + member.name() + " can't be read", error);
            }
            if (shape.isApi() && it instanceof Duration duration) {
                members.put(member.name(), duration.toMillis());
            } else if (it != null || !shape.isApi()) {
                members.put(member.name(), flatten(it, depth + 1));
            }
        }
        return members;
    }
}
