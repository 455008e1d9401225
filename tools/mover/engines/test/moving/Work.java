package moving;

import java.util.Map;

/** The Java code of the models. In Quorate the test does its jobs, with the same result. */
public class Work implements org.flowable.engine.delegate.JavaDelegate, org.activiti.engine.delegate.JavaDelegate,
        org.camunda.bpm.engine.delegate.JavaDelegate, org.flowable.engine.delegate.TaskListener,
        org.activiti.engine.delegate.TaskListener, org.camunda.bpm.engine.delegate.TaskListener {
    private static final long serialVersionUID = 1;
    static final String FAILURE = "the ledger is closed";
    /** The engines run jobs in the thread of the test, which sets this around an attempt that shall fail. */
    static final ThreadLocal<Boolean> FAILS = ThreadLocal.withInitial(() -> false);

    static Map<String, Object> result(String node) {
        return Map.of("lastWork", node);
    }

    @Override
    public void execute(org.flowable.engine.delegate.DelegateExecution execution) {
        execution.setVariables(attempt(execution.getCurrentActivityId()));
    }

    @Override
    public void execute(org.activiti.engine.delegate.DelegateExecution execution) {
        execution.setVariables(attempt(execution.getCurrentActivityId()));
    }

    @Override
    public void execute(org.camunda.bpm.engine.delegate.DelegateExecution execution) {
        execution.setVariables(attempt(execution.getCurrentActivityId()));
    }

    @Override
    public void notify(org.flowable.task.service.delegate.DelegateTask task) {
        task.setVariables(result(task.getTaskDefinitionKey()));
    }

    @Override
    public void notify(org.activiti.engine.delegate.DelegateTask task) {
        task.setVariables(result(task.getTaskDefinitionKey()));
    }

    @Override
    public void notify(org.camunda.bpm.engine.delegate.DelegateTask task) {
        task.setVariables(result(task.getTaskDefinitionKey()));
    }

    private static Map<String, Object> attempt(String node) {
        if (FAILS.get()) {
            throw new IllegalStateException(FAILURE);
        }
        return result(node);
    }
}
