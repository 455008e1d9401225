package dev.quorate.client;

import java.lang.reflect.Array;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.Period;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.Collections;
import java.util.Currency;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;

/** Turns plain values of JSON into Java types. It never rounds, and never loads a class that the data names. */
final class Binder {
    private static final int INTEGER_DIGITS_MAX = 1000;
    private static final Map<Class<?>, Function<BigDecimal, Object>> NUMBERS = Map.ofEntries(
            Map.entry(BigDecimal.class, it -> it), Map.entry(BigInteger.class, Binder::integer),
            Map.entry(long.class, BigDecimal::longValueExact), Map.entry(Long.class, BigDecimal::longValueExact),
            Map.entry(int.class, BigDecimal::intValueExact), Map.entry(Integer.class, BigDecimal::intValueExact),
            Map.entry(short.class, BigDecimal::shortValueExact), Map.entry(Short.class, BigDecimal::shortValueExact),
            Map.entry(byte.class, BigDecimal::byteValueExact), Map.entry(Byte.class, BigDecimal::byteValueExact),
            Map.entry(double.class, BigDecimal::doubleValue), Map.entry(Double.class, BigDecimal::doubleValue),
            Map.entry(float.class, BigDecimal::floatValue), Map.entry(Float.class, BigDecimal::floatValue));
    private static final Map<Class<?>, Function<String, Object>> TEXTS = Map.ofEntries(
            Map.entry(Instant.class, Binder::instant), Map.entry(Date.class, it -> Date.from(instant(it))),
            Map.entry(OffsetDateTime.class, OffsetDateTime::parse), Map.entry(LocalDate.class, LocalDate::parse),
            Map.entry(ZonedDateTime.class, ZonedDateTime::parse), Map.entry(LocalTime.class, LocalTime::parse),
            Map.entry(LocalDateTime.class, LocalDateTime::parse), Map.entry(YearMonth.class, YearMonth::parse),
            Map.entry(Duration.class, Duration::parse), Map.entry(Period.class, Period::parse),
            Map.entry(UUID.class, UUID::fromString), Map.entry(URI.class, URI::create),
            Map.entry(Currency.class, Currency::getInstance), Map.entry(ZoneId.class, ZoneId::of),
            Map.entry(byte[].class, it -> Base64.getDecoder().decode(it)));

    private Binder() {}

    static <T> T read(String json, Class<T> type) {
        if (!(Json.parse(json) instanceof Map<?, ?> members)) {
            throw new IllegalArgumentException("the JSON is no object");
        }
        return type.cast(bind(members, type));
    }

    static Object bind(Object value, Type type) {
        Class<?> raw = raw(type);
        if (raw == Optional.class) {
            return Optional.ofNullable(bind(value, argument(type, 0)));
        }
        if (value == null && !raw.isPrimitive()) {
            return null;
        }
        try {
            Object bound = value instanceof Map<?, ?> members ? object(members, raw, type)
                    : value instanceof List<?> items ? list(items, raw, type) : scalar(value, raw);
            if (bound != null) {
                return bound;
            }
        } catch (ArithmeticException | NumberFormatException | DateTimeException | ReflectiveOperationException error) {
            throw misfit(value, type, error);
        }
        throw misfit(value, type, null);
    }

    private static IllegalArgumentException misfit(Object value, Type type, Exception cause) {
        String what = value instanceof Map ? "an object" : value instanceof List ? "a list"
                : value instanceof String ? "this text" : String.valueOf(value);
        Throwable reason = cause instanceof InvocationTargetException ? cause.getCause() : cause;
        String why = reason == null ? "" : ": " + reason;
        return new IllegalArgumentException(what + " does not fit " + type.getTypeName() + why, reason);
    }

    /** Null if it does not fit, as with the other two kinds. */
    private static Object scalar(Object value, Class<?> type) {
        if (type.isInstance(value) || type == boolean.class && value instanceof Boolean) {
            return value;
        }
        if (NUMBERS.containsKey(type) && (value instanceof Number || value instanceof String)) {
            return NUMBERS.get(type).apply(new BigDecimal(value.toString()));
        }
        if (!(value instanceof String text)) {
            return null;
        }
        if (type.isEnum()) {
            return Stream.of(type.getEnumConstants()).filter(it -> ((Enum<?>) it).name().equals(text))
                    .findFirst().orElse(null);
        }
        if ((type == char.class || type == Character.class) && text.length() == 1) {
            return text.charAt(0);
        }
        return TEXTS.containsKey(type) ? TEXTS.get(type).apply(text) : null;
    }

