package io.castellan.kafka.protocol.schema;

import io.castellan.kafka.protocol.ApiKey;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a record as the request or response of an API. The {@link ApiKey} determines its version
 * range and its first flexible version.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Api {

  /** Returns the API that the message belongs to. */
  ApiKey value();
}
