package dev.quorate.mover;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.Instant;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.cfg.JsonNodeFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** JSON with exact numbers, and without members that are empty. */
final class Json {
    static final ObjectMapper MAPPER = JsonMapper.builder()
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS, DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES).build();

    private Json() {
    }

    /** An object of these names and values, which alternate. */
    static ObjectNode object(Object... members) {
        ObjectNode object = MAPPER.createObjectNode();
        for (int at = 0; at < members.length; at += 2) {
            put(object, (String) members[at], members[at + 1]);
        }
        return object;
    }

    static void put(ObjectNode object, String name, Object value) {
        if (value instanceof String || value instanceof Instant) {
            object.put(name, value.toString());
        } else if (value instanceof JsonNode node) {
            if (!node.isContainer() || !node.isEmpty()) {
                object.set(name, node);
            }
        } else if (value instanceof Iterable<?> items) {
            items.forEach(item -> object.withArrayProperty(name)
                    .add(item instanceof JsonNode node ? node : MAPPER.valueToTree(item)));
        } else if (value != null) {
            object.set(name, MAPPER.valueToTree(value));
        }
    }

    static byte[] bytes(JsonNode value) {
        return MAPPER.writeValueAsBytes(value);
    }

    static void line(OutputStream out, JsonNode value) {
        try {
            out.write(bytes(value));
            out.write('\n');
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
