package io.castellan.server.metrics.jmx;

import io.castellan.server.lifecycle.EmbeddedModeFlag;
import java.lang.management.ManagementFactory;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import javax.management.DynamicMBean;
import javax.management.InstanceAlreadyExistsException;
import javax.management.InstanceNotFoundException;
import javax.management.JMException;
import javax.management.MBeanServerFactory;
import javax.management.ObjectName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks the MBeans that one component has registered. Owned by one lane. */
public final class MBeanRegistry {
  private static final Logger log = LoggerFactory.getLogger(MBeanRegistry.class);

  /**
   * Whether Prometheus's jmx_exporter agent is loaded. It creates the MBean server only during its
   * first scrape, which would therefore find none of our MBeans.
   */
  private static final boolean HAS_JMX_EXPORTER_AGENT =
      ClassLoader.getSystemClassLoader().getDefinedPackage("io.prometheus.jmx") != null;

  private final Set<ObjectName> registered = new LinkedHashSet<>();
  private boolean loggedNameConflict;

  /**
   * Returns whether the JVM has an MBean server, or jmx_exporter will need one. The {@code
   * com.sun.management.jmxremote} agent, an attached client or a Java agent may have created it.
   * The check is very cheap. It always returns false in embedded mode ({@link EmbeddedModeFlag}),
   * where the MBean names of several servers would collide.
   */
  public static boolean isJmxActive() {
    return !EmbeddedModeFlag.isEnabled()
        && (HAS_JMX_EXPORTER_AGENT || !MBeanServerFactory.findMBeanServer(null).isEmpty());
  }

  /** Registers an MBean unless its name is already registered. Call only if JMX is active. */
  public void register(ObjectName name, DynamicMBean bean) {
    if (registered.contains(name)) {
      return;
    }
    try {
      ManagementFactory.getPlatformMBeanServer().registerMBean(bean, name);
      registered.add(name);
    } catch (InstanceAlreadyExistsException e) {
      if (!loggedNameConflict) {
        loggedNameConflict = true;
        log.warn(
            "Another server in this JVM has registered an MBean of the same name, so JMX shows that"
                + " server's values; further conflicts are not logged name={}",
            name);
      }
    } catch (JMException e) {
      log.warn("Failed to register MBean name={}: {}", name, e.toString());
    }
  }

  /** Unregisters an MBean if it is registered. */
  public void unregister(ObjectName name) {
    if (!registered.remove(name)) {
      return;
    }
    try {
      ManagementFactory.getPlatformMBeanServer().unregisterMBean(name);
    } catch (InstanceNotFoundException notFound) {
      log.debug("MBean was already unregistered name={}", name);
    } catch (JMException e) {
      log.warn("Failed to unregister MBean name={}: {}", name, e.toString());
    }
  }

  /** Unregisters all MBeans of this registry. */
  public void clear() {
    List.copyOf(registered).forEach(this::unregister);
  }
}
