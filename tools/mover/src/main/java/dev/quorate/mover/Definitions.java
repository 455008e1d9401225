package dev.quorate.mover;

import dev.quorate.mover.Mapping.Rule;
import java.io.OutputStream;
import java.nio.charset.CharacterCodingException;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.xml.stream.XMLStreamException;
import tools.jackson.databind.node.ObjectNode;

/** The deployed files of one tenant. It writes the versions that instances use, and the newest ones. */
final class Definitions {
    private static final int MODELS_KEPT_MAX = 500;
    private static final int NAMES_SHOWN_MAX = 30;
    private static final String PROCESSES = "ACT_RE_PROCDEF";
    /** Forms and decisions come before the processes that name them. */
    private static final List<String> TABLES = List.of("ACT_RE_CAMFORMDEF", "ACT_RE_DECISION_DEF", "ACT_DMN_DECISION",
            "ACT_DMN_DECISION_TABLE", PROCESSES);
    private static final Pattern PEOPLE = Pattern.compile(
            "(\\s[\\w.-]+:(?:assignee|owner|candidate(?:Starter)?(Users|Groups))\\s*=\\s*)([\"'])(.*?)\\3");
    private static final Pattern NAMED =
            Pattern.compile("(?:calledElement|decisionRef|formRef)\\s*=\\s*[\"']([^\"']*)");
    private static final Pattern BOUND =
            Pattern.compile("calledElementBinding\\s*=\\s*.(version|deployment)|sameDeployment\\s*=\\s*.true");
    private static final Pattern NUMBERED = Pattern.compile("(calledElement|decisionRef|formRef)Version\\s*=");

    /** One version of a process, decision or form. */
    private record Version(String table, Row row) {
        String key() {
            return row.text("KEY_");
        }

        boolean isProcess() {
            return table.equals(PROCESSES);
        }

        long number() {
            return row.number("VERSION_");
        }

        List<String> series() {
            return List.of(table, key());
        }

        List<String> file() {
            return List.of(table, row.text("DEPLOYMENT_ID_"), row.text("RESOURCE_NAME_"));
        }
    }

    final String tenant;
    private final Database database;
    private final Mapping mapping;
    private final List<Version> versions = new ArrayList<>();
    private final Map<String, Row> processes = new HashMap<>();
    private final Map<String, Model> models = new LinkedHashMap<>(MODELS_KEPT_MAX, 1, true);

    Definitions(Database database, Options options, Mapping mapping) throws SQLException {
        this.database = database;
        this.mapping = mapping;
        for (String table : TABLES.stream().filter(database::has).toList()) {
            database.each("select * from {" + table + "} order by VERSION_ desc", List.of(),
                    row -> versions.add(new Version(table, row)));
        }
        tenant = tenant(options);
        // A tenant also uses what is deployed for all, unless it has its own under that key.
        Set<List<String>> own = versions.stream().filter(it -> it.row.tenant().equals(tenant)).map(Version::series)
                .collect(Collectors.toSet());
        versions.removeIf(it -> it.row.text("DERIVED_FROM_") != null
                || !it.row.tenant().equals(own.contains(it.series()) ? tenant : ""));
        versions.stream().filter(Version::isProcess).forEach(it -> processes.put(it.row.id(), it.row));
        for (String key : options.processes) {
            requireProcess("--process", key);
        }
        for (Rule rule : Stream.concat(mapping.verdicts.stream(), mapping.opinions.stream()).toList()) {
            check(rule);
        }
    }

    /** The key of a process, or null if it is not this tenant's. */
    String key(String id) {
        return processes.containsKey(id) ? processes.get(id).text("KEY_") : null;
    }

    Row process(String id, boolean isRunning) {
        Row row = processes.get(id);
        if (row == null) {
            throw new LeftOut("definition-missing", null, id, "its definition is deleted, belongs to another tenant, "
                    + "or was changed for this one instance");
        }
        if (isRunning && Objects.toString(row.text("ENGINE_VERSION_")).matches("v5|activiti-5")) {
            throw new LeftOut("definition-missing", null, id, "it runs in the embedded engine of version 5");
        }
        return row;
    }

    Model model(Row process) throws SQLException {
        Model model = models.get(process.id());
        if (model == null) {
            try {
                model = new Model(text(new Version(PROCESSES, process)), process.text("KEY_"));
            } catch (XMLStreamException wrong) {
                throw new LeftOut("definition-unreadable", null, process.id(), wrong.getMessage());
            }
            if (models.size() == MODELS_KEPT_MAX) {
                models.remove(models.keySet().iterator().next());
            }
            models.put(process.id(), model);
        }
        return model;
    }

