package dev.quorate.junit;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/** Gives a test class a {@link DevServer}. Its tests take that or its client as parameters. */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@ExtendWith(QuorateExtension.class)
public @interface QuorateTest {
    /** Files of the class path that are deployed together before the first test. */
    String[] deploy() default {};

    /** The server's settings, as for {@link DevServer.Builder#config}. */
    String config() default "";
}
