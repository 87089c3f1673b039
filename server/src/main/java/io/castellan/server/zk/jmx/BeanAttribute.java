package io.castellan.server.zk.jmx;

import java.util.function.Supplier;

/**
 * A read-only MBean attribute.
 *
 * @param type the JMX type name, such as {@code long}
 * @param onLane whether the value is read on the ensemble lane; otherwise it is read on the JMX
 *     client's thread, which may block on disk I/O
 */
record BeanAttribute(
    String name, String type, String description, boolean onLane, Supplier<Object> value) {
  static BeanAttribute ofInt(String name, String description, Supplier<Object> value) {
    return new BeanAttribute(name, "int", description, true, value);
  }

  static BeanAttribute ofLong(String name, String description, Supplier<Object> value) {
    return new BeanAttribute(name, "long", description, true, value);
  }

  static BeanAttribute ofDouble(String name, String description, Supplier<Object> value) {
    return new BeanAttribute(name, "double", description, true, value);
  }

  static BeanAttribute ofBoolean(String name, String description, boolean value) {
    return new BeanAttribute(name, "boolean", description, false, () -> value);
  }

  static BeanAttribute ofText(String name, String description, Supplier<Object> value) {
    return new BeanAttribute(name, String.class.getName(), description, true, value);
  }

  /** Returns a copy of this attribute that is read on the JMX client's thread. */
  BeanAttribute late() {
    return new BeanAttribute(name, type, description, false, value);
  }
}
