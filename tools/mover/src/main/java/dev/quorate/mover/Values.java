package dev.quorate.mover;

import java.math.BigDecimal;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Base64;
import java.util.Objects;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;

/** Reads the value of a variable from its row. What JSON can't hold is refused, never dropped. */
final class Values {
    /** Quorate's limits of one variable. */
    static final int VALUE_BYTES_MAX = 256 << 10;
    static final int DEPTH_LEVELS_MAX = 64;
    static final JsonNodeFactory NODES = Json.MAPPER.getNodeFactory();

    /** Says why a value can't be carried. */
    static final class Uncarried extends Exception {
        private static final long serialVersionUID = 1;

        Uncarried(String reason) {
            super(reason, null, false, false);
        }
    }

    private Values() {
    }

    static String type(Row row) {
        return Objects.toString(row.text("VAR_TYPE_", "TYPE_"), "null");
    }

    /** The value of a row of ACT_RU_VARIABLE, ACT_HI_VARINST or ACT_HI_DETAIL, which may have a byte array. */
    static JsonNode read(Row row, byte[] bytes) throws Uncarried {
        if (bytes != null && bytes.length > Database.BLOB_BYTES_MAX) {
            throw tooLarge();
        }
        JsonNode value = convert(row, bytes);
        if (depth(value) > DEPTH_LEVELS_MAX) {
            throw new Uncarried("it has more than " + DEPTH_LEVELS_MAX + " levels");
        }
        if (Json.bytes(value).length > VALUE_BYTES_MAX) {
            throw tooLarge();
        }
        return value;
    }

    static Uncarried tooLarge() {
        return new Uncarried("it is larger than " + (VALUE_BYTES_MAX >> 10) + " KiB");
    }

    static JsonNode decimal(Number number) throws Uncarried {
        try {
            return NODES.numberNode(new BigDecimal(number.toString()));
        } catch (NumberFormatException notFinite) {
            throw new Uncarried(number + " is no number of JSON");
        }
    }

    private static JsonNode convert(Row row, byte[] bytes) throws Uncarried {
        String type = type(row);
        String text = (String) row.get("TEXT_");
        Long number = row.number("LONG_");
        JsonNode value = switch (type) {
            case "null" -> null;
            case "string", "uuid" -> NODES.stringNode("!emptyString!".equals(row.text("TEXT2_")) ? "" : text);
            case "boolean" -> number == null ? null : NODES.booleanNode(number == 1);
            case "short", "integer", "long" -> NODES.numberNode(number);
            case "double" -> row.get("DOUBLE_") instanceof Number it ? decimal(it) : null;
            case "bigdecimal", "biginteger" -> text == null ? null : json(text);
            case "date", "instant", "jodadatetime", "localdate", "jodadate", "localdatetime" ->
                number == null ? null : NODES.stringNode(time(type, number));
            case "emptyCollection" -> NODES.arrayNode();
            case "json", "longJson", "spin://application/json" -> json(text(row, text, bytes));
            case "xml" -> NODES.stringNode(text(row, text, bytes));
            case "bytes" -> isEmpty(row, bytes) ? null : NODES.stringNode(Base64.getEncoder().encodeToString(bytes));
            case "serializable", "longString" -> isEmpty(row, bytes) ? null : Serialized.unpack(bytes);
            case "file" -> throw new Uncarried("it is the file " + text);
            case "jpa", "jpa-entity", "jpa-entity-list" -> throw new Uncarried("it refers to the JPA entity " + text);
            default -> throw new Uncarried("its type " + type + " is not known");
        };
        return value == null ? NODES.nullNode() : value;
    }

    private static boolean isEmpty(Row row, byte[] bytes) throws Uncarried {
        if (bytes == null && row.text("BYTEARRAY_ID_") != null) {
            throw new Uncarried("its row of ACT_GE_BYTEARRAY is missing");
        }
        return bytes == null || bytes.length == 0 && !type(row).equals("bytes");
    }

    private static String text(Row row, String text, byte[] bytes) throws Uncarried {
        try {
            return isEmpty(row, bytes) ? text : Texts.decode(bytes, StandardCharsets.UTF_8);
        } catch (CharacterCodingException wrong) {
            throw new Uncarried("its text is not in UTF-8");
        }
    }

    private static JsonNode json(String text) throws Uncarried {
        try {
            return text == null || text.isBlank() ? null : Json.MAPPER.readTree(text);
        } catch (JacksonException wrong) {
            throw new Uncarried("it is no JSON, or nested too deeply");
        }
    }

    /** Each type has its own way to turn a local date or time into a number. */
    private static String time(String type, long number) {
        return switch (type) {
            case "localdate" -> LocalDate.ofEpochDay(number).toString();
            case "jodadate" -> LocalDate.ofInstant(Instant.ofEpochMilli(number), ZoneId.systemDefault()).toString();
            case "localdatetime" ->
                Serialized.text(Instant.ofEpochMilli(number).atZone(ZoneOffset.UTC).toLocalDateTime());
            default -> Instant.ofEpochMilli(number).toString();
        };
    }

    private static int depth(JsonNode value) {
        int deepest = 0;
        for (JsonNode part : value) {
            deepest = Math.max(deepest, depth(part));
        }
        return value.isContainer() ? deepest + 1 : 0;
    }
}
