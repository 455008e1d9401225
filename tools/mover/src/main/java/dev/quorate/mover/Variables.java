package dev.quorate.mover;

import dev.quorate.mover.Report.Note;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Puts each variable into its scope, and credits a step with a value only if the rows prove that it wrote it. */
final class Variables {
    private static final Set<String> COUNTERS =
            Set.of("loopCounter", "nrOfInstances", "nrOfActiveInstances", "nrOfCompletedInstances");

    final ObjectNode ofProcess = Json.object();
    private final Map<String, Step> byId = new HashMap<>();
    private final Map<String, Step> byTask = new HashMap<>();
    /** The number of the run that an execution is made for. */
    private final Map<String, Long> indexes = new HashMap<>();
    private final Records records;
    private final Mapping mapping;
    private final Past past;
    private final Tokens tokens;
    private final Consumer<Note> notes;
    private boolean hasDetails;

    Variables(Records records, Mapping mapping, Past past, Tokens tokens, Consumer<Note> notes) {
        this.records = records;
        this.mapping = mapping;
        this.past = past;
        this.tokens = tokens;
        this.notes = notes;
        for (Step step : past.steps) {
            byId.put(step.id, step);
            byTask.put(step.taskId, step);
        }
        for (String table : List.of("ACT_HI_VARINST", "ACT_RU_VARIABLE")) {
            records.rows(table).stream().filter(row -> "loopCounter".equals(row.text("NAME_")))
                    .forEach(row -> indexes.put(row.text("EXECUTION_ID_"), row.number("LONG_")));
        }
        for (Row row : Times.sorted(records.rows("ACT_HI_DETAIL"), "TIME_")) {
            if ("VariableUpdate".equals(row.text("TYPE_")) && row.text("TASK_ID_") == null) {
                hasDetails = true;
                detail(row);
            }
        }
        for (Row row : Times.sorted(records.rows("ACT_HI_VARINST"), "CREATE_TIME_")) {
            // A variable that is in history only has been removed, or its scope has ended.
            boolean isGone = records.row("ACT_RU_VARIABLE", row.id()) == null;
            if (isGone && !"DELETED".equals(row.text("STATE_")) && !(records.isRunning() && isOfProcess(row))) {
                place(row, row, false);
            }
        }
        for (Row row : Times.sorted(records.rows("ACT_RU_VARIABLE"), "CREATE_TIME_")) {
            place(row, records.row("ACT_HI_VARINST", row.id()), true);
        }
    }

    /** The value of a row; null if it can't be carried. */
    JsonNode peek(Row row) {
        try {
            return Values.read(row, records.bytes.get(row.text("BYTEARRAY_ID_")));
        } catch (Values.Uncarried uncarried) {
            return null;
        }
    }

    /** The history level `full` names the step that was open. That step wrote it only if it ended with this write. */
    private void detail(Row row) {
        Instant time = row.time("TIME_");
        Step step = byId.get(row.text("ACT_INST_ID_"));
        if (step == null) {
            step = writer(time, null);
            step = step != null && step.node.is("startEvent") ? step : null;
        } else if (!step.isCompleted() || !Times.isNear(time, step.ended) || step.isTask()
                && Duration.between(step.began, time).compareTo(Duration.between(time, step.ended)) < 0) {
            step = null;
        }
        if (step != null) {
            credit(step, row, isOfProcess(row));
        }
    }

    private void place(Row row, Row history, boolean isLive) {
        String name = row.text("NAME_");
        boolean isGlobal = isOfProcess(row);
        Step owner = isGlobal ? null : owner(row, history, isLive);
        if (!isGlobal && COUNTERS.contains(name)) {
            count(name, row, isLive ? owner : null);
            return;
        }
        if (!isLive && owner != null && owner.isOpen && row.text("TASK_ID_") == null) {
            return;
        }
        if (row.text("TASK_ID_") != null && owner != null) {
            owner.wrote.put(name, row);
        } else if (history != null && (isGlobal || owner != null) && !hasDetails) {
            // Camunda has the time of the first write only, so its value counts while it is the first.
            Instant time = history.columns().containsKey("LAST_UPDATED_TIME_") ? history.time("LAST_UPDATED_TIME_")
                    : history.is("REV_", 0) ? history.time("CREATE_TIME_") : null;
            Step writer = time == null ? null : writer(time, owner);
            if (writer != null) {
                credit(writer, row, isGlobal);
            }
        }
        boolean isOver = owner != null ? !owner.isOpen : !isGlobal && indexes.containsKey(row.text("EXECUTION_ID_"));
        JsonNode value = carry(row, owner, isGlobal || owner != null, isLive && !isOver);
        if (value != null) {
            (isGlobal ? ofProcess : owner.variables).set(name, value);
        }
    }

