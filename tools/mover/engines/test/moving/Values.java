package moving;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import java.math.BigDecimal;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import moving.Model.Dialect;

/** The variables that applications give to the old engines, and when two values are the same. */
final class Values {
    static final ObjectMapper JSON = new ObjectMapper().enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
            .registerModule(new SimpleModule().addSerializer(LocalDate.class, ToStringSerializer.instance));

    /** Without this variable, Flowable and Activiti ignore a {@code skipExpression}. */
    static final String SKIPS = "_ACTIVITI_SKIP_EXPRESSION_ENABLED";

    private Values() {}

    /** Those that the models read, and some of other types. */
    static Map<String, Object> atStart(Random random, Dialect dialect) {
        List<String> people = new ArrayList<>(Company.PEOPLE);
        Collections.shuffle(people, random);
        Map<String, Object> all = new TreeMap<>();
        all.put("note", "Zürich → 上海 \"quoted\"\nand more");
        all.put("orderNumber", 9_007_199_254_740_993L);
        all.put("floor", (short) -3);
        all.put("rate", 0.1);
        all.put("price", new BigDecimal("12345678901234567.89"));
        all.put("since", new Date(1_700_000_000_123L));
        all.put("nothing", null);
        all.put("reference", new UUID(random.nextLong(), random.nextLong()));
        all.put("rows", new ArrayList<>(List.of(new HashMap<>(Map.of("item", "desk", "cost", new BigDecimal("0.30"))),
                new HashMap<>(Map.of("tags", new ArrayList<>(List.of(1, true, "😀")))))));
        if (dialect != Dialect.CAMUNDA) {
            all.put("essay", "很长 long ".repeat(600));
            all.put("document", JSON.valueToTree(Map.of("pages", List.of(1, 2), "title", "offer")));
        }
        if (dialect == Dialect.FLOWABLE) {
            all.put("day", LocalDate.of(2026, 3, 29));
        }
        all.keySet().removeIf(it -> random.nextInt(3) > 0);
        all.put(SKIPS, true);
        all.put("amount", amount(random));
        all.put("urgent", random.nextInt(3) > 0);
        all.put("manager", people.get(people.size() - 1));
        all.put("signers", new ArrayList<>(people.subList(0, Company.one(random, List.of(2, 3, 3, 3, 4)))));
        return all;
    }

    static int amount(Random random) {
        return 100 * (1 + random.nextInt(80));
    }

    /** One text for all ways to write a number, a time or an object. */
    static String canonical(JsonNode value) {
        if (value.isNumber()) {
            return value.decimalValue().stripTrailingZeros().toPlainString();
        }
        if (value.isTextual() && value.asText().matches("\\d{4}-\\d\\d-\\d\\dT.*")) {
            return OffsetDateTime.parse(value.asText()).toInstant().toString();
        }
        if (value.isObject()) {
            Map<String, String> members = new TreeMap<>();
            value.properties().forEach(it -> members.put(it.getKey(), canonical(it.getValue())));
            return members.toString();
        }
        return value.isArray() ? value.valueStream().map(Values::canonical).toList().toString() : value.toString();
    }
}
