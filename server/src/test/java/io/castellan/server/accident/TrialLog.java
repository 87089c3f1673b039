package io.castellan.server.accident;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import io.castellan.server.amqpnode.RabbitWording;
import io.castellan.server.fault.Fault;
import io.castellan.server.lifecycle.Closer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;

/** The steps of one trial and what its nodes logged. Thread-safe. */
final class TrialLog {
  /** Trials run in parallel. A node's threads inherit this from the thread that starts it. */
  private static final ThreadLocal<Consumer<ILoggingEvent>> SINK = new InheritableThreadLocal<>();

  private static final ThreadLocal<Boolean> RABBIT = new InheritableThreadLocal<>();

  private final List<String> lines = new ArrayList<>();
  private final List<String> problems = new ArrayList<>();
  private final List<String> rabbitProblems = new ArrayList<>();

  /** Sends the servers' and clients' logs to the trials, until the result is closed. */
  static Closer install() {
    AppenderBase<ILoggingEvent> appender =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            Optional.ofNullable(SINK.get()).ifPresent(sink -> sink.accept(event));
          }
        };
    appender.start();
    Closer undo = new Closer();
    Fault.useWording(
        fault -> RABBIT.get() == null ? fault.template() : RabbitWording.template(fault));
    undo.<AutoCloseable>add(() -> Fault.useWording(Fault::template));
    Map.of("io.castellan", Level.INFO, "org.apache", Level.OFF, "com.rabbitmq", Level.OFF)
        .forEach((name, level) -> {
          Logger logger = (Logger) LoggerFactory.getLogger(name);
          Level before = logger.getLevel();
          logger.setLevel(level);
          logger.setAdditive(false);
          logger.addAppender(appender);
          undo.<AutoCloseable>add(() -> {
            logger.detachAppender(appender);
            logger.setAdditive(true);
            logger.setLevel(before);
          });
        });
    return undo;
  }

  /** Collects what the current thread and its descendants log. */
  void capture(String source) {
    SINK.set(event -> {
      String line = source + " " + event.getLevel() + " " + event.getFormattedMessage();
      if (event.getThrowableProxy() != null) {
        line += " " + ThrowableProxyUtil.asString(event.getThrowableProxy());
      }
      if (event.getLevel().isGreaterOrEqual(Level.WARN)) {
        problem(line);
      } else {
        add(line);
      }
    });
  }

  /** Makes the current thread and its descendants log as {@code rabbitmq-server} does. */
  static void wordForRabbit() {
    RABBIT.set(true);
  }

  /** Returns the warnings, errors and refusals that nodes of {@code rabbitmq-server} have given. */
  synchronized List<String> rabbitProblems() {
    return List.copyOf(rabbitProblems);
  }

  void step(String text) {
    add("--- " + text);
  }

  synchronized void problem(String line) {
    problems.add(line);
    if (RABBIT.get() != null) {
      rabbitProblems.add(line);
    }
    add(line);
  }

  /** Returns the warnings, errors and refusals since the last call. */
  synchronized List<String> takeProblems() {
    List<String> taken = List.copyOf(problems);
    problems.clear();
    return taken;
  }

  synchronized List<String> linesWith(String text) {
    return lines.stream().filter(line -> line.contains(text)).toList();
  }

  private synchronized void add(String line) {
    lines.add(LocalTime.now(ZoneOffset.UTC).truncatedTo(ChronoUnit.MILLIS) + " " + line);
  }

  synchronized void save(Path file) throws IOException {
    Files.createDirectories(file.getParent());
    Files.write(file, lines);
  }
}
