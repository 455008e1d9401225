package dev.quorate.spring;

import dev.quorate.client.Event;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Lets a method of a bean answer pre-events, post-events, service tasks or resolvers.
 *
 * <p>It runs in a transaction that also records its answer, so a repeated call acts once. A strong block or an
 * exception rolls back. A parameter gets the {@link Variable variable} of its name, or else the {@code Event} or its
 * {@code Variables}. The method returns an {@code Answer} or nothing; for {@code service.call} it may also return
 * variables, or throw a {@code BusinessError}.
 *
 * <p>All methods that match an event run, and the strongest block counts. Only one may match a call. A pre-event or a
 * call that no method matches fails.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface EventHandler {
    /** The names of the events, such as {@code task.before_submit} or {@code service.call}. */
    String[] value();

    /**
     * The phases. A confirm or a cancel can come without its try, so undo a booking only if {@code Event.wasTried()}.
     */
    Event.Phase[] phase() default {Event.Phase.TRY, Event.Phase.NOTIFY, Event.Phase.CALL};

    /** Only the events of this definition. */
    String definition() default "";

    /** Only the events of this node. */
    String node() default "";

    /** The {@code jobType} of the model's handler. Without it, the method answers calls to an endpoint. */
    String jobType() default "";

    /** The variable that takes the returned value of a service call as a whole. */
    String result() default "";
}
