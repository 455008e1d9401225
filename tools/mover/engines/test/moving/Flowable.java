package moving;

import java.util.List;
import java.util.Map;
import moving.Model.Dialect;
import moving.Standing.Item;
import org.flowable.common.engine.impl.persistence.StrongUuidGenerator;
import org.flowable.engine.ManagementService;
import org.flowable.engine.RuntimeService;
import org.flowable.engine.impl.cfg.StandaloneProcessEngineConfiguration;
import org.flowable.engine.impl.util.CommandContextUtil;

/** Flowable 7 with the ids that it has in Spring Boot. */
final class Flowable extends Activiti {
    private final ManagementService service = (ManagementService) management.value();

    /** The level of history is {@code audit}, which is the default, or {@code full}. */
    Flowable(Database database, String history) {
        super(Dialect.FLOWABLE, database, new Any(configuration(database, history)));
    }

    private static Object configuration(Database database, String history) {
        var configuration = new StandaloneProcessEngineConfiguration();
        configuration.setIdGenerator(new StrongUuidGenerator());
        configuration.setDisableEventRegistry(true);
        configuration.setJdbcDriver(database.driver()).setJdbcUrl(database.url()).setJdbcUsername(Database.USER)
                .setJdbcPassword("").setDatabaseSchemaUpdate("true");
        return configuration.setHistory(history);
    }

    @Override
    List<Item> jobs(String instance, Map<String, String> nodeOfExecution) {
        List<Item> items = super.jobs(instance, nodeOfExecution);
        if (nodeOfExecution.values().stream().anyMatch(it -> it.startsWith("external"))) {
            service.createExternalWorkerJobQuery().processInstanceId(instance).list()
                    .forEach(it -> items.add(job(new Any(it), it.getElementId(), true)));
        }
        return items;
    }

    @Override
    void run(Item job) {
        if (job.kind().equals("job") && job.node().startsWith("external")) {
            lock(job);
            service.createExternalWorkerCompletionBuilder(job.id(), WORKER).variables(Work.result(job.node()))
                    .complete();
        } else {
            super.run(job);
        }
    }

    @Override
    void failExternal(Item job, int attemptsLeft) {
        lock(job);
        service.createExternalWorkerJobFailureBuilder(job.id(), WORKER).errorMessage(Work.FAILURE)
                .retries(attemptsLeft).fail();
    }

    /** A worker can ask only for a topic, and would get the jobs of other instances too. */
    private void lock(Item job) {
        service.executeCommand(context -> {
            CommandContextUtil.getProcessEngineConfiguration(context).getJobServiceConfiguration()
                    .getExternalWorkerJobEntityManager().findById(job.id()).setLockOwner(WORKER);
            return null;
        });
    }

    @Override
    void jump(Item task, String to) {
        ((RuntimeService) runtime.value()).createChangeActivityStateBuilder().processInstanceId(task.instance())
                .moveActivityIdTo(task.node(), to).changeState();
    }
}
