package io.castellan.server;

import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqpnode.RabbitWording;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ZooEnsemble;
import io.castellan.server.fault.Fault;
import io.castellan.server.logging.LogMessageEscaper;
import io.castellan.server.logging.Logging;
import io.castellan.server.logging.ProcessLog;
import io.castellan.server.logging.StartupProgress;
import io.castellan.server.logging.config.LogSetup;
import io.castellan.server.metrics.CastellanVersion;
import io.castellan.server.service.NodeHealth;
import io.castellan.server.startup.ClassArchiver;
import io.castellan.server.startup.ConfigCheckCommand;
import io.castellan.server.startup.EnvVarConfigLoader;
import io.castellan.server.startup.ServerCommandLineOptions;
import io.castellan.server.startup.ServerConfig;
import io.castellan.server.startup.SideDoors;
import io.castellan.server.startup.StatusFile;
import io.castellan.server.startup.VolumeCheck;
import io.castellan.server.storage.StorageException;
import io.castellan.server.strimzi.StrimziPod;
import io.castellan.server.tool.inspect.InspectCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The main program. Reads the config files, starts a {@link Node} and waits for a shutdown signal.
 *
 * <p>The exit code is 2 for invalid arguments or config, and 1 if the server cannot start or a
 * component has failed. On SIGTERM it is the JVM's usual 143, which init scripts and systemd units
 * for Apache's servers expect ({@code SuccessExitStatus=143}).
 */
public final class Castellan {
  private static final int EXIT_FAILED = 1;
  private static final int EXIT_CONFIG = 2;

  /**
   * How long the shutdown hook waits if the server is still starting. The main thread uses this
   * time to close the components that it has already started.
   */
  private static final int STARTUP_ABORT_TIMEOUT_SECONDS = 30;

  /**
   * System property that names a file to create once the server is ready and to delete on shutdown.
   */
  private static final String READY_FILE_PROPERTY = "castellan.readyFile";

  /** System property that names the {@link StatusFile}. Only a script that reads it sets this. */
  private static final String STATUS_FILE_PROPERTY = "castellan.statusFile";

  /** The command of {@code bin/rabbitmq-server}. */
  private static final String RABBITMQ_SERVER = "rabbitmq-server";

  private Castellan() {}

