package io.castellan.server.zk.metrics.jmx;

import java.util.LinkedHashMap;
import java.util.Map;
import javax.management.Attribute;
import javax.management.AttributeList;
import javax.management.AttributeNotFoundException;
import javax.management.DynamicMBean;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanInfo;
import javax.management.MBeanOperationInfo;
import javax.management.ReflectionException;
import org.jspecify.annotations.Nullable;

/**
 * An MBean with read-only attributes and operations that take no arguments. It is populated before
 * registration and immutable afterwards. JMX client threads call it.
 */
final class ZkDynamicMBean implements DynamicMBean {
  private final String description;
  private final LaneAttributeReader laneReader;
  private final Map<String, ZkMBeanAttribute> attributes = new LinkedHashMap<>();
  private final Map<String, ZkMBeanOperation> operations = new LinkedHashMap<>();

  /**
   * Creates an empty MBean.
   *
   * @param laneReader reads attributes and runs operations on the ensemble lane
   */
  ZkDynamicMBean(String description, LaneAttributeReader laneReader) {
    this.description = description;
    this.laneReader = laneReader;
  }

  ZkDynamicMBean with(ZkMBeanAttribute attribute) {
    attributes.put(attribute.name(), attribute);
    return this;
  }

  ZkDynamicMBean with(ZkMBeanOperation operation) {
    operations.put(operation.name(), operation);
    return this;
  }

  @Override
  public Object getAttribute(String name) throws AttributeNotFoundException {
    ZkMBeanAttribute attribute = attributes.get(name);
    if (attribute == null) {
      throw new AttributeNotFoundException(name);
    }
    return attribute.onLane() ? laneReader.read(attribute.value()) : attribute.value().get();
  }

  /**
   * Returns the values of the named MBean attributes. Attributes that must be read on the ensemble
   * lane are all read in one task. Unknown names are omitted, as JMX requires.
   */
  @Override
  public AttributeList getAttributes(String[] names) {
    Map<String, Object> values = new LinkedHashMap<>();
    laneReader.read(() -> {
      for (String name : names) {
        ZkMBeanAttribute attribute = attributes.get(name);
        if (attribute != null && attribute.onLane()) {
          values.put(name, attribute.value().get());
        }
      }
      return values.size();
    });
    AttributeList list = new AttributeList(names.length);
    for (String name : names) {
      ZkMBeanAttribute attribute = attributes.get(name);
      if (attribute != null) {
        list.add(
            new Attribute(name, attribute.onLane() ? values.get(name) : attribute.value().get()));
      }
    }
    return list;
  }

  @Override
  public void setAttribute(Attribute attribute) throws AttributeNotFoundException {
    throw new AttributeNotFoundException(
        attribute.getName() + " is read-only; configure the server in zoo.cfg instead");
  }

  @Override
  public AttributeList setAttributes(AttributeList attributes) {
    return new AttributeList();
  }

  @Override
  public @Nullable Object invoke(
      String name, Object @Nullable [] arguments, String @Nullable [] signature)
      throws ReflectionException {
    ZkMBeanOperation operation = operations.get(name);
    if (operation == null || (arguments != null && arguments.length > 0)) {
      throw new ReflectionException(new NoSuchMethodException(name));
    }
    Object result = laneReader.read(operation.action());
    return operation.type().equals(ZkMBeanOperation.VOID) ? null : result;
  }

  @Override
  public MBeanInfo getMBeanInfo() {
    return new MBeanInfo(
        getClass().getName(),
        description,
        attributes.values().stream()
            .map(attribute ->
                new MBeanAttributeInfo(
                    attribute.name(),
                    attribute.type(),
                    attribute.description(),
                    true,
                    false,
                    false))
            .toArray(MBeanAttributeInfo[]::new),
        null,
        operations.values().stream()
            .map(operation ->
                new MBeanOperationInfo(
                    operation.name(),
                    operation.description(),
                    null,
                    operation.type(),
                    MBeanOperationInfo.ACTION))
            .toArray(MBeanOperationInfo[]::new),
        null);
  }
}
