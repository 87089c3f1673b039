package io.castellan.server.amqp.importer;

import io.castellan.server.logging.LogMessageEscaper;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Prints the progress, and collects what is left behind for the end. */
final class ImportSummary {
  private final PrintStream out;
  private final List<String> left = new ArrayList<>();

  ImportSummary(PrintStream out) {
    this.out = out;
  }

  /** Prints a line. Names come from clients, so control characters are escaped. */
  @SuppressWarnings("AnnotateFormatMethod") // The annotation is not on the class path.
  void say(String format, @Nullable Object... values) {
    out.println(LogMessageEscaper.escape(format.formatted(values)));
    out.flush();
  }

  void leave(String what, String why) {
    left.add(what + ": " + why);
  }

  boolean isComplete() {
    return left.isEmpty();
  }

  void printLeft() {
    if (!left.isEmpty()) {
      say("Left behind:");
      left.forEach(line -> say("  %s", line));
    }
  }

  /** Names an object as RabbitMQ's errors do. */
  static String describe(String kind, String name, String vhost) {
    return kind + " '" + name + "'" + (vhost.isEmpty() ? "" : " in vhost '" + vhost + "'");
  }
}
