package io.castellan.server;

import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.service.NodeHealth;
import io.castellan.server.startup.ServerCommandLineOptions;
import io.castellan.server.startup.ServerConfig;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Starts the server of the class data archive's training run as {@code castellan run} does, so that
 * the archive holds every class and lambda of a real startup. Not part of the public API.
 */
public final class ClassArchiveServerLauncher {
  private ClassArchiveServerLauncher() {}

  /** Starts a node with the options of {@code castellan run}, and returns when it is ready. */
  public static Node start(List<String> options) throws Exception {
    return Objects.requireNonNull(Castellan.start(ServerCommandLineOptions.parse(options)));
  }

  /** Starts a node as {@code rabbitmq-server} does, but without its shutdown hook, which halts. */
  public static Node startAmqp(Map<String, String> variables) throws Exception {
    return Node.startHaltingOnFailure(
        new ServerConfig(null, null, null, List.of()).withAmqp(AmqpConfig.load(variables)),
        new NodeHealth());
  }
}