    /** Writes the files, oldest first. With chosen processes, it writes only these and what they name. */
    void write(OutputStream out, Set<String> used, List<String> chosen, Report report) throws SQLException {
        Map<List<String>, List<Version>> files = needed(used, chosen, report).stream()
                .collect(Collectors.groupingBy(Version::file));
        files.values().forEach(file -> file.sort(Comparator.comparing(Version::key)));
        List<Row> all = new ArrayList<>(database.all("select ID_, DEPLOY_TIME_ from {ACT_RE_DEPLOYMENT}"));
        if (database.has("ACT_DMN_DEPLOYMENT")) {
            all.addAll(database.all("select ID_, DEPLOY_TIME_ from {ACT_DMN_DEPLOYMENT}"));
        }
        Map<String, Row> deployments = new HashMap<>();
        Map<String, Integer> ages = new HashMap<>();
        for (Row deployment : Times.sorted(all, "DEPLOY_TIME_")) {
            deployments.put(deployment.id(), deployment);
            ages.put(deployment.id(), ages.size());
        }
        List<List<Version>> waiting = new ArrayList<>(files.values());
        waiting.sort(Comparator.<List<Version>>comparingInt(it -> ages.getOrDefault(it.get(0).file().get(1), 0))
                .thenComparingInt(it -> TABLES.indexOf(it.get(0).table)).thenComparing(it -> it.get(0).key()));
        while (!waiting.isEmpty()) {
            List<Version> file = waiting.remove(next(waiting));
            write(out, file, deployments.get(file.get(0).row.text("DEPLOYMENT_ID_")), report);
        }
    }

    /** Clocks may have been wrong, so a file waits for the lower versions of what it holds. */
    private static int next(List<List<Version>> waiting) {
        for (int at = 0; at < waiting.size(); at++) {
            List<Version> file = waiting.get(at);
            if (waiting.stream().flatMap(List::stream).noneMatch(other -> file.stream().anyMatch(it ->
                    it.key().equals(other.key()) && it.table.equals(other.table) && other.number() < it.number()))) {
                return at;
            }
        }
        return 0;
    }

    private void write(OutputStream out, List<Version> file, Row deployment, Report report) throws SQLException {
        Version first = file.get(0);
        String kind = first.isProcess() ? "" : first.table.contains("FORM") ? "form:" : "decision:";
        // Flowable lists a decision service in place of its decisions. Without a list, all of the file is deployed.
        boolean hasService = file.stream().anyMatch(it -> "decision_service".equals(it.row.text("DECISION_TYPE_")));
        List<ObjectNode> listed = hasService ? null : file.stream()
                .map(it -> Json.object("key", kind + it.key(), "version", it.number())).toList();
        try {
            String text = text(first);
            Json.line(out, Json.object("type", "file", "name", first.row.text("RESOURCE_NAME_"),
                    "text", kind.isEmpty() ? renamed(text, mapping) : text, "definitions", listed,
                    "deployed_at", deployment == null ? null : deployment.time("DEPLOY_TIME_")));
            report.files++;
        } catch (LeftOut unreadable) {
            report.add(unreadable.note);
        }
    }

    /** Renames the people and groups that a file names in plain. */
    static String renamed(String text, Mapping mapping) {
        return PEOPLE.matcher(text).replaceAll(found -> {
            Map<String, String> names = "Groups".equals(found.group(2)) ? mapping.groups : mapping.people;
            List<String> parts = new ArrayList<>();
            for (String part : found.group(4).split(",", -1)) {
                String name = found.group(4).contains("{") ? null : names.get(part.strip());
                parts.add(name == null ? part : name.replace("&", "&amp;").replace("<", "&lt;")
                        .replace("\"", "&quot;").replace("'", "&apos;"));
            }
            return Matcher.quoteReplacement(found.group(1) + found.group(3) + String.join(",", parts) + found.group(3));
        });
    }

