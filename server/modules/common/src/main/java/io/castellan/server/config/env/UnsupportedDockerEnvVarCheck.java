package io.castellan.server.config.env;

import io.castellan.server.config.ConfigException;
import java.util.List;

/**
 * Rejects environment variables, such as {@code HOSTNAME_COMMAND}, that the wurstmeister and
 * Bitnami Docker images run as shell commands. The server never runs such commands, and ignoring
 * them would leave it misconfigured. The entry point of Castellan's image runs them first, and
 * removes their variables.
 */
final class UnsupportedDockerEnvVarCheck {
  /**
   * An environment variable, such as {@code HOSTNAME_COMMAND}, that other Kafka Docker images run
   * as a shell command to compute a config value.
   *
   * @param keys the config keys that give the value directly; if any of them is set, the command is
   *     not needed
   * @param replacement the variable that the operator should set instead
   */
  private record Command(String name, List<String> keys, String replacement) {}

  private static final List<String> ID_KEYS = List.of("broker.id", "node.id");

  private static final List<Command> COMMANDS =
      List.of(
          new Command(
              "HOSTNAME_COMMAND",
              List.of("advertised.host.name", "advertised.listeners"),
              "KAFKA_ADVERTISED_HOST_NAME or KAFKA_ADVERTISED_LISTENERS"),
          new Command(
              "PORT_COMMAND",
              List.of("advertised.port", "advertised.listeners"),
              "KAFKA_ADVERTISED_PORT or KAFKA_ADVERTISED_LISTENERS"),
          new Command("RACK_COMMAND", List.of("broker.rack"), "KAFKA_BROKER_RACK"),
          new Command("BROKER_ID_COMMAND", ID_KEYS, "KAFKA_BROKER_ID (a number or a pod name)"),
          new Command(
              "KAFKA_BROKER_ID_COMMAND", ID_KEYS, "KAFKA_BROKER_ID (a number or a pod name)"),
          new Command("KAFKA_NODE_ID_COMMAND", ID_KEYS, "KAFKA_NODE_ID (a number or a pod name)"),
          new Command(
              "KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND",
              List.of("controller.quorum.voters"),
              "KAFKA_CONTROLLER_QUORUM_VOTERS"),
          new Command("CUSTOM_INIT_SCRIPT", List.of(), "the variables that it would change"));

  private UnsupportedDockerEnvVarCheck() {}

  static void reject(EnvironmentVariables variables, OriginTrackedProperties config) {
    for (Command command : COMMANDS) {
      if (variables.get(command.name) == null) {
        continue;
      }
      String placeholder = "_{" + command.name + "}";
      if (command.keys.stream().noneMatch(config::has)
          || config.values().values().stream().anyMatch(value -> value.contains(placeholder))) {
        throw new ConfigException(
            command.name
                + " is a shell command, and Castellan does not run commands from variables. Remove"
                + " it and set "
                + command.replacement
                + " to the result, in the container's command if it must be computed");
      }
      variables.warn(command.name + ": ignored, because another variable sets the value");
    }
  }
}
