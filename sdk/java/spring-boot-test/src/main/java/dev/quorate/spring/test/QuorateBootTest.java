package dev.quorate.spring.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.core.annotation.AliasFor;

/**
 * A {@link SpringBootTest} with a {@code quorate dev} of its own, and a {@link TestEngine} bean that moves its clock.
 *
 * <p>Every endpoint that the application's models name leads to the application's handlers. Tests that share Spring's
 * context share the server and its clock, so give each its own business keys.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@SpringBootTest
public @interface QuorateBootTest {
    /** Further endpoints that lead to the application, for models that the test deploys. */
    String[] endpoints() default {};

    /** Endpoints that lead elsewhere, such as to a mock, as {@code name=url}. Placeholders are resolved. */
    String[] otherEndpoints() default {};

    /** More of the file that {@code quorate dev --config} takes. */
    String config() default "";

    /** As in {@link SpringBootTest}. */
    @AliasFor(annotation = SpringBootTest.class)
    String[] properties() default {};

    /** As in {@link SpringBootTest}. */
    @AliasFor(annotation = SpringBootTest.class)
    Class<?>[] classes() default {};

    /** As in {@link SpringBootTest}. Handlers work in all of them. */
    @AliasFor(annotation = SpringBootTest.class)
    SpringBootTest.WebEnvironment webEnvironment() default SpringBootTest.WebEnvironment.MOCK;
}
