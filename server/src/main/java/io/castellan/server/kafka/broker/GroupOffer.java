package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.ApiTable;
import io.castellan.server.kafka.cluster.BrokerImage;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.group.OffsetsTopic;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.KnownVersions;
import io.castellan.server.kafka.interbroker.PerBroker;
import io.castellan.server.kafka.share.state.ShareStateTopic;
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
 * Allows new consumer, share and streams groups only while every broker that could become their
 * coordinator can read their records.
 *
 * <p>These groups store their records in {@code __consumer_offsets} next to the offsets of classic
 * groups. Apache Kafka skips unknown record types from 3.4 on. An older broker that becomes leader
 * of such a partition stops loading at the first unknown record, and classic groups lose the
 * offsets after it. Each live broker is therefore sent an ApiVersions request once per broker
 * epoch, and its last response still counts while it is down. Until every live broker and every
 * replica of that topic has responded, members of new groups get a retriable error. Existing groups
 * continue, since their records are already in the log.
 *
 * <p>Share groups also require that the leaders of their data and state partitions support share
 * groups. Brokers that do not are logged once the cluster has share groups.
 *
 * <p>Brokers are probed on this object's lane.
 */
final class GroupOffer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(GroupOffer.class);

  /** The first inter-broker protocol version whose brokers skip unknown group records. */
  static final String SINCE = "3.4-IV0";

  /** The UpdateMetadata version introduced in Kafka 3.4. */
  private static final int SINCE_3_4 = 8;

  private static final int RETRY_MS = 1000;

  /**
   * A client cannot join a consumer, share or streams group unless the broker advertises its
   * heartbeat API.
   */
  private static final List<ApiKey> HEARTBEATS =
      List.of(
          ApiKey.CONSUMER_GROUP_HEARTBEAT,
          ApiKey.SHARE_GROUP_HEARTBEAT,
          ApiKey.STREAMS_GROUP_HEARTBEAT);

  private final Lane lane;
  private final IntSupplier self;
  private final Supplier<ClusterImage> cluster;
  private final PerBroker<BrokerLink> links;

  /** The broker epoch in which each other live broker was probed, by broker ID. */
  private final Map<Integer, Long> asked = new HashMap<>();

  /**
   * Whether each broker can read the new group records, according to its last response. Written on
   * the lane, read by any thread.
   */
  private final Map<Integer, Boolean> reads = new ConcurrentHashMap<>();

  /** Live brokers whose probe failed. */
  private final Set<Integer> silent = new HashSet<>();

  /** Live brokers that do not support share groups. */
  private final Set<Integer> withoutShares = new TreeSet<>();

  /** The brokers without share group support that were last logged. */
  private Set<Integer> namedWithoutShares = Set.of();

  private boolean begun;

  /** The brokers that were last logged as blocking new groups. */
  private Set<Integer> named = Set.of();

  /**
   * Creates a gate that probes no broker until it is started.
   *
   * @param self supplies this broker's ID
   * @param cluster supplies the current cluster image
   * @param links connections to the other brokers; closed with this object
   */
  GroupOffer(
      Lane lane, IntSupplier self, Supplier<ClusterImage> cluster, PerBroker<BrokerLink> links) {
    this.lane = lane;
    this.self = self;
    this.cluster = cluster;
    this.links = links;
  }

  /**
   * Disables the consumer, share and streams protocols until the next restart. Called on the
   * startup thread.
   */
  void withhold(ApiTable all, String why) {
    log.info("The consumer, share and streams group protocols are disabled: {}", why);
    HEARTBEATS.forEach(api -> all.withholdAbove(api, -1));
  }

  /** Starts probing the other brokers. Callable from any thread. */
  void begin() {
    lane.execute(
        () -> {
          begun = true;
          follow();
        });
  }

  /**
   * Re-evaluates the gate after a change to the live brokers or to the replicas of the group
   * topics. Callable from any thread.
   */
  void onImage() {
    lane.execute(this::follow);
  }

  /**
   * Returns the error for the first member of a new group: NONE if the group is allowed,
   * UNSUPPORTED_VERSION if a broker is too old, or a retriable error while a broker's version is
   * unknown. Callable from any thread.
   */
  ErrorCode admission() {
    ErrorCode told = ErrorCode.NONE;
    for (int broker : readers(cluster.get())) {
      Boolean can = reads.get(broker);
      if (can == null) {
        told = ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
      } else if (!can) {
        return ErrorCode.UNSUPPORTED_VERSION;
      }
    }
    return told;
  }

  /**
   * Returns the other brokers that could become leader of a {@code __consumer_offsets} partition.
   */
  private Set<Integer> readers(ClusterImage image) {
    Set<Integer> readers = new TreeSet<>(image.brokers().keySet());
    TopicImage offsets = image.topic(OffsetsTopic.NAME);
    if (offsets != null) {
      offsets.partitions().forEach(partition -> readers.addAll(partition.replicas()));
    }
    readers.remove(self.getAsInt());
    return readers;
  }

  private void follow() {
    if (!begun) {
      return;
    }
    ClusterImage image = cluster.get();
    asked.keySet().retainAll(image.brokers().keySet());
    withoutShares.retainAll(image.brokers().keySet());
    links.retain(image.brokers().keySet());
    for (BrokerImage broker : image.brokers().values()) {
      Long before = asked.get(broker.id());
      if (broker.id() != self.getAsInt() && (before == null || before != broker.epoch())) {
        asked.put(broker.id(), broker.epoch());
        reads.remove(broker.id());
        withoutShares.remove(broker.id());
        silent.remove(broker.id());
        ask(broker);
      }
    }
    tell(image);
    tellOfShares(image);
  }

  private void ask(BrokerImage broker) {
    if (!isAsked(broker)) {
      return;
    }
    BrokerLink link = links.to(broker);
    if (link == null) {
      askLater(broker);
      return;
    }
    KnownVersions.ask(
        link,
        known -> lane.execute(() -> onKnown(broker, known)),
        reason -> lane.execute(() -> askLater(broker)));
  }

  private void askLater(BrokerImage broker) {
    if (isAsked(broker) && silent.add(broker.id())) {
      tell(cluster.get());
    }
    var unused = lane.schedule(RETRY_MS, () -> ask(broker));
  }

  private boolean isAsked(BrokerImage broker) {
    Long life = asked.get(broker.id());
    return life != null && life == broker.epoch();
  }

  private void onKnown(BrokerImage broker, KnownVersions known) {
    if (isAsked(broker)) {
      reads.put(broker.id(), known.atMost(ApiKey.UPDATE_METADATA, SINCE_3_4) >= SINCE_3_4);
      if (!known.newest().containsKey(ApiKey.SHARE_FETCH)) {
        withoutShares.add(broker.id());
      }
      tell(cluster.get());
      tellOfShares(cluster.get());
    }
  }

  /** Logs the brokers that block new groups, except those whose probe is still in flight. */
  private void tell(ClusterImage image) {
    Set<Integer> inTheWay = readers(image);
    inTheWay.removeIf(id -> reads.getOrDefault(id, asked.containsKey(id) && !silent.contains(id)));
    if (inTheWay.equals(named)) {
      return;
    }
    named = inTheWay;
    if (inTheWay.isEmpty()) {
      log.info("New consumer, share and streams groups are now allowed");
    } else {
      log.warn(
          "New consumer, share and streams groups are blocked because brokers older than Kafka 3.4"
              + " lose committed offsets when they load such groups' records. These brokers are"
              + " live or host replicas of {}, and are older or of unknown version; upgrade or"
              + " start them brokers={}",
          OffsetsTopic.NAME,
          inTheWay);
    }
  }

  /**
   * Logs the brokers without share group support once the share state topic exists, which is
   * created for the first share group.
   */
  private void tellOfShares(ClusterImage image) {
    if (image.topic(ShareStateTopic.NAME) != null
        && !namedWithoutShares.containsAll(withoutShares)) {
      namedWithoutShares = new TreeSet<>(withoutShares);
      log.warn(
          "Share groups cannot consume a partition while it, or its state partition in {}, is led"
              + " by a broker without share group support. Replace these brokers or move leadership"
              + " off them brokers={}",
          ShareStateTopic.NAME,
          namedWithoutShares);
    }
  }

  @Override
  public void close() {
    links.close();
  }
}
