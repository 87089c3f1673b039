package io.castellan.server.cli;

import io.castellan.server.config.ConfigException;
import io.castellan.server.failure.OperationException;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.ParameterException;

/** Parses a command's arguments, runs it, and turns its failure into a line and an exit code. */
public final class CommandRunner {
  public static final int EXIT_FAILURE = 1;
  public static final int EXIT_USAGE = 2;

  private CommandRunner() {}

  /**
   * Returns the exit code.
   *
   * @param command a {@link CommandAction}, or the parent of some
   * @param arguments those after the command's name
   */
  public static int run(
      Object command, List<String> arguments, Terminal terminal, Map<String, String> environment) {
    try (var call = new Invocation(terminal, environment)) {
      CommandLineParser.Parsed parsed = CommandLineParser.parse(command, arguments);
      if (parsed.isUsageHelpRequested()) {
        terminal.out().print(CommandLineParser.usage(parsed.command()));
        return 0;
      } else if (parsed.command().getCommand() instanceof CommandAction action) {
        checkValues(parsed.command(), terminal);
        return action.run(call);
      }
      terminal.err().print(CommandLineParser.usage(parsed.command()));
      return EXIT_USAGE;
    } catch (ConfigException | ParameterException e) {
      terminal.notice(String.valueOf(e.getMessage()));
      return EXIT_USAGE;
    } catch (InvalidPathException e) {
      terminal.notice(ConfigException.describe(e));
      return EXIT_USAGE;
    } catch (IOException | UncheckedIOException | OperationException | StorageException e) {
      terminal.notice(describe(e));
      return EXIT_FAILURE;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      terminal.notice("interrupted");
      return EXIT_FAILURE;
    } finally {
      terminal.out().flush();
    }
  }

  /** Finds the values that the parser takes, but that do not do what they seem to. */
  private static void checkValues(CommandLine command, Terminal terminal) {
    for (ArgSpec argument : command.getCommandSpec().args()) {
      List<String> values = argument.originalStringValues();
      if (command.isOverwrittenOptionsAllowed()) {
        if (!argument.isMultiValue() && Set.copyOf(values).size() > 1) {
          terminal.notice(UsageErrors.name(argument) + " is given twice. Only the last one counts");
        }
      } else if (argument.auxiliaryTypes()[0] == Path.class) {
        for (String value : values) {
          if (value.isBlank()) { // It would be the working directory.
            throw new ConfigException(
                UsageErrors.name(argument) + " is empty. Is a shell variable not set?");
          } else if (value.startsWith("~/")) {
            throw new ConfigException(
                UsageErrors.name(argument)
                    + " starts with ~, which the shell has not expanded. Write the full path");
          }
        }
      }
    }
  }

  /** The message of a failed file operation is often only the file's name. */
  private static String describe(Exception e) {
    return switch (e) {
      case UncheckedIOException wrapper when wrapper.getCause() != null ->
          describe(wrapper.getCause());
      case NoSuchFileException _ -> e.getMessage() + ": no such file or directory";
      case AccessDeniedException _ -> e.getMessage() + ": permission denied";
      case FileAlreadyExistsException _ -> e.getMessage() + ": the file exists";
      default -> Objects.requireNonNullElse(e.getMessage(), e.toString());
    };
  }
}