    private JsonNode carry(Row row, Step owner, boolean hasPlace, boolean isNeeded) {
        String name = row.text("NAME_");
        String node = owner == null ? null : owner.node.id;
        if (mapping.leaveOut.contains(name)) {
            notes.accept(new Note("variable-left-out", null, node, name, "the mapping says so"));
            return null;
        }
        try {
            if (!hasPlace) {
                throw new Values.Uncarried("it belongs to a token and not to a step");
            }
            JsonNode value = Values.read(row, records.bytes.get(row.text("BYTEARRAY_ID_")));
            if (Values.type(row).equals("bytes")) {
                notes.accept(new Note("variable-changed", null, node, name, "its bytes are a text in base64 now"));
            }
            if (isNeeded && !namesPeople(name, owner) && !mapping.people.isEmpty() && !value.isNumber()
                    && !mapping.renamed(value).equals(value)) {
                notes.accept(new Note("variable-has-old-id", null, node, name,
                        "it seems to name a person who is renamed; if so, list it in people_variables"));
            }
            return namesPeople(name, owner) ? mapping.renamed(value) : value;
        } catch (Values.Uncarried uncarried) {
            if (isNeeded) {
                throw new LeftOut("variable-needed", node, name, uncarried.getMessage()
                        + "; if the process can go on without it, list it in leave_out");
            }
            notes.accept(new Note("variable-lost", null, node, name, uncarried.getMessage()));
            return null;
        }
    }

    /** The item of a run names people if its list does. */
    private boolean namesPeople(String name, Step owner) {
        return mapping.peopleVariables.contains(name) || owner != null && name.equals(owner.node.item)
                && mapping.peopleVariables.contains(owner.node.collection);
    }

    private void credit(Step step, Row row, boolean isGlobal) {
        String name = row.text("NAME_");
        step.wrote.merge(name, row, (older, newer) -> older.text("TASK_ID_") != null ? older : newer);
        if (isGlobal && !mapping.leaveOut.contains(name)) {
            JsonNode value = peek(row);
            if (value == null) {
                step.set.remove(name);
            } else {
                step.set.set(name, namesPeople(name, null) ? mapping.renamed(value) : value);
            }
        }
    }

    /** The one step that was ending when a value was written; null if there is none, or if there are several. */
    private Step writer(Instant time, Step scope) {
        List<Step> ending = past.steps.stream()
                .filter(it -> it.node.mayWrite() && !it.isBody && (scope == null || it.isWithin(scope)))
                .filter(it -> !it.isTask() || it.end != Step.End.CANCELLED)
                .filter(it -> Times.isNear(it.ended, time) && !it.ended.isBefore(time))
                .filter(it -> !it.began.isAfter(time) || it.node.is("startEvent") && it.node.parent == null)
                // Nobody completes a task in the millisecond in which it opens, but some columns have whole seconds.
                .filter(it -> !it.isTask() || !it.began.equals(time) || it.ended.equals(time) || time.getNano() == 0)
                .toList();
        return ending.size() == 1 && ending.get(0).isCompleted() ? ending.get(0) : null;
    }

    private boolean isOfProcess(Row row) {
        if (row.text("TASK_ID_") != null || row.flag("IS_CONCURRENT_LOCAL_")) {
            return false;
        }
        // In Camunda's history a variable names its scope, and a detail names its variable.
        Row variable = row.text("VAR_INST_ID_") == null ? row : records.row("ACT_HI_VARINST", row.text("VAR_INST_ID_"));
        return variable != null && records.id.equals(variable.columns().containsKey("STATE_")
                ? variable.text("ACT_INST_ID_") : variable.text("EXECUTION_ID_"));
    }

    private Step owner(Row row, Row history, boolean isLive) {
        if (row.text("TASK_ID_") != null) {
            return byTask.get(row.text("TASK_ID_"));
        }
        String execution = row.text("EXECUTION_ID_");
        String name = row.text("NAME_");
        Step step = !isLive ? null
                : row.flag("IS_CONCURRENT_LOCAL_") ? tokens.innermost(execution) : tokens.outermost(execution);
        if (step == null && history != null) {
            step = byId.get(history.text("ACT_INST_ID_"));
        }
        Long index = indexes.get(execution);
        Step body = step;
        if (body != null && body.isBody && index != null && !execution.equals(body.execution)) {
            // Camunda keeps the item of a run that is a scope in an execution between the whole and the run.
            return past.last(it -> it.in == body && it.run != null && it.run.longValue() == index);
        }
        if (step == null) {
            Step run = past.last(it -> it.isRun() && execution.equals(it.execution));
            step = run != null || isLive ? run : past.last(it -> execution.equals(it.execution));
        }
        // Camunda keeps the item of runs that follow each other in the whole.
        Step whole = step;
        if (whole != null && whole.isBody && (name.equals(whole.node.item) || name.equals("loopCounter"))) {
            return past.last(it -> it.in == whole);
        }
        return step;
    }

    private void count(String name, Row row, Step owner) {
        Long number = row.number("LONG_");
        if (number != null && name.equals("loopCounter") && owner != null && owner.isRun() && owner.isOpen) {
            owner.run = number.intValue();
        }
        if (name.equals("nrOfInstances") && owner != null && owner.isOpen && owner.node.isRepeated) {
            past.steps.stream().filter(it -> it.isOpen && it.node == owner.node && it.scope() == owner.scope())
                    .forEach(it -> it.runs = number);
        }
    }
}
