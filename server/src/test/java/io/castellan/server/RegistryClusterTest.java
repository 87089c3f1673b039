package io.castellan.server;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.RealTimers;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The schema registry on the nodes of a KRaft cluster. */
@Tag("slow")
@RealTimers
class RegistryClusterTest {
  @TempDir Path directory;

  private final Map<Integer, RegistryClient> nodes = new ConcurrentHashMap<>();
  private final Map<Integer, String> names = new ConcurrentHashMap<>();

  /** How often a request may get a 5xx: never, until the failover. */
  private volatile int retries;

  @Test
  void idsAreUniqueAndKeptWhileEveryNodeWritesAndTheLeaderDies() throws Exception {
    ExecutorService writers = Executors.newCachedThreadPool();
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 0)) {
      Map<String, String> fast =
          Map.of(
              KraftConfig.QUORUM_TYPE,
              "raft",
              "broker.session.timeout.ms",
              "3000",
              "broker.heartbeat.interval.ms",
              "300");
      cluster.define(0, "controller", fast);
      for (int id = 1; id <= 3; id++) {
        int port = FreePorts.free();
        cluster
            .define(id, "broker", fast)
            .put("castellan.schema.registry.listener", "127.0.0.1:" + port);
        nodes.put(id, RegistryClient.of(port));
      }
      for (int id = 0; id <= 3; id++) {
        cluster.format(id, "-t", "MkU3OEVBNTcwNTJENDM2Qk");
      }
      cluster.start(0, 1, 2, 3);
      cluster.everyBroker().awaitBrokers(3);
      // The node that creates the topic leads it.
      assertEquals(1, node(1).id("first", "First"));
      assertHas(node(2), 1, "First");
      assertHas(node(3), 1, "First");
      awaitAll(writers, () -> write(1, 2, "A"), () -> write(2, 3, "B"), () -> write(3, 1, "C"));
      assertEquals(61, names.keySet().stream().mapToInt(id -> id).max().orElseThrow());

      retries = 6;
      awaitAll(
          writers,
          () -> write(2, 3, "D"),
          () -> write(3, 2, "E"),
          () -> {
            Await.strictly("some writes", () -> names.size() > 65);
            cluster.kill(1);
            return null;
          });

      cluster.start(1);
      assertEquals(100, names.size());
      Await.strictly("the restarted node", () -> node(1).get("/subjects").contains("E19"));
      names.forEach((id, name) -> assertHas(node(1), id, name));
    } finally {
      writers.shutdownNow();
    }
  }

  private RegistryClient node(int id) {
    return requireNonNull(nodes.get(id));
  }

  /** Registers schemas on one node, and reads each from another at once. */
  private @Nullable Void write(int writer, int reader, String prefix) {
    for (int i = 0; i < 20; i++) {
      String name = prefix + i;
      int id = node(writer).id(name, name, retries);
      assertNull(names.put(id, name), "id " + id + " was given twice");
      assertHas(node(reader), id, name);
    }
    return null;
  }

  private void assertHas(RegistryClient node, int id, String name) {
    HttpResponse<String> response = node.send("GET", "/schemas/ids/" + id + "/schema", "");
    for (int retry = 0; retry < retries && response.statusCode() == 500; retry++) {
      response = node.send("GET", "/schemas/ids/" + id + "/schema", "");
    }
    assertTrue(response.body().contains('"' + name + '"'), response.body());
  }

  @SafeVarargs
  private static void awaitAll(ExecutorService threads, Callable<@Nullable Void>... tasks)
      throws Exception {
    List<Future<@Nullable Void>> running = new ArrayList<>();
    for (Callable<@Nullable Void> task : tasks) {
      running.add(threads.submit(task));
    }
    for (Future<@Nullable Void> task : running) {
      task.get();
    }
  }
}
