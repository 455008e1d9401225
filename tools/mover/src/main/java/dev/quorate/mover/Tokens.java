package dev.quorate.mover;

import dev.quorate.mover.Model.Node;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import tools.jackson.databind.node.ObjectNode;

/** Reads from the executions of a running instance which steps are open, and which tokens wait at joins. */
final class Tokens {
    final List<ObjectNode> joins = new ArrayList<>();
    /** The open steps of each execution, from the outside in. */
    private final Map<String, List<Step>> open = new HashMap<>();
    private final Map<String, List<Row>> children = new HashMap<>();
    private final Map<String, Row> tasks = new HashMap<>();
    private final Set<Step> claimed = new HashSet<>();
    private final Records records;
    private final Model model;
    private final Past past;
    private final Jobs jobs;

    Tokens(Engine engine, Records records, Model model, Past past, Jobs jobs) {
        this.records = records;
        this.model = model;
        this.past = past;
        this.jobs = jobs;
        for (Row execution : Times.sorted(records.rows("ACT_RU_EXECUTION"), "START_TIME_")) {
            // The scope of a finished activity stays for its compensation, which the past shows too.
            // Activiti gives the same flag to an event sub-process that runs.
            Node node = model.nodes.get(execution.text("ACT_ID_"));
            if (!execution.flag("IS_EVENT_SCOPE_") || engine == Engine.ACTIVITI && execution.flag("IS_ACTIVE_")
                    && node != null && "true".equals(node.attributes.get("triggeredByEvent"))) {
                children.computeIfAbsent(execution.text("PARENT_ID_"), id -> new ArrayList<>()).add(execution);
            }
        }
        records.rows("ACT_RU_TASK").stream().filter(task -> task.text("PARENT_TASK_ID_") == null)
                .forEach(task -> tasks.put(task.text("EXECUTION_ID_"), task));
        if (!records.isRunning()) {
            return;
        }
        if (engine == Engine.CAMUNDA) {
            past.steps.forEach(step -> step.isOpen = step.ended == null);
            inCamunda(records.head());
        } else {
            children(records.head()).forEach(execution -> inFlowable(execution, null, false));
        }
        tasks.values().stream().filter(task -> task.text("EXECUTION_ID_") != null).findAny().ifPresent(task -> {
            throw new LeftOut("token-unclear", task.text("TASK_DEF_KEY_"), null,
                    "no token waits for the open task " + task.id() + "; complete or delete it in the old engine");
        });
    }

    /** The outermost open step of an execution, or null. */
    Step outermost(String execution) {
        return open.getOrDefault(execution, List.of()).stream().findFirst().orElse(null);
    }

    /** The innermost open step of an execution, or null. */
    Step innermost(String execution) {
        return open.getOrDefault(execution, List.of()).stream().reduce((outer, inner) -> inner).orElse(null);
    }

    /** The open step of a node that is nearest to an execution, at it or around it; or null. */
    Step around(String execution, Predicate<Step> fits) {
        return records.outwards(execution).stream().flatMap(it -> open.getOrDefault(it.id(), List.of()).stream())
                .filter(fits).findFirst().orElse(null);
    }

    /** Here each activity, each run and each waiting event has an execution of its own. */
    private void inFlowable(Row execution, Step in, boolean isRun) {
        String id = execution.id();
        List<Row> inner = children(execution);
        if (execution.text("ACT_ID_") == null) {
            inner.forEach(it -> inFlowable(it, in, false));
            return;
        }
        Node node = model.node(execution.text("ACT_ID_"));
        boolean isIdle = !jobs.continues(id);
        if (isIdle && (node.is("boundaryEvent") || node.startsByEvent()
                || isRun && !execution.flag("IS_ACTIVE_") && inner.isEmpty() && !tasks.containsKey(id))) {
            return;
        }
        Predicate<Step> isHere = it -> it.node == node && (it.execution == null || id.equals(it.execution));
        // After an activity without runs, Activiti leaves this flag on the token.
        if (execution.flag("IS_MI_ROOT_") && node.isRepeated && (isIdle || !inner.isEmpty())) {
            repeated(execution, node, in);
        } else if (isIdle && node.isJoin()) {
            join(past.last(isHere), node, in);
        } else {
            Step step = claim(past.last(isHere.and(it -> it.ended == null || jobs.isLeaving(id))), execution, node, in);
            step.isBody = node.isRepeated && !isRun;
            hold(id, step);
            work(execution, step);
            inner.forEach(it -> inFlowable(it, node.isScope() ? step : in, false));
        }
    }

    private void repeated(Row root, Node node, Step in) {
        for (Row child : children(root)) {
            inFlowable(child, in, node.id.equals(child.text("ACT_ID_")));
            if (outermost(child.id()) != null && outermost(child.id()).node == node) {
                hold(root.id(), outermost(child.id()));
            }
        }
        if (outermost(root.id()) == null) {
            // All runs are done, and a job that has not run yet would leave the activity.
            Step body = claim(null, root, node, in);
            body.isBody = true;
            body.job = Json.object("async", "after");
            hold(root.id(), body);
        }
    }

