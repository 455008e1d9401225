package dev.quorate.client;

import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The engine asks for the options of a field of the type {@code lookup}.
 *
 * @param definitionKey the key of the definition
 * @param field the field
 * @param user who fills it in; may be null
 * @param text what the person searches for
 * @param values if not null, the person has chosen these; answer with those that they may choose
 */
public record Lookup(String definitionKey, String field, String user, String text, List<String> values) {
    /** Lists the options of fields. */
    @FunctionalInterface
    public interface Options {
        /**
         * The labels by value, in the order in which they are shown.
         *
         * @throws Exception if they can't be listed; the person's request then fails
         */
        Map<String, String> list(Lookup lookup) throws Exception;
    }

    static Lookup of(Variables data) {
        List<String> values = data.get("values") instanceof List<?> all
                ? all.stream().map(String::valueOf).toList() : null;
        return new Lookup(data.text("definition_key"), data.text("field"), data.text("user"),
                Objects.requireNonNullElse(data.text("text"), ""), values);
    }
}
