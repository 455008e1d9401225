package dev.quorate.spring;

import dev.quorate.client.Answer;
import dev.quorate.client.Api;
import dev.quorate.client.Event;
import dev.quorate.client.HandlerKit;
import dev.quorate.client.HandlerStore;
import dev.quorate.client.JobHandler;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.util.StringUtils;

/** Gives each event to the methods with {@link EventHandler} that match it. It never allows what nobody has seen. */
final class EventHandlers {
    private static final Log LOG = LogFactory.getLog(EventHandlers.class);

    private final Map<String, List<Annotated<EventHandler>>> byJobType;
    private final HandlerStore store;

    EventHandlers(List<Annotated<EventHandler>> methods, HandlerStore store) {
        methods.forEach(EventHandlers::check);
        this.byJobType = methods.stream().collect(Collectors.groupingBy(it -> it.annotation().jobType()));
        this.store = store;
    }

    private static void check(Annotated<EventHandler> handler) {
        Class<?> result = handler.method().getReturnType();
        if (result == void.class || result == Answer.class) {
            return;
        }
        if (!List.of(handler.annotation().value()).equals(List.of("service.call"))) {
            throw new SetupException(
                    handler + " returns a " + result.getSimpleName() + ", but only service.call takes variables.",
                    "Return an Answer, or nothing.");
        }
        handler.checkResult(handler.annotation().result());
    }

    /** The kit for calls to an endpoint, or null if no method takes such calls. */
    HandlerKit endpoint(QuorateProperties.Handlers settings) {
        if (!byJobType.containsKey("")) {
            return null;
        }
        var builder = kit(byJobType.get(""));
        if (StringUtils.hasText(settings.secret())) {
            Stream.of(settings.secret(), settings.formerSecret()).filter(StringUtils::hasText).forEach(secret -> {
                // Spring Boot leaves a placeholder that it can't resolve as it is, and that text is no secret.
                if (secret.matches("(?s).*\\$\\{[\\w.-]+}.*")) {
                    throw new SetupException("The handlers' secret has a placeholder without a value.", "Set it.");
                }
                builder.secret(secret);
            });
        } else if (settings.unsigned()) {
            builder.unsigned();
        } else {
            throw new SetupException(
                    "Anybody could call " + byJobType.get("") + " at " + settings.path() + ".",
                    "Set quorate.handlers.secret to the endpoint's secret. If something else guards the path, set"
                            + " quorate.handlers.unsigned=true.");
        }
        return builder.build();
    }

    /** The workers for handlers that have a job type. */
    Map<String, JobHandler> workers() {
        Map<String, JobHandler> workers = new HashMap<>();
        byJobType.forEach((jobType, methods) -> {
            HandlerKit kit = kit(methods).unsigned().build();
            workers.put(jobType, job -> kit.answer(eventOf(job)).members());
        });
        workers.remove("");
        return workers;
    }

    private static Event eventOf(Api.Job job) {
        Map<String, Object> variables = new HashMap<>(job.variables());
        if (!(variables.remove("event") instanceof Map<?, ?> event)) {
            throw new Unfit("The job " + job.jobType() + " is no event. Serve it with @JobWorker.");
        }
        Map<String, Object> data = new HashMap<>();
        event.forEach((name, value) -> data.put(name.toString(), value));
        data.put("variables", variables);
        return Event.of(data);
    }

    private HandlerKit.Builder kit(List<Annotated<EventHandler>> methods) {
        return HandlerKit.builder(event -> answer(methods, event)).store(store);
    }

    private static Answer answer(List<Annotated<EventHandler>> methods, Event event) throws Exception {
        var matching = methods.stream().filter(it -> matches(it.annotation(), event)).toList();
        Event.Phase phase = event.phase();
        if (matching.isEmpty() && phase != Event.Phase.CONFIRM && phase != Event.Phase.CANCEL) {
            String message = "No @EventHandler matches " + describe(event) + ".";
            if (phase != Event.Phase.NOTIFY) {
                throw new Unfit(message);
            }
            // A failure would hold back the instance's later events for days.
            LOG.warn(message);
        }
        if (matching.size() > 1 && phase == Event.Phase.CALL) {
            throw new Unfit(matching + " all match " + describe(event) + ". Give each its node.");
        }
        Answer strongest = Answer.allow();
        for (var method : matching) {
            Object result = method.call(event, event.variables());
            Answer answer = result instanceof Answer given ? given : answerOf(method.annotation(), result);
            if (answer.isBlock()) {
                return answer;
            }
            strongest = strongest.members().isEmpty() ? answer : strongest;
        }
        return strongest;
    }

    private static Answer answerOf(EventHandler handler, Object result) {
        Object variables = Annotated.named(handler.result(), result);
        return variables == null ? Answer.allow() : Answer.result(variables);
    }

    private static boolean matches(EventHandler handler, Event event) {
        return List.of(handler.value()).contains(event.name())
                && List.of(handler.phase()).contains(event.phase())
                && (handler.definition().isEmpty() || handler.definition().equals(event.definitionKey()))
                && (handler.node().isEmpty() || handler.node().equals(event.node()));
    }

    private static String describe(Event event) {
        return event.name() + " of " + event.definitionKey() + (event.node() == null ? "" : " at " + event.node());
    }
}
