package io.castellan.server.tool.migrate;

import java.io.IOException;

/**
 * One change to a node. Running it again, also after an interruption, does no harm.
 *
 * @param description what it does, as an imperative sentence
 */
record MigrationStep(String description, Action action) {
  /** The work of a step. */
  interface Action {
    void run() throws IOException;
  }
}
