import dev.quorate.client.Answer;
import dev.quorate.client.Event;
import dev.quorate.client.HandlerKit;
import dev.quorate.client.Quorate;
import dev.quorate.client.RefusedException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.Map;

public class Expenses {
    public static void main(String[] args) {
        var quorate = Quorate.connect(args[0]);
        var budget = HandlerKit.builder(Expenses::check).secret(System.getenv("BUDGET_SECRET"));
        try (var handler = budget.serve(Integer.parseInt(args[1]))) {
            quorate.deploy(Path.of("expense.bpmn"));
            var trip = quorate.startInstance("expense").businessKey("trip-17").initiator("ann")
                    .variables(Map.of("amount", new BigDecimal("1200.50"))).send();
            for (var task : quorate.listInbox().user("mia")) {
                var approve = quorate.completeTask(task.key()).operator("mia").decision("approve");
                try {
                    approve.send();
                } catch (RefusedException.WeakBlock warning) {
                    System.out.println("mia accepts: " + warning.problem().detail());
                    approve.ackToken(warning.ackToken()).send();
                }
            }
            try { // A screen that is out of date decides again.
                quorate.completeTaskByNode(trip.instanceKey(), "approve").operator("mia").send();
            } catch (RefusedException.NodeMismatch refusal) {
                System.out.println("it is now at " + quorate.repair(refusal).nodes());
            }
            quorate.feed().definition("expense").drain(fact -> System.out.println(fact.kind()));
        }
    }

    static Answer check(Event event) {
        boolean isHigh = event.variables().decimal("amount").compareTo(new BigDecimal(1000)) > 0;
        return isHigh ? Answer.warn("This is more than usual.") : Answer.allow();
    }
}
