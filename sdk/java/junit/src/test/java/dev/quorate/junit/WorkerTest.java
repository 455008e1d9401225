package dev.quorate.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.quorate.client.Api;
import dev.quorate.client.BusinessError;
import dev.quorate.client.JobFailure;
import dev.quorate.client.Quorate;
import dev.quorate.client.Worker;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

@QuorateTest(deploy = "models.bpmn")
class WorkerTest {
    record Receipt(BigDecimal paid) {}

    @Test
    void aJobIsDoneDeclinedOrFailed(DevServer server, Quorate quorate) {
        try (Worker worker = server.worker("pay", job -> switch (job.variables().text("wish")) {
            case "decline" -> throw new BusinessError("DECLINED", "no", Map.of("why", "too much"));
            case "fail" -> throw new JobFailure("x".repeat(100_000), 0, null);
            case "overflow" -> Map.of("text", "x".repeat(1_100_000));
            default -> new Receipt(new BigDecimal("0.10"));
        })) {
            Function<String, InstanceAssert> start = wish -> server.assertThat(
                    quorate.startInstance("payment").variables(Map.of("wish", wish)).send()).within(Waiting.PATIENCE);
            start.apply("pay").hasOutcome("paid").hasVariable("paid", 0.1);
            start.apply("decline").hasOutcome("declined").hasVariable("why", "too much");
            start.apply("fail").hasIncident("JOB_EXHAUSTED");
            start.apply("overflow").hasIncident("JOB_EXHAUSTED");
            assertEquals(Optional.empty(), worker.failure());
        }
    }

    @Test
    void itHoldsFewJobsKeepsTheirLeasesAndFinishesThemWhenItStops(DevServer server, Quorate quorate) {
        List<String> keys =
                Stream.generate(() -> quorate.startInstance("payment").send().instanceKey()).limit(3).toList();
        CountDownLatch go = new CountDownLatch(1);
        Map<String, Api.Job> taken = new ConcurrentHashMap<>();
        try (Worker worker = quorate.worker("pay").concurrency(2).lease(Duration.ofSeconds(15)).start(job -> {
            taken.put(job.instanceKey(), job);
            go.await();
            return null;
        })) {
            try {
                Waiting.until(() -> taken.size() == 2);
                Api.Job job = taken.values().iterator().next();
                Waiting.until(() -> quorate.listJobs().key(job.key()).stream()
                        .anyMatch(it -> it.until() != null && it.until().isAfter(job.deadline())));
                assertEquals(2, worker.activeJobs());
                worker.stop();
            } finally {
                go.countDown();
            }
            assertTrue(worker.close(Waiting.PATIENCE));
        }
        taken.keySet().forEach(it -> server.assertThat(it).within(Duration.ZERO).hasOutcome("paid"));
        String left = keys.stream().filter(it -> !taken.containsKey(it)).findFirst().orElseThrow();
        server.assertThat(left).isWaitingAt("pay");
        quorate.terminateInstance(left).operator("root", "admin").reason("the test is over").send();
    }
}
