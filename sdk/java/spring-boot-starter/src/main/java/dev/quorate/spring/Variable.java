package dev.quorate.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Names the variable of a parameter. Without it the parameter's own name counts, which needs {@code -parameters}.
 *
 * <p>A variable that is missing or null is an error, unless the parameter is an {@code Optional} or is not required.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.PARAMETER)
public @interface Variable {
    /** The variable's name, if it is not that of the parameter. */
    String value() default "";

    /** With false, the parameter gets null for a missing variable. */
    boolean required() default true;
}
