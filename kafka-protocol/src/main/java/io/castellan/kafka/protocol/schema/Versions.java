package io.castellan.kafka.protocol.schema;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Declares the version range of a message that is not an API request or response, such as a
 * coordinator record's key or value, or a consumer's subscription.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Versions {

  /**
   * The value of {@code flexibleSince} for a message that has no flexible version. It is greater
   * than every valid version number.
   */
  int NEVER = Short.MAX_VALUE + 1;

  /** Returns the lowest version of the annotated message. */
  int first() default 0;

  /** Returns the highest version of the annotated message. */
  int last();

  /** Returns the first version with compact lengths and tagged fields (KIP-482). */
  int flexibleSince() default NEVER;
}
