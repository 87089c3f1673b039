package io.castellan.server.command;

import io.castellan.server.failure.OperationException;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Option;

/** The options that choose brokers. */
final class BrokerArguments {
  @Option(names = "--broker", paramLabel = "ID", split = ",", description = "These brokers")
  Set<Integer> ids = new LinkedHashSet<>();

  @Option(names = "--all-brokers", description = "All brokers")
  boolean all;

  /** Makes the user say which brokers a change is for. */
  void requireChoice() {
    AdminOptions.require(all == ids.isEmpty(), "Give either --broker ID or --all-brokers");
  }

  /** Returns the chosen brokers, which must be running, or without a choice all that are. */
  List<Integer> running(AdminSession session) {
    AdminOptions.require(!all || ids.isEmpty(), "Give either --broker ID or --all-brokers");
    List<Integer> live = session.kafka().cluster().liveBrokers();
    for (int id : ids) {
      if (!live.contains(id)) {
        throw OperationException.notFound(
            "Broker %d is not running on %s. The running brokers are %s."
                .formatted(id, session.cluster(), NumberAndTimeFormatter.list(live)));
      }
    }
    return ids.isEmpty() ? live : List.copyOf(ids);
  }
}
