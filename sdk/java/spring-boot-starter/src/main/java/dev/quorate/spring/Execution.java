package dev.quorate.spring;

import dev.quorate.client.Api;
import dev.quorate.client.Json;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;

/** What a {@link Delegate} sees of its instance. Changes reach the engine together, when it has returned. */
public final class Execution {
    private final Api.Job job;
    private final Site site;
    private final Map<String, Class<?>> types;
    private final Set<String> locals;
    /** The objects that the code holds, since it may change a list or a bean in place. */
    private final Map<String, Object> held = new HashMap<>();

    private final Map<String, String> asRead = new HashMap<>();
    private final Map<String, Object> people = new LinkedHashMap<>();
    private final Map<String, Supplier<Object>> fields = new HashMap<>();
    private Unfit refusal;

    Execution(Api.Job job, Site site, QuorateProperties.Delegates settings) {
        this.job = job;
        this.site = site;
        this.types = settings.variableTypes();
        this.locals = settings.locals();
    }

    /** The job, with the keys of its instance, node and definition. */
    public Api.Job job() {
        return job;
    }

    /** The event of a listener, such as {@code start}, {@code take} or {@code create}; null for other code. */
    public String eventName() {
        return site.event();
    }

    /** The names of all variables. */
    public Set<String> variableNames() {
        Set<String> names = new LinkedHashSet<>(site.variables().keySet());
        names.addAll(held.keySet());
        return names;
    }

    /** A variable, or null. Whole numbers are Integer or Long, others BigDecimal, unless settings name a class. */
    public Object variable(String name) {
        if (!held.containsKey(name) && site.variables().get(name) != null) {
            Object value = site.variables().get(name);
            held.put(name, types.containsKey(name) ? convert(name, value, types.get(name)) : changeable(value));
            asRead.put(name, Json.write(held.get(name)));
        }
        return held.get(name);
    }

    /** A variable as this type, or null. */
    public <T> T variable(String name, Class<T> type) {
        Object value = variable(name);
        return value == null || type.isInstance(value) ? type.cast(value) : convert(name, value, type);
    }

    /** Sets a variable to anything that can be written as JSON. */
    public void setVariable(String name, Object value) {
        held.put(name, value);
        asRead.remove(name);
    }

    /** The value of a field that the file injects, or null. */
    public Object field(String name) {
        return fields.containsKey(name) ? fields.get(name).get() : null;
    }

    /** Gives the task to this person. Only a listener that runs before the task opens can do so. */
    public void assign(String user) {
        checkNamesPeople();
        if (user == null || user.isEmpty()) {
            if (site.node().assignee() != null) {
                throw refuse("A listener can't take away the assignee that the file names.");
            }
            people.remove("assignee");
        } else {
            people.put("assignee", user);
        }
    }

    /** Offers the task to this person too. Only a listener that runs before the task opens can do so. */
    public void addCandidateUser(String user) {
        addCandidate("candidateUsers", user);
    }

    /** Likewise, to a group. */
    public void addCandidateGroup(String group) {
        addCandidate("candidateGroups", group);
    }

    private void addCandidate(String list, String name) {
        checkNamesPeople();
        List<Object> names = new ArrayList<>((List<?>) people.getOrDefault(list, List.of()));
        names.add(name);
        people.put(list, names);
    }

    private void checkNamesPeople() {
        if (!site.isBeforeTask()) {
            throw refuse("Only a create listener, or one for the first assignment, can name people.");
        }
    }

    /** Refuses to change a local variable, unless the application says that the process may share it. */
    void checkLocal(Object name) {
        if (!locals.contains(name)) {
            throw refuse("There are no local variables here: " + name + " would change for the whole process, and"
                    + " for parallel runs. If that does no harm, list it in quorate.delegates.locals.");
        }
    }

    Site site() {
        return site;
    }

    Map<String, Supplier<Object>> fields() {
        return fields;
    }

    /** The assignee whom this or an earlier listener has named, or null. */
    Object namedAssignee() {
        Object earlier = job.variables().get("listener:assignee") instanceof List<?> list ? list.get(0) : null;
        return people.getOrDefault("assignee", earlier);
    }

    /** An exception for what can't work. The job fails even if the code catches it. */
    Unfit refuse(String message) {
        refusal = refusal == null ? new Unfit(message) : refusal;
        return refusal;
    }

    void throwIfRefused() {
        if (refusal != null) {
            throw refusal;
        }
    }

    /** The variables that the code has set or changed, and the people whom it has named. */
    Map<String, Object> changes() {
        Map<String, Object> changes = new LinkedHashMap<>();
        held.forEach((name, value) -> {
            String json = Json.write(value);
            if (!Objects.equals(json, asRead.get(name))) {
                changes.put(name, Json.parse(json));
            }
        });
        if (site.isReport() && !changes.isEmpty()) {
            throw refuse("The instance does not wait for a listener of " + site.event() + ", so it can't set "
                    + changes.keySet() + ". Set them in a listener of a node's start or end.");
        }
        for (String name : List.of("assignee", "candidateUsers", "candidateGroups")) {
            if (site.isBeforeTask() && changes.get(name) != null && !changes.get(name).equals(people.get(name))) {
                throw refuse("The engine would take the variable " + name + " for the people of this task."
                        + " Name them with the task's methods, or rename the variable.");
            }
        }
        changes.putAll(people);
        return changes;
    }

    private <T> T convert(String name, Object value, Class<T> type) {
        try {
            return Json.convert(value, type);
        } catch (IllegalArgumentException error) {
            throw refuse("The variable " + name + " is no " + type.getName() + ": " + error.getMessage());
        }
    }

    private static Object changeable(Object value) {
        if (value instanceof Map<?, ?> map) {
            Map<Object, Object> copy = new LinkedHashMap<>();
            map.forEach((name, member) -> copy.put(name, changeable(member)));
            return copy;
        }
        if (value instanceof List<?> list) {
            return new ArrayList<>(list.stream().map(Execution::changeable).toList());
        }
        return value;
    }
}
