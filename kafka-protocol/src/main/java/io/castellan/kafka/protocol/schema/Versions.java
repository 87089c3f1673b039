package io.castellan.kafka.protocol.schema;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Declares the versions of a message that belongs to no API, such as one that is stored in a record
 * or embedded in another message.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Versions {

  /** A value above every valid version, meaning that no version is flexible. */
  int NEVER = Short.MAX_VALUE + 1;

  /** Returns the oldest version, inclusive. */
  int first() default 0;

  /** Returns the latest version, inclusive. */
  int last();

  /** Returns the first version with compact lengths and tagged fields (KIP-482). */
  int flexibleSince() default NEVER;
}
