package dev.quorate.mover;

import dev.quorate.mover.Mapping.From;
import dev.quorate.mover.Mapping.Rule;
import dev.quorate.mover.Report.Note;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Says of each user task who has it, who has decided what, and why. A verdict that is not proven stays unknown. */
final class Tasks {
    private static final long USUAL_PRIORITY = 50;
    private static final Duration SKIPPED_WITHIN = Duration.ofMillis(100);

    private final Records records;
    private final Mapping mapping;
    private final Variables variables;
    private final Consumer<Note> notes;
    private final String process;
    private final Map<String, Step> byTask = new HashMap<>();
    private final Map<String, List<Row>> links = new HashMap<>();
    private final Map<String, String> completers = new HashMap<>();
    /** Those that have not become an opinion. */
    private final List<Row> comments = new ArrayList<>();

    Tasks(Records records, String process, Mapping mapping, Variables variables, Consumer<Note> notes) {
        this.records = records;
        this.process = process;
        this.mapping = mapping;
        this.variables = variables;
        this.notes = notes;
        Times.sorted(records.rows("ACT_HI_COMMENT"), "TIME_").stream()
                .filter(row -> !"event".equals(row.text("TYPE_"))).forEach(comments::add);
        for (Row link : records.rows("ACT_RU_IDENTITYLINK")) {
            links.computeIfAbsent(link.text("TASK_ID_"), id -> new ArrayList<>()).add(link);
        }
        for (Row link : Times.sorted(records.rows("ACT_HI_IDENTITYLINK"), "TIMESTAMP_")) {
            if (records.row("ACT_RU_TASK", link.text("TASK_ID_")) == null) {
                links.computeIfAbsent(link.text("TASK_ID_"), id -> new ArrayList<>()).add(link);
            }
        }
        records.rows("ACT_HI_OP_LOG").stream().filter(row -> "Complete".equals(row.text("OPERATION_TYPE_")))
                .forEach(row -> completers.put(row.text("TASK_ID_"), row.text("USER_ID_")));
    }

    /** Describes the tasks of these steps, and returns the comments that are no opinions. */
    List<ObjectNode> describe(List<Step> steps) {
        for (Step step : steps) {
            if (step.isTask() && (step.openTask != null || step.ended != null && !isSkipped(step))) {
                byTask.put(step.taskId, step);
                describe(step);
            }
        }
        for (Row task : records.rows(records.history() == null ? "ACT_RU_TASK" : "ACT_HI_TASKINST")) {
            if (task.text("PARENT_TASK_ID_") != null || task.text("EXECUTION_ID_") == null) {
                notes.accept(strayTask(task));
            }
        }
        for (Row file : records.rows("ACT_HI_ATTACHMENT")) {
            notes.accept(new Note("attachment", null, null, file.text("NAME_"),
                    "attachments are not carried; it is " + file.id() + " in ACT_HI_ATTACHMENT"));
        }
        List<ObjectNode> left = new ArrayList<>();
        for (Row row : comments) {
            Step step = row.text("TASK_ID_") == null ? null : byTask.get(row.text("TASK_ID_"));
            String text = text(row);
            if (text != null) {
                left.add(Json.object("by", mapping.person(row.text("USER_ID_")), "at", row.time("TIME_"), "text", text,
                        "step", step == null ? null : step.id));
            }
        }
        return left;
    }

    static Note strayTask(Row task) {
        String parent = task.text("PARENT_TASK_ID_");
        boolean isOpen = task.time("END_TIME_") == null;
        return new Note((isOpen ? "open-" : "finished-") + (parent == null ? "stand-alone-task" : "sub-task"), null,
                null, task.text("NAME_"), "the task " + task.id() + (parent == null ? "" : " below " + parent)
                        + (task.text("ASSIGNEE_") == null ? "" : " of " + task.text("ASSIGNEE_"))
                        + " is no step of a process, and is not carried");
    }

