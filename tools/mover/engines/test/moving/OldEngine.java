package moving;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import moving.Model.Dialect;
import moving.Standing.Item;

/** A real engine, used as an application uses it. Its job executor is off: the test runs jobs and sets the clock. */
abstract class OldEngine implements AutoCloseable {
    static final int ATTEMPTS = 3;
    static final String WORKER = "worker";

    final Dialect dialect;
    final Database database;
    final Any runtime;
    final Any tasks;
    final Any management;
    private final Any engine;
    private final Any identity;
    private final Any history;

    OldEngine(Dialect dialect, Database database, Object processEngine) {
        this.dialect = dialect;
        this.database = database;
        engine = new Any(processEngine);
        runtime = engine.call("getRuntimeService");
        tasks = engine.call("getTaskService");
        management = engine.call("getManagementService");
        identity = engine.call("getIdentityService");
        history = engine.call("getHistoryService");
        for (String person : Company.everybody()) {
            Any user = identity.call("newUser", person);
            user.call("setFirstName", person);
            identity.call("saveUser", user.value());
        }
        Company.GROUPS.forEach((group, members) -> {
            identity.call("saveGroup", identity.call("newGroup", group).value());
            members.forEach(it -> identity.call("createMembership", it, group));
        });
    }

    abstract void setClock(Instant time);

    /** The timers, jobs and incidents of one instance. Jobs that only move a token on have the kind {@code async}. */
    abstract List<Item> jobs(String instance, Map<String, String> nodeOfExecution);

    /** Runs a timer or job, or reports the result of an external one. */
    abstract void run(Item job);

    /** Reports that an attempt of an external job has failed. */
    abstract void failExternal(Item job, int attemptsLeft);

    abstract void repair(Item incident);

    /** Sends the flow from a task back to an earlier one. */
    abstract void jump(Item task, String to);

    /** Gives the id of the definition. */
    String deploy(Model model) {
        Any repository = engine.call("getRepositoryService");
        Any deployment = repository.call("createDeployment");
        model.files().forEach((name, text) -> deployment.call("addString", name, text));
        deployment.call("deploy");
        return repository.call("createProcessDefinitionQuery").call("processDefinitionKey", model.key())
                .call("latestVersion").call("singleResult").text("getId");
    }

    String start(String definition, String businessKey, String person, Map<String, Object> variables) {
        identity.call("setAuthenticatedUserId", person);
        return runtime.call("startProcessInstanceById", definition, businessKey, variables).text("getId");
    }

    void perform(String instance, Command command) {
        identity.call("setAuthenticatedUserId", command.person());
        Item item = command.item();
        switch (command.verb()) {
            case COMPLETE -> complete(command);
            case CLAIM -> tasks.call("claim", item.id(), command.person());
            case UNCLAIM, TRANSFER -> tasks.call("setAssignee", item.id(), command.to());
            case DELEGATE -> tasks.call("delegateTask", item.id(), command.to());
            case RESOLVE -> tasks.call("resolveTask", item.id());
            case RETURN -> jump(item, command.to());
            case WORK -> run(item);
            case FAIL -> fail(item);
            case REPAIR -> repair(item);
            case SEND -> send(item, command.variables());
            case SUSPEND -> runtime.call("suspendProcessInstanceById", instance);
            case RESUME -> runtime.call("activateProcessInstanceById", instance);
            case DELETE -> runtime.call("deleteProcessInstance", instance, "not needed any more");
        }
        identity.call("setAuthenticatedUserId", (Object) null);
    }

    private void complete(Command command) {
        Item task = command.item();
        if (command.opinion() != null) {
            tasks.call(dialect == Dialect.CAMUNDA ? "createComment" : "addComment", task.id(), task.instance(),
                    command.opinion());
        }
        // Some applications keep the verdict with the task too.
        if (task.node().matches("(review|sign).*[0-4]")) {
            tasks.call("setVariablesLocal", task.id(), new HashMap<>(command.variables()));
        }
        tasks.call("complete", task.id(), new HashMap<>(command.variables()));
    }

    private void fail(Item job) {
        if (job.node().startsWith("external")) {
            failExternal(job, (int) job.facts().get("attempts") - 1);
            return;
        }
        Work.FAILS.set(true);
        try {
            run(job);
        } catch (RuntimeException error) {
            for (Throwable cause = error; cause != null; cause = cause.getCause()) {
                if (Work.FAILURE.equals(cause.getMessage())) {
                    return;
                }
            }
            throw error;
        } finally {
            Work.FAILS.set(false);
        }
    }

    private void send(Item item, Map<String, Object> variables) {
        if (item.fact("name").equals(item.node())) {
            runtime.call("trigger", item.id(), variables);
        } else {
            runtime.call(item.kind() + "EventReceived", item.fact("name"), item.id(), variables);
        }
    }

    /** Does what the job executor would do by this time, and gives where the instance stands then. */
    Standing catchUp(String instance, Instant from, Instant until) {
        while (true) {
            Standing standing = look(instance);
            Optional<Item> next = standing.of("async").stream().findFirst().or(() -> standing.of("timer").stream()
                    .filter(it -> !it.due().isAfter(until)).min(Comparator.comparing(Item::due)));
            if (next.isEmpty()) {
                setClock(until);
                return standing;
            }
            Instant due = next.get().due();
            if (due != null) {
                setClock(due.isAfter(from) ? due : from);
            }
            run(next.get());
        }
    }

