import io.camunda.client.CamundaClient;
import io.camunda.client.api.command.ProblemException;
import io.camunda.client.api.response.ActivatedJob;
import io.camunda.client.api.search.enums.ProcessInstanceState;
import io.camunda.client.api.search.enums.UserTaskState;
import java.math.BigDecimal;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Runs camunda8.bpmn with camunda-client-java. */
public class Camunda8 {
    private static CamundaClient client;

    public static void main(String[] args) {
        var node = URI.create(args[0]);
        client = CamundaClient.newClientBuilder().restAddress(node).grpcAddress(node)
                .defaultRequestTimeout(Duration.ofMinutes(1)).build();
        try {
            same(1, client.newTopologyRequest().send().join().getBrokers().size());
            sale(deploy());
            incident();
            worker();
            listener();
            System.out.println("all is well");
        } finally {
            client.close();
        }
    }

    static long deploy() {
        var sale = client.newDeployResourceCommand().addResourceFile("camunda8.bpmn")
                .addResourceFile("../../../cluster-tests/clients/discount.dmn").send().join()
                .getProcesses().stream().filter(it -> it.getBpmnProcessId().equals("sale")).findAny().orElseThrow();
        long key = sale.getProcessDefinitionKey();
        same("A sale", client.newProcessDefinitionGetRequest(key).send().join().getName());
        same(true, client.newProcessDefinitionGetXmlRequest(key).send().join().contains("SOLD_OUT"));
        same(key, client.newProcessDefinitionSearchRequest()
                .filter(it -> it.processDefinitionId("sale").isLatestVersion(true)).send().join()
                .singleItem().getProcessDefinitionKey());
        var decided = client.newEvaluateDecisionCommand().decisionId("discount").variable("amount", 1200).send().join();
        same(1, decided.getEvaluatedDecisions().size());
        return key;
    }

    static void sale(long definition) {
        // This client makes a double of it, and writes that with an exponent.
        var amount = new BigDecimal("1234567890.12");
        long sale = client.newCreateInstanceCommand().processDefinitionKey(definition)
                .variables(Map.of("order", "java", "amount", amount)).send().join().getProcessInstanceKey();
        var job = next("price");
        same(List.of(sale, "EUR"), List.of(job.getProcessInstanceKey(), job.getCustomHeaders().get("unit")));
        client.newUpdateTimeoutCommand(job).timeout(Duration.ofMinutes(9)).send().join();
        client.newCompleteCommand(job).variable("price", 7).send().join();
        refused(404, () -> client.newCompleteCommand(job).send().join());

        var task = client.newUserTaskSearchRequest()
                .filter(it -> it.processInstanceKey(sale).state(UserTaskState.CREATED))
                .sort(it -> it.creationDate().desc()).page(it -> it.limit(5)).send().join().singleItem();
        long key = task.getUserTaskKey();
        refused(409, () -> client.newCompleteUserTaskCommand(key).send().join());
        client.newAssignUserTaskCommand(key).assignee("bob").send().join();
        client.newUnassignUserTaskCommand(key).send().join();
        client.newAssignUserTaskCommand(key).assignee("ann").allowOverride(false).send().join();
        same("ann", client.newUserTaskGetRequest(key).send().join().getAssignee());
        same(3, client.newUserTaskVariableSearchRequest(key).send().join().items().size());
        client.newCompleteUserTaskCommand(key).variable("approved", true).send().join();

        same(sale, client.newCorrelateMessageCommand().messageName("paid").correlationKey("java").send().join()
                .getProcessInstanceKey());
        client.newPublishMessageCommand().messageName("sent").correlationKey("java").send().join();
        client.newBroadcastSignalCommand().signalName("unheard").send().join();
        while (client.newProcessInstanceGetRequest(sale).send().join().getState() != ProcessInstanceState.COMPLETED) {
            Thread.yield();
        }
        var variable = client.newVariableSearchRequest().filter(it -> it.processInstanceKey(sale).name("amount"))
                .send().join().singleItem();
        same(amount.toString(), client.newVariableGetRequest(variable.getVariableKey()).send().join().getValue());
        same(sale, client.newProcessInstanceSearchRequest()
                .filter(it -> it.processDefinitionId(id -> id.like("sa*")).variables(Map.of("order", "\"java\"")))
                .send().join().singleItem().getProcessInstanceKey());
    }

    static void incident() {
        long sale = start("sale");
        var job = next("price");
        client.newFailCommand(job).retries(0).errorMessage("no prices").send().join();
        var incident = client.newIncidentSearchRequest().filter(it -> it.processInstanceKey(sale)).send().join()
                .singleItem();
        same(job.getKey(), incident.getJobKey());
        client.newSetVariablesCommand(sale).variable("mended", true).send().join();
        client.newUpdateRetriesCommand(job).retries(1).send().join();
        client.newResolveIncidentCommand(incident.getIncidentKey()).send().join();
        var again = next("price");
        same(true, again.getVariable("mended"));
        client.newThrowErrorCommand(again).errorCode("SOLD_OUT").send().join();
        same(ProcessInstanceState.COMPLETED, client.newProcessInstanceGetRequest(sale).send().join().getState());
    }

    static void worker() {
        try (var worker = client.newWorker().jobType("compute").handler((jobs, job) -> jobs.newCompleteCommand(job)
                .variable(job.getKind().name(), job.getListenerEventType().name()).send().join()).open()) {
            var result = client.newCreateInstanceCommand().bpmnProcessId("quote").latestVersion().withResult()
                    .requestTimeout(Duration.ofMinutes(3)).send().join();
            same(Map.of("BPMN_ELEMENT", "UNSPECIFIED", "EXECUTION_LISTENER", "END"), result.getVariablesAsMap());
            same(true, worker.isOpen());
        }
    }

    /** The job of a task listener says the same over REST and gRPC. */
    static void listener() {
        for (boolean overGrpc : List.of(false, true)) {
            long watched = start("watched");
            long task = client.newUserTaskSearchRequest().filter(it -> it.processInstanceKey(watched)).send().join()
                    .singleItem().getUserTaskKey();
            client.newCancelInstanceCommand(watched).send().join();
            var poll = client.newActivateJobsCommand();
            var job = (overGrpc ? poll.useGrpc() : poll).jobType("watch").maxJobsToActivate(1).fetchVariables("order")
                    .send().join().getJobs().get(0);
            same(List.of("TASK_LISTENER", "CANCELING", task, "ann", Map.of("order", "other")),
                    List.of(job.getKind().name(), job.getListenerEventType().name(), job.getUserTask().getUserTaskKey(),
                            job.getUserTask().getAssignee(), job.getVariablesAsMap()));
            client.newCompleteCommand(job).withResult(it -> it.forUserTask().deny(false)).send().join();
        }
    }

    static long start(String process) {
        return client.newCreateInstanceCommand().bpmnProcessId(process).latestVersion().variable("order", "other")
                .send().join().getProcessInstanceKey();
    }

    static ActivatedJob next(String type) {
        return client.newActivateJobsCommand().jobType(type).maxJobsToActivate(1).send().join().getJobs().get(0);
    }

    static void refused(int status, Runnable call) {
        try {
            call.run();
        } catch (ProblemException problem) {
            same(status, problem.details().getStatus());
            return;
        }
        throw new AssertionError("the call was not refused");
    }

    static void same(Object expected, Object found) {
        if (!Objects.equals(expected, found)) {
            throw new AssertionError("expected " + expected + ", found " + found);
        }
    }
}