    private static Object list(List<?> items, Class<?> raw, Type type) {
        if (raw.isArray()) {
            Object array = Array.newInstance(raw.getComponentType(), items.size());
            for (int at = 0; at < items.size(); at++) {
                Array.set(array, at, bind(items.get(at), raw.getComponentType()));
            }
            return array;
        }
        Collection<Object> bound = raw.isAssignableFrom(ArrayList.class) ? new ArrayList<>() : new LinkedHashSet<>();
        items.forEach(it -> bound.add(bind(it, argument(type, 0))));
        return raw.isInstance(bound) ? bound : null;
    }

    private static Object object(Map<?, ?> members, Class<?> raw, Type type) throws ReflectiveOperationException {
        if (raw == Variables.class) {
            return Variables.of(members);
        }
        if (raw.isAssignableFrom(LinkedHashMap.class)) {
            Map<Object, Object> bound = new LinkedHashMap<>();
            members.forEach((name, it) -> bound.put(bind(name, argument(type, 0)), bind(it, argument(type, 1))));
            return bound;
        }
        if (raw.isSealed() && raw.getDeclaringClass() == Api.class) {
            return bind(members, variant(raw, members.get("kind")));
        }
        Shape shape = Shape.of(raw);
        if (raw.isRecord()) {
            Object[] values = shape.members().stream().map(it -> member(members, it, shape.isApi())).toArray();
            Class<?>[] types = shape.members().stream().map(it -> it.getter().getReturnType()).toArray(Class<?>[]::new);
            return Shape.opened(raw.getDeclaredConstructor(types)).newInstance(values);
        }
        if (shape.members().isEmpty()) {
            return null;
        }
        Object bean = Shape.opened(raw.getDeclaredConstructor()).newInstance();
        for (Shape.Member it : shape.members()) {
            if (members.containsKey(it.name()) && it.setter() != null) {
                it.setter().invoke(bean, member(members, it, false));
            } else if (members.containsKey(it.name()) && it.field() != null) {
                it.field().set(bean, member(members, it, false));
            }
        }
        return bean;
    }

    private static Class<?> variant(Class<?> choice, Object kind) {
        Class<?> unknown = null;
        for (Class<?> it : choice.getPermittedSubclasses()) {
            Wire wire = it.getAnnotation(Wire.class);
            if (wire == null) {
                unknown = it;
            } else if (wire.value().equals(kind)) {
                return it;
            }
        }
        return unknown;
    }

    private static Object member(Map<?, ?> members, Shape.Member member, boolean isApi) {
        Object value = members.get(member.name());
        Class<?> raw = raw(member.type());
        if (isApi && value == null) {
            // The server leaves out what is empty.
            return raw.isPrimitive() ? Array.get(Array.newInstance(raw, 1), 0)
                    : raw == List.class ? List.of() : raw == Variables.class ? Variables.of(null) : null;
        }
        try {
            if (isApi && raw == Duration.class) {
                return Duration.ofMillis((Long) bind(value, long.class));
            }
            Object bound = bind(value, member.type());
            return isApi && bound instanceof List<?> items ? Collections.unmodifiableList(items) : bound;
        } catch (IllegalArgumentException error) {
            throw new IllegalArgumentException(member.name() + ": " + error.getMessage(), error.getCause());
        }
    }

    private static Instant instant(String text) {
        return OffsetDateTime.parse(text).toInstant();
    }

    private static BigInteger integer(BigDecimal number) {
        if (Math.abs((long) number.scale()) > INTEGER_DIGITS_MAX) {
            throw new ArithmeticException("it has more than " + INTEGER_DIGITS_MAX + " digits");
        }
        return number.toBigIntegerExact();
    }

    private static Class<?> raw(Type type) {
        if (type instanceof ParameterizedType generic) {
            return raw(generic.getRawType());
        }
        if (type instanceof WildcardType wildcard) {
            return raw(wildcard.getUpperBounds()[0]);
        }
        return type instanceof Class<?> plain ? plain : Object.class;
    }

    private static Type argument(Type type, int at) {
        return type instanceof ParameterizedType generic ? generic.getActualTypeArguments()[at] : Object.class;
    }
}
