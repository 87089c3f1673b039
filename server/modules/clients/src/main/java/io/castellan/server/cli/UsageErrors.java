package io.castellan.server.cli;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigNameTypoSuggester;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.OverwrittenOptionException;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Words picocli's errors. Its own messages repeat stray arguments, which may be passwords. */
public final class UsageErrors {
  private UsageErrors() {}

  /** Returns the error for a problem with a command's arguments, which points to its help. */
  static ConfigException of(CommandLine command, String problem) {
    return new ConfigException(
        "%s%s Run %s --help for the options"
            .formatted(
                problem,
                problem.endsWith("?") ? "" : ".",
                command.getCommandSpec().qualifiedName()));
  }

  /** Names an unknown command, and the one that it resembles or else all. */
  public static String unknownCommand(String word, Collection<String> commands) {
    String nearest = ConfigNameTypoSuggester.nearest(word, commands);
    return "unknown command "
        + printable(word)
        + (nearest == null
            ? ". Use " + String.join(", ", commands)
            : ". Did you mean " + nearest + "?");
  }

  static String describe(ParameterException e) {
    String message = String.valueOf(e.getMessage()).replaceFirst("^Error: ", "");
    // A misspelled option is the cause of a missing one.
    List<String> unmatched =
        e instanceof UnmatchedArgumentException unknown
            ? unknown.getUnmatched()
            : e.getCommandLine().getUnmatchedArguments();
    if (!unmatched.isEmpty()) {
      return unexpected(e.getCommandLine(), unmatched.get(0));
    } else if (e instanceof MissingParameterException missing && !message.contains("argument")) {
      ArgSpec first = missing.getMissing().get(0);
      boolean absent = first.isPositional() || message.startsWith("Missing required option");
      return name(first) + (absent ? " is required" : " requires a value");
    } else if (e instanceof OverwrittenOptionException repeated) {
      return name(repeated.getOverwritten()) + " is given twice";
    } else if (e.getArgSpec() != null && e.getArgSpec().arity().max() == 0) {
      return name(e.getArgSpec()) + " takes no value";
    } else if (e.getArgSpec() != null && e.getArgSpec().typeInfo().isMap()) {
      return name(e.getArgSpec()) + " requires KEY=VALUE";
    } else if (e.getArgSpec() != null && message.startsWith("Invalid value")) {
      Class<?> type = e.getArgSpec().auxiliaryTypes()[0];
      if (type.isEnum()) {
        return name(e.getArgSpec())
            + " must be one of "
            + String.join(", ", e.getArgSpec().completionCandidates()).toLowerCase(Locale.ROOT);
      }
    }
    return message
        .replaceFirst("(?s)should be specified without .*", "takes no value")
        .replaceFirst("(?s) (but found|but got|while processing) .*", "");
  }

  private static String unexpected(CommandLine command, String word) {
    if (word.startsWith("-")) {
      String option = printable(word);
      if (!(command.getCommand() instanceof CommandAction)
          && command.getSubcommands().values().stream()
              .anyMatch(child -> child.getCommandSpec().optionsMap().containsKey(option))) {
        return "Put " + option + " after the subcommand";
      }
      List<PositionalParamSpec> positionals = command.getCommandSpec().positionalParameters();
      // Apache's tools take --topic and --group.
      if (!positionals.isEmpty() && option.equalsIgnoreCase("--" + name(positionals.get(0)))) {
        return "Give the " + option.substring(2) + " without " + option;
      }
      List<String> known =
          command.getCommandSpec().optionsMap().keySet().stream()
              .filter(name -> name.startsWith("--"))
              .toList();
      String nearest = option.length() < 4 ? null : ConfigNameTypoSuggester.nearest(option, known);
      return "Unknown option "
          + option
          + (nearest == null ? "" : ". Did you mean " + nearest + "?");
    } else if (!command.getSubcommands().isEmpty()) {
      return unknownCommand(word, command.getSubcommands().keySet());
    }
    // No lenient command reads a password, so a stray word is unlikely to be one.
    return command.isOverwrittenOptionsAllowed()
        ? "Unknown option " + printable(word)
        : "Too many arguments";
  }

  /** Leaves out the value of {@code --name=value} and {@code -pvalue}, and the login of a URL. */
  private static String printable(String word) {
    return word.replaceFirst("(?s)^(-[^-]).*|[=:\\s].*", "$1");
  }

  static String name(ArgSpec argument) {
    return argument instanceof OptionSpec option ? option.longestName() : argument.paramLabel();
  }
}
