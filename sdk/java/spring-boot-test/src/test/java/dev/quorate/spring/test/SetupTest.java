package dev.quorate.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.client.Answer;
import dev.quorate.junit.DevServer;
import dev.quorate.spring.EventHandler;
import dev.quorate.spring.JobWorker;
import dev.quorate.spring.QuorateAutoConfiguration;
import dev.quorate.spring.QuorateProperties;
import dev.quorate.spring.QuorateRuntime;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.ApplicationContext;
import org.springframework.scheduling.annotation.Async;

/** How an application starts and stops. */
class SetupTest {
    private static DevServer server;

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(QuorateAutoConfiguration.class))
            .withPropertyValues("quorate.addresses=" + server.address(), "quorate.models=", "quorate.call-timeout=60s");

    static class Open {
        @EventHandler("process.finished")
        void hear() {}
    }

    static class WithoutDatabase {
        @JobWorker(value = "book", once = true)
        void book() {}
    }

    static class Nameless {
        @JobWorker("book")
        String book() {
            return "receipt";
        }
    }

    static class Answering {
        @JobWorker("book")
        Answer book() {
            return Answer.block("no");
        }
    }

    static class Hasty {
        @Async
        @JobWorker("book")
        void book() {}
    }

    static class Slow {
        final CountDownLatch begun = new CountDownLatch(1);
        final CountDownLatch mayEnd = new CountDownLatch(1);

        @JobWorker("book")
        void book() throws InterruptedException {
            begun.countDown();
            mayEnd.await();
        }
    }

    @BeforeAll
    static void startServer() throws IOException {
        server = DevServer.builder().endpoint("erp", "http://127.0.0.1:" + Database.freePort()).start();
    }

    @AfterAll
    static void stopServer() {
        server.close();
    }

    /** Goes by the method's name, because the interface differs between Spring Boot 3 and 4. */
    static String health(ApplicationContext context) {
        Object indicator = context.getBean("quorateHealthIndicator");
        try {
            return indicator.getClass().getInterfaces()[0].getMethod("health").invoke(indicator).toString();
        } catch (ReflectiveOperationException error) {
            throw new AssertionError(error);
        }
    }

    private static void refuses(ApplicationContextRunner runner, String... words) {
        runner.run(context -> assertThat(context).getFailure().hasMessageContainingAll(words));
    }

    @Test
    void aBrokenModelStopsTheStartWithPlaceAndHint() {
        refuses(runner.withPropertyValues("quorate.models=classpath:other/broken.bpmn"), "broken.bpmn:6:", "hint: ");
        refuses(runner.withPropertyValues("quorate.models=classpath*:proceses/*"), "No model matches");
    }

    @Test
    void anOldCopyDoesNotBringItsModelBack(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("ages.bpmn");
        List<String> newest = new ArrayList<>();
        for (String name : List.of("old", "new", "old", "newer")) {
            Files.writeString(file, """
                    <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="tests">
                      <process id="ages" name="%s" isExecutable="true">
                        <startEvent id="a"/><sequenceFlow id="b" sourceRef="a" targetRef="c"/><endEvent id="c"/>
                      </process>
                    </definitions>
                    """.formatted(name));
            runner.withPropertyValues("quorate.models=" + file.toUri()).run(it -> assertThat(it).hasNotFailed());
            newest.add(server.client().getDefinition("ages").send().definition().name());
        }
        assertThat(newest).containsExactly("old", "new", "new", "newer");
    }

    @Test
    void noPropertyIsIgnoredOrTakenAsMilliseconds() {
        refuses(runner.withPropertyValues("quorate.worker.enabled=false"), "quorate.worker.enabled");
        refuses(runner.withPropertyValues("quorate.password=secret"), "quorate.user");
        runner.withPropertyValues("quorate.workers.lease=30", "quorate.store.keep=30").run(context -> {
            QuorateProperties properties = context.getBean(QuorateProperties.class);
            assertThat(properties.workers().lease()).hasSeconds(30);
            assertThat(properties.store().keep()).hasDays(30);
        });
    }

    @Test
    void aHandlerIsNotOpenByAccident() {
        var open = runner.withBean(Open.class);
        refuses(open, "quorate.handlers.secret");
        refuses(open.withPropertyValues("quorate.handlers.secret=whsec_${NOT_SET}"), "placeholder");
        open.withPropertyValues("quorate.handlers.unsigned=true").run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void onlySignedCallsPassTheApplicationsSecurity() {
        var web = new WebApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(QuorateAutoConfiguration.class))
                .withPropertyValues("quorate.models=")
                .withBean(Open.class);
        int orderOfSecurity = -100;
        web.withPropertyValues("quorate.handlers.secret=a secret").run(context ->
                assertThat(context.getBean(FilterRegistrationBean.class).getOrder()).isLessThan(orderOfSecurity));
        web.withPropertyValues("quorate.handlers.unsigned=true").run(context ->
                assertThat(context.getBean(FilterRegistrationBean.class).getOrder()).isGreaterThan(orderOfSecurity));
    }

    @Test
    void aWorkerThatCannotWorkStopsTheStart() {
        refuses(runner.withBean(WithoutDatabase.class), "needs a database");
        refuses(runner.withBean(Answering.class), "count as success");
        refuses(runner.withBean(Hasty.class), "before its work is done");
        refuses(runner.withBean(Nameless.class), "result = ");
        refuses(runner.withBean("one", Slow.class).withBean("two", Slow.class), "both serve book");
    }

    @Test
    void beanCallsAreServedAlsoWhenTheirFileWasDeployedBefore() {
        server.deployResources("processes/flowable.bpmn20.xml");
        runner.withPropertyValues("quorate.models=classpath:processes/flowable.bpmn20.xml")
                .withBean("risk", Legacy.Risk.class)
                .run(context -> {
                    var started = server.client().startInstance("routed").variables(Map.of("amount", 5)).send();
                    server.assertThat(started).within(Duration.ofMinutes(1)).hasPassed("safe");
                });
    }

    @Test
    void aStopWaitsForTheRunningJob() {
        runner.withPropertyValues("quorate.models=classpath:other/killed.bpmn").withBean(Slow.class).run(context -> {
            String instance = server.client().startInstance("by-worker").send().instanceKey();
            Slow slow = context.getBean(Slow.class);
            assertThat(slow.begun.await(1, TimeUnit.MINUTES)).isTrue();
            QuorateRuntime runtime = context.getBean(QuorateRuntime.class);
            var stopped = CompletableFuture.runAsync(runtime::stop);
            await().atMost(Duration.ofMinutes(1)).until(() -> !runtime.isRunning());
            assertThat(stopped).isNotDone();
            slow.mayEnd.countDown();
            stopped.get(1, TimeUnit.MINUTES);
            server.assertThat(instance).within(Duration.ofMillis(1)).isFinished();
        });
    }

    @Test
    void healthIsDownWithoutACluster() throws IOException {
        runner.withPropertyValues("quorate.addresses=http://127.0.0.1:" + Database.freePort())
                .run(context -> assertThat(health(context)).startsWith("DOWN").contains("cluster"));
    }

    @Test
    void editorsGetDescriptionsOfTheProperties() throws IOException {
        var files = Collections.list(getClass().getClassLoader().getResources(
                "META-INF/spring-configuration-metadata.json"));
        var own = files.stream().filter(it -> it.getPath().matches(".*/(quorate-)?spring-boot-starter/.*")).findAny();
        try (InputStream file = own.orElseThrow().openStream()) {
            assertThat(new String(file.readAllBytes(), StandardCharsets.UTF_8))
                    .contains("quorate.handlers.secret", "Secret of the endpoint.");
        }
    }
}
