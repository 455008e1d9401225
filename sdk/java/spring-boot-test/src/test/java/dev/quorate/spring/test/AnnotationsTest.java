package dev.quorate.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.client.RefusedException;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationContext;

class AnnotationsTest extends WithShop {
    private static Map<String, Object> lines(String price) {
        return Map.of("lines", List.of(new Shop.Line("pen", new BigDecimal(price), 3)));
    }

    @Test
    void workersGetVariablesAndGiveResults() {
        engine.assertThat(start("order", "o-1", lines("0.10000000000000000001")))
                .isFinished()
                .hasVariable("total", new BigDecimal("0.30000000000000000003"))
                .hasVariable("day", "2031-03-01")
                .hasVariable("receipt", "R-o-1");
        assertThat(shop.books("o-1")).containsExactly("charged 0.30000000000000000003");
    }

    @Test
    void aBusinessErrorIsCaughtAndBooksNothing() {
        engine.assertThat(start("order", "o-2", lines("50"))).hasPassed("charge-declined");
        assertThat(shop.books("o-2")).isEmpty();
    }

    @Test
    void aVariableThatIsMissingOrUnfitRaisesAnIncident() {
        assertThat(incident(start("order", "o-3", Map.of()))).contains("Shop.price needs the variable lines");
        assertThat(incident(start("order", "o-4", Map.of("lines", 7)))).contains("can't take the variable lines");
    }

    @Test
    void handlersReserveConfirmAndPay() {
        String instance = start("purchase", "p-1", Map.of("amount", 50));
        approve(instance, "approve");
        engine.assertThat(instance).isFinished().hasVariable("paid", 50);
        assertThat(shop.books("p-1")).containsExactlyInAnyOrder("reserved 50", "CONFIRM true", "paid 50");
    }

    @Test
    void aStrongBlockRollsBackAndAWeakOneKeepsItsReservation() {
        String blocked = start("purchase", "p-2", Map.of("amount", 5000));
        assertThatThrownBy(() -> approve(blocked, "approve")).isInstanceOf(RefusedException.StrongBlock.class);
        assertThat(shop.books("p-2")).isEmpty();
        String warned = start("purchase", "p-3", Map.of("amount", 500));
        assertThatThrownBy(() -> approve(warned, "approve")).isInstanceOf(RefusedException.WeakBlock.class);
        assertThat(shop.books("p-3")).containsExactly("reserved 500");
    }

    @Test
    void aServicesBusinessErrorRollsBack() {
        String instance = start("purchase", "p-4", Map.of("amount", 13));
        approve(instance, "approve");
        engine.assertThat(instance).hasPassed("pay-declined");
        assertThat(shop.books("p-4")).containsExactly("reserved 13", "CONFIRM true");
    }

    @Test
    void aPreEventThatNoMethodMatchesIsNotAllowed() {
        String instance = start("unheard", "u-1", Map.of());
        assertThatThrownBy(() -> approve(instance, "ask"))
                .isInstanceOfSatisfying(
                        RefusedException.class, it -> assertThat(it.code()).isEqualTo("PRE_EVENT_FAILED"));
    }

    @Test
    void aHandlerCanBeAWorker() {
        assertThatThrownBy(() -> approve(start("checked", "c-1", Map.of("amount", 11)), "check"))
                .hasMessageContaining("Too much for mia");
        engine.assertThat(approve(start("checked", "c-2", Map.of("amount", 10)), "check")).isFinished();
    }

    @Test
    void theClockWaitsForWorkersBetweenTimersAndForTheFeed() {
        String instance = start("slow", "s-1", lines("1"));
        engine.advance(Duration.ofHours(47));
        assertThat(shop.books("s-1")).containsExactly("process.started");
        engine.assertThat(instance).isWaitingAt("second-day");
        engine.advance(Duration.ofHours(2));
        assertThat(shop.books("s-1")).containsExactly("process.started", "process.finished");
    }

    @Test
    void healthIsUp(@Autowired ApplicationContext context) {
        assertThat(SetupTest.health(context)).startsWith("UP");
    }
}
