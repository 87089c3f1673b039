package io.castellan.server.kafka.zk.channel;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.ControllerEventSideEffects;
import io.castellan.server.kafka.controller.core.ControllerEventSideEffects.StopReplica;
import io.castellan.server.kafka.controller.core.ControllerToBrokerQueue;
import io.castellan.server.kafka.controller.core.ControllerToBrokerQueues;
import io.castellan.server.kafka.controller.core.EarlyFailover;
import io.castellan.server.kafka.controller.core.LeaderAndIsrUpdate;
import io.castellan.server.kafka.interbroker.ControllerRpcVersions;
import io.castellan.server.kafka.interbroker.InterBrokerClientFactory;
import io.castellan.server.kafka.interbroker.PeerNetwork;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafkaclient.BrokerClientConfig;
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
public final class ControllerChannelManager {
  private static final Logger log = LoggerFactory.getLogger(ControllerChannelManager.class);

  /** Receives the brokers' responses on the controller lane. */
  public interface ResponseListener {
    /**
     * Handles a LeaderAndIsr response.
     *
     * @param errors the error codes by partition; a missing partition succeeded
     */
    void onLeaderAndIsrResponse(
        int brokerId, List<LeaderAndIsrUpdate> updates, Map<TopicPartition, ErrorCode> errors);

    /**
     * Handles a StopReplica response.
     *
     * @param errors the error codes by partition; a missing partition succeeded
     */
    void onStopReplicaResponse(
        int brokerId, List<StopReplica> stops, Map<TopicPartition, ErrorCode> errors);

    /**
     * Reports that a broker's process is down although its session has not expired, or that it is
     * reachable again.
     *
     * @param down true if the broker is down
     */
    void onLivenessChanged(int brokerId, boolean down);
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
  public record Config(
      int controllerId,
      int controllerEpoch,
      ControllerRpcVersions versions,
      String interBrokerListener,
      String controlListener,
      BrokerClientConfig clientConfig) {

    @Nullable BrokerEndpoint endpoint(BrokerImage broker) {
      return broker.endpoint(controlListener, interBrokerListener);
    }
  }

  /**
   * How long a newly registered broker may refuse connections. Recent Apache Kafka brokers register
   * some time before they accept connections.
   */
  private static final int STARTUP_GRACE_MS = 5_000;

  private final Config config;
  private final InterBrokerClientFactory clientFactory;
  private final ResponseListener listener;
  private final EarlyFailover failover;
  private final Lane lane;
  private final ControllerRequestBuilder requestBuilder;
  private final ControllerToBrokerQueues queues;
  private final Map<Integer, BrokerChannel> channels = new TreeMap<>();
  private boolean started;

  /** Creates a manager without channels. */
  public ControllerChannelManager(
      Config config,
      InterBrokerClientFactory clientFactory,
      PeerNetwork peers,
      ResponseListener listener,
      Lane lane) {
    this.config = config;
    this.clientFactory = clientFactory;
    this.listener = listener;
    this.failover = peers.newFailover(broker -> listener.onLivenessChanged(broker.id(), true));
    this.lane = lane;
    this.queues = new ControllerToBrokerQueues(config.controllerId());
    this.requestBuilder =
        new ControllerRequestBuilder(
            config.controllerId(),
            config.controllerEpoch(),
            config.versions(),
            config.interBrokerListener());
  }

  /**
   * Queues the requests in the controller state machine's output for each broker, and starts
   * sending them.
   */
  public void send(ControllerEventSideEffects output) {
    queues.add(output);
    if (output.delta().brokers() != null) {
      failover.setPeers(queues.all().keySet().stream().map(queues.liveBrokers()::get).toList());
      channels.values().removeIf(this::closeIfStale);
      queues.all().forEach(this::ensureChannel);
      started = true;
    }
    channels.values().forEach(BrokerChannel::sendNext);
  }

  public List<ChannelStats> stats() {
    return channels.values().stream().map(BrokerChannel::stats).toList();
  }

  /** Closes all channels on resignation. The next controller sends whatever is still queued. */
  public void close() {
    channels.values().forEach(BrokerChannel::close);
    channels.clear();
    failover.setPeers(List.of());
  }

  private boolean closeIfStale(BrokerChannel channel) {
    boolean stale = !channel.usesQueue(queues.all().get(channel.broker().id()));
    if (stale) {
      channel.close();
    }
    return stale;
  }

  private void ensureChannel(int id, ControllerToBrokerQueue queue) {
    BrokerImage broker = Objects.requireNonNull(queues.liveBrokers().get(id));
    BrokerEndpoint endpoint = config.endpoint(broker);
    if (endpoint == null) {
      log.error(
          "Cannot send controller requests to broker {} because it has no listener named {}. Every"
              + " broker must have the listener in inter.broker.listener.name",
          id,
          config.interBrokerListener());
      return;
    }
    BrokerChannel existing = channels.get(id);
    if (existing == null) {
      channels.put(
          id,
          new BrokerChannel(
              broker,
              queue,
              clientFactory.newClient(endpoint, config.clientConfig()),
              requestBuilder,
              queues::liveBrokers,
              listener,
              failover,
              lane,
              // Brokers that registered before this controller was elected are already listening,
              // so they get no startup grace period.
              started ? STARTUP_GRACE_MS : 0));
    } else if (!endpoint.equals(config.endpoint(existing.broker()))) {
      existing.onEndpointChanged(broker, clientFactory.newClient(endpoint, config.clientConfig()));
    }
  }
}
