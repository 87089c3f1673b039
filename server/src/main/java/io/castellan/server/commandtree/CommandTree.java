package io.castellan.server.commandtree;

import io.castellan.server.amqp.importer.ImportOptions;
import io.castellan.server.balance.BalanceOptions;
import io.castellan.server.bundle.BundleCommand;
import io.castellan.server.cli.CommandRunner;
import io.castellan.server.cli.Terminal;
import io.castellan.server.cli.UsageErrors;
import io.castellan.server.command.AclCommand;
import io.castellan.server.command.GroupCommand;
import io.castellan.server.command.HealthCommand;
import io.castellan.server.command.LagCommand;
import io.castellan.server.command.ProfileCommand;
import io.castellan.server.command.TopicCommand;
import io.castellan.server.command.UserCommand;
import io.castellan.server.command.records.ConsumeCommand;
import io.castellan.server.command.records.ProduceCommand;
import io.castellan.server.command.records.SchemaCommand;
import io.castellan.server.config.ConfigException;
import io.castellan.server.console.ConsoleOptions;
import io.castellan.server.copy.backup.BackupTool;
import io.castellan.server.copy.backup.RestoreTool;
import io.castellan.server.copy.mirror.MirrorTool;
import io.castellan.server.init.InitCommand;
import io.castellan.server.kafka.tier.orphans.OrphanOptions;
import io.castellan.server.kafka.tier.s3.S3Config;
import io.castellan.server.kafka.tier.s3.S3Store;
import io.castellan.server.migrate.MigrateOptions;
import io.castellan.server.ops.OperationException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Finds the command that the arguments name, runs it, and turns its failure into an exit code. */
public final class CommandTree {
  /** The commands that {@code bin/castellan} parses itself. */
  static final List<String> SCRIPT_COMMANDS =
      List.of(
          "run",
          "start",
          "stop",
          "restart",
          "status",
          "check",
          "inspect",
          "accept-loss",
          "tools",
          "version",
          "build",
          "bench");

  private CommandTree() {}

  /** Creates only one command, because reading the annotations of all would delay each of them. */
  private static Map<String, Supplier<Object>> commands() {
    Map<String, Supplier<Object>> commands = new LinkedHashMap<>();
    // Topics, groups and access
    commands.put("topic", TopicCommand::new);
    commands.put("group", GroupCommand::new);
    commands.put("lag", LagCommand::new);
    commands.put("user", UserCommand::new);
    commands.put("acl", AclCommand::new);

    // Records and schemas
    commands.put("produce", ProduceCommand::new);
    commands.put("consume", ConsumeCommand::new);
    commands.put("schema", SchemaCommand::new);

    // Health
    commands.put("health", HealthCommand::new);
    commands.put("bundle", BundleCommand::new);

    // Set-up
    commands.put("init", InitCommand::new);

    // The operator's tools
    commands.put("rebalance", BalanceOptions::new);
    commands.put("drain", BalanceOptions.Drain::new);
    commands.put("mirror", MirrorTool::new);
    commands.put("backup", () -> BackupTool.command(config -> new S3Store(S3Config.parse(config))));
    commands.put("restore", () -> new RestoreTool(config -> new S3Store(S3Config.parse(config))));
    commands.put("migrate", MigrateOptions::new);
    commands.put("remote-orphans", OrphanOptions::new);
    commands.put("import-rabbitmq", ImportOptions::new);

    commands.put("console", ConsoleOptions::new); // ConsoleMain runs it.
    commands.put("profile", ProfileCommand::new);
    commands.put("completion", CompletionCommand::new);
    return commands;
  }

  static List<String> names() {
    return Stream.concat(SCRIPT_COMMANDS.stream(), commands().keySet().stream()).toList();
  }

  static Object create(String name) {
    Supplier<Object> command = commands().get(name);
    if (command == null) {
      throw new ConfigException(
          name.startsWith("-")
              ? "Put the command before its options. See castellan --help"
              : UsageErrors.unknownCommand(name, names()));
    }
    return command.get();
  }

  /** Runs a command line without its first word, {@code castellan}, and returns the exit code. */
  public static int run(List<String> arguments, Terminal terminal, Map<String, String> environment)
      throws InterruptedException {
    try {
      return CommandRunner.run(
          create(arguments.get(0)), arguments.subList(1, arguments.size()), terminal, environment);
    } catch (ConfigException | OperationException e) {
      terminal.notice(String.valueOf(e.getMessage()));
      return e instanceof ConfigException ? CommandRunner.EXIT_USAGE : CommandRunner.EXIT_FAILURE;
    }
  }
}
