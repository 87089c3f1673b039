package io.castellan.kafka.protocol.schema;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Sets a field's value for versions that lack the field, and for messages that omit its tag.
 *
 * <p>Without this annotation the default is false, 0, the zero UUID, an empty string, byte string
 * or list, or a struct of defaults. Record batches default to null.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface Default {

  /** Returns the default value as text; the string {@code "null"} means null. */
  String value();
}