    Standing look(String instance) {
        List<Item> items = new ArrayList<>();
        List<JsonNode> variables = new ArrayList<>();
        return collect(instance, items, variables) ? new Standing(items, variables, null, false) : ended(instance);
    }

    /** The nodes at which this instance itself has executions. */
    Map<String, String> nodeOfExecution(String instance) {
        Map<String, String> nodes = new HashMap<>();
        database.rows("select ID_, ACT_ID_ from ACT_RU_EXECUTION where PROC_INST_ID_ = ?", instance)
                .forEach(row -> nodes.put(row.get(0), String.valueOf(row.get(1))));
        return nodes;
    }

    private boolean collect(String instance, List<Item> items, List<JsonNode> variables) {
        Map<String, String> nodes = nodeOfExecution(instance);
        if (nodes.isEmpty()) {
            return false;
        }
        variables.add(Values.JSON.valueToTree(runtime.call("getVariables", instance).value()));
        tasks.call("createTaskQuery").call("processInstanceId", instance).list().forEach(it -> items.add(task(it)));
        items.addAll(jobs(instance, nodes));
        database.rows("select EVENT_TYPE_, ACTIVITY_ID_, EVENT_NAME_, EXECUTION_ID_ from ACT_RU_EVENT_SUBSCR"
                + " where PROC_INST_ID_ = ? and EVENT_TYPE_ <> 'compensate'", instance).forEach(row -> items.add(
                        new Item(row.get(0), row.get(1), Map.of("name", row.get(2)), null, row.get(3), instance)));
        nodes.forEach((execution, node) -> {
            if (node.startsWith("receive") && dialect != Dialect.CAMUNDA) {
                items.add(new Item("message", node, Map.of("name", node), null, execution, instance));
            }
        });
        if (nodes.values().stream().anyMatch(it -> it.startsWith("call"))) {
            runtime.call("createProcessInstanceQuery").call("superProcessInstanceId", instance).list()
                    .forEach(it -> collect(it.text("getId"), items, variables));
        }
        return true;
    }

    private Item task(Any task) {
        Map<String, Object> facts = new HashMap<>();
        facts.put("name", task.text("getName"));
        facts.put("priority", task.text("getPriority"));
        facts.put("assignee", task.text("getAssignee"));
        facts.put("owner", "PENDING".equals(task.text("getDelegationState")) ? task.text("getOwner") : null);
        TreeSet<String> users = new TreeSet<>();
        TreeSet<String> groups = new TreeSet<>();
        if (facts.get("assignee") == null) {
            for (Any link : tasks.call("getIdentityLinksForTask", task.text("getId")).list()) {
                if (link.text("getType").equals("candidate")) {
                    Optional.ofNullable(link.text("getUserId")).ifPresent(users::add);
                    Optional.ofNullable(link.text("getGroupId")).ifPresent(groups::add);
                }
            }
        }
        facts.put("users", String.join(",", users));
        facts.put("groups", String.join(",", groups));
        return new Item("task", task.text("getTaskDefinitionKey"), facts, time(task, "getDueDate"),
                task.text("getId"), task.text("getProcessInstanceId"));
    }

    private Standing ended(String instance) {
        Map<String, Object> variables = new HashMap<>();
        for (Any variable : history.call("createHistoricVariableInstanceQuery").call("processInstanceId", instance)
                .list()) {
            if (variable.text("getTaskId") == null
                    && !variable.text("getName").matches("nrOf.*|loopCounter|signer|local")) {
                variables.put(variable.text("getName"), variable.call("getValue").value());
            }
        }
        String end = history.call("createHistoricActivityInstanceQuery").call("processInstanceId", instance)
                .call("orderByHistoricActivityInstanceStartTime").call("desc").list().stream()
                .map(it -> it.text("getActivityId")).filter(Model::isOutcome).findFirst().orElse("deleted");
        String reason = history.call("createHistoricProcessInstanceQuery").call("processInstanceId", instance)
                .call("singleResult").text("getDeleteReason");
        return new Standing(List.of(), List.of(Values.JSON.<JsonNode>valueToTree(variables)),
                "not needed any more".equals(reason) ? "deleted" : end, false);
    }

    /** A job of the engine's executor. It does the work of its node only if that is an asynchronous service. */
    static Item job(Any job, String node, boolean isWork) {
        int attempts = (int) job.call("getRetries").value();
        String kind = !isWork ? "async" : attempts == 0 ? "incident" : "job";
        return new Item(kind, node, Map.of("attempts", attempts), null, job.text("getId"),
                job.text("getProcessInstanceId"));
    }

    /** Every engine names the node of a timer somewhere in its configuration. */
    static Item timer(Any job, String configuration) {
        return new Item("timer", configuration.replaceFirst("(?s).*?(timer\\d+).*", "$1"), Map.of(),
                time(job, "getDuedate"), job.text("getId"), job.text("getProcessInstanceId"));
    }

    private static Instant time(Any owner, String getter) {
        return owner.call(getter).value() instanceof Date date ? Instant.ofEpochMilli(date.getTime()) : null;
    }

    @Override
    public void close() {
        engine.call("close");
    }
}
