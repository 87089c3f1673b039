package io.castellan.compat.harness;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;

/**
 * The threads of one {@link InJvmNode}. What they log or throw goes to that node's log file.
 *
 * <p>The nodes share a few thread pools, whose threads write to the file of the node that started
 * them, and after its end to those of all running nodes. Netty reports a leaked buffer on whichever
 * thread allocates next, so that report can reach another node's file too.
 */
final class NodeThreads extends ThreadGroup implements AutoCloseable {
  private static final Set<NodeThreads> RUNNING = ConcurrentHashMap.newKeySet();

  static {
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    PatternLayout layout = new PatternLayout();
    layout.setContext(root.getLoggerContext());
    layout.setPattern("%date %-5level [%thread] %logger{0} - %msg%n%ex");
    layout.start();
    var appender =
        new UnsynchronizedAppenderBase<ILoggingEvent>() {
          @Override
          protected void append(ILoggingEvent event) {
            if (Thread.currentThread().getThreadGroup() instanceof NodeThreads node) {
              String line = layout.doLayout(event);
              node.write(file -> file.print(line));
            } else if (event.getFormattedMessage().startsWith("LEAK:")) {
              String line = layout.doLayout(event);
              NodeThreads.write(RUNNING, file -> file.print(line));
            }
          }
        };
    appender.setContext(root.getLoggerContext());
    appender.start();
    root.addAppender(appender);
  }

  private final PrintWriter log;

  NodeThreads(Path file) {
    super("node");
    try {
      // Not a channel, which an interrupt would close.
      log =
          new PrintWriter(new FileOutputStream(file.toFile(), true), false, StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    RUNNING.add(this);
  }

  @Override
  public void uncaughtException(Thread thread, Throwable failure) {
    write(file -> {
      file.print("Exception in thread \"" + thread.getName() + "\" ");
      failure.printStackTrace(file);
    });
  }

  private void write(Consumer<PrintWriter> entry) {
    write(RUNNING.contains(this) ? Set.of(this) : RUNNING, entry);
  }

  private static void write(Set<NodeThreads> nodes, Consumer<PrintWriter> entry) {
    for (NodeThreads node : nodes) {
      synchronized (node.log) {
        entry.accept(node.log);
        node.log.flush();
      }
    }
  }

  @Override
  public void close() {
    RUNNING.remove(this);
    log.close();
  }
}
