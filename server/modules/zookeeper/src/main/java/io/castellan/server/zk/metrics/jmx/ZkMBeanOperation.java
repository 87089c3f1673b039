package io.castellan.server.zk.metrics.jmx;

import java.util.function.Supplier;

/**
 * An MBean operation, which runs on the ensemble lane.
 *
 * @param type the JMX name of the return type
 */
record ZkMBeanOperation(String name, String type, String description, Supplier<Object> action) {
  static final String VOID = "void";

  static ZkMBeanOperation voidOperation(String name, String description, Runnable action) {
    return new ZkMBeanOperation(
        name,
        VOID,
        description,
        () -> {
          action.run();
          return VOID;
        });
  }
}
