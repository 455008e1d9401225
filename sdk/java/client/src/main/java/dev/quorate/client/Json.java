package dev.quorate.client;

import java.io.StringWriter;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;

/**
 * JSON as the client reads and writes it. A number with a fraction is a {@code BigDecimal}, so money stays exact.
 * Records and beans become objects with the names of their members; annotations of other libraries are not read.
 */
public final class Json {
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder().maxStringLength(Transport.REPLY_BYTES_MAX).build())
            .build();
    /** Beyond this scale a number keeps its exponent, because its digits could fill the memory. */
    private static final int PLAIN_SCALE_MAX = 100;

    private Json() {}

    /**
     * Reads a text into maps, lists, texts, booleans, numbers and null.
     *
     * @throws IllegalArgumentException if it is not one value of JSON
     */
    public static Object parse(String text) {
        try (JsonParser parser = FACTORY.createParser(ObjectReadContext.empty(), text)) {
            Object value = read(parser, parser.nextToken());
            if (parser.nextToken() != null) {
                throw new IllegalArgumentException("this is not JSON: more follows after the value");
            }
            return value;
        } catch (JacksonException error) {
            throw new IllegalArgumentException("this is not JSON: " + error.getMessage(), error);
        }
    }

    /**
     * Writes maps, collections, arrays, records, beans, enums, numbers and the types of {@code java.time}.
     *
     * @throws IllegalArgumentException if the value has no form in JSON
     */
    public static String write(Object value) {
        StringWriter text = new StringWriter();
        try (JsonGenerator generator = FACTORY.createGenerator(ObjectWriteContext.empty(), text)) {
            write(generator, Flattener.flatten(value));
        } catch (JacksonException error) {
            throw new IllegalArgumentException("this can't be written as JSON: " + error.getMessage(), error);
        }
        return text.toString();
    }

    /**
     * Converts a value, as if it were written and read as this type. Members that the type lacks are left out.
     *
     * @throws IllegalArgumentException if it does not fit, for example because digits would be lost
     */
    public static Object convert(Object value, Type type) {
        return Binder.bind(Flattener.flatten(value), type);
    }

    /** Does the same for a class. */
    @SuppressWarnings("unchecked") // Class.cast refuses primitive types.
    public static <T> T convert(Object value, Class<T> type) {
        return (T) convert(value, (Type) type);
    }

    private static Object read(JsonParser parser, JsonToken token) {
        if (token == JsonToken.START_OBJECT) {
            Map<String, Object> members = new LinkedHashMap<>();
            for (String name = parser.nextName(); name != null; name = parser.nextName()) {
                members.put(name, read(parser, parser.nextToken()));
            }
            return members;
        }
        if (token == JsonToken.START_ARRAY) {
            List<Object> items = new ArrayList<>();
            for (JsonToken next = parser.nextToken(); next != JsonToken.END_ARRAY; next = parser.nextToken()) {
                items.add(read(parser, next));
            }
            return items;
        }
        if (token == null) {
            throw new IllegalArgumentException("this is not JSON: the text is empty");
        }
        return switch (token) {
            case VALUE_NUMBER_INT -> parser.getNumberValue();
            case VALUE_NUMBER_FLOAT -> parser.getDecimalValue();
            case VALUE_TRUE, VALUE_FALSE -> parser.getBooleanValue();
            case VALUE_NULL -> null;
            default -> parser.getString();
        };
    }

    private static void write(JsonGenerator generator, Object value) {
        if (value instanceof Map<?, ?> members) {
            generator.writeStartObject();
            for (Map.Entry<?, ?> member : members.entrySet()) {
                generator.writeName((String) member.getKey());
                write(generator, member.getValue());
            }
            generator.writeEndObject();
        } else if (value instanceof List<?> items) {
            generator.writeStartArray();
            for (Object item : items) {
                write(generator, item);
            }
            generator.writeEndArray();
        } else if (value instanceof BigDecimal number && Math.abs((long) number.scale()) <= PLAIN_SCALE_MAX) {
            generator.writeNumber(number.toPlainString());
        } else if (value instanceof String text) {
            generator.writeString(text);
        } else {
            generator.writeRawValue(String.valueOf(value));
        }
    }
}
