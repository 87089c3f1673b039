package io.castellan.server;

import io.castellan.server.startup.ServerCommandLineOptions;
import java.util.List;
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
}
