package io.castellan.testkit;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/**
 * Tests the JUnit extension by running sample test classes in a nested JUnit launcher. It checks
 * which tests share an embedded cluster and which get their own.
 */
class JUnitExtensionTest {
  private static final String LAUNCHED = "castellan.testkit.sample";
  private static final String IF_LAUNCHED = "io.castellan.testkit.JUnitExtensionTest#isLaunched";
  private static final Set<EmbeddedCastellan> seen = ConcurrentHashMap.newKeySet();

  static boolean isLaunched(ExtensionContext context) {
    return context.getConfigurationParameter(LAUNCHED).isPresent();
  }

  @BeforeEach
  void forgetClusters() {
    seen.clear();
  }

  @EnabledIf(IF_LAUNCHED)
  @CastellanTest(zooKeeperOnly = true)
  static class Annotated {
    private final EmbeddedCastellan shared;

    Annotated(EmbeddedCastellan shared) {
      this.shared = shared;
      seen.add(shared);
    }

    @Test
    @CastellanTest(topics = "orders", partitions = 2, brokerConfig = "message.max.bytes = 2000")
    void annotatedMethodHasItsOwnCluster(EmbeddedCastellan own) {
      seen.add(own);
      assertEquals(2, requireNonNull(own.node(1).startedServer()).leaders("orders").size());
    }

    @Nested
    class Inner {
      @Test
      void nestedTestSharesTheClusterOfItsOuterClass(EmbeddedCastellan castellan) {
        assertSame(shared, castellan);
        assertTrue(castellan.node(1).isRunning());
      }
    }
  }

  @EnabledIf(IF_LAUNCHED)
  static class StaticField {
    @RegisterExtension
    static final CastellanExtension castellan =
        new CastellanExtension(EmbeddedCastellan.builder().zooKeeperOnly());

    @RepeatedTest(2)
    void testParameterReceivesClusterOfRegisteredExtension(EmbeddedCastellan injected) {
      assertSame(castellan.cluster(), injected);
      seen.add(injected);
    }
  }

  @EnabledIf(IF_LAUNCHED)
  static class InstanceField {
    @RegisterExtension
    final CastellanExtension castellan =
        new CastellanExtension(EmbeddedCastellan.builder().zooKeeperOnly());

    @RepeatedTest(2)
    void extensionRegisteredInInstanceFieldProvidesCluster() {
      seen.add(castellan.cluster());
    }
  }

  @EnabledIf(IF_LAUNCHED)
  @CastellanTest
  static class FailingDisk {
    @Test
    void nodeStopsWhenItsOnlyKafkaLogDirBecomesUnusable(EmbeddedCastellan castellan)
        throws Throwable {
      EmbeddedNode node = castellan.node(1);
      Path logs = node.directory().resolve("kafka");
      Files.move(logs, logs.resolveSibling("gone"));
      Files.writeString(logs, "not a directory");
      requireNonNull(node.startedServer()).createTopic("orders", 1, 1, Map.of());
      Await.strictly("the node to stop", () -> !node.isRunning());
    }
  }

  @Test
  void annotatedClassAndAnnotatedMethodGetSeparateClusters() {
    assertPassesWith(Annotated.class, 2);
  }

  @Test
  void extensionInStaticFieldSharesOneClusterAcrossTests() {
    assertPassesWith(StaticField.class, 1);
  }

  @Test
  void extensionInInstanceFieldStartsNewClusterForEachTest() {
    assertPassesWith(InstanceField.class, 2);
  }

  @Test
  void fatalFailureOfANodeFailsTheTest() {
    TestExecutionSummary summary = run(FailingDisk.class);

    assertEquals(1, summary.getTestsFailedCount());
    assertEquals(
        List.of(
            "Castellan node 1 has failed: The node stopped because all directories in log.dirs are"
                + " offline"),
        summary.getFailures().stream().map(f -> f.getException().getMessage()).toList());
  }

  private static void assertPassesWith(Class<?> sample, int clusters) {
    TestExecutionSummary summary = run(sample);

    assertEquals(List.of(), summary.getFailures().stream().map(f -> f.getException()).toList());
    assertEquals(2, summary.getTestsSucceededCount());
    assertEquals(clusters, seen.size());
    seen.forEach(cluster -> assertFalse(Files.exists(cluster.node(1).directory())));
  }

  private static TestExecutionSummary run(Class<?> sample) {
    SummaryGeneratingListener listener = new SummaryGeneratingListener();
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(DiscoverySelectors.selectClass(sample))
                .configurationParameter(LAUNCHED, "true")
                .build(),
            listener);
    return listener.getSummary();
  }
}
