package io.castellan.server.commandtree;

import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Terminal;
import io.castellan.server.config.ConfigException;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.ops.OperationException;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ScopeType;

/** Finds the command that the arguments name, runs it, and turns its failure into an exit code. */
public final class CommandTree {
  private CommandTree() {}

  /** Creates only one command, because reading the annotations of all would delay each of them. */
  private static Object create(String name) {
    Map<String, Supplier<Object>> commands = new LinkedHashMap<>();
    // Topics, groups and access

    // Records and schemas

    // Health

    // Set-up

    Supplier<Object> command = commands.get(name);
    if (command == null) {
      throw new ConfigException("unknown command " + name + ". See castellan --help");
    }
    return command.get();
  }

  /** Runs a command line without its first word, {@code castellan}, and returns the exit code. */
  public static int run(List<String> arguments, Terminal terminal, Map<String, String> environment)
      throws InterruptedException {
    try (var call = new Invocation(terminal, environment)) {
      CommandSpec root =
          CommandSpec.create()
              .name("castellan")
              .addOption(
                  OptionSpec.builder("-h", "--help")
                      .usageHelp(true)
                      .hidden(true)
                      .scopeType(ScopeType.INHERIT)
                      .build());
      CommandLine tree =
          new CommandLine(root)
              .addSubcommand(create(arguments.get(0)))
              .setExpandAtFiles(false)
              .setCaseInsensitiveEnumValuesAllowed(true);
      List<CommandLine> path = tree.parseArgs(arguments.toArray(String[]::new)).asCommandLineList();
      CommandLine chosen = path.get(path.size() - 1);
      if (!chosen.isUsageHelpRequested() && chosen.getCommand() instanceof CommandAction action) {
        return action.run(call);
      }
      chosen.usage(chosen.isUsageHelpRequested() ? terminal.out() : terminal.err());
      return chosen.isUsageHelpRequested() ? 0 : 2;
    } catch (ConfigException | CommandLine.ParameterException e) {
      terminal.notice(String.valueOf(e.getMessage()));
      return 2;
    } catch (IOException | ClusterException | OperationException e) {
      terminal.notice(String.valueOf(e.getMessage()));
      return 1;
    } finally {
      terminal.out().flush();
    }
  }
}
