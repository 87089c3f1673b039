package io.castellan.server.amqp.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.amqp.config.NodeEnvironment;
import io.castellan.server.json.JsonMappers;
import java.io.BufferedReader;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What a command works with.
 *
 * @param node the name of the node that {@code client} reaches
 */
record CliContext(
    CliArguments args,
    NodeEnvironment environment,
    String node,
    NodeClient client,
    InputStream in,
    PrintStream out,
    PrintStream err) {
  private static final int POLL_MS = 100;

  String formatter() {
    return args.option("formatter", "");
  }

  boolean isJson() {
    return formatter().equals("json");
  }

  /** Prints what the command is about to do, unless a program is to read the output. */
  @SuppressWarnings("AnnotateFormatMethod") // The annotation is not on the class path.
  void banner(String format, Object... values) {
    if (!args.has("quiet") && !args.has("silent") && !isJson() && !formatter().equals("csv")) {
      out.println(format.formatted(values));
      out.flush();
    }
  }

  /** Prints the outcome of a command that has no other result. */
  @SuppressWarnings("AnnotateFormatMethod") // The annotation is not on the class path.
  void message(String format, Object... values) {
    String text = format.formatted(values);
    result(text, JsonMappers.object().put("result", "ok").put("node", node).put("message", text));
  }

  /** Prints a single value. */
  void value(String text) {
    result(text, JsonMappers.object().put("node", node).put("result", "ok").put("value", text));
  }

  void result(String text, JsonNode json) {
    out.println(isJson() ? CliJson.write(json) : text);
  }

  /** Returns an argument, or else a line of standard input. */
  String password(int index) {
    if (index < args.size()) {
      return args.get(index);
    }
    String line;
    try {
      line = readSecretLine();
    } catch (IOException e) {
      line = null;
    }
    if (line == null || line.isBlank()) {
      throw CliFailure.badArgument("Password is not provided via argument or stdin");
    }
    return line.strip();
  }

  @SuppressWarnings("SystemConsoleNull") // Since Java 25, it is null again without a terminal.
  private @Nullable String readSecretLine() throws IOException {
    Console terminal = System.console();
    if (terminal == null || !terminal.isTerminal()) {
      return new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8)).readLine();
    }
    char[] typed = terminal.readPassword("Password: ");
    return typed == null ? null : new String(typed);
  }

  /** Returns {@code --timeout} in milliseconds. */
  long timeoutMs(int defaultSeconds) {
    return TimeUnit.SECONDS.toMillis(args.number("timeout", defaultSeconds));
  }

  /** Returns whether the condition came true in time. A limit below 1 means none. */
  static boolean await(long timeoutMs, BooleanSupplier condition) {
    long start = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (timeoutMs > 0 && TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start) > timeoutMs) {
        return false;
      }
      pause(POLL_MS);
    }
    return true;
  }

  static void pause(int ms) {
    try {
      TimeUnit.MILLISECONDS.sleep(ms);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CliFailure.error(CliFailure.TEMPORARY, "Interrupted");
    }
  }

  /** Returns the vhost of {@code -p}, which must exist. */
  String existingVhost() {
    vhost(args.vhost());
    return args.vhost();
  }

  JsonNode vhost(String name) {
    JsonNode vhost = client.find(NodeClient.api("vhosts", name));
    if (vhost == null) {
      throw CliFailure.noVhost(name);
    }
    return vhost;
  }

  /** Returns a user, or fails with the given exit code. */
  JsonNode user(String name, int exitCode) {
    JsonNode user = client.find(NodeClient.api("users", name));
    if (user == null) {
      throw CliFailure.noUser(exitCode, name);
    }
    return user;
  }
}
