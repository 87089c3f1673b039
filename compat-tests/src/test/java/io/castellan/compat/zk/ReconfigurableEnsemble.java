package io.castellan.compat.zk;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.JavaCommandBuilder;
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
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A reconfigurable ensemble of Apache ZooKeeper and Castellan processes. Each server gets a zoo.cfg
 * on its first start and maintains that file itself afterwards.
 */
final class ReconfigurableEnsemble implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(40);

  private final Path directory;
  private final Map<Integer, String> lines = new TreeMap<>();
  private final Map<Integer, Integer> clientPorts = new HashMap<>();
  private final Map<Integer, ServerProcess> running = new TreeMap<>();

  ReconfigurableEnsemble(Path directory) {
    this.directory = directory;
  }

  /** Returns a server's {@code server.N=…} line, as used in a reconfig. */
  String line(int id) {
    return lines.computeIfAbsent(
        id,
        n ->
            "server.%d=127.0.0.1:%d:%d:participant;127.0.0.1:%d"
                .formatted(n, FreePorts.free(), FreePorts.free(), port(n)));
  }

  /**
   * Assigns new ports to a server, including its client {@link #port}, and returns its new {@code
   * server.N=…} config line.
   */
  String withOtherPorts(int id) {
    lines.remove(id);
    clientPorts.remove(id);
    return line(id);
  }

  int port(int id) {
    return clientPorts.computeIfAbsent(id, n -> FreePorts.free());
  }

  Path zooCfg(int id) {
    return directory.resolve("server" + id).resolve("zoo.cfg");
  }

  /**
   * Starts several servers concurrently, because none responds before a quorum is up.
   *
   * @param releases the release for each server ID; null for Castellan
   * @param initialMembers the server IDs in each server's initial config
   */
  void start(Map<Integer, @Nullable ApacheRelease> releases, Integer... initialMembers) {
    List.of(initialMembers).forEach(this::line);
    Map<Integer, CompletableFuture<ServerProcess>> starting = new HashMap<>();
    releases.forEach(
        (id, release) -> {
          Path cfg = ensureConfig(id, initialMembers);
          starting.put(id, CompletableFuture.supplyAsync(() -> startServer(id, cfg, release)));
        });
    starting.forEach((id, server) -> running.put(id, server.join()));
  }

  void startCastellan(List<Integer> ids, Integer... initialMembers) {
    Map<Integer, @Nullable ApacheRelease> castellan = new HashMap<>();
    ids.forEach(id -> castellan.put(id, null));
    start(castellan, initialMembers);
  }

  private ServerProcess startServer(int id, Path cfg, @Nullable ApacheRelease release) {
    return release == null
        ? CastellanProcessLauncher.zooKeeper(cfg, port(id), JavaCommandBuilder.LIGHTWEIGHT_OPTIONS)
        : ApacheServerLauncher.zooKeeper(
            release, cfg, port(id), JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
  }

  private Path ensureConfig(int id, Integer... initialMembers) {
    Path cfg = zooCfg(id);
    if (Files.exists(cfg)) {
      return cfg;
    }
    Path data = cfg.resolveSibling("data");
    List<String> all =
        new ArrayList<>(
            List.of(
                "# by hand",
                "tickTime=500",
                "initLimit=40",
                "syncLimit=20",
                "dataDir=" + data,
                "clientPort=" + port(id),
                "clientPortAddress=127.0.0.1",
                "reconfigEnabled=true",
                "standaloneEnabled=false",
                "skipACL=yes",
                "admin.enableServer=false",
                "4lw.commands.whitelist=*"));
    Stream.of(initialMembers).forEach(other -> all.add(line(other)));
    try {
      Files.createDirectories(data);
      Files.writeString(data.resolve("myid"), Integer.toString(id));
      return Files.write(cfg, all);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void kill(int id) {
    ServerProcess server = running.remove(id);
    if (server != null) {
      server.kill();
    }
  }

  /**
   * Returns the mode that {@code srvr} reports, or an empty string if the server is not serving.
   */
  String mode(int id) {
    try {
      return ReadinessProbe.fourLetterWord(port(id), "srvr")
          .lines()
          .filter(line -> line.startsWith("Mode: "))
          .map(line -> line.substring("Mode: ".length()))
          .findFirst()
          .orElse("");
    } catch (IOException e) {
      return "";
    }
  }

  void awaitMode(int id, String mode) {
    Await.until("server " + id + " to be " + mode, TIMEOUT, () -> mode(id).equals(mode));
  }

  /** Returns the epoch of the last leader with which a server has synchronized. */
  long epoch(int id) throws IOException {
    return Long.parseLong(
        Files.readString(zooCfg(id).resolveSibling("data/version-2/currentEpoch")).strip());
  }

  /** Waits until every running server serves clients under a leader that came after an epoch. */
  void awaitLeaderAfter(long epoch) {
    for (int id : running.keySet()) {
      Await.until(
          "server " + id + " to rejoin", TIMEOUT, () -> epoch(id) > epoch && !mode(id).isEmpty());
    }
  }

  @Override
  public void close() {
    running.values().forEach(ServerProcess::kill);
    running.clear();
  }
}