  /**
   * Runs {@code run [--zoo-cfg FILE] [--server-properties FILE] [--from-env] [--amqp]
   * [--rabbitmq-conf FILE] [--override key=value]…} until the process receives a shutdown signal.
   * {@code check} with the same options only validates the config.
   */
  public static void main(String[] arguments) {
    List<String> args = List.of(arguments);
    try {
      if (args.equals(List.of(RABBITMQ_SERVER))) {
        Fault.useWording(RabbitWording::template);
        if (startAmqpNode(System.getenv()) != null) {
          HeapTrimmer.run();
        }
        return;
      }
      if (!args.isEmpty() && InspectCommand.NAMES.contains(args.get(0))) {
        exit(
            InspectCommand.run(
                args,
                System.getenv(),
                LogSetup.systemProperties(),
                line -> System.out.println(LogMessageEscaper.escape(line))));
      }
      if (args.isEmpty() || !List.of("run", "check").contains(args.get(0))) {
        throw new ConfigException(
            "castellan: "
                + (args.isEmpty() ? "no command given" : "unknown command " + args.get(0))
                + ". The commands are run, check, inspect and accept-loss");
      }
      ServerCommandLineOptions commandLine =
          ServerCommandLineOptions.parse(args.subList(1, args.size()));
      if (args.get(0).equals("run")) {
        if (start(commandLine) != null) {
          HeapTrimmer.run(); // until a signal ends the process
        }
      } else {
        for (String line :
            ConfigCheckCommand.run(commandLine, System.getenv(), LogSetup.systemProperties())) {
          System.out.println(LogMessageEscaper.escape(line));
        }
      }
    } catch (ConfigException e) {
      System.err.println(e.getMessage());
      exit(e.isTransient() ? EXIT_FAILED : EXIT_CONFIG);
    } catch (InvalidPathException e) {
      System.err.println("castellan: " + ConfigException.describe(e));
      exit(EXIT_CONFIG);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (StartException e) {
      LoggerFactory.getLogger(Castellan.class)
          .error("Castellan failed to start: {}", e.getMessage());
      ProcessLog.showOnConsole("failed to start: " + e.getMessage());
      exit(EXIT_FAILED);
    } catch (Exception e) {
      LoggerFactory.getLogger(Castellan.class).error("Castellan failed to start", e);
      ProcessLog.showOnConsole("failed to start: " + e);
      exit(EXIT_FAILED);
    } catch (Error e) {
      exitOnStartupError(e);
    }
  }

  private static void exit(int code) {
    try {
      ProcessLog.close();
    } finally {
      System.exit(code);
    }
  }

  /**
   * Exits the process after an Error during startup, such as a missing class or an
   * OutOfMemoryError. Without the exit, the threads of the components that already started would
   * keep serving. Those components are deliberately not closed, because closing them could write
   * untrustworthy state.
   */
  private static void exitOnStartupError(Error error) {
    Throwable cause = error.getCause();
    // An ExceptionInInitializerError has no message, so report its cause.
    Throwable reported =
        error instanceof ExceptionInInitializerError && cause != null ? cause : error;
    try {
      Logger log = LoggerFactory.getLogger(Castellan.class);
      log.error("Castellan failed to start: {}", reported.toString());
      log.debug("Stack trace of the startup failure", error);
      ProcessLog.showOnConsole("failed to start: " + reported);
    } finally {
      exit(EXIT_FAILED); // Exit even if logging the error runs out of memory.
    }
  }

  /**
   * Starts this process's server, and registers the shutdown hook that closes it.
   *
   * @return the server once it is ready, or null if a shutdown signal has interrupted startup
   */
  static @Nullable Node start(ServerCommandLineOptions commandLine) throws Exception {
    long startNanos = System.nanoTime();
    Map<String, String> properties = LogSetup.systemProperties();
    LogSetup.apply(properties, System.getenv(), commandLine.serverProperties() != null);
    NodeHealth health = new NodeHealth();
    if (Boolean.getBoolean(StrimziPod.PROPERTY)) {
      StrimziPod pod = StrimziPod.inImage();
      ServerConfig config = pod.prepare(System.getenv(), properties);
      try {
        var _ = pod.startAgent(config, health); // It ends with the process.
      } catch (IOException e) {
        throw new StartException(e);
      }
      return start(config, null, health, startNanos);
    }
    EnvVarConfigLoader fromEnv =
        commandLine.fromEnv()
            ? EnvVarConfigLoader.load(commandLine, System.getenv(), properties)
            : null;
    ServerConfig config =
        fromEnv == null
            ? ServerConfig.load(commandLine, System.getenv(), properties)
            : fromEnv.config();
    return start(config, fromEnv, health, startNanos);
  }

  /** Starts a server that has only an AMQP side, which these variables configure. */
  static @Nullable Node startAmqpNode(Map<String, String> variables) throws Exception {
    long startNanos = System.nanoTime();
    LogSetup.apply(LogSetup.systemProperties(), variables, true);
    return start(
        new ServerConfig(null, null, null, List.of()).withAmqp(AmqpConfig.load(variables)),
        null,
        new NodeHealth(),
        startNanos);
  }

  private static @Nullable Node start(
      ServerConfig config, @Nullable EnvVarConfigLoader fromEnv, NodeHealth health, long startNanos)
      throws Exception {
    ZooEnsemble ensemble = config.zooKeeper() == null ? null : config.zooKeeper().ensemble();
    Logging.identify(
        config.zooKeeper() == null || config.broker() != null,
        ensemble == null ? "" : Long.toString(ensemble.own().id()));
    Logger log = LoggerFactory.getLogger(Castellan.class);
    log.info("Starting Castellan version={} java={}", CastellanVersion.TEXT, Runtime.version());
    for (String line : config.warnings()) {
      log.warn("{}", line);
    }
    for (String line : SideDoors.warnings(config, LogSetup.systemProperties())) {
      log.warn("{}", line);
      if (SideDoors.isSecured(config)) {
        StartupProgress.warn(line);
      }
    }
    for (String line : VolumeCheck.warnings(config, fromEnv, System.getenv(), Path.of("/"))) {
      log.warn("{}", line);
    }
    if (fromEnv != null) {
      try {
        fromEnv.prepareStart(log);
      } catch (IOException | StorageException e) {
        throw new StartException(e);
      }
    }
    CompletableFuture<Optional<Node>> started = new CompletableFuture<>();
    AtomicBoolean interrupted = new AtomicBoolean();
    Thread mainThread = Thread.currentThread();
    Runnable interrupt =
        () -> {
          interrupted.set(true);
          mainThread.interrupt();
        };
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(() -> shutDown(log, config, interrupt, started), "castellan-shutdown-hook"));
    Path ready = readyFile();
    String statusPath = System.getProperty(STATUS_FILE_PROPERTY);
    // The script that starts a daemon deletes the ready file, so no probe could read the status.
    StatusFile status =
        ready == null || statusPath == null || System.getProperty("castellan.daemon.home") != null
            ? null
            : StatusFile.start(Path.of(statusPath), ready, health);
    Node node;
    try {
      node = Node.startHaltingOnFailure(config, health);
      started.complete(Optional.of(node));
    } catch (Exception e) {
      if (interrupted.get()) {
        return null; // The shutdown hook interrupted startup, which caused this exception.
      }
      throw e;
    } finally {
      // If startup failed, tell the shutdown hook that there is no server to close. After a
      // successful startup, this call has no effect.
      started.complete(Optional.empty());
    }
    if (interrupted.get()) {
      // Startup completed even though the shutdown hook interrupted it. Return, and let the hook
      // close the server.
      return null;
    }
    // The image's entry point prints a further log line if the node has a broker.
    String contents =
        ProcessHandle.current().pid() + (config.broker() == null ? "\n" : "\nKafka\n");
    if (status != null) {
      health.watchThreads();
      status.writeReadyFile(contents);
    } else if (ready != null) {
      Files.writeString(ready, contents);
    }
    for (String line : node.startupSummary()) {
      log.info("{}", line);
    }
    log.info(
        "Castellan is ready, startup took {} ms", (System.nanoTime() - startNanos) / 1_000_000);
    if (System.getProperty(ClassArchiver.KINDS_PROPERTY) != null) {
      ClassArchiver.start();
    }
    return node;
  }

