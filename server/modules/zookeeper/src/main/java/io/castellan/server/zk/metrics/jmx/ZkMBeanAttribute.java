package io.castellan.server.zk.metrics.jmx;

import java.util.function.Supplier;

/**
 * A read-only MBean attribute.
 *
 * @param type the JMX type name, such as {@code long}
 * @param onLane whether the value is read on the ensemble lane; otherwise it is read on the JMX
 *     client's thread, which may block on disk I/O
 */
record ZkMBeanAttribute(
    String name, String type, String description, boolean onLane, Supplier<Object> value) {
  static ZkMBeanAttribute ofInt(String name, String description, Supplier<Object> value) {
    return new ZkMBeanAttribute(name, "int", description, true, value);
  }

  static ZkMBeanAttribute ofLong(String name, String description, Supplier<Object> value) {
    return new ZkMBeanAttribute(name, "long", description, true, value);
  }

  static ZkMBeanAttribute ofDouble(String name, String description, Supplier<Object> value) {
    return new ZkMBeanAttribute(name, "double", description, true, value);
  }

  static ZkMBeanAttribute ofBoolean(String name, String description, boolean value) {
    return new ZkMBeanAttribute(name, "boolean", description, false, () -> value);
  }

  static ZkMBeanAttribute ofString(String name, String description, Supplier<Object> value) {
    return new ZkMBeanAttribute(name, String.class.getName(), description, true, value);
  }

  /**
   * Returns a copy of this attribute whose value is read directly on the JMX request's thread
   * instead of on the ensemble lane.
   */
  ZkMBeanAttribute offLane() {
    return new ZkMBeanAttribute(name, type, description, false, value);
  }
}