    /** The versions in use, the newest of the chosen processes, and all that these name, also through others. */
    private Set<Version> needed(Set<String> used, List<String> chosen, Report report) throws SQLException {
        Set<List<String>> seen = new HashSet<>();
        Set<Version> newest = versions.stream().filter(it -> seen.add(it.series())).collect(Collectors.toSet());
        Set<String> keys = used.stream().map(this::key).collect(Collectors.toSet());
        keys.addAll(chosen);
        Set<Version> needed = versions.stream().filter(it -> it.isProcess() ? used.contains(it.row.id())
                || newest.contains(it) && (chosen.isEmpty() || keys.contains(it.key())) : chosen.isEmpty())
                .collect(Collectors.toSet());
        for (Deque<Version> unread = new ArrayDeque<>(needed); !unread.isEmpty();) {
            Version version = unread.pop();
            if (newest.contains(version) && version.row.is("SUSPENSION_STATE_", Instance.SUSPENDED)) {
                report.add("definition-suspended", version.key(), "it can be started here until you switch it off");
            }
            String text = version.isProcess() ? textOrNothing(version) : "";
            Set<String> named = NAMED.matcher(text).results().map(it -> it.group(1)).collect(Collectors.toSet());
            boolean isComputed = named.stream().anyMatch(it -> it.contains("{"));
            boolean isBound = BOUND.matcher(text).find();
            if (NUMBERED.matcher(text).find()) {
                report.add("version-named", version.row.text("RESOURCE_NAME_"), "it names a version by its number; "
                        + "look in the dry run whether that version keeps its number");
            }
            // Flowable names a decision in a field, so any mention of its key counts.
            versions.stream().filter(it -> !needed.contains(it) && (it.isProcess()
                    ? (isComputed || named.contains(it.key())) && (isBound || newest.contains(it))
                    : isComputed || text.contains(it.key()))).toList().forEach(it -> {
                        needed.add(it);
                        unread.add(it);
                    });
        }
        return needed;
    }

    /** The report names a file that can't be read when it is to be written. */
    private String textOrNothing(Version version) throws SQLException {
        try {
            return text(version);
        } catch (LeftOut unreadable) {
            return "";
        }
    }

    private String text(Version version) throws SQLException {
        String name = version.row.text("RESOURCE_NAME_");
        String from = version.table.startsWith("ACT_DMN")
                ? "RESOURCE_BYTES_ as BYTES_ from {ACT_DMN_DEPLOYMENT_RESOURCE}"
                : "BYTES_ from {ACT_GE_BYTEARRAY}";
        byte[] bytes = database.all("select NAME_, " + from + " where DEPLOYMENT_ID_ = ? and NAME_ = ?",
                version.row.text("DEPLOYMENT_ID_"), name).stream().filter(row -> name.equals(row.text("NAME_")))
                .map(row -> row.bytes("BYTES_")).filter(Objects::nonNull).findFirst().orElse(null);
        if (bytes == null || bytes.length > Database.BLOB_BYTES_MAX) {
            throw new LeftOut("definition-unreadable", null, name, "the file is missing, or too large");
        }
        try {
            return Texts.file(bytes);
        } catch (CharacterCodingException wrong) {
            throw new LeftOut("definition-unreadable", null, name, "the file is not in the encoding that it declares");
        }
    }

    private String tenant(Options options) throws SQLException {
        Set<String> all = new TreeSet<>();
        versions.stream().filter(Version::isProcess).forEach(it -> all.add(it.row.tenant()));
        for (String table : Stream.of("ACT_RU_EXECUTION", "ACT_HI_PROCINST").filter(database::has).toList()) {
            database.each("select distinct TENANT_ID_ from {" + table + "}", List.of(), row -> all.add(row.tenant()));
        }
        if (options.tenant == null ? all.size() > 1 : !all.contains(options.tenant)) {
            throw new Mistake("the tenants of this database are '" + String.join("', '", all)
                    + "'; choose one with --tenant, and import each into a tenant of its own");
        }
        return options.tenant != null ? options.tenant : all.stream().findFirst().orElse("");
    }

    private void check(Rule rule) throws SQLException {
        if (rule.process() != null) {
            requireProcess(rule.place() + ":", rule.process());
        }
        Set<String> missing = new TreeSet<>(rule.nodes());
        Set<String> tasks = new TreeSet<>();
        for (Version version : versions) {
            if (!missing.isEmpty() && version.isProcess()
                    && (rule.process() == null || rule.process().equals(version.key()))) {
                try {
                    model(version.row).nodes.values().stream().filter(it -> it.is("userTask"))
                            .forEach(it -> tasks.add(it.id));
                } catch (LeftOut unreadable) {
                    // The report names this file with the instances that need it.
                    continue;
                }
                missing.removeAll(tasks);
            }
        }
        if (!missing.isEmpty()) {
            throw new Mistake(rule.place() + ": there is no user task " + String.join(", ", missing) + some(tasks));
        }
    }

    private void requireProcess(String place, String key) {
        Set<String> keys = processes.values().stream().map(it -> it.text("KEY_")).collect(Collectors.toSet());
        if (!keys.contains(key)) {
            throw new Mistake(place + " there is no process " + key + some(keys));
        }
    }

    private static String some(Set<String> names) {
        return "; there are: " + names.stream().sorted().limit(NAMES_SHOWN_MAX).collect(Collectors.joining(", "))
                + (names.size() > NAMES_SHOWN_MAX ? " and more" : "");
    }
}
