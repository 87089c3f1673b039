package io.castellan.server.console.brokers;

import io.castellan.server.console.web.UserSession;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The details of one broker and its log directories.
 *
 * @param warnings messages about data that could not be fetched
 */
public record BrokerDetails(BrokerList.BrokerSummary broker, List<String> warnings) {

  static BrokerDetails fetch(UserSession session, BrokerRoutes.BrokerId input) {
    ClusterReplicaAssignment cluster = ClusterReplicaAssignment.fetch(session.kafka());
    cluster.requireKnown(input.id());
    Set<String> warnings = new LinkedHashSet<>();
    BrokerList.BrokerSummary broker =
        BrokerList.summarize(session.kafka(), cluster, Set.of(input.id()), warnings).get(0);
    return new BrokerDetails(broker, List.copyOf(warnings));
  }
}
