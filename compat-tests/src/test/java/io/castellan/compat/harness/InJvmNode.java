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
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Castellan node inside the test's JVM, where its code is already loaded and compiled. It has the
 * config files, sockets, fsyncs, log file and exit codes of {@code castellan run}.
 *
 * <p>A kill is only imitated. The broker skips its controlled shutdown, leaves its session to
 * expire and recovers its logs at the next start. But no write is cut short, temporary files are
 * deleted, and a ZooKeeper server or a controller shuts down as usual.
 */
final class InJvmNode implements Execution {
  private static final Logger LOG = LoggerFactory.getLogger(InJvmNode.class);
  private static final int FAILED = 1;
  private static final int BAD_CONFIG = 2;
  private static final int TERMINATED = 128 + 15;

  /** A node answers a readiness probe shortly before its start returns. */
  private static final long START_GRACE_MS = 2_000;

  private static final Set<InJvmNode> RUNNING = ConcurrentHashMap.newKeySet();

  /** The exit code of what has come first: a request to end, or the node's own failure. */
  private final CompletableFuture<Integer> end = new CompletableFuture<>();

  private final Path log;
  private final Thread main;
  private boolean starting = true; // Guarded by this.
  private @Nullable Node node; // Guarded by this.

  /** Starts a node with the options of {@code castellan run}, whose paths must be absolute. */
  InJvmNode(List<String> options, Map<String, String> properties, Path log) {
    this.log = log;
    NodeThreads threads = new NodeThreads(log);
    main =
        new Thread(
            threads,
            () -> {
              try {
                run(options, properties);
              } catch (RuntimeException | Error e) {
                threads.uncaughtException(Thread.currentThread(), e);
              } finally {
                threads.close();
                RUNNING.remove(this);
              }
            },
            "node-main");
    main.setDaemon(true);
    RUNNING.add(this);
    main.start();
  }

  /** Kills the nodes that still run, and returns their log files. */
  static List<Path> killAll() throws InterruptedException {
    List<InJvmNode> nodes = List.copyOf(RUNNING);
    nodes.forEach(InJvmNode::kill);
    for (InJvmNode each : nodes) {
      each.awaitExit(Duration.ofSeconds(30));
      RUNNING.remove(each); // One that hangs must not fail every later test.
    }
    return nodes.stream().map(each -> each.log).toList();
  }

  private void run(List<String> options, Map<String, String> properties) {
    Node started = null;
    try {
      ServerConfig config =
          ServerConfig.load(ServerCommandLineOptions.parse(options), Map.of(), properties);
      config.warnings().forEach(line -> LOG.warn("{}", line));
      started = NodeAccess.start(config);
    } catch (Exception | Error e) {
      if (end.complete(e instanceof ConfigException ? BAD_CONFIG : FAILED)) {
        LOG.error("Castellan failed to start: {}", e.getMessage(), e);
      }
      return;
    } finally {
      onStartEnded(started);
    }
    started.failure().thenRun(() -> end.complete(FAILED));
    if (end.join() == KILLED) {
      NodeAccess.markKilled(started);
    }
    started.close();
  }

  private synchronized void onStartEnded(@Nullable Node started) {
    node = started;
    starting = false;
    Thread.interrupted();
    notifyAll();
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
  public synchronized void kill() {
    end(KILLED);
    if (node != null) {
      NodeAccess.markKilled(node);
    }
  }

  @SuppressWarnings("WaitNotInLoop") // Waking early only interrupts the start sooner.
  private synchronized void end(int exitCode) {
    try {
      if (starting) {
        wait(START_GRACE_MS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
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