    /** Here each scope has an execution, and the token stands at a leaf of the tree, which may be such a scope. */
    private void inCamunda(Row execution) {
        if (!children(execution).isEmpty()) {
            children(execution).forEach(this::inCamunda);
            return;
        }
        String id = execution.id();
        String name = execution.text("ACT_ID_");
        Step current = past.last(it -> it.id.equals(execution.text("ACT_INST_ID_")) && it.isOpen
                && (it.node.id + (it.isBody ? Past.BODY : "")).equals(name));
        if (name == null) {
            return;
        }
        Node node = model.node(name.replace(Past.BODY, ""));
        boolean isBody = name.endsWith(Past.BODY);
        boolean isIdle = !jobs.continues(id) && !execution.flag("IS_ACTIVE_");
        if (isIdle && node.isRepeated && (isBody || current == null && !tasks.containsKey(id))) {
            return;
        }
        List<Row> path = new ArrayList<>(records.outwards(id));
        path.removeLast();
        Step in = scopes(node, isBody, path, current);
        if (isIdle && node.isJoin()) {
            join(current, node, in);
            return;
        }
        if (current == null && jobs.isLeaving(id)) {
            current = past.last(it -> it.node == node && it.isBody == isBody && it.in == in && it.isCompleted());
        }
        Step step = claim(current, execution, node, in);
        step.isBody = isBody;
        path.forEach(it -> hold(it.id(), step));
        hold(id, step);
        work(execution, step);
    }

    /** Opens the scopes around a node, takes their executions off the path, and returns the innermost. */
    private Step scopes(Node node, boolean isBody, List<Row> path, Step current) {
        Node outer = node.isRepeated && !isBody ? node : node.parent;
        if (outer == null) {
            return null;
        }
        boolean isOuterBody = outer == node;
        Step known = current == null ? null : current.in;
        Step in = scopes(outer, isOuterBody, path, known);
        List<Row> own = new ArrayList<>();
        while (!path.isEmpty() && own.stream().noneMatch(it -> it.flag("IS_SCOPE_"))) {
            own.add(path.removeLast());
        }
        if (own.isEmpty()) {
            throw new LeftOut("token-unclear", outer.id, null, "its executions do not fit its version of the process");
        }
        Row scope = own.getLast();
        Step step = known != null ? known : past.last(it -> it.isOpen && it.node == outer && it.isBody == isOuterBody
                && scope.id().equals(it.execution));
        Step made = claimed.contains(step) ? step : claim(step, scope, outer, in);
        made.isBody = isOuterBody;
        own.forEach(it -> hold(it.id(), made));
        return made;
    }

    /** Makes a step of history open, or adds one if history has none. */
    private Step claim(Step known, Row execution, Node node, Step in) {
        if (claimed.contains(known)) {
            throw new LeftOut("token-unclear", node.id, null, "several tokens wait for jobs behind this node; "
                    + "let the old engine run them");
        }
        Row task = node.is("userTask") ? tasks.get(execution.id()) : null;
        Instant began = task != null ? task.time("CREATE_TIME_") : jobs.created(execution.id());
        if (known == null && began == null) {
            // Activiti's jobs have no time, but the token came when the step before ended.
            Step before = past.last(it -> it.isCompleted() && (node.sources.contains(it.node) || it.node == node));
            began = before != null ? before.ended : Instance.started(records);
        }
        Step step = known != null ? known
                : past.add(execution.id() + ":" + node.id + ":" + past.steps.size(), node, execution.id(), began);
        claimed.add(step);
        step.isOpen = true;
        step.in = in;
        return step;
    }

    private void work(Row execution, Step step) {
        if (step.isTask() && tasks.containsKey(execution.id())) {
            step.openTask = tasks.remove(execution.id());
            step.taskId = step.openTask.id();
        }
        jobs.describe(execution.id(), step);
        if (step.isTask() && step.openTask == null && step.job == null) {
            throw new LeftOut("token-unclear", step.node.id, null, "a token waits here, but its task is missing");
        }
    }

    private void join(Step arrival, Node node, Step in) {
        past.waitsAtJoin(arrival);
        joins.add(Json.object("node", node.id, "line", arrival == null ? null : arrival.line,
                "in", in == null ? null : in.id));
    }

    private void hold(String execution, Step step) {
        List<Step> steps = open.computeIfAbsent(execution, id -> new ArrayList<>());
        if (!steps.contains(step)) {
            steps.add(step);
        }
    }

    private List<Row> children(Row execution) {
        return children.getOrDefault(execution.id(), List.of());
    }
}
