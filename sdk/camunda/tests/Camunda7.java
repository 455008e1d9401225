import java.math.BigDecimal;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.camunda.bpm.client.ExternalTaskClient;
import org.camunda.bpm.client.exception.BadRequestException;
import org.camunda.bpm.client.task.ExternalTask;
import org.camunda.bpm.client.task.ExternalTaskService;

/** Runs camunda7.bpmn with camunda-external-task-client. That only works on tasks, so the rest is plain HTTP. */
public class Camunda7 {
    private static final LinkedBlockingQueue<ExternalTask> TASKS = new LinkedBlockingQueue<>();
    private static volatile ExternalTaskService service;

    public static void main(String[] args) throws Exception {
        var url = args[0] + "/engine-rest";
        var client = ExternalTaskClient.create().baseUrl(url).asyncResponseTimeout(30_000).build();
        try {
            for (var topic : List.of("debit", "book")) {
                client.subscribe(topic).lockDuration(600_000).handler((task, given) -> {
                    service = given;
                    TASKS.add(task);
                }).open();
            }
            charge(url);
            System.out.println("all is well");
        } finally {
            client.stop();
        }
    }

    static void charge(String url) throws Exception {
        post(url + "/process-definition/key/charge/start", "{\"businessKey\": \"java\"}");
        var first = next();
        same(null, first.getRetries());
        service.handleFailure(first, "not yet", "closed", 2, 0);
        var second = next();
        same(2, second.getRetries());
        service.unlock(second);
        var third = next();
        try {
            service.complete(second);
            throw new AssertionError("an old lock has completed the task");
        } catch (BadRequestException refusal) {
            same("LEASE_LOST", refusal.getType());
        }
        service.extendLock(third, 700_000);
        service.setVariables(third, Map.of("count", 3));
        var values = Map.<String, Object>of("at", new Date(1_800_000_000_123L), "big", 1L << 40, "rate", 0.25,
                "exact", new BigDecimal("12345678901234567.89"), "names", new ArrayList<>(List.of("ann")));
        service.complete(third, values, Map.of("slip", "S-3"));
        var booking = next();
        values.forEach((name, value) -> same(value, booking.getVariable(name)));
        same(List.of("S-3", 3), List.<Object>of(booking.getVariable("receipt"), booking.getVariable("count")));
        service.complete(booking);
        post(url + "/message", "{\"messageName\": \"shipped\", \"businessKey\": \"java\"}");

        post(url + "/process-definition/key/charge/start", "{}");
        service.handleBpmnError(next(), "NO_MONEY");
    }

    static ExternalTask next() throws InterruptedException {
        return Objects.requireNonNull(TASKS.poll(3, TimeUnit.MINUTES), "no task has come");
    }

    static void post(String url, String body) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(url)).header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(body)).build();
        var reply = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
        same("", reply.statusCode() < 300 ? "" : reply.body());
    }

    static void same(Object expected, Object found) {
        if (!Objects.equals(expected, found)) {
            throw new AssertionError("expected " + expected + ", found " + found);
        }
    }
}
