package io.castellan.server.accident;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.castellan.server.amqpnode.RabbitWording;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Follows the advice of {@code rabbitmq-server} that accepts a loss, as it is written. */
final class RabbitRemedies {
  /** Apache's scripts, config files and keys. A dot before a key would make it a Java package. */
  private static final Pattern FOREIGN =
      Pattern.compile(
          "\\w\\.sh\\b|an unclean election|server\\.properties|myid|data(Log)?Dir|(sync|init)Limit"
              + "|(?<![\\w./])(advertised|broker|controller|inter|jute|log|max|min|replica|retention|segment|unclean|zookeeper)\\.[a-z]");

  private static final Pattern COMMANDS = Pattern.compile("run \"(rabbitmqctl -n (\\S+) .*?)\"");
  private static final Pattern MOVE = Pattern.compile("stop the node, move (\\S+) to (\\S+), and");

  private final Site site;

  /** The log repeats its advice, also when it is half done, but an operator takes it once. */
  private final Set<String> followed = new HashSet<>();

  RabbitRemedies(Site site) {
    this.site = site;
  }

  /** Fails if a message names what RabbitMQ's operator does not have. */
  static void checkWording(String problem) {
    assertFalse(FOREIGN.matcher(problem).find(), problem);
  }

  void follow(String problem) throws IOException, InterruptedException {
    Matcher commands = COMMANDS.matcher(problem);
    String target = commands.find() ? commands.group(2) : "";
    for (Machine node : site.withRole(RabbitLayout.ROLE)) {
      if (RabbitLayout.name(node).equals(target) && followed.add(target)) {
        for (String command : commands.group(1).split("; ", -1)) {
          run(node, command.substring("rabbitmqctl ".length()));
        }
      }
      if (problem.startsWith(node + " ")) {
        followOn(node, problem);
      }
    }
  }

  private void followOn(Machine node, String problem) throws IOException, InterruptedException {
    Matcher move = MOVE.matcher(problem);
    if (move.find() && followed.add(move.group())) {
      site.log.step("remedy: " + move.group());
      node.stop();
      Files.move(Path.of(move.group(1)), Path.of(move.group(2)));
    } else if (problem.contains(RabbitWording.RESTORE_OR_REJOIN) && followed.add(node.toString())) {
      site.log.step("remedy: move the data of " + node + " away");
      node.stop();
      node.volumes.get(0).unmount();
    } else if (problem.contains("rabbitmqctl force_recovery") && node.isAlive()) {
      run(node, "force_recovery --accept-data-loss");
    }
  }

  private void run(Machine node, String command) {
    site.log.step("remedy: rabbitmqctl " + command);
    site.log.step(RabbitLayout.control(node, command));
  }
}
