package expenses;

import dev.quorate.client.Quorate;
import dev.quorate.spring.test.QuorateBootTest;
import dev.quorate.spring.test.TestEngine;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;

@QuorateBootTest
class DeadlineTest {
    @Test
    void twoDaysReject(@Autowired Quorate quorate, @Autowired TestEngine engine) {
        var trip = quorate.startInstance("expense").variables(Map.of("amount", 90)).send();
        engine.assertThat(trip).isWaitingAt("approve");
        engine.advance(Duration.ofDays(2));
        engine.assertThat(trip).isFinished().hasVariable("decision", "reject");
    }
}
