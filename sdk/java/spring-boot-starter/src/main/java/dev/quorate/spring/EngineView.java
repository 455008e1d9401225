package dev.quorate.spring;

import dev.quorate.client.Api;
import dev.quorate.client.Quorate;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;

/**
 * Shows an {@link Execution} as the DelegateExecution or DelegateTask of another engine. It goes by the names of
 * methods, so the starter depends on none of these engines. What it does not know, it refuses.
 */
final class EngineView implements InvocationHandler {
    private static final Object UNKNOWN = new Object();

    private final Execution execution;
    private final boolean isTask;
    private final Quorate quorate;
    private final Function<String, Object> evaluate;

    EngineView(Execution execution, boolean isTask, Quorate quorate, Function<String, Object> evaluate) {
        this.execution = execution;
        this.isTask = isTask;
        this.quorate = quorate;
        this.evaluate = evaluate;
    }

    /** Whether a parameter of this type can take a view. */
    static boolean fits(Class<?> type) {
        return type == Execution.class || (type.isInterface() && OtherEngines.owns(type));
    }

    /** This view as a type that {@link #fits}. */
    Object as(Class<?> type) {
        if (type == Execution.class) {
            return execution;
        }
        var view = new EngineView(execution, type.getSimpleName().equals("DelegateTask"), quorate, evaluate);
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, view);
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Exception {
        return switch (method.getName()) {
            case "equals" -> proxy == arguments[0];
            case "hashCode" -> System.identityHashCode(proxy);
            case "toString" -> toString();
            default -> {
                Object result = call(method.getName(), arguments == null ? new Object[0] : arguments);
                yield result instanceof EngineView view ? view.as(method.getReturnType()) : result;
            }
        };
    }

    /** Calls the method of this name. */
    Object call(String method, Object... arguments) throws Exception {
        switch (method) {
            case "setVariableLocal", "removeVariableLocal" -> execution.checkLocal(arguments[0]);
            case "setVariablesLocal" -> ((Map<?, ?>) arguments[0]).keySet().forEach(execution::checkLocal);
            default -> { }
        }
        Object result = variables(method.replaceFirst("Local$", ""), arguments);
        if (result == UNKNOWN && isTask) {
            result = task(method, arguments);
        }
        if (result == UNKNOWN) {
            result = place(method);
        }
        if (result == UNKNOWN) {
            throw unsupported(method);
        }
        return result;
    }

    private Unfit unsupported(String method) {
        return execution.refuse((isTask ? "DelegateTask." : "DelegateExecution.") + method
                + " does not work here: the code runs outside the engine, with variables in and out."
                + " Use the Quorate bean, or pass the value in a variable.");
    }

    private Object variables(String method, Object[] given) throws Exception {
        // With a third argument, Camunda sets the variable in another scope.
        boolean isPlain = given.length < 3 || given[2] instanceof Boolean;
        switch (isPlain ? method : "") {
            case "getVariable" -> {
                String name = (String) given[0];
                boolean isTyped = given.length > 1 && given[1] instanceof Class;
                return isTyped ? execution.variable(name, (Class<?>) given[1]) : execution.variable(name);
            }
            case "getVariables" -> {
                Map<Object, Object> all = new LinkedHashMap<>();
                execution.variableNames().stream()
                        .filter(it -> given.length == 0 || ((Collection<?>) given[0]).contains(it))
                        .forEach(it -> all.put(it, execution.variable(it)));
                return all;
            }
            case "getVariableNames" -> {
                return execution.variableNames();
            }
            case "hasVariable" -> {
                return execution.variable((String) given[0]) != null;
            }
            case "hasVariables" -> {
                return !execution.variableNames().isEmpty();
            }
            case "setVariable" -> execution.setVariable((String) given[0], OtherEngines.unwrap(given[1]));
            case "setVariables" -> {
                for (var entry : ((Map<?, ?>) given[0]).entrySet()) {
                    execution.setVariable((String) entry.getKey(), OtherEngines.unwrap(entry.getValue()));
                }
            }
            case "removeVariable" -> execution.setVariable((String) given[0], null);
            default -> {
                return UNKNOWN;
            }
        }
        return null;
    }

    private Object place(String method) {
        Api.Job job = execution.job();
        return switch (method) {
            case "getProcessInstanceId" -> job.instanceKey();
            case "getId", "getExecutionId", "getActivityInstanceId" -> job.key();
            case "getProcessInstanceBusinessKey", "getProcessBusinessKey", "getBusinessKey" -> job.businessKey();
            case "getProcessDefinitionId" -> job.definitionKey() + ":" + job.definitionVersion();
            case "getCurrentActivityId" -> job.node().isEmpty() ? null : job.node();
            case "getCurrentActivityName" -> execution.site().node().name();
            case "getCurrentTransitionId" -> execution.site().report().get("line");
            case "getEventName" -> execution.eventName();
            default -> UNKNOWN;
        };
    }

    private Object task(String method, Object[] given) {
        switch (method) {
            case "setAssignee" -> execution.assign((String) given[0]);
            case "addCandidateUser" -> execution.addCandidateUser((String) given[0]);
            case "addCandidateGroup" -> execution.addCandidateGroup((String) given[0]);
            case "addCandidateUsers" -> ((Collection<?>) given[0]).forEach(it -> execution.addCandidateUser("" + it));
            case "addCandidateGroups" -> ((Collection<?>) given[0]).forEach(it -> execution.addCandidateGroup("" + it));
            default -> {
                return aboutTask(method);
            }
        }
        return null;
    }

    private Object aboutTask(String method) {
        Site site = execution.site();
        return switch (method) {
            case "getExecution" -> new EngineView(execution, false, quorate, evaluate);
            case "getTaskDefinitionKey" -> execution.job().node();
            case "getName" -> text(site.node().name());
            case "getId" -> {
                if (site.isBeforeTask()) {
                    throw execution.refuse("DelegateTask.getId does not work here: the task opens after this listener."
                            + " Handle the event task.assigned, which has its key.");
                }
                yield site.isReport() ? site.report().get("task_id") : completion(method).activityKey();
            }
            case "getAssignee" -> {
                if (site.isBeforeTask()) {
                    yield execution.namedAssignee() != null ? execution.namedAssignee() : text(site.node().assignee());
                }
                yield site.isReport() ? site.report().get("assignee") : completion(method).operator();
            }
            default -> UNKNOWN;
        };
    }

    private String text(String expression) {
        return expression == null ? null : Objects.toString(evaluate.apply(expression), null);
    }

    /** The decision that ended the visit for which this complete listener runs. */
    private Api.TraceEntry completion(String method) {
        Api.Job job = execution.job();
        Map<Object, Api.TraceEntry> byVisit = new LinkedHashMap<>();
        for (Api.TraceEntry entry : quorate.trace(job.instanceKey()).toList()) {
            if (entry.kind().equals("task.completed") && job.node().equals(entry.node())) {
                byVisit.put(entry.visit(), entry);
            } else if (job.key().equals(entry.activityKey()) && byVisit.containsKey(entry.visit())) {
                return byVisit.get(entry.visit());
            }
        }
        throw execution.refuse("DelegateTask." + method + " has no answer: no person has completed the task.");
    }

    @Override
    public String toString() {
        return "instance " + execution.job().instanceKey() + " at " + execution.job().node();
    }
}
