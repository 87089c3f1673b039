package io.castellan.compat.soak;

import io.castellan.compat.deployment.ExternalCommand;
import io.castellan.compat.deployment.SimulatedContainerNetwork;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.MetadataMode;
import io.castellan.compat.harness.TempServerDirectories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs the soak test. A JVM cannot enter a network namespace, so this class creates the namespaces
 * and starts {@link SoakMain} as a child process in the one that holds the bridge.
 */
public final class SoakLauncher {
  /**
   * The message that lists the soak test's system requirements, which {@link #isSupported} checks.
   */
  public static final String REQUIREMENTS =
      "The soak test needs Linux, root privileges, /dev/net/tun, and the programs ip and socat";

  private SoakLauncher() {}

  /** Returns whether this machine meets the {@link #REQUIREMENTS}. */
  public static boolean isSupported() {
    return ExternalCommand.of("unshare", "--net", "ip", "tuntap", "add", "mode", "tun").succeeds()
        && ExternalCommand.of("socat", "-V").succeeds();
  }

  /**
   * Runs the test, which prints its progress and its report to standard output.
   *
   * @param seed determines the sequence of faults
   * @throws IllegalStateException if the test fails; the logs and data are then kept
   */
  public static void run(Duration duration, long seed) {
    try {
      Path directory = Files.createTempDirectory("castellan-soak-");
      int status = runInNewNetwork(directory, duration, seed);
      if (status != 0) {
        throw new IllegalStateException(
            "The soak test failed with seed " + seed + ". Its logs and data are in " + directory);
      }
      TempServerDirectories.delete(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static int runInNewNetwork(Path directory, Duration duration, long seed)
      throws IOException {
    try (SimulatedContainerNetwork network = new SimulatedContainerNetwork(directory)) {
      List<String> arguments =
          new ArrayList<>(
              List.of(
                  directory.toString(), Long.toString(duration.toSeconds()), Long.toString(seed)));
      for (int id : SoakCluster.NODE_IDS) {
        arguments.add(network.attach(List.of("node" + id)));
      }
      List<String> jvmOptions = new ArrayList<>(JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
      jvmOptions.addAll(ApacheRelease.KAFKA_4_4_0.jvmFlags("WARN"));
      if (MetadataMode.isKraft()) {
        jvmOptions.add("-Dcastellan.metadata=kraft");
      }
      String script = System.getProperty("castellan.command");
      if (script != null) {
        jvmOptions.add("-Dcastellan.command=" + script);
      }
      List<String> java =
          JavaCommandBuilder.command(
              jvmOptions,
              System.getProperty("java.class.path"),
              SoakMain.class.getName(),
              arguments);
      Process test =
          new ProcessBuilder(network.onHost().with(java).words())
              .redirectError(directory.resolve("clients.log").toFile())
              .start();
      // Namespaces outlive their processes, so they must also be deleted after Ctrl-C.
      Thread cleanup =
          new Thread(() -> {
            try (network) {
              test.descendants().forEach(ProcessHandle::destroyForcibly);
              test.destroyForcibly();
            }
          });
      Runtime.getRuntime().addShutdownHook(cleanup);
      test.getInputStream().transferTo(System.out);
      int status = test.onExit().join().exitValue();
      Runtime.getRuntime().removeShutdownHook(cleanup);
      return status;
    }
  }
}
