package io.castellan.server;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.castellan.server.metrics.jmx.MBeanRegistry;
import java.lang.management.ManagementFactory;
import org.junit.jupiter.api.Test;

class JmxExportTest {
  @Test
  void clientsMBeanServerDoesNotMakeTheTestsNodesExport() {
    assertNotNull(ManagementFactory.getPlatformMBeanServer());
    assertFalse(MBeanRegistry.isJmxActive());
  }
}
