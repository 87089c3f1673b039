package io.castellan.server.tool.commandtree;

import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.CommandLineParser;
import io.castellan.server.cli.Invocation;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Parameters;

/**
 * Prints a completion script. picocli's own generator knows neither the profiles nor the commands
 * that the shell runs, and zsh cannot autoload its script.
 */
@Command(
    name = "completion",
    description =
        "Prints the script with which bash or zsh completes commands, options and profiles.",
    footer =
        "Add source <(castellan completion bash) to ~/.bashrc, or the same with zsh to ~/.zshrc, after compinit.")
final class CompletionCommand implements CommandAction {
  enum Shell {
    BASH,
    ZSH
  }

  @Parameters(paramLabel = "SHELL", description = "bash or zsh")
  Shell shell = Shell.BASH;

  private final List<String> commands = new ArrayList<>();
  private final List<String> values = new ArrayList<>();

  @Override
  public int run(Invocation call) throws IOException {
    commands.add(
        "    castellan) subcommands='%s help' flags=--version ;;"
            .formatted(String.join(" ", CommandTree.names())));
    for (String name : CommandTree.JAVA_COMMANDS) {
      Object command = CommandTree.withAliases(CommandTree.create(name));
      add("castellan " + name, CommandLineParser.of(command).getCommandSpec());
    }
    String scripted =
        CommandTree.SCRIPT_COMMANDS.stream()
            .map(name -> "'castellan " + name + "'")
            .collect(Collectors.joining(" | "));
    String shared =
        resource("completion.txt")
            .replace("@COMMANDS@", String.join("\n", commands))
            .replace("@SCRIPT_COMMANDS@", scripted)
            .replace("@VALUES@", String.join("\n", values));
    call.terminal()
        .out()
        .print(
            shell == Shell.ZSH
                ? "#compdef castellan\n" + shared + resource("zsh.txt")
                : shared + resource("bash.txt"));
    return 0;
  }

  private void add(String path, CommandSpec command) {
    List<String> flags = new ArrayList<>();
    List<String> valued = new ArrayList<>();
    for (OptionSpec option : command.options()) {
      for (String name : option.hidden() ? new String[0] : option.names()) {
        (option.arity().min() == 0 ? flags : valued).add(name);
        if (!candidates(option).isEmpty()) {
          values.add("    '%s %s') echo '%s' ;;".formatted(path, name, candidates(option)));
        }
      }
    }
    String operands =
        command.positionalParameters().stream()
            .map(CompletionCommand::candidates)
            .filter(words -> !words.isEmpty())
            .findFirst()
            .orElse("");
    commands.add(
        "    '%s') subcommands='%s' flags='%s' valued='%s' operands='%s' ;;"
            .formatted(
                path,
                String.join(" ", command.subcommands().keySet()),
                String.join(" ", flags),
                String.join(" ", valued),
                operands));
    command.subcommands().forEach((name, child) -> add(path + " " + name, child.getCommandSpec()));
  }

  private static String candidates(ArgSpec argument) {
    String label = argument.paramLabel();
    if (argument.completionCandidates() != null) {
      return String.join(" ", argument.completionCandidates()).toLowerCase(Locale.ROOT);
    } else if (label.equals("PROFILE")) {
      return ":profiles";
    } else if (argument.type() == Path.class || label.matches(".*(FILE|DIR).*")) {
      return ":files";
    }
    return label.matches("[a-z0-9-]+(\\|[a-z0-9-]+)+") ? label.replace('|', ' ') : "";
  }

  private static String resource(String name) throws IOException {
    try (InputStream in = CompletionCommand.class.getResourceAsStream(name)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
