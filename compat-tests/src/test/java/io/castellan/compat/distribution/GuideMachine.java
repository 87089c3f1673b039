package io.castellan.compat.distribution;

import io.castellan.compat.deployment.ExternalCommand;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.testing.Await;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;

/**
 * A reader's machine, with Castellan in /opt/castellan and one shell. It has its own network and
 * processes, and what it writes is gone with it, so that commands can use the default ports and
 * absolute paths.
 */
final class GuideMachine implements AutoCloseable {
  /**
   * The result of commands.
   *
   * @param exit the exit code of the last one that failed, or 0
   */
  record Result(int exit, String output) {}

  private static final Duration TIMEOUT = Duration.ofMinutes(4);

  private final int number;
  private final Path exchange;
  private final Process process;
  private final Writer keyboard;
  private int count;

  /**
   * Starts a machine.
   *
   * @param installation the unpacked archive, which stays as it is
   * @param directory where the commands and their output are exchanged
   */
  GuideMachine(int number, Path installation, Path directory) throws IOException {
    this.number = number;
    exchange = Files.createDirectory(directory.resolve("machine-" + number));
    Path scripts =
        CastellanLauncher.home()
            .resolve("compat-tests/src/test/resources/io/castellan/compat/distribution");
    Files.copy(scripts.resolve("guide-steps.sh"), exchange.resolve("guide-steps.sh"));
    ProcessBuilder builder =
        new ProcessBuilder(
                namespaces()
                    .with("bash", scripts.resolve("guide-machine.sh").toString())
                    .with(Integer.toString(number), installation.toString(), exchange.toString())
                    .words())
            .redirectErrorStream(true)
            .redirectOutput(exchange.resolve("shell.log").toFile());
    Map<String, String> environment = builder.environment();
    environment.keySet().retainAll(Set.of("PATH"));
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    environment.put("CASTELLAN_OPTS", String.join(" ", JavaCommandBuilder.QUICK_START));
    process = builder.start();
    keyboard = process.outputWriter(StandardCharsets.UTF_8);
    keyboard.write(". /run/guide/guide-steps.sh; trap 'failure=$?' ERR\n");
  }

  static boolean isPossible() {
    return namespaces().with("true").succeeds();
  }

  private static ExternalCommand namespaces() {
    return ExternalCommand.of("unshare", "--net", "--uts", "--pid", "--mount-proc", "--kill-child");
  }

  /** Plugs this machine into the bridge of the first one. */
  void connectTo(GuideMachine first) throws IOException {
    // A machine that responds has its namespaces.
    first.run(":");
    run(":");
    String port = "port" + number;
    ExternalCommand.of("nsenter", "--net", "--target", Long.toString(first.process.pid()))
        .with("ip", "link", "add", port, "up", "master", "lan", "type", "veth", "peer", "wire")
        .with("netns", Long.toString(process.pid()))
        .output();
    run("ip link set wire up master lan");
  }

  Result run(String commands) throws IOException {
    String name = Integer.toString(++count);
    Files.writeString(exchange.resolve(name + ".sh"), commands + "\n");
    keyboard.write(
        "failure=0; . NAME.sh </dev/null >NAME.out 2>&1; echo $failure >NAME.exit\n"
            .replace("NAME", "/run/guide/" + name));
    keyboard.flush();
    Path exit = exchange.resolve(name + ".exit");
    Path output = exchange.resolve(name + ".out");
    try {
      Await.strictly(commands, TIMEOUT, () -> exit.toFile().length() > 0 || !process.isAlive());
    } catch (IllegalStateException e) {
      throw new AssertionError(Files.readString(output), e);
    }
    if (!process.isAlive()) {
      throw new AssertionError(
          "The shell has ended: " + Files.readString(exchange.resolve("shell.log")));
    }
    return new Result(Integer.parseInt(Files.readString(exit).strip()), Files.readString(output));
  }

  /** Ends every process of the machine, since the shell is its process 1. */
  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
