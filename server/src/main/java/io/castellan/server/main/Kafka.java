package io.castellan.server.main;

import io.castellan.server.Castellan;
import java.util.ArrayList;
import java.util.List;

/**
 * The main class of {@code kafka-server-start.sh}, which runs only a broker. The arguments look
 * like Apache Kafka's in the process table: {@code kafka.Kafka server.properties [--override
 * key=value]…}.
 */
public final class Kafka {
  private Kafka() {}

  /**
   * Runs the broker. The first argument is ignored; it only puts Apache Kafka's main class name
   * into the {@code ps} output.
   */
  public static void main(String[] arguments) {
    List<String> args = new ArrayList<>(List.of("run"));
    if (arguments.length > 1) {
      args.add("--server-properties");
      args.addAll(List.of(arguments).subList(1, arguments.length));
    }
    Castellan.main(args.toArray(new String[0]));
  }
}
