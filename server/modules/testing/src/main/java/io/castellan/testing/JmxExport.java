package io.castellan.testing;

import java.lang.management.ManagementFactory;
import javax.management.MBeanServer;
import javax.management.MBeanServerFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/**
 * Makes the nodes in this JVM export their MBeans during a test class. A node exports them while
 * the JVM lists any MBean server.
 */
public final class JmxExport implements BeforeAllCallback, AfterAllCallback {
  private @Nullable MBeanServer listed;

  @Override
  public void beforeAll(ExtensionContext context) {
    listed = MBeanServerFactory.createMBeanServer();
  }

  @Override
  public void afterAll(ExtensionContext context) {
    MBeanServerFactory.releaseMBeanServer(listed);
  }

  /**
   * Takes the platform's MBean server off that list. Any Kafka client creates it, and the nodes of
   * all later tests would then register thousands of MBeans that nobody reads.
   */
  public static final class OffByDefault implements LauncherSessionListener {
    @Override
    public void launcherSessionOpened(LauncherSession session) {
      MBeanServer platform = ManagementFactory.getPlatformMBeanServer();
      if (MBeanServerFactory.findMBeanServer(null).contains(platform)) {
        MBeanServerFactory.releaseMBeanServer(platform);
      }
    }
  }
}
