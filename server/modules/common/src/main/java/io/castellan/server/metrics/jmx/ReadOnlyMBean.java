package io.castellan.server.metrics.jmx;

import java.util.Map;
import java.util.function.Supplier;
import javax.management.Attribute;
import javax.management.AttributeList;
import javax.management.AttributeNotFoundException;
import javax.management.DynamicMBean;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanInfo;
import javax.management.ReflectionException;
import org.jspecify.annotations.Nullable;

/** An MBean whose attributes are computed when they are read. Immutable; read by JMX threads. */
final class ReadOnlyMBean implements DynamicMBean {
  private final String description;
  private final Map<String, Supplier<Object>> attributes;

  ReadOnlyMBean(String description, Map<String, Supplier<Object>> attributes) {
    this.description = description;
    this.attributes = attributes;
  }

  @Override
  public Object getAttribute(String name) throws AttributeNotFoundException {
    Supplier<Object> value = attributes.get(name);
    if (value == null) {
      throw new AttributeNotFoundException(name);
    }
    return value.get();
  }

  /** Returns the named attributes. Unknown names are skipped, as the JMX interface specifies. */
  @Override
  public AttributeList getAttributes(String[] names) {
    AttributeList list = new AttributeList(names.length);
    for (String name : names) {
      Supplier<Object> value = attributes.get(name);
      if (value != null) {
        list.add(new Attribute(name, value.get()));
      }
    }
    return list;
  }

  @Override
  public void setAttribute(Attribute attribute) throws AttributeNotFoundException {
    throw new AttributeNotFoundException(attribute.getName() + " is read-only");
  }

  @Override
  public AttributeList setAttributes(AttributeList requested) {
    return new AttributeList();
  }

  @Override
  public Object invoke(String name, Object @Nullable [] arguments, String @Nullable [] signature)
      throws ReflectionException {
    throw new ReflectionException(new NoSuchMethodException(name));
  }

  @Override
  public MBeanInfo getMBeanInfo() {
    MBeanAttributeInfo[] infos =
        attributes.entrySet().stream()
            .map(entry ->
                new MBeanAttributeInfo(
                    entry.getKey(),
                    entry.getValue().get().getClass().getName(),
                    entry.getKey(),
                    true,
                    false,
                    false))
            .toArray(MBeanAttributeInfo[]::new);
    return new MBeanInfo(getClass().getName(), description, infos, null, null, null);
  }
}
