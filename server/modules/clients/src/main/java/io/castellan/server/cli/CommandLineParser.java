package io.castellan.server.cli;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.ScopeType;

/** Gives Castellan's commands the same syntax, errors and help layout. */
public final class CommandLineParser {
  private static final int KAFKA_PORT = 9092;

  /**
   * The commands that scripts rely on to take the last of a repeated option, and any word as a
   * value. The others refuse both, because an unset shell variable would turn the next option into
   * a value.
   */
  private static final Set<String> LENIENT =
      Set.of(
          "lag",
          "rebalance",
          "drain",
          "mirror",
          "backup",
          "restore",
          "migrate",
          "remote-orphans",
          "import-rabbitmq",
          "console");

  /**
   * The command or subcommand that the arguments have chosen, and whose fields they have filled.
   */
  public record Parsed(CommandLine command, boolean isUsageHelpRequested) {}

  private CommandLineParser() {}

  /**
   * Returns the parser of a command of {@code castellan}, given an object with picocli's
   * annotations.
   */
  public static CommandLine of(Object options) {
    CommandLine command = options instanceof CommandLine built ? built : new CommandLine(options);
    if (command.getParent() != null) {
      return command;
    }

    new CommandLine(CommandSpec.create().name("castellan")).addSubcommand(command);
    addHelp(command);
    boolean lenient = LENIENT.contains(command.getCommandName());
    command
        .getParent()
        .setExpandAtFiles(false)
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setAllowSubcommandsAsOptionParameters(true)
        .setAllowOptionsAsOptionParameters(lenient)
        .setOverwrittenOptionsAllowed(lenient)
        .setPosixClusteredShortOptionsAllowed(!lenient)
        .setEndOfOptionsDelimiter(lenient ? "\0" : "--"); // No argument can hold a zero.
    return command;
  }

  /**
   * Fills an object that has picocli's annotations, or one of its subcommands.
   *
   * @throws ConfigException naming the invalid argument
   */
  public static Parsed parse(Object options, List<String> arguments) {
    CommandLine command = of(options);
    // Only for lag can it be a value, because a group may have any name.
    boolean help =
        LENIENT.contains(command.getCommandName())
            && !command.getCommandName().equals("lag")
            && (arguments.contains("--help") || arguments.contains("-h"));
    try {
      String[] words =
          Stream.concat(Stream.of(command.getCommandName()), arguments.stream())
              .toArray(String[]::new);
      ParseResult result = command.getParent().parseArgs(words).subcommand();
      for (; result.hasSubcommand(); result = result.subcommand()) {
        help |= result.isUsageHelpRequested();
        CommandLine child = result.subcommand().commandSpec().commandLine();
        if (!help
            && result.matchedArgs().stream().anyMatch(arg -> arg.scopeType() == ScopeType.LOCAL)) {
          throw UsageErrors.of(child, "Put the options after " + child.getCommandName());
        }
      }
      return new Parsed(result.commandSpec().commandLine(), help || result.isUsageHelpRequested());
    } catch (ParameterException e) {
      if (help || e.getCommandLine().isUsageHelpRequested()) {
        return new Parsed(e.getCommandLine(), true);
      }
      throw e.getCause() instanceof ConfigException invalidValue
          ? invalidValue
          : UsageErrors.of(e.getCommandLine(), UsageErrors.describe(e));
    }
  }

  /** Returns the text of {@code --help}. */
  public static String usage(Object options) {
    CommandLine command = of(options).setSeparator(" ");
    command
        .getCommandSpec()
        .usageMessage()
        .synopsisHeading("usage: ")
        .descriptionHeading("%n")
        .parameterListHeading("%n")
        .commandListHeading("%n")
        .optionListHeading("%n")
        .footerHeading("%n")
        .sortOptions(false)
        .sortSynopsis(false)
        .width(140)
        .longOptionsMaxWidth(32);
    return command.getUsageMessage(Ansi.OFF);
  }

  /** Parses the value of {@code --bootstrap-server}. */
  public static List<HostPort> brokers(String list) {
    return brokers("--bootstrap-server", list);
  }

  public static List<HostPort> brokers(String option, String list) {
    if (list.contains("@")) {
      throw new ConfigException(
          option + " must be HOST:PORT, without a login. Put the login into a profile");
    }
    List<HostPort> brokers = new ArrayList<>();
    for (String server : list.split(",", -1)) {
      // Apache's clients also ignore a listener's name.
      HostPort broker =
          HostPort.parse(option, server.strip().replaceFirst("^[A-Z_]+://", ""), KAFKA_PORT);
      if (!broker.host().matches("(?U)[\\w.-]+|[\\p{XDigit}:.]+(%.+)?")) {
        throw new ConfigException(
            option
                + ": "
                + server
                + " is not a valid address. Use host:port, with commas between several");
      }
      brokers.add(broker);
    }
    return List.copyOf(brokers);
  }

  private static void addHelp(CommandLine command) {
    CommandSpec spec = command.getCommandSpec();
    if (spec.findOption("--help") == null) {
      spec.addOption(OptionSpec.builder("-h", "--help").usageHelp(true).hidden(true).build());
    }
    command.getSubcommands().values().forEach(CommandLineParser::addHelp);
  }
}
