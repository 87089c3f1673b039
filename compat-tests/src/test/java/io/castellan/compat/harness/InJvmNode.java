package io.castellan.compat.harness;

import io.castellan.server.Node;
import io.castellan.server.NodeAccess;
import io.castellan.server.config.ConfigException;
import io.castellan.server.startup.ServerCommandLineOptions;
import io.castellan.server.startup.ServerConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Castellan node inside the test's JVM, where its code is already loaded and compiled. It has the
 * config files, sockets, fsyncs, log file and exit codes of {@code castellan run}.
 *
 * <p>A kill is only imitated. The broker skips its controlled shutdown, leaves its session to
 * expire and recovers its logs at the next start, but no write is cut short, and a ZooKeeper server
 * or a controller closes its files as usual.
 */
final class InJvmNode implements Execution {
  private static final Logger LOG = LoggerFactory.getLogger(InJvmNode.class);
  private static final int FAILED = 1;
  private static final int BAD_CONFIG = 2;
  private static final int TERMINATED = 128 + 15;

  /** The exit code of what has come first: a request to end, or the node's own failure. */
  private final CompletableFuture<Integer> end = new CompletableFuture<>();

  private final Thread main;
  private boolean starting = true; // Guarded by this.

  /** Starts a node with the options of {@code castellan run}, whose paths must be absolute. */
  InJvmNode(List<String> options, Map<String, String> properties, Path log) {
    NodeThreads threads = new NodeThreads(log);
    main =
        new Thread(
            threads,
            () -> {
              try (threads) {
                run(options, properties);
              }
            },
            "node-main");
    main.setDaemon(true);
    main.start();
  }

  private void run(List<String> options, Map<String, String> properties) {
    Node node;
    try {
      ServerConfig config =
          ServerConfig.load(ServerCommandLineOptions.parse(options), Map.of(), properties);
      config.warnings().forEach(line -> LOG.warn("{}", line));
      node = NodeAccess.start(config);
    } catch (Exception | Error e) {
      if (end.complete(e instanceof ConfigException ? BAD_CONFIG : FAILED)) {
        LOG.error("Castellan failed to start: {}", e.getMessage(), e);
      }
      return;
    } finally {
      synchronized (this) {
        starting = false;
        Thread.interrupted();
      }
    }
    node.failure().thenRun(() -> end.complete(FAILED));
    if (end.join() == KILLED) {
      NodeAccess.kill(node);
    } else {
      node.close();
    }
  }

  @Override
  public boolean isAlive() {
    return main.isAlive();
  }

  @Override
  public void terminate() {
    end(TERMINATED);
  }

  @Override
  public void kill() {
    end(KILLED);
  }

  private synchronized void end(int exitCode) {
    if (end.complete(exitCode) && starting) {
      main.interrupt();
    }
  }

  @Override
  public boolean awaitExit(Duration timeout) throws InterruptedException {
    main.join(timeout.toMillis());
    return !main.isAlive();
  }

  @Override
  public int exitCode() {
    return end.join();
  }

  @Override
  public ProcessHandle process() {
    throw new IllegalStateException(
        "This node runs in the test's JVM. Mark the test with @RealProcesses");
  }
}
