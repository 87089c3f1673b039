package io.castellan.server.accident;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.tool.inspect.InspectCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Does what a warning, an error or a refusal to start tells the operator to do. */
record Remedies(Site site) {
  private static final Pattern MOVE =
      Pattern.compile("(?i)(?<!stop the node, )\\bmove (/\\S+) to (/\\S*\\w)");
  private static final Pattern DELETE =
      Pattern.compile("(?i)\\bdelete (/\\S*\\w(?:(?:,| and) /\\S*\\w)*)");

  private static final Pattern ACCEPT = Pattern.compile("\"castellan (accept-loss .*?)\"");

  /** Follows only the remedies that rename a directory, and so destroy nothing. */
  void followMoves(String problem) throws IOException {
    if (problem.contains("fault=METADATA_LOG_AHEAD")) {
      acceptLoss(problem);
    }
    for (Matcher move = MOVE.matcher(problem); move.find(); ) {
      if (Files.notExists(ownFile(move.group(2)))) {
        site.log.step("remedy: " + move.group());
        Files.move(ownFile(move.group(1)), ownFile(move.group(2)));
      }
    }
  }

  /** Also follows the remedies that accept a loss. */
  void followAll(String problem) throws IOException {
    followMoves(problem);
    acceptLoss(problem);
    for (Matcher delete = DELETE.matcher(problem); delete.find(); ) {
      site.log.step("remedy: " + delete.group());
      for (String name : delete.group(1).split("(,| and) ", -1)) {
        Volume.delete(ownFile(name));
      }
    }
    for (Machine machine : site.machines) {
      if (problem.startsWith(machine + " did not start")) {
        for (Volume volume : machine.volumes) {
          leaveCluster(problem, volume);
        }
      }
    }
  }

  private void acceptLoss(String problem) {
    Matcher command = ACCEPT.matcher(problem);
    if (command.find()) {
      List<String> arguments = List.of((command.group(1) + " --execute").split(" "));
      if (Files.exists(ownFile(arguments.get(1)))) {
        site.log.step("remedy: " + command.group());
        InspectCommand.run(arguments, Map.of(), Map.of(), site.log::step);
      }
    }
  }

  private void leaveCluster(String refusal, Volume volume) throws IOException {
    if (refusal.contains("use other, empty directories")
        && Files.notExists(volume.sibling("unmounted"))) {
      site.log.step("remedy: replace " + volume.path());
      volume.unmount();
    } else if (refusal.matches(".*deleting (meta.properties|this file) lets the broker start.*")) {
      site.log.step("remedy: delete meta.properties in " + volume.path());
      Files.deleteIfExists(volume.path().resolve("meta.properties"));
    }
  }

  private Path ownFile(String name) {
    Path file = Path.of(name).normalize();
    assertTrue(file.startsWith(site.root), name);
    return file;
  }
}
