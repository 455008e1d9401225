package dev.quorate.spring.test;

import dev.quorate.client.BusinessError;
import dev.quorate.spring.Delegate;
import dev.quorate.spring.Execution;
import java.math.BigDecimal;
import java.util.List;
import org.flowable.common.engine.api.delegate.Expression;
import org.flowable.engine.delegate.BpmnError;
import org.flowable.engine.delegate.DelegateExecution;
import org.flowable.engine.delegate.ExecutionListener;
import org.flowable.engine.delegate.JavaDelegate;
import org.flowable.engine.delegate.TaskListener;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.transaction.annotation.Transactional;

/** Code as it was written for the Java engines. */
@Configuration(proxyBeanMethods = false)
class Legacy {
    @Bean
    Payer payBean() {
        return new Payer();
    }

    @Bean
    Risk risk() {
        return new Risk();
    }

    @Bean
    Rates rates() {
        return new Rates();
    }

    @Bean
    Stamp stamp() {
        return new Stamp();
    }

    @Bean
    ExecutionListener audit(Shop shop) {
        return it -> shop.book(it.getProcessInstanceBusinessKey(), it.getEventName());
    }

    @Bean
    TaskListener assigner() {
        return task -> {
            if (task.getEventName().equals(TaskListener.EVENTNAME_CREATE)) {
                task.setAssignee("mia");
                task.setVariable("assignee", task.getVariable("deputy"));
            } else {
                task.setVariable("done", task.getName() + " by " + task.getAssignee() + " as " + task.getId());
            }
        };
    }

    public record Order(BigDecimal net, List<String> tags) {}

    public static class Payer implements JavaDelegate {
        @Autowired
        private Shop shop;

        private Expression account;
        private Expression note;
        private Expression left;

        @Override
        @Transactional(noRollbackFor = BpmnError.class)
        public void execute(DelegateExecution execution) {
            BigDecimal amount = (BigDecimal) execution.getVariable("sum");
            String text = account.getValue(execution) + " " + note.getValue(execution) + " " + left;
            shop.book(execution.getProcessInstanceBusinessKey(), text);
            execution.setVariable("doubled", amount.add(amount));
            ((List<?>) execution.getVariable("open")).remove(0);
            if (amount.signum() == 0) {
                throw new BusinessError("DECLINED");
            }
            if (amount.signum() < 0) {
                throw new BpmnError("DECLINED", "below zero");
            }
        }
    }

    public static class Risk {
        public int of(long amount) {
            return amount > 100 ? 9 : 1;
        }

        public String rate(DelegateExecution execution, Order order) {
            return execution.getCurrentActivityId() + " " + order.net() + " " + order.tags();
        }

        public String rate(DelegateExecution execution) {
            return "the wrong method";
        }

        public String touch(Execution execution) {
            execution.setVariable("touched", true);
            return "unused";
        }

        public String boss() {
            return "boss";
        }
    }

    public static class Rates {
        public int of(int amount) {
            return amount * 2;
        }

        public Owner owner() {
            return new Owner();
        }
    }

    public static class Owner extends Risk {
        public String getName() {
            return "owner";
        }
    }

    public static class Stamp implements Delegate {
        @Override
        public void execute(Execution execution) {
            execution.setVariable("stamped", true);
        }
    }

    public static class Hidden extends Stamp {}

    public static class Greeter implements Delegate {
        private final Risk risk;

        Greeter(Risk risk) {
            this.risk = risk;
        }

        @Override
        public void execute(Execution execution) {
            execution.setVariable("greeting", execution.field("word") + " " + risk.boss());
        }
    }

    public static class Shipper implements org.camunda.bpm.engine.delegate.JavaDelegate {
        private org.camunda.bpm.engine.delegate.Expression carrier;

        public void setCarrier(org.camunda.bpm.engine.delegate.Expression value) {
            carrier = value;
        }

        @Override
        public void execute(org.camunda.bpm.engine.delegate.DelegateExecution execution) {
            if (execution.hasVariable("lost")) {
                throw new org.camunda.bpm.engine.delegate.BpmnError("LOST");
            }
            if (execution.hasVariable("api")) {
                try {
                    execution.getProcessEngineServices();
                } catch (RuntimeException swallowed) {
                    return;
                }
            }
            String name = (String) carrier.getValue(execution);
            execution.setVariable("by", org.camunda.bpm.engine.variable.Variables.stringValue(name));
        }
    }

    public static class Counter implements org.activiti.engine.delegate.JavaDelegate {
        @Override
        public void execute(org.activiti.engine.delegate.DelegateExecution execution) {
            if (execution.hasVariable("local")) {
                execution.setVariableLocal((String) execution.getVariable("local"), true);
            }
            execution.setVariable("count", (Integer) execution.getVariable("count") + 1);
        }
    }
}
