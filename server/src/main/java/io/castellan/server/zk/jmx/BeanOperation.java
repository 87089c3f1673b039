package io.castellan.server.zk.jmx;

import java.util.function.Supplier;

/**
 * An MBean operation, which runs on the ensemble lane.
 *
 * @param type the JMX name of the return type
 */
record BeanOperation(String name, String type, String description, Supplier<Object> action) {
  static final String VOID = "void";

  static BeanOperation doing(String name, String description, Runnable action) {
    return new BeanOperation(
        name,
        VOID,
        description,
        () -> {
          action.run();
          return VOID;
        });
  }
}
