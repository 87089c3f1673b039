package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.ConsumerOffsetsTopic;
import io.castellan.server.kafka.interbroker.PerBrokerClientCache;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.share.coordinator.ShareGroupStateTopic;
import io.castellan.server.kafkaclient.BrokerApiVersions;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.lane.Lane;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Blocks the creation of consumer, share and streams groups while a broker older than Apache Kafka
 * 3.4 could become their coordinator.
 *
 * <p>These groups add new record types to {@code __consumer_offsets}. Brokers from 3.4 on skip
 * unknown record types. An older broker stops loading the partition at the first unknown record, so
 * classic groups would lose their later offset commits.
 *
 * <p>To learn its version, each live broker is sent one ApiVersions request per broker epoch. A
 * broker that is down is judged by its last response. Members of new groups get a retriable error
 * until every live broker and every replica of {@code __consumer_offsets} has responded. Existing
 * groups are not blocked, because their records are already in the log.
 *
 * <p>Share groups also need support from the leaders of their data and state partitions. Once the
 * cluster has share groups, brokers without that support are logged.
 *
 * <p>The ApiVersions requests are sent from this object's lane.
 */
final class GroupProtocolCheck implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(GroupProtocolCheck.class);

  /** The first inter-broker protocol version whose brokers skip unknown group records. */
  static final String MIN_INTER_BROKER_VERSION = "3.4-IV0";

  /** The UpdateMetadata version introduced in Kafka 3.4. */
  private static final int UPDATE_METADATA_VERSION_3_4 = 8;

  private static final int RETRY_MS = 1000;

  /**
   * The heartbeat APIs of consumer, share and streams groups. A client can join such a group only
   * if the broker advertises the matching API.
   */
  private static final List<ApiKey> HEARTBEAT_APIS =
      List.of(
          ApiKey.CONSUMER_GROUP_HEARTBEAT,
          ApiKey.SHARE_GROUP_HEARTBEAT,
          ApiKey.STREAMS_GROUP_HEARTBEAT);

  private final Lane lane;
  private final IntSupplier localBrokerId;
  private final Supplier<ClusterImage> cluster;
  private final PerBrokerClientCache<BrokerClient> clients;

  /**
   * For each other live broker, the broker epoch for which it was last sent an ApiVersions request.
   */
  private final Map<Integer, Long> probedEpochs = new HashMap<>();

  /**
   * Whether each broker can read the {@code __consumer_offsets} records of consumer, share and
   * streams groups, according to its last ApiVersions response. Written on the lane, read by any
   * thread.
   */
  private final Map<Integer, Boolean> compatible = new ConcurrentHashMap<>();

  /** The live brokers whose ApiVersions request failed. */
  private final Set<Integer> unreachable = new HashSet<>();

  /** Live brokers that do not support share groups. */
  private final Set<Integer> withoutShareSupport = new TreeSet<>();

  /** The brokers that were named in the last warning about missing share group support. */
  private Set<Integer> loggedWithoutShareSupport = Set.of();

  private boolean started;

  /**
   * The brokers named in the last log message about brokers that may be too old for consumer, share
   * and streams groups.
   */
  private Set<Integer> loggedBlockers = Set.of();

  /**
   * Creates the check of whether all brokers support consumer, share and streams groups. It
   * contacts no broker until it is started.
   *
   * @param localBrokerId supplies this broker's ID
   * @param cluster supplies the current cluster metadata
   * @param clients connections to the other brokers; closed with this object
   */
  GroupProtocolCheck(
      Lane lane,
      IntSupplier localBrokerId,
      Supplier<ClusterImage> cluster,
      PerBrokerClientCache<BrokerClient> clients) {
    this.lane = lane;
    this.localBrokerId = localBrokerId;
    this.cluster = cluster;
    this.clients = clients;
  }

  /**
   * Disables the consumer, share and streams protocols until the next restart. Called on the
   * startup thread.
   */
  void disable(KafkaApiHandlerRegistry registry, String reason) {
    log.info("The consumer, share and streams group protocols are disabled: {}", reason);
    for (ApiKey api : HEARTBEAT_APIS) {
      registry.serveWhile(api, () -> false);
      registry.advertiseWhile(api, () -> false);
    }
  }

  /**
   * Starts sending ApiVersions requests to the other brokers to learn their versions. Callable from
   * any thread.
   */
  void start() {
    lane.execute(() -> {
      started = true;
      probeNewBrokers();
    });
  }

  /**
   * Checks again whether all brokers support consumer, share and streams groups. Called when the
   * live brokers or the replicas of the group coordinators' internal topics change. Callable from
   * any thread.
   */
  void onImage() {
    lane.execute(this::probeNewBrokers);
  }

  /**
   * Checks whether all possible coordinators are new enough for a consumer, share or streams group
   * to be created. Callable from any thread.
   *
   * @return NONE if they are, UNSUPPORTED_VERSION if a broker is too old, or a retriable error
   *     while a broker's version is unknown
   */
  ErrorCode checkNewGroup() {
    ErrorCode error = ErrorCode.NONE;
    for (int broker :
        cluster.get().isKraft() ? Set.<Integer>of() : potentialCoordinators(cluster.get())) {
      Boolean isCompatible = compatible.get(broker);
      if (isCompatible == null) {
        error = ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
      } else if (!isCompatible) {
        return ErrorCode.UNSUPPORTED_VERSION;
      }
    }
    return error;
  }

  /**
   * Returns the other brokers that could become leader of a {@code __consumer_offsets} partition.
   */
  private Set<Integer> potentialCoordinators(ClusterImage image) {
    Set<Integer> brokerIds = new TreeSet<>(image.brokers().keySet());
    TopicImage offsets = image.topic(ConsumerOffsetsTopic.NAME);
    if (offsets != null) {
      offsets.partitions().forEach(partition -> brokerIds.addAll(partition.replicas()));
    }
    brokerIds.remove(localBrokerId.getAsInt());
    return brokerIds;
  }

  private void probeNewBrokers() {
    if (!started) {
      return;
    }
    ClusterImage image = cluster.get();
    probedEpochs.keySet().retainAll(image.brokers().keySet());
    withoutShareSupport.retainAll(image.brokers().keySet());
    clients.retain(image.brokers().keySet());
    for (BrokerImage broker : image.brokers().values()) {
      Long probedEpoch = probedEpochs.get(broker.id());
      if (broker.id() != localBrokerId.getAsInt()
          && (probedEpoch == null || probedEpoch != broker.epoch())) {
        probedEpochs.put(broker.id(), broker.epoch());
        compatible.remove(broker.id());
        withoutShareSupport.remove(broker.id());
        unreachable.remove(broker.id());
        probe(broker);
      }
    }
    logBlockingBrokers(image);
    logMissingShareSupport(image);
  }

  private void probe(BrokerImage broker) {
    if (!isCurrentEpoch(broker)) {
      return;
    }
    BrokerClient client = clients.forBroker(broker);
    if (client == null) {
      retryProbe(broker);
      return;
    }
    // Not the versions that the connection remembers: it may have outlived the broker's process.
    client.fetchVersions(
        versions -> lane.execute(() -> onApiVersions(broker, versions)),
        failure -> lane.execute(() -> retryProbe(broker)));
  }

  private void retryProbe(BrokerImage broker) {
    if (isCurrentEpoch(broker) && unreachable.add(broker.id())) {
      logBlockingBrokers(cluster.get());
    }
    var _ = lane.schedule(RETRY_MS, () -> probe(broker));
  }

  private boolean isCurrentEpoch(BrokerImage broker) {
    Long epoch = probedEpochs.get(broker.id());
    return epoch != null && epoch == broker.epoch();
  }

  private void onApiVersions(BrokerImage broker, BrokerApiVersions versions) {
    if (isCurrentEpoch(broker)) {
      compatible.put(
          broker.id(),
          versions.usableVersion(ApiKey.UPDATE_METADATA, UPDATE_METADATA_VERSION_3_4)
              >= UPDATE_METADATA_VERSION_3_4);
      if (!versions.supports(ApiKey.SHARE_FETCH)) {
        withoutShareSupport.add(broker.id());
      }
      logBlockingBrokers(cluster.get());
      logMissingShareSupport(cluster.get());
    }
  }

  /**
   * Logs the brokers that prevent the creation of consumer, share and streams groups because they
   * may be too old. Brokers whose ApiVersions probe is still in flight are not logged.
   */
  private void logBlockingBrokers(ClusterImage image) {
    Set<Integer> blockers = potentialCoordinators(image);
    blockers.removeIf(id ->
        compatible.getOrDefault(id, probedEpochs.containsKey(id) && !unreachable.contains(id)));
    if (blockers.equals(loggedBlockers)) {
      return;
    }
    loggedBlockers = blockers;
    if (blockers.isEmpty()) {
      log.info(
          "All brokers now run Kafka 3.4 or later, or Castellan, so new groups can use the consumer (KIP-848), share and streams protocols");
    } else {
      log.warn(
          "New groups cannot use the consumer (KIP-848), share or streams protocol, because the"
              + " listed brokers may be older than Kafka 3.4 and would lose committed offsets when"
              + " loading such groups from {}. Upgrade these brokers, or start them if they are"
              + " down. brokers={}",
          ConsumerOffsetsTopic.NAME,
          blockers);
    }
  }

  /**
   * Warns about brokers that do not support share groups. The warning is logged only after {@code
   * __share_group_state} has been created, that is, once share groups are in use.
   */
  private void logMissingShareSupport(ClusterImage image) {
    if (image.topic(ShareGroupStateTopic.NAME) != null
        && !loggedWithoutShareSupport.containsAll(withoutShareSupport)) {
      loggedWithoutShareSupport = new TreeSet<>(withoutShareSupport);
      log.warn(
          "Some brokers do not support share groups. Share consumers will stall while these brokers lead their partitions or partitions of {}. Replace these brokers or move leadership off them. brokers={}",
          ShareGroupStateTopic.NAME,
          loggedWithoutShareSupport);
    }
  }

  @Override
  public void close() {
    clients.close();
  }
}
