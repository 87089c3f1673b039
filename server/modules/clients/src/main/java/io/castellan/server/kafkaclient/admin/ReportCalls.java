package io.castellan.server.kafkaclient.admin;

import io.castellan.server.health.PeerReports;
import io.castellan.server.kafkaclient.BrokerException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.net.PortProbe;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Asks a node what it finds of its links and disks. The reports are the values of config keys that
 * no listing includes, so a server that lacks them sees an ordinary DescribeConfigs, and returns
 * none. A response takes up to 3 s, and holds up its connection.
 */
public final class ReportCalls {
  /** The report of the broker or controller whose listener gets the request. */
  public static final String NODE_KEY = "castellan.node.report";

  /** The reports of the KRaft voters, which a broker fetches because clients cannot. */
  public static final String VOTERS_KEY = "castellan.voter.reports";

  /** A broker's version of Castellan, since 0.6. It must be the only key of its request. */
  public static final String VERSION_KEY = "castellan.version";

  /** A broker's connections by client software, since 0.2. It must be the only key too. */
  public static final String CLIENTS_KEY = "castellan.connected.clients";

  /** A node that tests a silent link responds only after {@link PortProbe#TIMEOUT_MS}. */
  public static final int TIMEOUT_MS = PortProbe.TIMEOUT_MS + 1_000;

  /** A broker's own report, and those of the voters. */
  public record Reports(PeerReports node, PeerReports voters) {}

  private ReportCalls() {}

  /** Asks a node for its own report, and closes the client. Fails if the node does not respond. */
  public static CompletableFuture<PeerReports> askOnce(KafkaSender client, int id) {
    return client
        .send(broker(id, false).map(Reports::node))
        .orTimeout(TIMEOUT_MS, TimeUnit.MILLISECONDS)
        .whenComplete((report, failure) -> client.close())
        .exceptionallyCompose(failure ->
            failure.getCause() instanceof BrokerException cause
                    && cause.kind() == BrokerException.Kind.UNSUPPORTED_VERSION
                ? CompletableFuture.completedFuture(PeerReports.NONE)
                : CompletableFuture.failedFuture(failure));
  }

  public static KafkaCall<?, Reports> broker(int id, boolean withVoters) {
    return ConfigCalls.describe(
            ConfigTarget.broker(id), withVoters ? List.of(NODE_KEY, VOTERS_KEY) : List.of(NODE_KEY))
        .map(config ->
            new Reports(
                PeerReports.parse(config.value(NODE_KEY).orElse("")),
                PeerReports.parse(config.value(VOTERS_KEY).orElse(""))));
  }
}
