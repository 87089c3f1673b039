package io.castellan.compat.harness;

import io.castellan.testing.Await;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the command-line tools of one Apache release, one at a time, in a shared JVM.
 *
 * <p>The JVM starts on the first run and restarts after a run that hangs. {@link ExitAgent} lets it
 * survive a tool's call to {@code System.exit}.
 */
public final class ApacheCliToolRunner implements AutoCloseable {
  private static final Duration TOOL_TIMEOUT = Await.scaledTimeout(60);
  private static final Duration LOAD_TIMEOUT = Await.scaledTimeout(600);
  private static final String SHARED_CLIENTS = "-D" + ApacheCliToolWorker.SHARED_CLIENTS + "=true";

  /**
   * JVM options for fast startup and low resource use. Tools do not run long enough to benefit from
   * the optimizing compiler.
   */
  private static final List<String> TOOL_JVM =
      Stream.concat(
              JavaCommandBuilder.QUICK_START.stream(),
              Stream.of("-Xmx256m", "-XX:+UseSerialGC", SHARED_CLIENTS))
          .toList();

  private static final List<String> LOAD_JVM =
      List.of("-Xms512m", "-Xmx512m", "-XX:+UseParallelGC");

  private static final String SHARED_LOADER =
      "-D" + ApacheCliToolWorker.SHARED_CLASS_LOADER + "=true";

  /** Tools leak their class loaders, which fill the heap after some 150 runs. */
  private static final int MAX_LOADERS = 40;

  private final ApacheRelease release;
  private final String extraClassPath;
  private final List<String> jvmOptions;
  private final Duration timeout;
  private @Nullable HostProcess host;
  private int runs;

  /** Creates a runner for the tools of {@code release}. */
  public ApacheCliToolRunner(ApacheRelease release) {
    this(release, "", TOOL_JVM, TOOL_TIMEOUT);
  }

  private ApacheCliToolRunner(
      ApacheRelease release, String extraClassPath, List<String> jvmOptions, Duration timeout) {
    this.release = release;
    this.extraClassPath = extraClassPath;
    this.jvmOptions = jvmOptions;
    this.timeout = timeout;
  }

  /**
   * Returns a runner that can also run this module's main classes against the release's client
   * libraries.
   */
  public static ApacheCliToolRunner withTestClients(ApacheRelease release) {
    return new ApacheCliToolRunner(
        release, File.pathSeparator + TestResourceLocator.classes(), TOOL_JVM, TOOL_TIMEOUT);
  }

  /**
   * Returns a runner like {@link #withTestClients}, with a JVM sized for load generation and a
   * ten-minute timeout, which is scaled by {@code castellan.patience}.
   */
  public static ApacheCliToolRunner forLoad(ApacheRelease release) {
    return new ApacheCliToolRunner(
        release, File.pathSeparator + TestResourceLocator.classes(), LOAD_JVM, LOAD_TIMEOUT);
  }

  /**
   * Returns a runner like {@link #forLoad} without the optimizing compiler, for test clients that
   * may run for minutes but whose speed is not measured.
   */
  public static ApacheCliToolRunner forLongRuns(ApacheRelease release) {
    return forLoad(release)
        .withJvmOptions(JavaCommandBuilder.QUICK_START)
        .withJvmOptions(List.of(SHARED_CLIENTS));
  }

  /** Returns a copy of this runner with additional JVM options. */
  public ApacheCliToolRunner withJvmOptions(List<String> options) {
    List<String> combined = new ArrayList<>(jvmOptions);
    combined.addAll(options);
    return new ApacheCliToolRunner(release, extraClassPath, combined, timeout);
  }

  /**
   * Returns a copy of this runner whose runs share one class loader. The tools' code then stays
   * JIT-compiled from run to run, but their static fields also keep their values.
   */
  public ApacheCliToolRunner withSharedClassLoader() {
    return withJvmOptions(List.of(SHARED_LOADER));
  }

  /** Returns the process id of the tool JVM, starting it if necessary. */
  public long pid() {
    return ensureHostRunning().process.pid();
  }

  public ApacheRelease release() {
    return release;
  }

  /** Runs a tool with an empty standard input. */
  public CliToolResult run(ApacheCliTool tool, String... arguments) {
    return run(tool.mainClass(release), List.of(arguments), List.of(), false);
  }

