package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Captures the broker's log output at INFO and above, from any thread, as {@code LEVEL message}.
 */
public final class BrokerLoggingCapture implements AutoCloseable {
  private final Logger logger;
  private final @Nullable Level previousLevel;
  private final List<String> lines = new CopyOnWriteArrayList<>();
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          lines.add(event.getLevel() + " " + event.getFormattedMessage());
        }
      };

  public BrokerLoggingCapture() {
    this("io.castellan.server.kafka");
  }

  /** Captures the output of another package. */
  public BrokerLoggingCapture(String packageName) {
    logger = (Logger) LoggerFactory.getLogger(packageName);
    previousLevel = logger.getLevel();
    appender.start();
    logger.setLevel(Level.INFO);
    logger.addAppender(appender);
  }

  /** Returns the lines that contain all of these texts. */
  public List<String> containing(String... texts) {
    return lines.stream().filter(line -> Stream.of(texts).allMatch(line::contains)).toList();
  }

  /** Fails unless exactly one line contains all of these texts. */
  public void assertOne(String... texts) {
    assertEquals(
        1,
        containing(texts).size(),
        () -> List.of(texts) + " should be in exactly one of these lines: " + lines);
  }

  @Override
  public void close() {
    logger.detachAppender(appender);
    logger.setLevel(previousLevel);
  }
}
