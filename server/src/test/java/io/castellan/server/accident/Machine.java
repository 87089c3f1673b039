package io.castellan.server.accident;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.castellan.server.kafka.broker.KafkaBroker;
import io.castellan.server.kafka.log.HostCrashDetector;
import io.castellan.testing.EveryBroker;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One node with its config, ports and volumes. Used by the thread of its trial. */
final class Machine {
  /** Starts a node from the entries of its config file. */
  interface Launcher {
    Server start(Map<String, String> config) throws Exception;
  }

  /** A node that has started. */
  interface Server {
    boolean hasFailed();

    @Nullable KafkaBroker broker();

    void kill();

    void close();
  }

  final String role;
  final int id;
  final Map<String, String> config = new HashMap<>();
  final List<Volume> volumes = new ArrayList<>();

  /** Wrong config entries by name. Each is a cell of {@link Accident#WRONG_SETTING}. */
  final Map<String, Map<String, String>> mistakes = new TreeMap<>();

  /** Files and folders on the volumes. Each is a cell of {@link Accident#PART_DELETED}. */
  final List<Path> parts = new ArrayList<>();

  private final Path home;
  private final Launcher launcher;
  private final TrialLog log;
  private final Map<String, Integer> ports = new ConcurrentHashMap<>();
  private @Nullable Thread starter;
  private volatile @Nullable Server node;

  Machine(String role, int id, Path root, Launcher launcher, TrialLog log) {
    this.role = role;
    this.id = id;
    this.home = root.resolve(role + id);
    this.launcher = launcher;
    this.log = log;
  }

  /** Adds a {@link Volume}, and returns its path. */
  String addVolume(String name, boolean vital) {
    volumes.add(new Volume(home.resolve(name), vital));
    return home.resolve(name).toString();
  }

  /** Returns the port to which the named listener binds. */
  int port(String listener) {
    return ports.computeIfAbsent(listener, _ -> FreePorts.free());
  }

  /** Returns a machine with the same id and a copy of the volumes, on other ports. */
  Machine twin() throws IOException {
    Machine twin = new Machine("twin", id, requireNonNull(home.getParent()), launcher, log);
    Volume.copy(home, twin.home);
    twin.config.putAll(replacing(home.toString(), twin.home.toString()));
    ports.forEach((listener, port) ->
        twin.config.replaceAll(
            (key, value) -> value.replaceAll("\\b" + port + "\\b", "" + twin.port(listener))));
    return twin;
  }

  /** Returns the config with a text replaced in all values. */
  Map<String, String> replacing(String text, String replacement) {
    Map<String, String> changed = new HashMap<>(config);
    changed.replaceAll((key, value) -> value.replace(text, replacement));
    return changed;
  }

  /** Starts the node in the background, unless it is alive. A refusal is only logged. */
  void start(Map<String, String> overrides) {
    if (isAlive()) {
      return;
    }
    Map<String, String> entries = new HashMap<>(config);
    entries.putAll(overrides);
    log.step("start " + this);
    Optional.ofNullable(node).ifPresent(Server::kill); // It has failed.
    node = null;
    starter =
        new Thread(
            () -> {
              log.capture(toString());
              try {
                node = launcher.start(entries);
              } catch (Exception e) {
                log.problem(this + " did not start: " + e);
              }
            },
            "start");
    starter.start();
  }

  boolean isStarting() {
    return starter != null && starter.isAlive();
  }

  boolean isRunning() {
    Server started = node;
    return started != null && !started.hasFailed();
  }

  /** Returns the barrier for those of the brokers that are running. */
  static EveryBroker everyBroker(List<Machine> brokers) {
    return EveryBroker.of(
        brokers.stream().filter(Machine::isRunning).map(broker -> broker.port("kafka")).toList());
  }

  Server server() {
    return requireNonNull(node);
  }

  /** Returns the broker, and throws if none runs. */
  KafkaBroker broker() {
    return Optional.ofNullable(node).map(Server::broker).orElseThrow();
  }

  boolean isAlive() {
    return isStarting() || isRunning();
  }

  void stop() throws InterruptedException {
    end(Server::close);
  }

  void kill() throws InterruptedException {
    end(Server::kill);
  }

  /** Kills the node, which will find that its host has rebooted. Unflushed pages survive. */
  void cutPower() throws InterruptedException, IOException {
    kill();
    for (Volume volume : volumes) {
      for (Path logs : List.of(volume.path(), volume.path().resolve("castellan/logs"))) {
        if (HostCrashDetector.exists(logs)) {
          Files.writeString(logs.resolve(HostCrashDetector.FILE), "an earlier boot");
        }
      }
    }
  }

  private void end(Consumer<Server> how) throws InterruptedException {
    log.step("stop " + this);
    if (starter != null) {
      starter.interrupt();
      starter.join(90_000);
      assertFalse(starter.isAlive(), this + " cannot be stopped while it starts");
    }
    Server started = node;
    node = null;
    if (started != null) {
      how.accept(started);
    }
  }

  @Override
  public String toString() {
    return role + id;
  }
}
