package expenses;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.quorate.client.Quorate;
import dev.quorate.client.RefusedException;
import dev.quorate.spring.test.QuorateBootTest;
import dev.quorate.spring.test.TestEngine;
import java.math.BigDecimal;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;

@QuorateBootTest
class PaymentTest {
    @Autowired Quorate quorate;
    @Autowired TestEngine engine;
    @Autowired JdbcTemplate jdbc;

    @Test
    void aLargeExpenseIsPaidAfterAWarning() {
        var amount = new BigDecimal("1200.10");
        var trip = quorate.startInstance("expense").businessKey("trip-17").initiator("ann")
                .variables(Map.of("amount", amount)).send();

        var mia = quorate.actingFor("mia");
        String task = mia.listInbox().iterator().next().key();
        var warning = assertThrows(
                RefusedException.WeakBlock.class, () -> mia.completeTask(task).decision("approve").send());
        mia.completeTask(task).decision("approve").ackToken(warning.ackToken()).send();

        engine.assertThat(trip).hasOutcome("paid");
        assertThat(jdbc.queryForList("select amount from payment", BigDecimal.class)).containsExactly(amount);
        assertThat(jdbc.queryForList("select fact from history where expense = 'trip-17'", String.class))
                .containsOnlyOnce("process.started", "process.finished");
    }
}