  /**
   * The shutdown hook, which runs on a signal or on exit after a failed startup. If startup is
   * still in progress, the hook interrupts the main thread, which then closes the components that
   * it has started.
   */
  private static void shutDown(
      Logger log,
      ServerConfig config,
      Runnable interrupt,
      CompletableFuture<Optional<Node>> started) {
    boolean starting = !started.isDone();
    if (starting) {
      log.info("Castellan is shutting down during startup");
      interrupt.run();
    }
    Node node = awaitStartup(log, started);
    if (node == null) {
      if (starting) {
        log.info("Castellan has shut down");
      }
      ProcessLog.close();
      return; // Startup failed or was interrupted, so there is no running node to close.
    }
    log.info("Castellan is shutting down");
    try {
      Path ready = readyFile();
      if (ready != null) {
        Files.deleteIfExists(ready);
      }
    } catch (IOException e) {
      log.warn(
          "Failed to delete the file that tells scripts and health checks that the server is ready:"
              + " {}",
          e.getMessage());
    }
    if (System.getProperty(ClassArchiver.KINDS_PROPERTY) != null) {
      ClassArchiver.stop();
    }
    node.close();
    log.info("Castellan has shut down");
    ProcessLog.close();
    if (node.hasFailed()) {
      // Calling halt() is the only way for a shutdown hook to set the exit code.
      Runtime.getRuntime().halt(EXIT_FAILED);
    } else if (config.amqp() != null && config.broker() == null) {
      Runtime.getRuntime().halt(0); // As rabbitmq-server does on SIGTERM.
    }
  }

  /**
   * Waits for startup to finish and returns the running server, or null if startup failed, was
   * interrupted or did not finish in time.
   */
  private static @Nullable Node awaitStartup(
      Logger log, CompletableFuture<Optional<Node>> started) {
    try {
      return started.get(STARTUP_ABORT_TIMEOUT_SECONDS, TimeUnit.SECONDS).orElse(null);
    } catch (TimeoutException e) {
      log.warn(
          "Shutdown was requested during startup, but startup did not stop within {} s; exiting"
              + " without a clean shutdown",
          STARTUP_ABORT_TIMEOUT_SECONDS);
    } catch (InterruptedException | ExecutionException e) {
      log.warn(
          "Shutdown was requested during startup, but startup could not be stopped; exiting without"
              + " a clean shutdown: {}",
          e.toString());
    }
    return null;
  }

  private static @Nullable Path readyFile() {
    String file = System.getProperty(READY_FILE_PROPERTY);
    return file == null ? null : Path.of(file);
  }
}