    private void describe(Step step) {
        // Below the history level `audit`, the row of the activity is all that is left of a task.
        Row row = step.openTask != null ? step.openTask : step.pastTask != null ? step.pastTask : step.row;
        if (step.isAnonymous) {
            step.task = Json.object("name", row.text("NAME_", "ACT_NAME_"));
            if (step.isCompleted()) {
                Json.put(step.task, "decision", decision(step, List.of()));
                note("actor-unknown", step, null, "several runs ended at once, and no row says which was completed");
            }
            return;
        }
        String assignee = row.text("ASSIGNEE_");
        step.task = Json.object("name", row.text("NAME_", "ACT_NAME_"), "assignee", mapping.person(assignee),
                "owner", "PENDING".equals(row.text("DELEGATION_")) ? mapping.person(row.text("OWNER_")) : null,
                "candidate_users", candidates(step, "USER_ID_", mapping::person),
                "candidate_groups", candidates(step, "GROUP_ID_", mapping::group), "due", row.time("DUE_DATE_"),
                "priority", row.is("PRIORITY_", USUAL_PRIORITY) ? null : row.number("PRIORITY_"));
        if (step.openTask != null) {
            return;
        }
        String by = row.text("COMPLETED_BY_") != null ? row.text("COMPLETED_BY_") : completers.get(step.taskId);
        Json.put(step.task, "by", mapping.person(by));
        String actor = by != null ? by : assignee;
        List<Row> said = comments.stream().filter(it -> step.taskId != null && step.taskId.equals(it.text("TASK_ID_")))
                .filter(it -> actor == null || it.text("USER_ID_") == null || actor.equals(it.text("USER_ID_")))
                .toList();
        if (step.isCompleted()) {
            Json.put(step.task, "decision", decision(step, said));
            if (actor == null) {
                note("actor-unknown", step, null, "the task was completed unclaimed, and no row says by whom");
            }
        }
        if (step.end != Step.End.CANCELLED) {
            Json.put(step.task, "opinion", opinion(step, said));
        }
    }

    private String decision(Step step, List<Row> said) {
        Rule rule = Mapping.find(mapping.verdicts, process, step.node.id);
        if (rule == null) {
            return note("verdict-not-mapped", step, null, "no [[verdict]] of the mapping is for this task");
        }
        if (rule.from() == From.COMPLETION) {
            return "approve";
        }
        JsonNode value = null;
        if (rule.from() == From.COMMENT_TYPE) {
            for (Row comment : said) {
                JsonNode type = Values.NODES.stringNode(Objects.toString(comment.text("TYPE_"), ""));
                value = value == null || rule.word(type) != null ? type : value;
            }
        } else if (step.wrote.containsKey(rule.name())) {
            value = variables.peek(step.wrote.get(rule.name()));
        }
        if (value == null) {
            return note("verdict-unknown", step, rule.name(), rule.from() == From.COMMENT_TYPE
                    ? "who decided has left no comment at the task" : "no row proves a value that this task wrote");
        }
        return rule.word(value) != null ? rule.word(value) : note("verdict-not-listed", step, rule.name(),
                "the table at " + rule.place() + " does not list " + value + ", so it is no approval");
    }

    private String opinion(Step step, List<Row> said) {
        Rule rule = Mapping.find(mapping.opinions, process, step.node.id);
        if (rule != null && rule.from() == From.VARIABLE) {
            JsonNode value = step.wrote.containsKey(rule.name()) ? variables.peek(step.wrote.get(rule.name())) : null;
            return value == null || value.isNull() ? null : value.isString() ? value.asString() : value.toString();
        }
        Row last = said.stream().filter(it -> rule == null || rule.name().equals(it.text("TYPE_")))
                .reduce((older, newer) -> newer).orElse(null);
        comments.remove(last);
        return last == null ? null : text(last);
    }

    /** Camunda's history lists each adding and removing. */
    private Set<String> candidates(Step step, String column, UnaryOperator<String> renamed) {
        Set<String> names = new TreeSet<>();
        for (Row link : links.getOrDefault(step.taskId, List.of())) {
            if ("candidate".equals(link.text("TYPE_")) && link.text(column) != null) {
                if ("delete".equals(link.text("OPERATION_TYPE_"))) {
                    names.remove(renamed.apply(link.text(column)));
                } else {
                    names.add(renamed.apply(link.text(column)));
                }
            }
        }
        return names;
    }

    /** A task that its skipExpression has passed is recorded like one that was completed at once. */
    private boolean isSkipped(Step step) {
        return step.node.attributes.containsKey("skipExpression") && step.isCompleted()
                && step.row.text("COMPLETED_BY_") == null
                && (step.taskId == null || !step.ended.isAfter(step.began.plus(SKIPPED_WITHIN))
                        && comments.stream().noneMatch(it -> step.taskId.equals(it.text("TASK_ID_"))));
    }

    /** The engines write the full text in their JVM's encoding, and only its beginning as text. */
    private String text(Row comment) {
        try {
            byte[] full = comment.bytes("FULL_MSG_");
            return full == null || full.length == 0 ? comment.text("MESSAGE_")
                    : Texts.decode(full, StandardCharsets.UTF_8);
        } catch (CharacterCodingException other) {
            notes.accept(new Note("comment-shortened", null, null, comment.id(),
                    "its full text is not in UTF-8, so the engine's short form of it is carried"));
            return comment.text("MESSAGE_");
        }
    }

    private String note(String code, Step step, String name, String message) {
        notes.accept(new Note(code, null, step.node.id, name, message));
        return null;
    }
}
