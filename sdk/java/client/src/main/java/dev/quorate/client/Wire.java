package dev.quorate.client;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/** The name of a member or a variant in JSON, where it does not follow from the name in Java. */
@Retention(RetentionPolicy.RUNTIME)
@interface Wire {
    String value();
}
