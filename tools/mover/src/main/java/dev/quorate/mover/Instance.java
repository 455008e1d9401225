package dev.quorate.mover;

import dev.quorate.mover.Report.Note;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import tools.jackson.databind.node.ObjectNode;

/** Makes the line of one family. Its notes and definitions count only if the whole line can be made. */
final class Instance {
    static final int SUSPENDED = 2;
    private static final int CALL_LEVELS_MAX = 100;
    private static final Duration CLOCKS_APART_MAX = Duration.ofMinutes(10);

    final List<Note> notes = new ArrayList<>();
    final Set<String> definitionIds = new HashSet<>();
    private final Engine engine;
    private final Definitions definitions;
    private final Mapping mapping;

    Instance(Engine engine, Definitions definitions, Mapping mapping) {
        this.engine = engine;
        this.definitions = definitions;
        this.mapping = mapping;
    }

    ObjectNode line(Records root) throws SQLException {
        if (root.isRunning() && root.head().text("SUPER_CASE_EXEC_", "CALLBACK_ID_") != null) {
            throw new LeftOut("called-by-case", null, null, "a CMMN case waits for it; finish it in the old engine");
        }
        return member(root, Json.object("type", "instance"), 0);
    }

    static boolean isSuspended(Records records) {
        return records.head().is("SUSPENSION_STATE_", SUSPENDED);
    }

    /** Without history, Camunda has no time of the start. Then the oldest time of any row stands for it. */
    static Instant started(Records records) {
        Instant time = (records.history() != null ? records.history() : records.head()).time("START_TIME_");
        return time != null ? Times.notBefore(time, Instant.MIN)
                : Stream.of("ACT_RU_TASK", "ACT_RU_JOB", "ACT_RU_EXT_TASK", "ACT_RU_EVENT_SUBSCR")
                        .flatMap(table -> records.rows(table).stream())
                        .map(row -> row.time(row.get("CREATED_") != null ? "CREATED_" : "CREATE_TIME_"))
                        .filter(Objects::nonNull).min(Comparator.naturalOrder())
                        .or(() -> records.called.stream().map(Instance::started).min(Comparator.naturalOrder()))
                        .orElseThrow(() -> new LeftOut("history-missing", null, null, "no row says when it began"));
    }

    private ObjectNode member(Records records, ObjectNode line, int level) throws SQLException {
        if (level > CALL_LEVELS_MAX) {
            throw new LeftOut("too-large", null, null, "its calls are more than " + CALL_LEVELS_MAX + " levels deep");
        }
        Row history = records.history();
        if (records.isRunning() == (history != null && history.time("END_TIME_") != null)) {
            throw new LeftOut("history-differs", null, records.id, records.isRunning()
                    ? "it runs, but its history says that it has ended"
                    : "its history says that it runs, but it has no execution");
        }
        Consumer<Note> noted = note -> notes.add(note.of(records.id));
        Row definition = definitions.process(records.head().text("PROC_DEF_ID_"), records.isRunning());
        definitionIds.add(definition.id());
        Model model = definitions.model(definition);
        if (records.isRunning() && model.nodes.values().stream().anyMatch(Model.Node::startsByEvent)) {
            noted.accept(new Note("listens-longer", null, null, null, "it has an event sub-process; in Quorate, "
                    + "that and the boundary events around it listen until their scope ends, while the old engine "
                    + "may stop when a branch ends or the event sub-process starts"));
        }
        Past past = new Past(engine, records, model);
        Jobs jobs = new Jobs(engine, records, noted);
        Tokens tokens = new Tokens(engine, records, model, past, jobs);
        past.finish();
        Variables variables = new Variables(records, mapping, past, tokens, noted);
        List<ObjectNode> comments = new Tasks(records, definition.text("KEY_"), mapping, variables, noted)
                .describe(past.steps);
        Instant started = started(records);
        Instant latest = past.steps.stream().map(it -> it.ended != null ? it.ended : it.began)
                .max(Comparator.naturalOrder()).orElse(started);
        if (latest.isAfter(Instant.now().plus(CLOCKS_APART_MAX))) {
            noted.accept(new Note("time-ahead", null, null, null,
                    "a step is dated " + latest + ", which is still to come; check --time-zone"));
        }
        line.setAll(Json.object("id", records.id,
                "definition", Json.object("key", definition.text("KEY_"), "version", definition.number("VERSION_")),
                "business_key", records.head().text("BUSINESS_KEY_"),
                "initiator", mapping.person((history != null ? history : records.head()).text("START_USER_ID_")),
                "started_at", past.steps.isEmpty() || started.isBefore(past.steps.get(0).began) ? started
                        : past.steps.get(0).began,
                "ended_at", records.isRunning() ? null : Times.notBefore(history.time("END_TIME_"), latest),
                "outcome", records.isRunning() ? null : outcome(history, past),
                "suspended", isSuspended(records) ? true : null, "variables", variables.ofProcess,
                "past", past.steps.stream().filter(it -> !it.isOpen).map(Step::json).toList(),
                "open", past.steps.stream().filter(it -> it.isOpen).map(Step::json).toList(), "joins", tokens.joins,
                "timers", jobs.timers(model, tokens, past), "subscriptions", jobs.subscriptions(model, tokens, past),
                "comments", comments, "called", called(records, past, tokens, level)));
        return line;
    }

    private List<ObjectNode> called(Records caller, Past past, Tokens tokens, int level) throws SQLException {
        List<ObjectNode> all = new ArrayList<>();
        caller.called.sort(Comparator.comparing(Instance::started).thenComparing(it -> it.id));
        for (Records called : caller.called) {
            Step step = called.isRunning() ? tokens.innermost(called.head().text("SUPER_EXEC_"))
                    : past.last(it -> it.row != null && called.id.equals(it.row.text("CALL_PROC_INST_ID_")));
            if (step == null) {
                throw new LeftOut("history-missing", null, called.id, "no step is recorded that called this instance");
            }
            all.add(member(called, Json.object("step", step.id), level + 1));
        }
        return all;
    }

    /** The engines also give a reason if an end event of the process itself has ended it. */
    private static ObjectNode outcome(Row history, Past past) {
        String reason = history.text("DELETE_REASON_");
        String state = Objects.toString(history.text("STATE_"));
        Step last = past.last(it -> true);
        boolean hasEnded = last != null && last.node.breaksOff && !state.equals("EXTERNALLY_TERMINATED")
                && Times.isNear(last.began, history.time("END_TIME_"));
        return hasEnded || reason == null && !state.endsWith("TERMINATED") ? Json.object("class", "completed")
                : Json.object("class", "terminated", "reason", reason);
    }
}
