package io.castellan.server.cli;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Gives Castellan's commands the same syntax, errors and help layout. */
public final class CommandLineParser {
  private static final int KAFKA_PORT = 9092;

  private CommandLineParser() {}

  /**
   * Fills an object that has picocli's annotations. A value is taken literally, even if it starts
   * with {@code @} or {@code --}, because a group may have any name.
   *
   * @throws ConfigException naming the invalid argument
   */
  public static CommandLine parse(Object options, List<String> arguments) {
    CommandLine command =
        new CommandLine(options)
            .setExpandAtFiles(false)
            .setAllowOptionsAsOptionParameters(true)
            .setEndOfOptionsDelimiter("\0") // none, since no argument can hold this character
            .setPosixClusteredShortOptionsAllowed(false)
            .setOverwrittenOptionsAllowed(true);
    try {
      command.parseArgs(arguments.toArray(String[]::new));
    } catch (ParameterException e) {
      if (e.getCause() instanceof ConfigException invalidValue) {
        throw invalidValue;
      } else if (!command.isUsageHelpRequested()) {
        throw new ConfigException(
            "%s. Run %s --help for the options".formatted(describe(e), command.getCommandName()));
      }
    }
    return command;
  }

  /** Returns the text of {@code --help}. */
  public static String usage(Object options) {
    CommandLine command = new CommandLine(options).setSeparator(" ");
    command
        .getCommandSpec()
        .usageMessage()
        .synopsisHeading("usage: ")
        .descriptionHeading("%n")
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

  private static String describe(ParameterException e) {
    if (e instanceof UnmatchedArgumentException unknown) {
      // The value of a misspelled --override=… may be a secret.
      return "Unknown option " + unknown.getUnmatched().get(0).split("=", 2)[0];
    } else if (e instanceof MissingParameterException missing
        && missing.getMissing().get(0) instanceof OptionSpec option) {
      return option.longestName() + " requires a value";
    }
    return String.valueOf(e.getMessage());
  }
}