  /** Runs a tool with the given lines as its standard input. */
  public CliToolResult runWithInput(ApacheCliTool tool, List<String> input, String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    if (tool == ApacheCliTool.CONSOLE_PRODUCER) {
      // It would send a batch again after 1.5 s. Without idempotence, that stores the batch twice.
      all.addAll(List.of("--request-timeout-ms", "30000"));
    }
    return run(tool.mainClass(release), all, input, false);
  }

  /**
   * Runs an interactive tool and captures its output as a terminal would show it. Standard error is
   * included, and each input line is echoed after {@code "> "} when the tool reads it.
   */
  public CliToolResult runInteractive(ApacheCliTool tool, List<String> input, String... arguments) {
    return run(tool.mainClass(release), List.of(arguments), input, true);
  }

  /**
   * Runs a main class.
   *
   * @return the result, with exit code {@link CliToolResult#HUNG} if the run timed out
   */
  public CliToolResult run(
      String mainClass, List<String> arguments, List<String> input, boolean echo) {
    CliToolRunRequest request =
        new CliToolRunRequest(mainClass, arguments, input, echo, timeout.toMillis());
    if (++runs % MAX_LOADERS == 0 && !jvmOptions.contains(SHARED_LOADER)) {
      close();
    }
    HostProcess running = ensureHostRunning();
    try {
      CliToolResult run = running.run(request);
      if (run.exitCode() == CliToolResult.HUNG) {
        close();
      }
      return run;
    } catch (IOException e) {
      String log = ServerLogFileTailReader.of(running.log, 40);
      close();
      throw new UncheckedIOException(release.id() + " tool host JVM exited: " + log, e);
    }
  }

  private HostProcess ensureHostRunning() {
    if (host == null || !host.process.isAlive()) {
      host = HostProcess.start(release, extraClassPath, jvmOptions);
    }
    return host;
  }

  @Override
  public void close() {
    if (host != null) {
      host.close();
      host = null;
    }
  }

  /** A running {@link ApacheCliToolWorker} JVM and its streams. */
  private record HostProcess(
      Process process, DataOutputStream requests, DataInputStream responses, Path log) {
    static HostProcess start(
        ApacheRelease release, String extraClassPath, List<String> jvmOptions) {
      List<String> flags = new ArrayList<>(jvmOptions);
      flags.addAll(
          List.of(
              "-Xshare:auto",
              // Skip bytecode verification: every run reloads its classes, and they come from
              // published jars.
              "-XX:+UnlockDiagnosticVMOptions",
              "-XX:-BytecodeVerificationRemote",
              // All runs share one log4j, which must outlive each of them.
              "-Dlog4j2.shutdownHookEnabled=false",
              "-Dlog4j2.contextSelector=org.apache.logging.log4j.core.selector.BasicContextSelector",
              "--add-opens=java.base/java.lang=ALL-UNNAMED"));
      flags.addAll(release.jvmFlags("ERROR"));
      flags.addAll(release.saslFlags());
      try {
        flags.add(ExitAgent.option());
        Path log = Files.createTempFile("castellan-tools-" + release.id() + "-", ".log");
        List<String> command =
            JavaCommandBuilder.command(
                flags,
                TestResourceLocator.classes().toString(),
                ApacheCliToolWorker.class.getName(),
                List.of(release.classPath() + extraClassPath));
        Process process = new ProcessBuilder(command).redirectError(log.toFile()).start();
        return new HostProcess(
            process,
            new DataOutputStream(new BufferedOutputStream(process.getOutputStream())),
            new DataInputStream(new BufferedInputStream(process.getInputStream())),
            log);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    CliToolResult run(CliToolRunRequest request) throws IOException {
      request.write(requests);
      requests.flush();
      return CliToolResult.read(responses);
    }

    void close() {
      try {
        requests.close();
        if (!process.waitFor(5, TimeUnit.SECONDS)) {
          process.destroyForcibly().waitFor();
        }
        Files.deleteIfExists(log);
      } catch (IOException e) {
        process.destroyForcibly();
      } catch (InterruptedException e) {
        process.destroyForcibly();
        Thread.currentThread().interrupt();
      }
    }
  }
}
