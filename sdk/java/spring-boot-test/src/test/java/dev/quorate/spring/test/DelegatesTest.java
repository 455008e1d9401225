package dev.quorate.spring.test;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.client.Api;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DelegatesTest extends WithShop {
    private static Map<String, Object> payment(int sum) {
        var order = new Legacy.Order(new BigDecimal("1.5"), List.of("new"));
        // A variable must set no field that the model leaves out, and must not stand in for a bean.
        return Map.of(
                "sum", sum, "who", "ann", "open", List.of(1, 2), "order", order, "result", "mine", "left", "x",
                "risk", "low");
    }

    @Test
    void flowablesDelegateGetsItsFieldsAndExpressionsCallBeans() {
        engine.assertThat(start("flowable", "f-1", payment(21)))
                .isFinished()
                .hasVariable("doubled", 42)
                .hasVariable("open", List.of(2))
                .hasVariable("rating", "rate 1.5 [new]")
                .hasVariable("touched", true)
                .hasVariable("result", "mine");
        assertThat(shop.books("f-1")).containsExactly("4711 for ann null");
    }

    @Test
    void aBpmnErrorKeepsVariablesAndBookings() {
        engine.assertThat(start("flowable", "f-2", payment(-1))).hasPassed("book-declined").hasVariable("doubled", -2);
        assertThat(shop.books("f-2")).hasSize(1);
    }

    @Test
    void anErrorThatRollsBackIsStillThrownInTheProcess() {
        engine.assertThat(start("flowable", "f-3", payment(0))).hasPassed("book-declined");
        assertThat(shop.books("f-3")).isEmpty();
    }

    @Test
    void listenersKnowTheirEventAndNamePeople() {
        String instance = start("listened", "l-1", Map.of());
        engine.assertThat(instance).hasTaskFor("mia");
        assertThat(shop.books("l-1")).containsExactlyInAnyOrder("take", "start");
        String task = approve(instance, "review").closedKeys().get(0);
        engine.assertThat(instance).isFinished().hasVariable("done", "Review by mia as " + task);
        assertThat(shop.books("l-1")).containsExactlyInAnyOrder("take", "start", "end", "end");
    }

    @Test
    void aConditionCallsABean() {
        engine.assertThat(start("routed", "r-1", Map.of("amount", 500))).hasPassed("routed-end");
        engine.assertThat(start("routed", "r-2", Map.of("amount", 5))).hasPassed("safe");
    }

    @Test
    void classesOfCamundaActivitiAndOurOwnRun() {
        engine.assertThat(start("camunda", "k-1", Map.of())).hasVariable("by", "post").hasTaskFor("boss");
        engine.assertThat(start("camunda", "k-2", Map.of("lost", true))).hasPassed("ship-declined");
        engine.assertThat(start("activiti", "a-1", Map.of("count", 1))).hasVariable("count", 2);
        engine.assertThat(start("own", "g-1", Map.of())).hasVariable("greeting", "hello boss");
    }

    @Test
    void onlyAListedLocalVariableReachesTheProcess() {
        engine.assertThat(start("activiti", "v-1", Map.of("count", 1, "local", "note"))).hasVariable("note", true);
        assertThat(incident(start("activiti", "v-2", Map.of("count", 1, "local", "approved"))))
                .contains("approved", "quorate.delegates.locals");
    }

    @Test
    void whatCannotWorkRaisesAnIncident() {
        assertThat(incident(start("camunda", "k-3", Map.of("api", true)))).contains("getProcessEngineServices");
        assertThat(incident(start("activiti", "a-2", Map.of("count", 1.5)))).contains("variable-types");
        assertThat(incident(start("listened", "l-2", Map.of("deputy", "bob")))).contains("the variable assignee");
        assertThat(incident(start("no-bean", "n-1", Map.of()))).contains("no bean payBaen");
        assertThat(incident(start("no-delegate", "n-2", Map.of()))).contains("java.lang.Thread implements neither");
    }

    @Test
    void aModelOfOthersReachesDelegatesAndListedBeans() {
        engine.deployResources("other/stranger.bpmn");
        engine.assertThat(start("known-class", "x-1", Map.of())).hasVariable("stamped", true);
        engine.assertThat(start("listed", "x-2", Map.of("amount", 4))).hasVariable("rate", 8);
    }

    @ParameterizedTest
    @ValueSource(strings = {"unlisted", "unknown-class"})
    void aModelOfOthersIsNotServedBeyondThat(String definition) {
        engine.deployResources("other/stranger.bpmn");
        String instance = start(definition, "x-3", Map.of());
        engine.assertThat(instance).isWaitingAt(definition + "-task");
        var jobs = quorate.listJobs().stream().filter(it -> it.instanceKey().equals(instance));
        assertThat(jobs.map(Api.JobItem::state)).containsExactly("unserved");
    }

    @ParameterizedTest
    @CsvSource({
        "unlisted-argument, names risk", "reflection, No method", "onwards, may not call boss", "static, names Integer"
    })
    void aListedBeanLeadsNoFurther(String definition, String message) {
        engine.deployResources("other/stranger.bpmn");
        assertThat(incident(start(definition, "x-4", Map.of()))).contains(message);
    }
}
