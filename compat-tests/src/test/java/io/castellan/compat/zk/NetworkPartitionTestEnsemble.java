package io.castellan.compat.zk;

import io.castellan.compat.harness.BlackholeProxy;
import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * A Castellan ensemble with a separate proxy for each pair of servers, so that tests can partition
 * the network.
 */
final class NetworkPartitionTestEnsemble implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Path directory;
  private final int count;
  private final int[] clientPorts;
  private final int[] quorumPorts;
  private final int[] electionPorts;
  private final Map<Integer, ServerProcess> running = new HashMap<>();

  /**
   * The TCP proxies through which each server reaches another server's quorum and election ports,
   * keyed by source and destination server ID.
   */
  private final Map<List<Integer>, List<BlackholeProxy>> proxies = new HashMap<>();

  NetworkPartitionTestEnsemble(Path directory, int count) {
    this.directory = directory;
    this.count = count;
    this.clientPorts = freePorts(count);
    this.quorumPorts = freePorts(count);
    this.electionPorts = freePorts(count);
    for (int from = 1; from <= count; from++) {
      for (int to = 1; to <= count; to++) {
        if (from != to) {
          proxies.put(
              List.of(from, to),
              List.of(new BlackholeProxy(quorumPorts[to]), new BlackholeProxy(electionPorts[to])));
        }
      }
    }
  }

  private static int[] freePorts(int count) {
    int[] ports = new int[count + 1];
    for (int id = 1; id <= count; id++) {
      ports[id] = FreePorts.free();
    }
    return ports;
  }

  List<Integer> clientPorts() {
    List<Integer> ports = new ArrayList<>();
    for (int id = 1; id <= count; id++) {
      ports.add(clientPorts[id]);
    }
    return ports;
  }

  void startAll() {
    List<CompletableFuture<Void>> starting = new ArrayList<>();
    for (int id = 1; id <= count; id++) {
      int started = id;
      starting.add(CompletableFuture.runAsync(() -> start(started)));
    }
    starting.forEach(CompletableFuture::join);
  }

  void start(int id) {
    Path serverDir = directory.resolve("server" + id);
    try {
      Files.writeString(
          Files.createDirectories(serverDir.resolve("data")).resolve("myid"), Integer.toString(id));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    List<String> lines = new ArrayList<>(List.of("tickTime=500", "initLimit=20", "syncLimit=4"));
    for (int other = 1; other <= count; other++) {
      lines.add("server." + other + "=127.0.0.1:" + address(id, other));
    }
    ServerProcess server =
        CastellanProcessLauncher.zooKeeper(
            serverDir, clientPorts[id], lines.toArray(String[]::new));
    synchronized (running) {
      running.put(id, server);
    }
  }

  private String address(int from, int to) {
    List<BlackholeProxy> linkProxies = proxies.get(List.of(from, to));
    return linkProxies == null
        ? quorumPorts[to] + ":" + electionPorts[to]
        : linkProxies.get(0).port() + ":" + linkProxies.get(1).port();
  }

  /**
   * Cuts the network between the given servers and the rest of the ensemble. The given servers can
   * still reach each other.
   */
  void isolate(List<Integer> isolatedServers) {
    proxies.forEach(
        (ends, linkProxies) -> {
          if (isolatedServers.contains(ends.get(0)) != isolatedServers.contains(ends.get(1))) {
            linkProxies.forEach(BlackholeProxy::dropAllTraffic);
          }
        });
  }

  void healAll() {
    proxies.values().forEach(linkProxies -> linkProxies.forEach(BlackholeProxy::restore));
  }

  void kill(int id) {
    ServerProcess server = running.remove(id);
    if (server != null) {
      server.kill();
    }
  }

  /** Suspends a server's process, leaving its connections open. */
  void pause(int id) {
    server(id).pause();
  }

  /** Resumes a suspended server. */
  void resume(int id) {
    server(id).resume();
  }

  private ServerProcess server(int id) {
    return Objects.requireNonNull(running.get(id), () -> "server " + id);
  }

  /** Returns every server that currently reports itself as leader. */
  private List<Integer> leaders() {
    List<Integer> leaders = new ArrayList<>();
    for (int id : running.keySet()) {
      try {
        if (ReadinessProbe.fourLetterWord(clientPorts[id], "srvr").contains("Mode: leader")) {
          leaders.add(id);
        }
      } catch (IOException unreachable) {
        // an unreachable server is not a leader
      }
    }
    return leaders;
  }

  /** Waits until exactly one server leads, and returns its ID. */
  int awaitLeader() {
    List<Integer> found = new ArrayList<>();
    Await.until(
        "exactly one leader",
        TIMEOUT,
        () -> {
          found.clear();
          found.addAll(leaders());
          return found.size() == 1;
        });
    return found.get(0);
  }

  @Override
  public void close() {
    running.values().forEach(ServerProcess::kill);
    proxies.values().forEach(linkProxies -> linkProxies.forEach(BlackholeProxy::close));
  }
}
