package io.castellan.server.kafka.peers;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.BrokerImage;
import io.castellan.server.kafka.cluster.ControllerOutput;
import io.castellan.server.kafka.cluster.ControllerOutput.StopReplica;
import io.castellan.server.kafka.cluster.Outbox;
import io.castellan.server.kafka.cluster.Outboxes;
import io.castellan.server.kafka.cluster.PartitionDecision;
import io.castellan.server.kafka.interbroker.BrokerLinks;
import io.castellan.server.kafka.interbroker.ControlVersions;
import io.castellan.server.kafka.interbroker.LinkSettings;
import io.castellan.server.kafka.znodes.BrokerEndpoint;
import io.castellan.server.lane.Lane;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the controller's LeaderAndIsr, UpdateMetadata and StopReplica requests to all other live
 * brokers. An instance lives from election to resignation. Owned by the controller lane.
 */
public final class Peers {
  private static final Logger log = LoggerFactory.getLogger(Peers.class);

  /** Receives the brokers' responses on the controller lane. */
  public interface Outcomes {
    /**
     * Handles a LeaderAndIsr response.
     *
     * @param errors the error codes by partition; a missing partition succeeded
     */
    void onRoles(
        int brokerId, List<PartitionDecision> decisions, Map<TopicPartition, ErrorCode> errors);

    /**
     * Handles a StopReplica response.
     *
     * @param errors the error codes by partition; a missing partition succeeded
     */
    void onStopped(int brokerId, List<StopReplica> stops, Map<TopicPartition, ErrorCode> errors);

    /**
     * Reports that a broker's process is down although its session has not expired, or that it is
     * reachable again.
     *
     * @param gone true if the broker is down
     */
    void onPulse(int brokerId, boolean gone);
  }

  /**
   * The config of the controller's channels.
   *
   * @param controllerId this broker, which gets no channel
   * @param controllerEpoch fences earlier controllers
   * @param interBrokerListener the listener through which followers reach leaders
   * @param controlListener the listener through which the controller reaches brokers; for a broker
   *     without it, the inter-broker listener is used
   */
  public record Settings(
      int controllerId,
      int controllerEpoch,
      ControlVersions versions,
      String interBrokerListener,
      String controlListener,
      LinkSettings link) {

    @Nullable BrokerEndpoint endpoint(BrokerImage broker) {
      return broker.endpoint(controlListener, interBrokerListener);
    }
  }

  /** Recent Apache Kafka brokers register some time before they accept connections. */
  private static final int TIME_TO_LISTEN_MS = 5_000;

  private final Settings settings;
  private final BrokerLinks links;
  private final Outcomes outcomes;
  private final Lane lane;
  private final ControlRequests requests;
  private final Outboxes outboxes;
  private final Map<Integer, Peer> peers = new TreeMap<>();
  private boolean begun;

  /** Creates a manager without channels. */
  public Peers(Settings settings, BrokerLinks links, Outcomes outcomes, Lane lane) {
    this.settings = settings;
    this.links = links;
    this.outcomes = outcomes;
    this.lane = lane;
    this.outboxes = new Outboxes(settings.controllerId());
    this.requests =
        new ControlRequests(
            settings.controllerId(),
            settings.controllerEpoch(),
            settings.versions(),
            settings.interBrokerListener());
  }

  /** Queues and sends each broker's part of a controller output. */
  public void tell(ControllerOutput output) {
    outboxes.add(output);
    if (output.delta().brokers() != null) {
      peers.values().removeIf(this::closedIfGone);
      outboxes.all().forEach(this::reach);
      begun = true;
    }
    peers.values().forEach(Peer::speak);
  }

  /** Closes all channels on resignation. The next controller sends whatever is still queued. */
  public void close() {
    peers.values().forEach(Peer::close);
    peers.clear();
  }

  private boolean closedIfGone(Peer peer) {
    boolean gone = !peer.hasOutbox(outboxes.all().get(peer.broker().id()));
    if (gone) {
      peer.close();
    }
    return gone;
  }

  private void reach(int id, Outbox outbox) {
    BrokerImage broker = Objects.requireNonNull(outboxes.live().get(id));
    BrokerEndpoint endpoint = settings.endpoint(broker);
    if (endpoint == null) {
      log.error(
          "Cannot send controller requests to broker {} because it has no listener named {}. Every"
              + " broker must have the listener in inter.broker.listener.name",
          id,
          settings.interBrokerListener());
      return;
    }
    Peer known = peers.get(id);
    if (known == null) {
      peers.put(
          id,
          new Peer(
              broker,
              outbox,
              links.to(endpoint, settings.link()),
              requests,
              outboxes::live,
              outcomes,
              lane,
              // Brokers registered before this controller are already listening.
              begun ? TIME_TO_LISTEN_MS : 0));
    } else if (!endpoint.equals(settings.endpoint(known.broker()))) {
      known.onMoved(broker, links.to(endpoint, settings.link()));
    }
  }
}
