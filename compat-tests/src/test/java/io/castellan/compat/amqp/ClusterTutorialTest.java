package io.castellan.compat.amqp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.amqp.ProcessCluster.Host;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.RealTimers;
import io.castellan.testing.ThirdParty;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Builds a cluster as RabbitMQ's tutorials do, and then breaks it in every way under load. */
@Tag("slow")
@RealTimers
class ClusterTutorialTest {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path root;

  @Test
  void aClusterBehindHaproxyLosesNothingThatItHasConfirmed() throws Exception {
    ThirdParty.require(Files.isExecutable(ProcessCluster.HAPROXY), "HAProxy is not installed");
    try (ProcessCluster cluster = new ProcessCluster(root)) {
      List<Host> hosts = cluster.hosts();
      List<Host> sample = CompatibilityMatrix.isFull() ? hosts : hosts.subList(0, 1);
      cluster.startAll();

      follow(hosts);
      try (var load = new ConfirmedLoad(hosts.stream().map(host -> host.amqpFront).toList())) {
        load.awaitProgress(0);
        for (Host host : sample) {
          awaitReplicas(hosts);
          load.burst();
          host.process().stop();
          assertEquals(0, host.process().awaitExit());
          restart(host, load, "SIGTERM", System.nanoTime());
        }
        assertEquals(0, load.check(), "acknowledged messages returned without a crash");

        for (Host host : sample) {
          awaitReplicas(hosts);
          load.burst();
          host.process().kill();
          restart(host, load, "kill -9", System.nanoTime());
          load.check();
        }

        for (Host host : sample) {
          awaitReplicas(hosts);
          load.burst();
          host.setPartitioned(true);
          report(load, "a partition of " + host.node, System.nanoTime());
          host.setPartitioned(false);
          load.check();
        }

        awaitReplicas(hosts);
        load.burst();
        hosts.parallelStream().forEach(host -> host.process().kill());
        hosts.forEach(Host::checkLog);
        cluster.startAll();
        report(load, "kill -9 of all nodes and their start", System.nanoTime());
        load.check();
        System.out.printf("All %d confirmed messages were delivered%n", load.confirmedCount());
        hosts.forEach(Host::checkLog);
      }
    }
  }

  private static void follow(List<Host> hosts) throws IOException {
    Host first = hosts.get(0);
    assertThrows(IOException.class, () -> api(first, "overview"));
    hosts.parallelStream()
        .forEach(host -> host.tool("rabbitmq-plugins", "enable", "rabbitmq_management").output());
    assertEquals(200, api(first, "overview"));
    assertFalse(hosts.get(1).tool("rabbitmqctl", "join_cluster", first.node).succeeds());
    assertTrue(first.output().contains("whose cookie is not"));

    hosts.subList(1, 3).parallelStream().forEach(host -> join(host, first));
    String status = first.ctl("cluster_status");
    for (String heading : List.of("Disk Nodes", "Running Nodes")) {
      List<String> names = hosts.stream().map(host -> host.node).sorted().toList();
      assertTrue(status.contains(heading + "\n\n" + String.join("\n", names) + "\n"), status);
    }
  }

  private static void join(Host host, Host first) {
    // As with RabbitMQ, a node reads its cookie when it starts.
    host.process().stop();
    Path cookie = Path.of(".erlang.cookie");
    try {
      Files.copy(
          first.home.resolve(cookie),
          host.home.resolve(cookie),
          StandardCopyOption.REPLACE_EXISTING,
          StandardCopyOption.COPY_ATTRIBUTES);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    host.launch();
    host.awaitStart();
    host.ctl("stop_app");
    assertTrue(host.ctl("join_cluster", "--ram", first.node).contains("--ram is ignored"));
    host.ctl("start_app");
  }

  private static void restart(Host host, ConfirmedLoad load, String signal, long sinceNanos) {
    report(load, signal + " of " + host.node, sinceNanos);
    host.checkLog();
    host.launch();
    host.awaitStart();
  }

  private static void report(ConfirmedLoad load, String fault, long sinceNanos) {
    load.awaitProgress(load.mark());
    long resumedMs = (System.nanoTime() - sinceNanos) / 1_000_000;
    System.out.printf("Queues resumed %d ms after %s%n", resumedMs, fault);
  }

  /** Waits until any node may go, by the check that operators use. */
  private static void awaitReplicas(List<Host> hosts) {
    for (Host host : hosts) {
      Await.until(
          "the replicas to be in sync",
          ProcessCluster.PATIENCE,
          () -> api(host, "health/checks/node-is-quorum-critical") == 200);
    }
  }

  private static int api(Host host, String path) throws IOException {
    return AmqpNode.running(Product.CASTELLAN, 0, host.httpFront).http("GET", path, "").status();
  }
}
