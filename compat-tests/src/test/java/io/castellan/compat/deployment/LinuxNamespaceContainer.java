package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.testing.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A simulated container: a command that runs on the image's file system in its own mount, pid, UTS
 * and network namespaces.
 */
final class LinuxNamespaceContainer {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static final Path RUN_SCRIPT =
      CastellanLauncher.home()
          .resolve("compat-tests/src/test/resources/io/castellan/compat/deployment")
          .resolve("run-container.sh");

  private final DockerRunOptions spec;
  private final SimulatedContainerNetwork network;
  private final String namespace;
  private final Path log;
  private final Process unshare;

  /** Starts a container with a new IP address and a new writable layer. */
  LinuxNamespaceContainer(DockerRunOptions spec, SimulatedContainerNetwork network)
      throws IOException {
    this.spec = spec;
    this.network = network;
    namespace = network.attach(spec.names);
    Path scratch = Files.createTempDirectory(spec.directory, "container");
    log = scratch.resolve("log");
    spec.mount(network.hostsFile(), "/etc/hosts", true);
    spec.mount(Files.createFile(scratch.resolve("resolv.conf")), "/etc/resolv.conf", true);
    ExternalCommand run =
        ExternalCommand.of("ip", "netns", "exec", namespace)
            .with("unshare", "--mount", "--uts", "--pid", "--kill-child", "bash")
            .with(RUN_SCRIPT.toString(), spec.image.root().toString(), scratch.toString())
            .with(spec.names.get(0), spec.readOnlyRoot ? "ro" : "rw")
            .with(List.copyOf(spec.mounts.values()))
            .with("--")
            .with(asContainerUser())
            .with(spec.entryPoint)
            .with(spec.command);
    unshare =
        new ProcessBuilder(run.words())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    network.register(this);
    // Wait until the container has switched to its own root directory. Before that, exec() would
    // run commands in this machine's root directory.
    Await.until(
        "the root directory to change",
        TIMEOUT,
        () ->
            !unshare.isAlive()
                || unshare
                    .children()
                    .anyMatch(init -> Files.exists(root(init).resolve("opt/castellan/docker"))));
  }

  /** Returns a command that runs in the container, as with {@code docker exec}. */
  ExternalCommand exec(String... command) {
    return ExternalCommand.of("nsenter", "--target", Long.toString(init().pid()))
        .with("--mount", "--uts", "--net", "--pid", "--root")
        .with(asContainerUser())
        .with(command);
  }

  /** Returns the command that runs the Docker image's HEALTHCHECK in this container. */
  ExternalCommand healthCheck() {
    List<String> test = spec.image.config().get("Healthcheck", "Test").texts();
    return exec().with(test.subList(1, test.size()));
  }

  /**
   * Waits until the health check passes. It first waits for the "ready" log line, because polling
   * the log is far cheaper than running the probe repeatedly.
   */
  void awaitHealthy() {
    await("the server to start", () -> log().contains("Castellan is ready"));
    await("the probe to pass", healthCheck()::succeeds);
  }

  /**
   * Waits until a condition is true. Fails if the wait times out or the container exits, and
   * includes the container's log in the failure message.
   */
  void await(String description, Await.Condition condition) {
    try {
      Await.until(description, TIMEOUT, () -> !unshare.isAlive() || condition.holds());
    } catch (IllegalStateException e) {
      throw new AssertionError(e.getMessage() + "\n" + log(), e);
    }
    assertTrue(unshare.isAlive(), () -> "The container has exited\n" + log());
  }

  /** Returns the container's root directory as this machine sees it. */
  Path root() {
    return root(init());
  }

  private static Path root(ProcessHandle process) {
    return Path.of("/proc/" + process.pid() + "/root");
  }

  String log() {
    try {
      return Files.readString(log);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends SIGTERM to the container's main process (PID 1). */
  void terminate() {
    init().destroy();
  }

  int awaitExit() throws InterruptedException {
    assertTrue(unshare.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS), this::log);
    return unshare.exitValue();
  }

  /**
   * Kills the container after disconnecting its network, so that its peers see no TCP close. This
   * simulates a machine that loses power.
   */
  void kill() {
    network.detach(namespace);
    unshare.children().forEach(ProcessHandle::destroyForcibly);
    unshare.onExit().join();
  }

  private ProcessHandle init() {
    return unshare.children().findFirst().orElseThrow();
  }

  private List<String> asContainerUser() {
    String[] ids = spec.user.split(":", -1);
    return ExternalCommand.of("setpriv", "--reuid", ids[0], "--regid", ids[1], "--clear-groups")
        .with("--no-new-privs", "--bounding-set", "-all")
        .with("env", "-i", "-C", spec.image.config().get("WorkingDir").text())
        .with(spec.environment.entrySet().stream().map(Object::toString).toList())
        .words();
  }
}
