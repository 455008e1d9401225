import io.camunda.client.CamundaClient;
import java.net.URI;

public class Worker {
    public static void main(String[] args) throws InterruptedException {
        var client = CamundaClient.newClientBuilder().restAddress(URI.create("http://" + args[0])).build();
        client.newWorker().jobType("pay").handler((jobs, job) -> {
            if (((Number) job.getVariable("amount")).doubleValue() > 1000) {
                jobs.newThrowErrorCommand(job).errorCode("DECLINED").send().join();
            } else {
                jobs.newCompleteCommand(job).variable("receipt", "R-" + job.getKey()).send().join();
            }
        }).open();
        Thread.currentThread().join();
    }
}
