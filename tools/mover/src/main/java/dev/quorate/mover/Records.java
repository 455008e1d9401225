package dev.quorate.mover;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** All rows of one instance, and the instances that it has called. */
final class Records {
    final String id;
    final List<Records> called = new ArrayList<>();
    /** The byte arrays of its variables, by their ids. */
    final Map<String, byte[]> bytes;
    private final Map<String, Map<String, Row>> tables = new HashMap<>();

    Records(String id, Map<String, byte[]> bytes) {
        this.id = id;
        this.bytes = bytes;
    }

    void add(String table, Row row) {
        tables.computeIfAbsent(table, name -> new LinkedHashMap<>()).put(row.id(), row);
    }

    /** A list of the table's rows, which the caller may sort. */
    List<Row> rows(String table) {
        return new ArrayList<>(tables.getOrDefault(table, Map.of()).values());
    }

    Row row(String table, String key) {
        return key == null ? null : tables.getOrDefault(table, Map.of()).get(key);
    }

    Row execution(String key) {
        return row("ACT_RU_EXECUTION", key);
    }

    /** The execution and those around it, from the inside out. */
    List<Row> outwards(String execution) {
        List<Row> chain = new ArrayList<>();
        for (Row row = execution(execution); row != null && !chain.contains(row);
                row = execution(row.text("PARENT_ID_"))) {
            chain.add(row);
        }
        return chain;
    }

    boolean isRunning() {
        return execution(id) != null;
    }

    /** Its row of history, or null if the engine keeps none. */
    Row history() {
        return row("ACT_HI_PROCINST", id);
    }

    /** The row that has its definition and its business key. */
    Row head() {
        return isRunning() ? execution(id) : history();
    }
}
