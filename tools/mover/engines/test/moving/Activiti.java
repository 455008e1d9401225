package moving;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import moving.Model.Dialect;
import moving.Standing.Item;
import org.activiti.engine.ManagementService;
import org.activiti.engine.impl.cfg.StandaloneProcessEngineConfiguration;
import org.activiti.engine.impl.util.ProcessDefinitionUtil;

/** Activiti 6 with its default history, and what Flowable has kept of it: a table for each state of a job. */
class Activiti extends OldEngine {
    private final Any clock;

    Activiti(Database database) {
        this(Dialect.ACTIVITI, database, new Any(new StandaloneProcessEngineConfiguration()
                .setJdbcDriver(database.driver()).setJdbcUrl(database.url()).setJdbcUsername(Database.USER)
                .setJdbcPassword("").setDatabaseSchemaUpdate("true")));
    }

    Activiti(Dialect dialect, Database database, Any configuration) {
        super(dialect, database, configuration.call("buildProcessEngine").value());
        clock = configuration.call("getClock");
    }

    @Override
    void setClock(Instant time) {
        clock.call("setCurrentTime", Date.from(time));
    }

    @Override
    List<Item> jobs(String instance, Map<String, String> nodeOfExecution) {
        List<Item> items = new ArrayList<>();
        for (String query : List.of("createJobQuery", "createTimerJobQuery", "createDeadLetterJobQuery")) {
            for (Any job : management.call(query).call("processInstanceId", instance).list()) {
                String handler = job.text("getJobHandlerType");
                String node = nodeOfExecution.get(job.text("getExecutionId"));
                items.add(handler.equals("trigger-timer") ? timer(job, job.text("getJobHandlerConfiguration"))
                        : job(job, node, node.startsWith("job") || query.equals("createDeadLetterJobQuery")));
            }
        }
        return items;
    }

    @Override
    void run(Item job) {
        if (!management.call("createTimerJobQuery").call("jobId", job.id()).list().isEmpty()) {
            management.call("moveTimerToExecutableJob", job.id());
        }
        management.call("executeJob", job.id());
    }

    @Override
    void failExternal(Item job, int attemptsLeft) {
        throw new IllegalArgumentException("Activiti has no external jobs, but the model has " + job.node());
    }

    @Override
    void repair(Item incident) {
        management.call("moveDeadLetterJobToExecutableJob", incident.id(), ATTEMPTS);
    }

    /** Activiti has no call for this, so applications write such a command. */
    @Override
    void jump(Item task, String to) {
        ((ManagementService) management.value()).executeCommand(context -> {
            var open = context.getTaskEntityManager().findById(task.id());
            var execution = open.getExecution();
            context.getHistoryManager().recordActivityEnd(execution, "sent back");
            context.getTaskEntityManager().deleteTask(open, "sent back", false, false);
            execution.setCurrentFlowElement(
                    ProcessDefinitionUtil.getProcess(open.getProcessDefinitionId()).getFlowElement(to, true));
            context.getAgenda().planContinueProcessOperation(execution);
            return null;
        });
    }
}
