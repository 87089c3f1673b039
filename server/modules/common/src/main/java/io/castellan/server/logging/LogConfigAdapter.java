package io.castellan.server.logging;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.spi.ILoggingEvent;
import io.castellan.server.logging.LogConfig.FileTarget;
import io.castellan.server.logging.LogConfig.Output;
import io.castellan.server.logging.LogConfig.Rollover;
import io.castellan.server.logging.LogConfig.StandardStream;
import io.castellan.server.logging.LogConfig.Target;
import java.io.File;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.logging.log4j.core.Appender;
import org.apache.logging.log4j.core.appender.ConsoleAppender;
import org.apache.logging.log4j.core.appender.FileAppender;
import org.apache.logging.log4j.core.appender.RollingFileAppender;
import org.apache.logging.log4j.core.appender.rolling.CompositeTriggeringPolicy;
import org.apache.logging.log4j.core.appender.rolling.DefaultRolloverStrategy;
import org.apache.logging.log4j.core.appender.rolling.DirectWriteRolloverStrategy;
import org.apache.logging.log4j.core.appender.rolling.OnStartupTriggeringPolicy;
import org.apache.logging.log4j.core.appender.rolling.RolloverStrategy;
import org.apache.logging.log4j.core.appender.rolling.SizeBasedTriggeringPolicy;
import org.apache.logging.log4j.core.appender.rolling.TimeBasedTriggeringPolicy;
import org.apache.logging.log4j.core.appender.rolling.TriggeringPolicy;
import org.apache.logging.log4j.core.appender.rolling.action.Action;
import org.apache.logging.log4j.core.appender.rolling.action.DeleteAction;
import org.apache.logging.log4j.core.appender.rolling.action.PathCondition;
import org.apache.logging.log4j.core.config.Configuration;
import org.apache.logging.log4j.core.config.NullConfiguration;
import org.apache.logging.log4j.core.impl.Log4jLogEvent;
import org.apache.logging.log4j.core.layout.PatternLayout;
import org.apache.logging.log4j.message.SimpleMessage;
import org.jspecify.annotations.Nullable;

/** Makes Log4j 2's appenders of a {@link LogConfig}. */
final class LogConfigAdapter {
  private final Configuration config = new NullConfiguration();
  private final PatternLayout layout =
      PatternLayout.newBuilder().setPattern("%m").setCharset(UTF_8).build();
  private final Map<Target, Appender> targets = new HashMap<>();

  /** Opens the outputs, and adds to the list what went wrong with their files. */
  LogOutputs open(LogConfig settings, List<String> problems) {
    Map<String, LogOutputs.Entry> loggers = new HashMap<>();
    settings
        .loggers()
        .forEach((name, route) -> {
          Map<Object, Consumer<ILoggingEvent>> appenders = new LinkedHashMap<>();
          for (Output output : route.outputs()) {
            try {
              Appender appender =
                  Objects.requireNonNull(targets.computeIfAbsent(output.target(), this::create));
              appender.start();
              appenders.put(output, event -> write(output, appender, event));
            } catch (RuntimeException e) {
              problems.add("cannot write a log file (" + e + ")");
            }
          }
          loggers.put(
              name,
              new LogOutputs.Entry(
                  Objects.toString(route.level(), null), appenders, route.additive()));
        });
    return new LogOutputs(loggers, event -> true, () -> targets.values().forEach(Appender::stop));
  }

  private synchronized void write(Output output, Appender appender, ILoggingEvent event) {
    if (output.levels().contains(event.getLevel())) {
      SimpleMessage line = new SimpleMessage(output.format().format(event, event.getLoggerName()));
      appender.append(Log4jLogEvent.newBuilder().setMessage(line).build());
    }
  }

  private Appender create(Target target) {
    if (!(target instanceof FileTarget file)) {
      return ConsoleAppender.newBuilder()
          .setName("console")
          .setLayout(layout)
          .setTarget(
              target == StandardStream.ERR
                  ? ConsoleAppender.Target.SYSTEM_ERR
                  : ConsoleAppender.Target.SYSTEM_OUT)
          .build();
    }
    String path = Objects.toString(file.path(), null);
    Rollover rollover = file.rollover();
    if (rollover == null) {
      return FileAppender.newBuilder()
          .setName("file")
          .setLayout(layout)
          .setFileName(path)
          .setAppend(file.append())
          .build();
    }
    List<TriggeringPolicy> policies = new ArrayList<>();
    policies.add(SizeBasedTriggeringPolicy.createPolicy(Long.toString(rollover.maxBytes())));
    if (rollover.byTime()) {
      policies.add(TimeBasedTriggeringPolicy.newBuilder().build());
    }
    if (rollover.onStart()) {
      policies.add(OnStartupTriggeringPolicy.createPolicy(1));
    }
    Action[] deletion = deletion(rollover.pattern(), rollover.retention());
    RolloverStrategy strategy =
        path == null
            ? DirectWriteRolloverStrategy.newBuilder()
                .setMaxFiles(Integer.toString(rollover.maxIndex()))
                .setCustomActions(deletion)
                .setConfig(config)
                .build()
            : DefaultRolloverStrategy.newBuilder()
                .setMin(Integer.toString(rollover.minIndex()))
                .setMax(Integer.toString(rollover.maxIndex()))
                .setFileIndex(rollover.newestFirst() ? "min" : "max")
                .setCustomActions(deletion)
                .setConfig(config)
                .build();
    return RollingFileAppender.newBuilder()
        .setName("file")
        .setLayout(layout)
        .setConfiguration(config)
        .setFileName(path)
        .setAppend(file.append())
        .setFilePattern(rollover.pattern().path)
        .setStrategy(strategy)
        .setPolicy(
            CompositeTriggeringPolicy.createPolicy(policies.toArray(TriggeringPolicy[]::new)))
        .build();
  }

  private Action[] deletion(ArchivePattern pattern, @Nullable ArchiveRetention retention) {
    if (retention == null) {
      return new Action[0];
    }
    PathCondition expired =
        new PathCondition() {
          private Predicate<File> pass = file -> false;

          @Override
          public void beforeFileTreeWalk() {
            pass = retention.newPass(System.currentTimeMillis());
          }

          @Override
          public boolean accept(Path base, Path relative, BasicFileAttributes attributes) {
            File file = base.resolve(relative).toFile();
            return pattern.names.matcher(file.getPath()).matches() && pass.test(file);
          }
        };
    String base = pattern.path.replaceFirst("[^/]*%.*", "");
    int depth = Path.of(pattern.path).getNameCount() - Path.of(base).getNameCount();
    return new Action[] {
      DeleteAction.createDeleteAction(
          base, false, depth, false, null, new PathCondition[] {expired}, null, config)
    };
  }
}
