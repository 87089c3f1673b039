package io.castellan.compat.harness;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a test whose Castellan nodes run in processes of their own, because the process is the
 * subject: a real kill, a signal, memory, or what a JVM has only once, such as its MBeans. The
 * nodes of other tests run in the test's JVM; see {@link NodePlacement}.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Inherited
public @interface RealProcesses {
  /** What the test needs them for. */
  String value();
}
