package io.castellan.server.tool.commandtree;

import io.castellan.server.amqp.importer.ImportOptions;
import io.castellan.server.balance.BalanceOptions;
import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.CommandRunner;
import io.castellan.server.cli.Terminal;
import io.castellan.server.cli.UsageErrors;
import io.castellan.server.command.AclCommand;
import io.castellan.server.command.ClusterCommand;
import io.castellan.server.command.ConfigCommand;
import io.castellan.server.command.GroupCommand;
import io.castellan.server.command.HealthCommand;
import io.castellan.server.command.LagCommand;
import io.castellan.server.command.LogLevelCommand;
import io.castellan.server.command.ProfileCommand;
import io.castellan.server.command.ProvisionCommand;
import io.castellan.server.command.QuotaCommand;
import io.castellan.server.command.TopicCommand;
import io.castellan.server.command.TransactionCommand;
import io.castellan.server.command.UserCommand;
import io.castellan.server.command.records.ConsumeCommand;
import io.castellan.server.command.records.ProduceCommand;
import io.castellan.server.command.records.SchemaCommand;
import io.castellan.server.config.ConfigException;
import io.castellan.server.console.ConsoleOptions;
import io.castellan.server.copy.backup.BackupTool;
import io.castellan.server.copy.mirror.MirrorTool;
import io.castellan.server.copy.restore.RestoreTool;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafka.tier.orphans.OrphanOptions;
import io.castellan.server.tool.bundle.BundleCommand;
import io.castellan.server.tool.init.InitCommand;
import io.castellan.server.tool.migrate.MigrateOptions;
import io.castellan.server.tool.smoketest.SmokeTestCommand;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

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

  /** The commands that {@link #create} knows. */
  static final List<String> JAVA_COMMANDS =
      List.of(
          "topic",
          "group",
          "lag",
          "user",
          "acl",
          "provision",
          "produce",
          "consume",
          "schema",
          "cluster",
          "config",
          "log-level",
          "quota",
          "transaction",
          "health",
          "smoke-test",
          "bundle",
          "init",
          "rebalance",
          "drain",
          "mirror",
          "backup",
          "restore",
          "migrate",
          "remote-orphans",
          "import-rabbitmq",
          "console",
          "profile",
          "completion");

  private CommandTree() {}

  static List<String> names() {
    return Stream.concat(SCRIPT_COMMANDS.stream(), JAVA_COMMANDS.stream()).toList();
  }

  /** Loads only one command, because reading the annotations of all would delay each of them. */
  static Object create(String name) {
    return switch (name) {
      case "topic" -> new TopicCommand();
      case "group" -> new GroupCommand();
      case "lag" -> new LagCommand();
      case "user" -> new UserCommand();
      case "acl" -> new AclCommand();
      case "provision" -> new ProvisionCommand();
      case "produce" -> new ProduceCommand();
      case "consume" -> new ConsumeCommand();
      case "schema" -> new SchemaCommand();
      case "cluster" -> new ClusterCommand();
      case "config" -> new ConfigCommand();
      case "log-level" -> new LogLevelCommand();
      case "quota" -> new QuotaCommand();
      case "transaction" -> new TransactionCommand();
      case "health" -> new HealthCommand();
      case "smoke-test" -> new SmokeTestCommand();
      case "bundle" -> new BundleCommand();
      case "init" -> new InitCommand();
      case "rebalance" -> new BalanceOptions();
      case "drain" -> new BalanceOptions.Drain();
      case "mirror" -> new MirrorTool();
      case "backup" -> BackupTool.command();
      case "restore" -> new RestoreTool();
      case "migrate" -> new MigrateOptions();
      case "remote-orphans" -> new OrphanOptions();
      case "import-rabbitmq" -> new ImportOptions();
      case "console" -> new ConsoleOptions(); // ConsoleMain runs it.
      case "profile" -> new ProfileCommand();
      case "completion" -> new CompletionCommand();
      default ->
          throw new ConfigException(
              name.startsWith("-")
                  ? "Put the command before its options. See castellan --help"
                  : UsageErrors.unknownCommand(name, names()));
    };
  }

  /**
   * Leaves out the subcommands that are not chosen. A command that only groups others has no
   * options.
   */
  private static Object prune(Object command, List<String> arguments) {
    Command group = command.getClass().getAnnotation(Command.class);
    if (group != null && !(command instanceof CommandAction) && !arguments.isEmpty()) {
      for (Class<?> child : group.subcommands()) {
        if (child.getAnnotation(Command.class).name().equals(arguments.get(0))) {
          return new CommandLine(CommandSpec.create().name(group.name())).addSubcommand(child);
        }
      }
    }
    return withAliases(command);
  }

  /** Adds rpk's spellings, {@code topic produce} and {@code topic consume}. */
  static Object withAliases(Object command) {
    return command instanceof TopicCommand
        ? new CommandLine(command)
            .addSubcommand(new ProduceCommand())
            .addSubcommand(new ConsumeCommand())
        : command;
  }

  /** Runs a command line without its first word, {@code castellan}, and returns the exit code. */
  public static int run(List<String> arguments, Terminal terminal, Map<String, String> environment)
      throws InterruptedException {
    try {
      List<String> rest = arguments.subList(1, arguments.size());
      return CommandRunner.run(prune(create(arguments.get(0)), rest), rest, terminal, environment);
    } catch (ConfigException | OperationException e) {
      terminal.notice(String.valueOf(e.getMessage()));
      return e instanceof ConfigException ? CommandRunner.EXIT_USAGE : CommandRunner.EXIT_FAILURE;
    }
  }
}
