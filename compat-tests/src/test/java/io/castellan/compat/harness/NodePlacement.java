package io.castellan.compat.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.testing.CompatibilityMatrix;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Decides whether the running test's Castellan nodes and commands run in its own JVM. They do
 * unless the test is marked {@link RealProcesses}, or a node has JVM options of its own. In the
 * full matrix, and with {@code -Dcastellan.processes=true}, every node is a process.
 *
 * <p>A node that a class leaves running is killed, and fails the class.
 *
 * <p>JUnit loads this extension for every test, and runs one test at a time in a JVM. The benchmark
 * runs without JUnit, so its nodes are processes.
 */
public final class NodePlacement
    implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {
  private static final boolean ONLY_PROCESSES =
      Boolean.parseBoolean(
          System.getProperty(
              "castellan.processes", Boolean.toString(CompatibilityMatrix.isFull())));

  /** A ZooKeeper server takes these with its config, so they need no JVM of their own. */
  private static final Pattern ZOOKEEPER_PROPERTY =
      Pattern.compile("-D(zookeeper|znode|readonlymode)\\..*=.*");

  private static volatile boolean inJvm;

  static {
    // No test may ask a cloud's metadata address for credentials.
    System.setProperty("aws.disableEc2Metadata", "true");
  }

  static boolean isInJvm() {
    return inJvm;
  }

  /** Returns the system properties of a node that can run in this JVM, or null if it cannot. */
  static @Nullable Map<String, String> propertiesInJvm(List<String> jvmOptions, boolean hasBroker) {
    if (!inJvm || !jvmOptions.containsAll(JavaCommandBuilder.LIGHTWEIGHT_OPTIONS)) {
      return null;
    }
    Map<String, String> properties = new HashMap<>();
    for (String option : jvmOptions) {
      if (!hasBroker && ZOOKEEPER_PROPERTY.matcher(option).matches()) {
        String[] pair = option.substring(2).split("=", 2);
        properties.put(pair[0], pair[1]);
      } else if (!JavaCommandBuilder.LIGHTWEIGHT_OPTIONS.contains(option)) {
        return null;
      }
    }
    return properties;
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    inJvm = !needsProcesses(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    inJvm = !needsProcesses(context);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    inJvm = !needsProcesses(context.getParent().orElseThrow());
  }

  @Override
  public void afterAll(ExtensionContext context) throws InterruptedException {
    afterEach(context);
    if (context.getParent().orElseThrow().equals(context.getRoot())) {
      assertEquals(List.of(), InJvmNode.killAll(), "The test left these nodes running");
    }
  }

  private static boolean needsProcesses(ExtensionContext context) {
    return AnnotationSupport.isAnnotated(context.getElement(), RealProcesses.class)
        || context.getParent().map(NodePlacement::needsProcesses).orElse(ONLY_PROCESSES);
  }
}
