package moving;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import moving.Model.Dialect;
import moving.Standing.Item;
import org.camunda.bpm.engine.ExternalTaskService;
import org.camunda.bpm.engine.ProcessEngine;
import org.camunda.bpm.engine.impl.cfg.StandaloneProcessEngineConfiguration;
import org.camunda.bpm.engine.impl.persistence.StrongUuidGenerator;
import org.camunda.bpm.engine.impl.persistence.entity.JobEntity;
import org.camunda.bpm.engine.impl.util.ClockUtil;

/** Camunda 7 with the full history that its distributions have. */
final class Camunda extends OldEngine {
    private final ProcessEngine engine;
    private final ExternalTaskService external;

    Camunda(Database database) {
        this(database, build(database));
    }

    private Camunda(Database database, ProcessEngine engine) {
        super(Dialect.CAMUNDA, database, engine);
        this.engine = engine;
        external = engine.getExternalTaskService();
    }

    private static ProcessEngine build(Database database) {
        var configuration = new StandaloneProcessEngineConfiguration();
        configuration.setEnforceHistoryTimeToLive(false);
        configuration.setMetricsEnabled(false);
        configuration.setDmnEnabled(false);
        configuration.setCmmnEnabled(false);
        configuration.setIdGenerator(new StrongUuidGenerator());
        return configuration.setJdbcDriver(database.driver()).setJdbcUrl(database.url())
                .setJdbcUsername(Database.USER).setJdbcPassword("").setDatabaseSchemaUpdate("true").setHistory("full")
                .buildProcessEngine();
    }

    @Override
    void setClock(Instant time) {
        ClockUtil.setCurrentTime(Date.from(time));
    }

    @Override
    List<Item> jobs(String instance, Map<String, String> nodeOfExecution) {
        List<Item> items = new ArrayList<>();
        for (var found : engine.getManagementService().createJobQuery().processInstanceId(instance).list()) {
            JobEntity job = (JobEntity) found;
            String node = nodeOfExecution.get(job.getExecutionId());
            items.add(job.getJobHandlerType().startsWith("timer")
                    ? timer(new Any(job), job.getJobHandlerConfigurationRaw())
                    : job(new Any(job), node, node.startsWith("job")));
        }
        for (var task : external.createExternalTaskQuery().processInstanceId(instance).list()) {
            int attempts = task.getRetries() == null ? ATTEMPTS : task.getRetries();
            items.add(new Item(attempts == 0 ? "incident" : "job", task.getActivityId(), Map.of("attempts", attempts),
                    null, task.getId(), instance));
        }
        return items;
    }

    @Override
    void run(Item job) {
        if (job.node().startsWith("external")) {
            external.lock(job.id(), WORKER, 1000);
            external.complete(job.id(), WORKER, Work.result(job.node()));
        } else {
            management.call("executeJob", job.id());
        }
    }

    @Override
    void failExternal(Item job, int attemptsLeft) {
        external.lock(job.id(), WORKER, 1000);
        external.handleFailure(job.id(), WORKER, Work.FAILURE, attemptsLeft, 0);
    }

    @Override
    void repair(Item incident) {
        if (incident.node().startsWith("external")) {
            external.setRetries(incident.id(), ATTEMPTS);
        } else {
            engine.getManagementService().setJobRetries(incident.id(), ATTEMPTS);
        }
    }

    /** The new token comes first, so that no scope ends for want of one. */
    @Override
    void jump(Item task, String to) {
        String activity = task.node() + (task.node().startsWith("sign") ? "#multiInstanceBody" : "");
        engine.getRuntimeService().createProcessInstanceModification(task.instance()).startBeforeActivity(to)
                .cancelAllForActivity(activity).execute();
    }
}
