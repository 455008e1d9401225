package dev.quorate.mover;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.ObjectInputFilter;
import java.io.ObjectInputStream;
import java.lang.reflect.Array;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.Base64;
import java.util.Collection;
import java.util.Date;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Unpacks a serialized Java value. It makes no object of a class that is not listed here. */
final class Serialized {
    private static final int PARTS_MAX = Values.VALUE_BYTES_MAX;
    /** Hashing nested sets takes twice as long with each level. */
    private static final int NESTING_LEVELS_MAX = 24;
    private static final Set<String> PLAIN = Stream.of(
            names("java.lang.", "Object String Boolean Character Number Byte Short Integer Long Float Double"),
            names("java.math.", "BigDecimal BigInteger"),
            names("java.sql.", "Date Timestamp"),
            names("java.time.", "Ser Instant LocalDate LocalTime LocalDateTime OffsetDateTime ZonedDateTime "
                    + "Duration Period"),
            names("java.util.", "Date UUID ArrayList LinkedList Vector HashSet LinkedHashSet TreeSet HashMap "
                    + "LinkedHashMap TreeMap Hashtable Map$Entry Arrays$ArrayList CollSer"),
            names("java.util.ImmutableCollections$", "List12 ListN Set12 SetN Map1 MapN"),
            names("java.util.Collections$", "EmptyList EmptySet EmptyMap SingletonList SingletonSet SingletonMap "
                    + "UnmodifiableCollection UnmodifiableList UnmodifiableRandomAccessList UnmodifiableSet "
                    + "UnmodifiableMap"))
            .flatMap(it -> it).collect(Collectors.toUnmodifiableSet());

    private String refusal = "its bytes are no serialized Java value";
    private int parts;

    private Serialized() {
    }

    static JsonNode unpack(byte[] bytes) throws Values.Uncarried {
        Serialized reading = new Serialized();
        Object value;
        try (ObjectInputStream in = new ObjectInputStream(new ByteArrayInputStream(bytes))) {
            in.setObjectInputFilter(reading::check);
            value = in.readObject();
        } catch (ClassNotFoundException unknown) {
            throw new Values.Uncarried(unlisted(unknown.getMessage()));
        } catch (IOException | RuntimeException | StackOverflowError refused) {
            // A set that contains itself overflows the stack while it is hashed.
            throw new Values.Uncarried(reading.refusal);
        }
        return reading.convert(value, 0);
    }

    /** A time in ISO 8601, always with its seconds. */
    static String text(TemporalAccessor time) {
        if (time instanceof ZonedDateTime || time instanceof OffsetDateTime) {
            return DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(time);
        }
        if (time instanceof LocalDateTime) {
            return DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(time);
        }
        return time instanceof LocalTime ? DateTimeFormatter.ISO_LOCAL_TIME.format(time) : time.toString();
    }

    private ObjectInputFilter.Status check(ObjectInputFilter.FilterInfo next) {
        Class<?> type = next.serialClass();
        while (type != null && type.isArray()) {
            type = type.getComponentType();
        }
        parts += Math.clamp(next.arrayLength(), 0, PARTS_MAX + 1);
        if (next.depth() > NESTING_LEVELS_MAX || next.references() > PARTS_MAX || parts > PARTS_MAX) {
            refusal = "it is too large, or nested too deeply";
        } else if (type != null && !type.isPrimitive() && !PLAIN.contains(type.getName())) {
            refusal = unlisted(type.getName());
        } else {
            return ObjectInputFilter.Status.ALLOWED;
        }
        return ObjectInputFilter.Status.REJECTED;
    }

    private JsonNode convert(Object value, int depth) throws Values.Uncarried {
        // One part can be named many times, so the tree can be far larger than its bytes.
        parts = (depth == 0 ? 0 : parts) + 1 + (value instanceof String text ? text.length() : 0);
        if (parts > PARTS_MAX) {
            throw Values.tooLarge();
        }
        if (depth > Values.DEPTH_LEVELS_MAX) {
            throw new Values.Uncarried("it contains itself");
        }
        if (value instanceof Map<?, ?> map) {
            ObjectNode object = Values.NODES.objectNode();
            for (Map.Entry<?, ?> member : map.entrySet()) {
                JsonNode name = convert(member.getKey(), depth + 1);
                if (name.isContainer() || name.isNull() || object.has(name.asString())) {
                    throw new Values.Uncarried("the keys of its map are no distinct texts");
                }
                object.set(name.asString(), convert(member.getValue(), depth + 1));
            }
            return object;
        }
        if (value instanceof Collection<?> items) {
            ArrayNode array = Values.NODES.arrayNode();
            for (Object item : items) {
                array.add(convert(item, depth + 1));
            }
            return array;
        }
        if (value instanceof byte[] bytes) {
            return convert(Base64.getEncoder().encodeToString(bytes), depth);
        }
        if (value != null && value.getClass().isArray()) {
            return convert(IntStream.range(0, Array.getLength(value)).mapToObj(at -> Array.get(value, at)).toList(),
                    depth);
        }
        return scalar(value);
    }

    private static JsonNode scalar(Object value) throws Values.Uncarried {
        return switch (value) {
            case null -> Values.NODES.nullNode();
            case Boolean flag -> Values.NODES.booleanNode(flag);
            case Number number -> Values.decimal(number);
            case java.sql.Date day -> Values.NODES.stringNode(day.toString());
            case Date date -> Values.NODES.stringNode(date.toInstant().toString());
            case TemporalAccessor time -> Values.NODES.stringNode(text(time));
            case String _, Character _, UUID _, TemporalAmount _ -> Values.NODES.stringNode(value.toString());
            default -> throw new Values.Uncarried(unlisted(value.getClass().getName()));
        };
    }

    private static String unlisted(String name) {
        return "it holds a serialized " + name + ", which is no plain class";
    }

    private static Stream<String> names(String prefix, String names) {
        return Stream.of(names.split(" ")).map(name -> prefix + name);
    }
}
