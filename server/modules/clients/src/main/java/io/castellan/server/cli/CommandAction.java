package io.castellan.server.cli;

import io.castellan.server.config.ConfigException;
import java.io.IOException;

/** A command with picocli's annotations, whose fields hold its arguments. */
public interface CommandAction {
  /**
   * Returns the exit code.
   *
   * @throws ConfigException for invalid arguments, which exit with 2. Other failures exit with 1.
   */
  int run(Invocation call) throws IOException, InterruptedException;
}
