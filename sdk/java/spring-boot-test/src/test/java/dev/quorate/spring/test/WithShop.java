package dev.quorate.spring.test;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.client.Api;
import dev.quorate.client.Quorate;
import java.util.Map;
import org.springframework.beans.factory.annotation.Autowired;

/** The tests that share one context and one server. */
@QuorateBootTest(
        classes = Shop.class,
        properties = {
            "quorate.delegates.beans=rates",
            "quorate.delegates.locals=note",
            "quorate.delegates.variable-types.sum=java.math.BigDecimal"
        })
abstract class WithShop {
    @Autowired
    Quorate quorate;

    @Autowired
    TestEngine engine;

    @Autowired
    Shop shop;

    String start(String definition, String business, Map<String, ?> variables) {
        return quorate.startInstance(definition).businessKey(business).variables(variables).send().instanceKey();
    }

    Api.CommandReply approve(String instance, String node) {
        return quorate.completeTaskByNode(instance, node).operator("mia").decision("approve").send();
    }

    /** The message of an instance's only incident. */
    String incident(String instance) {
        engine.settle();
        var found = quorate.listIncidents().stream().filter(it -> it.instanceKey().equals(instance)).toList();
        assertThat(found).hasSize(1);
        return found.get(0).message();
    }
}
