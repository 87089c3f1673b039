package io.castellan.server.command;

import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Terminal;
import io.castellan.server.cli.TextTable;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.brokers.LogLevels;
import io.castellan.server.ops.brokers.LogLevels.Level;
import io.castellan.server.ops.brokers.LogLevels.LoggerLevel;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code castellan log-level}. */
@Command(
    name = "log-level",
    description = "List, set and reset the brokers' log levels",
    subcommands = {
      LogLevelCommand.ListLevels.class,
      LogLevelCommand.SetLevel.class,
      LogLevelCommand.Reset.class
    })
public final class LogLevelCommand {
  private static final int NAMES_SHOWN = 5;

  @Command(name = "list", description = "List the loggers whose level differs from their parent's")
  static final class ListLevels implements CommandAction {
    @Parameters(paramLabel = "LOGGER", description = "Only these loggers, and those below them")
    Set<String> loggers = new LinkedHashSet<>();

    @Option(names = "--all", description = "Include the loggers that inherit their level")
    boolean all;

    @Mixin BrokerArguments brokers = new BrokerArguments();
    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      AdminSession session = options.open(call);
      Set<LoggerLevel> shown = new LinkedHashSet<>();
      for (int broker : brokers.running(session)) {
        try {
          LogLevels levels = LogLevels.fetch(session.kafka(), broker);
          for (String top : orRoot(loggers)) {
            levels.below(top).stream()
                .filter(
                    each -> all || each.logger().equals(top) || each.logger().equals(each.source()))
                .forEach(shown::add);
          }
        } catch (OperationException e) {
          session.fail(e.getMessage());
        }
      }
      var table = new TextTable("BROKER", "LOGGER", "LEVEL", "SOURCE");
      shown.forEach(each -> table.add(each.broker(), each.logger(), each.level(), each.source()));
      session.print(shown, () -> table.print(call.terminal()));
      return session.finish();
    }
  }

  @Command(name = "set", description = "Set loggers' level until the broker restarts")
  static final class SetLevel implements CommandAction {
    @Parameters(
        index = "0",
        paramLabel = "LEVEL",
        description = "trace, debug, info, warn, error or fatal")
    Level level = Level.INFO;

    @Parameters(index = "1..*", paramLabel = "LOGGER", description = "The loggers (default: root)")
    Set<String> loggers = new LinkedHashSet<>();

    @Mixin BrokerArguments brokers = new BrokerArguments();
    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      return change(call, options, brokers, orRoot(loggers), level);
    }
  }

  @Command(name = "reset", description = "Let loggers inherit their level again")
  static final class Reset implements CommandAction {
    @Parameters(paramLabel = "LOGGER", arity = "1..*", description = "The loggers")
    Set<String> loggers = new LinkedHashSet<>();

    @Mixin BrokerArguments brokers = new BrokerArguments();
    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      AdminOptions.require(
          !loggers.contains(LogLevels.ROOT),
          "The root logger has no parent. Use castellan log-level set info");
      return change(call, options, brokers, loggers, null);
    }
  }

  private static int change(
      Invocation call,
      AdminOptions options,
      BrokerArguments brokers,
      Set<String> loggers,
      @Nullable Level level)
      throws IOException {
    brokers.requireChoice();
    AdminSession session = options.open(call);
    List<LogLevels> present = new ArrayList<>();
    for (int broker : brokers.running(session)) {
      LogLevels levels = LogLevels.fetch(session.kafka(), broker);
      loggers.forEach(levels::get); // A mistyped name changes no broker.
      present.add(levels);
    }
    var table = new TextTable("BROKER", "LOGGER", "FROM", "TO");
    List<LogLevels> changed = new ArrayList<>();
    for (LogLevels before : present) {
      try {
        LogLevels after = before.change(session.kafka(), loggers, level);
        loggers.forEach(name ->
            table.add(before.broker(), name, before.get(name).level(), after.get(name).level()));
        changed.add(after);
      } catch (OperationException e) {
        session.failed("broker " + before.broker(), e);
      }
    }
    if (!changed.isEmpty()) {
      session.preview(table);
    }
    for (LogLevels after : changed) {
      session.changed("Altered", "the log levels of", "broker " + after.broker());
      loggers.forEach(name -> noteExceptions(call.terminal(), after, name));
    }
    return session.finishChanges();
  }

  /**
   * Apache's logging files give {@code kafka} a level, so the root's alone changes little there.
   */
  private static void noteExceptions(Terminal terminal, LogLevels levels, String logger) {
    String level = levels.get(logger).level();
    List<String> others =
        levels.below(logger).stream()
            .filter(each -> each.logger().equals(each.source()) && !each.level().equals(level))
            .map(LoggerLevel::logger)
            .toList();
    if (!others.isEmpty()) {
      terminal.notice(
          "On broker %d, these loggers below %s keep their own levels: %s%s."
              .formatted(
                  levels.broker(),
                  logger,
                  String.join(", ", others.subList(0, Math.min(NAMES_SHOWN, others.size()))),
                  others.size() > NAMES_SHOWN
                      ? " and " + (others.size() - NAMES_SHOWN) + " more"
                      : ""));
    }
  }

  private static Set<String> orRoot(Set<String> loggers) {
    return loggers.isEmpty() ? Set.of(LogLevels.ROOT) : loggers;
  }
}
