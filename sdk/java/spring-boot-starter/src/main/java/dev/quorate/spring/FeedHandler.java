package dev.quorate.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Lets a method of a bean, with one parameter of the type {@code Api.FeedEntry}, follow the feed from its beginning.
 *
 * <p>Each page runs in a transaction that also stores the position, so every fact acts once on the application's
 * database, also with several copies of the application. After an exception the page comes again.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface FeedHandler {
    /** The name under which the position is stored. A new name reads the feed again. */
    String value();

    /** Only the facts of this definition. */
    String definition() default "";
}
