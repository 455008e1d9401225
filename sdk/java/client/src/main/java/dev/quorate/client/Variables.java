package dev.quorate.client;

import java.math.BigDecimal;
import java.util.AbstractMap;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Variables by name, which can't be changed. A value is null, or a {@code String}, {@code Boolean}, {@code Integer},
 * {@code Long}, {@code BigInteger}, {@code BigDecimal}, {@code List} or {@code Map}.
 */
public final class Variables extends AbstractMap<String, Object> {
    private final Map<String, Object> values;

    private Variables(Map<?, ?> plain) {
        Map<String, Object> copy = new LinkedHashMap<>();
        plain.forEach((name, value) -> copy.put((String) name, value));
        values = Collections.unmodifiableMap(copy);
    }

    /**
     * Copies the members of a map, a record or a bean. Null has none.
     *
     * @throws IllegalArgumentException for any other value
     */
    public static Variables of(Object value) {
        if (value instanceof Variables variables) {
            return variables;
        }
        if (Flattener.flatten(value == null ? Map.of() : value) instanceof Map<?, ?> members) {
            return new Variables(members);
        }
        throw new IllegalArgumentException(
                "variables need names: give a map, a record or a bean, not a " + value.getClass().getName());
    }

    /** A text, or null if there is no such variable. */
    public String text(String name) {
        return get(name, String.class);
    }

    /** A number with all its digits, or null if there is no such variable. */
    public BigDecimal decimal(String name) {
        return get(name, BigDecimal.class);
    }

    /**
     * A variable as this type, or null if there is none.
     *
     * @throws IllegalArgumentException if it does not fit
     */
    public <T> T get(String name, Class<T> type) {
        try {
            return Json.convert(values.get(name), type);
        } catch (IllegalArgumentException error) {
            throw new IllegalArgumentException("variable " + name + ": " + error.getMessage(), error.getCause());
        }
    }

    @Override
    public Object get(Object name) {
        return values.get(name);
    }

    /** All variables as the members of a record or a bean. */
    public <T> T as(Class<T> type) {
        return Json.convert(values, type);
    }

    @Override
    public boolean containsKey(Object name) {
        return values.containsKey(name);
    }

    @Override
    public Set<Map.Entry<String, Object>> entrySet() {
        return values.entrySet();
    }
}
