package io.castellan.compat.harness;

import com.sun.tools.attach.AttachNotSupportedException;
import com.sun.tools.attach.VirtualMachine;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import javax.management.Attribute;
import javax.management.InstanceNotFoundException;
import javax.management.JMException;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanInfo;
import javax.management.MBeanOperationInfo;
import javax.management.MBeanServerConnection;
import javax.management.MalformedObjectNameException;
import javax.management.ObjectName;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;
import org.jspecify.annotations.Nullable;

/** Reads a process's MBeans through a local JMX connection. */
public final class JmxClient implements AutoCloseable {
  private final JMXConnector connector;
  private final MBeanServerConnection server;
  private final ObjectName namePattern;

  private JmxClient(JMXConnector connector, MBeanServerConnection server, ObjectName namePattern) {
    this.connector = connector;
    this.server = server;
    this.namePattern = namePattern;
  }

  /**
   * Attaches to a process.
   *
   * @param namePattern an object name pattern, such as {@code kafka.*:*}
   */
  // The JMX address is trusted, because it comes from the attached process itself.
  @SuppressWarnings("BanJNDI")
  public static JmxClient attach(long pid, String namePattern) throws IOException {
    try {
      VirtualMachine process = VirtualMachine.attach(Long.toString(pid));
      String address = process.startLocalManagementAgent();
      process.detach();
      JMXConnector connector = JMXConnectorFactory.connect(new JMXServiceURL(address));
      return new JmxClient(
          connector, connector.getMBeanServerConnection(), ObjectName.getInstance(namePattern));
    } catch (AttachNotSupportedException | MalformedObjectNameException e) {
      throw new IOException("Cannot attach to process " + pid, e);
    }
  }

  /**
   * Returns the type and value of each {@code bean/attribute}, and the return type of each {@code
   * bean/operation()}. Ports and session ids in bean names are normalized.
   */
  public Map<String, String> describe() throws IOException, JMException {
    Map<String, String> descriptions = new TreeMap<>();
    for (ObjectName name : names()) {
      try {
        describeBean(name, descriptions);
      } catch (InstanceNotFoundException unregistered) {
        // Skip an MBean that was unregistered after it was listed. Apache's servers unregister an
        // MBean when the object that it describes goes away.
      }
    }
    return descriptions;
  }

  /** Returns the names of each MBean's attributes. */
  public Map<ObjectName, List<String>> attributes() throws IOException, JMException {
    Map<ObjectName, List<String>> attributes = new TreeMap<>();
    for (ObjectName name : names()) {
      try {
        attributes.put(
            name,
            Arrays.stream(server.getMBeanInfo(name).getAttributes())
                .map(MBeanAttributeInfo::getName)
                .toList());
      } catch (InstanceNotFoundException unregistered) {
        // It has gone since it was listed.
      }
    }
    return attributes;
  }

  private void describeBean(ObjectName name, Map<String, String> descriptions)
      throws IOException, JMException {
    MBeanInfo bean = server.getMBeanInfo(name);
    String prefix = shortName(name) + "/";
    String[] attributes =
        Arrays.stream(bean.getAttributes()).map(MBeanAttributeInfo::getName).toArray(String[]::new);
    Map<String, Object> values = new TreeMap<>();
    for (Object attribute : server.getAttributes(name, attributes)) {
      values.put(((Attribute) attribute).getName(), ((Attribute) attribute).getValue());
    }
    for (MBeanAttributeInfo attribute : bean.getAttributes()) {
      descriptions.put(
          prefix + attribute.getName(),
          attribute.getType() + " " + text(values.get(attribute.getName())));
    }
    for (MBeanOperationInfo operation : bean.getOperations()) {
      descriptions.put(prefix + operation.getName() + "()", operation.getReturnType());
    }
  }

  private static String text(@Nullable Object value) {
    return value instanceof Object[] array ? Arrays.toString(array) : String.valueOf(value);
  }

  /**
   * Returns the bean name without its domain, with ports and session ids replaced by placeholders.
   */
  private static String shortName(ObjectName name) {
    return name.getCanonicalName()
        .replaceAll("_port\\d+", "_portN")
        .replaceAll("name3=0x\\p{XDigit}+", "name3=0xN")
        .replaceFirst("^org.apache.ZooKeeperService:", "");
  }

  private Set<ObjectName> names() throws IOException {
    return server.queryNames(namePattern, null);
  }

  /** Invokes an operation on the first MBean whose name matches the regex. */
  public Object invoke(String regex, String operation) throws IOException, JMException {
    Pattern bean = Pattern.compile(regex);
    for (ObjectName name : names()) {
      if (bean.matcher(name.getCanonicalName()).find()) {
        return server.invoke(name, operation, new Object[0], new String[0]);
      }
    }
    throw new IllegalStateException("No MBean matches " + regex);
  }

  @Override
  public void close() throws IOException {
    connector.close();
  }
}
