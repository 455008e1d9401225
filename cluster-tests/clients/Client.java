import io.camunda.zeebe.client.ZeebeClient;
import io.camunda.zeebe.client.api.command.ClientStatusException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Scanner;

/** Makes one call for each line of its input, and prints "= " and the answer. The test is zeebe.rs. */
public class Client {
    static Object call(ZeebeClient client, String verb, String a, String b) {
        switch (verb) {
            case "topology": return client.newTopologyRequest().send().join().getClusterSize();
            case "deploy":
                var deployed = client.newDeployResourceCommand().addResourceFile(a).send().join();
                return deployed.getProcesses().size() + deployed.getDecisions().size();
            case "start": return client.newCreateInstanceCommand().bpmnProcessId(a).latestVersion().variables(b).send().join().getProcessInstanceKey();
            case "result": return client.newCreateInstanceCommand().bpmnProcessId(a).latestVersion().variables(b).withResult().requestTimeout(Duration.ofSeconds(8)).send().join().getVariable("total");
            case "decide": return client.newEvaluateDecisionCommand().decisionId(a).variables(b).send().join().getDecisionOutput();
            case "cancel": client.newCancelInstanceCommand(Long.parseLong(a)).send().join(); break;
            case "publish": client.newPublishMessageCommand().messageName("paid").correlationKey(a).messageId(a).variables(b).send().join(); break;
            case "signal": client.newBroadcastSignalCommand().signalName(a).send().join(); break;
            case "set": client.newSetVariablesCommand(Long.parseLong(a)).variables(b).send().join(); break;
            case "retries": client.newUpdateRetriesCommand(Long.parseLong(a)).retries(1).send().join(); break;
            case "resolve": client.newResolveIncidentCommand(Long.parseLong(a)).send().join();
        }
        return "ok";
    }

    public static void main(String[] args) {
        var client = ZeebeClient.newClientBuilder().grpcAddress(URI.create("http://" + args[0])).usePlaintext().build();
        for (var type : List.of("polled", "streamed")) {
            client.newWorker().jobType(type).handler((jobs, job) -> {
                client.newUpdateTimeoutCommand(job).timeout(4000).send().join();
                int n = (Integer) job.getVariable("n");
                if (n < 0) throw new IllegalArgumentException("negative");
                if (n == 0) jobs.newThrowErrorCommand(job).errorCode("SOLD_OUT").send().join();
                else jobs.newCompleteCommand(job).variable("total", 2 * n + " " + job.getCustomHeaders().get("unit")).send().join();
            }).timeout(3000).streamEnabled(type.equals("streamed")).open();
        }
        for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
            var words = (lines.nextLine() + " {} {}").split(" ");
            try {
                System.out.println("= " + call(client, words[0], words[1], words[2]));
            } catch (ClientStatusException refused) {
                System.out.println("= status " + refused.getStatusCode().value());
            }
        }
        System.exit(0);
    }
}
