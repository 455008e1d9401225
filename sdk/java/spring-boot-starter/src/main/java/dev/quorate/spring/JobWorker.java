package dev.quorate.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Lets a method of a bean do the jobs of one type.
 *
 * <p>A parameter gets the {@link Variable variable} of its name, or else the {@code Api.Job} or its {@code Variables}.
 * The members of a returned map, record or bean become variables. A {@code BusinessError} is thrown in the process;
 * any other exception fails the attempt.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface JobWorker {
    /** The job type. Placeholders are resolved, except in the types of Java code, such as {@code delegate:${pay}}. */
    String value();

    /** The variable that takes the returned value as a whole. */
    String result() default "";

    /**
     * Runs the method in a transaction that also records its result, so that a job that comes twice acts once on the
     * application's database. Any exception rolls back, also a business error.
     */
    boolean once() default false;

    /** The most jobs at a time; 0 stands for {@code quorate.workers.concurrency}. */
    int concurrency() default 0;
}
