package io.castellan.server.command;

import io.castellan.server.cli.Terminal;
import io.castellan.server.ops.ApiJson;
import picocli.CommandLine.Option;

/** Chooses between text for people and JSON for scripts. */
public final class OutputOptions {
  @Option(names = "--json", description = "Print JSON")
  boolean json;

  public boolean isJson() {
    return json;
  }

  /**
   * Prints a result as one line of JSON if the user has asked for that, and otherwise runs {@code
   * text}.
   */
  public void print(Terminal terminal, Object result, Runnable text) {
    if (json) {
      terminal.print(ApiJson.write(result)); // The terminal's escapes are also JSON's.
    } else {
      text.run();
    }
  }
}
