package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.InterBrokerVersion;
import io.castellan.server.config.Settings;
import io.castellan.server.kafka.ApiTable;
import io.castellan.server.kafka.admin.InternalTopics;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.controller.ClusterMember;
import io.castellan.server.kafka.group.OffsetsTopic;
import io.castellan.server.kafka.handler.ClientAppends;
import io.castellan.server.kafka.handler.ProduceHandler;
import io.castellan.server.kafka.handler.Traffic;
import io.castellan.server.kafka.handler.WriteTxnMarkersHandler;
import io.castellan.server.kafka.interbroker.LinkSettings;
import io.castellan.server.kafka.interbroker.PerBroker;
import io.castellan.server.kafka.jmx.CoordinatorView;
import io.castellan.server.kafka.metrics.GroupReport;
import io.castellan.server.kafka.partition.PartitionHost;
import io.castellan.server.kafka.partition.PartitionTable;
import io.castellan.server.kafka.shard.ShardCheckpoints;
import io.castellan.server.kafka.shard.ShardLeadership;
import io.castellan.server.kafka.shard.ShardLog;
import io.castellan.server.kafka.share.state.ShareStateTopic;
import io.castellan.server.kafka.txn.ProducerIds;
import io.castellan.server.kafka.txn.TxnMembership;
import io.castellan.server.kafka.txn.TxnTopic;
import io.castellan.server.kafka.txnlink.CoordinatorQuestions;
import io.castellan.server.kafka.txnlink.MarkerAppender;
import io.castellan.server.kafka.txnlink.QuestionTimes;
import io.castellan.server.kafka.txnlink.RemoteMarkers;
import io.castellan.server.kafka.txnlink.RemoteQuestions;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.net.Transport;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates and wires the broker's group, transaction and share coordinators. */
final class Coordinators implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Coordinators.class);

  /** The last Produce version that identifies topics by name (KIP-516). */
  private static final int LAST_PRODUCE_BY_NAME = 12;

  /** How long transaction records wait for replication: the default of request.timeout.ms. */
  private static final int TXN_TIMEOUT_MS = 30_000;

  private static final int CONNECT_TIMEOUT_MS = 10_000;
  private static final int MAX_ANSWER_BYTES = 16 * 1024 * 1024;

  /** File for the group coordinator's checkpoints. It holds derived state and can be deleted. */
  private static final String GROUPS_FILE = ".castellan_coordinators";

  /**
   * File for the transaction coordinator's checkpoints. It holds derived state and can be deleted.
   */
  private static final String TRANSACTIONS_FILE = ".castellan_transactions";

  private final ClusterMember member;
  private final PartitionTable partitions;
  private final Lane upkeep;
  private final ShardCheckpoints groupCheckpoints;
  private final ShardCheckpoints txnCheckpoints;
  private final MarkerAppender markers;
  private final PerBroker<RemoteMarkers> markerPeers;
  private final PerBroker<RemoteQuestions> questionPeers;
  private final QuestionTimes questionTimes = new QuestionTimes();
  private final Groups groups;
  private final GroupSurvey survey;
  private final InternalTopics internalTopics;
  private final Transactions transactions;
  private final Shares shares;
  private final GroupOffer offer;

  /**
   * Creates the coordinators.
   *
   * @param settings supplies the current broker config
   * @param lanes the lanes that run the shards; must be closed after this object
   * @param loader loads coordinator partitions while clients wait; must be closed after this object
   * @param upkeep writes checkpoints and prunes logs; must be closed after this object
   * @param shareLanes the lanes for share partitions, not yet started; closed with this object
   * @param directory the directory for the checkpoint files
   */
  Coordinators(
      BrokerConfig config,
      Supplier<Settings> settings,
      LaneGroup lanes,
      Executor loader,
      Lane upkeep,
      LaneGroup shareLanes,
      Path directory,
      ClusterMember member,
      PartitionTable partitions,
      Transport transport,
      Codecs codecs,
      Clock clock) {
    this.member = member;
    this.partitions = partitions;
    this.upkeep = upkeep;
    ShardLog groupsLog = Groups.log(config, partitions);
    ShardLog txnLog = Transactions.log(config, partitions, TXN_TIMEOUT_MS);
    this.groupCheckpoints =
        new ShardCheckpoints(OffsetsTopic.NAME, directory.resolve(GROUPS_FILE), groupsLog, upkeep);
    this.txnCheckpoints =
        new ShardCheckpoints(TxnTopic.NAME, directory.resolve(TRANSACTIONS_FILE), txnLog, upkeep);
    ShareGroupRules rules = new ShareGroupRules(settings, member::image);
    this.shares =
        new Shares(
            config,
            lanes,
            loader,
            upkeep,
            rules,
            shareLanes,
            member,
            partitions,
            transport,
            codecs);
    String listener = config.listeners().interBroker();
    LinkSettings brief =
        new LinkSettings("groups", CONNECT_TIMEOUT_MS, CONNECT_TIMEOUT_MS, MAX_ANSWER_BYTES);
    this.offer =
        new GroupOffer(
            lanes.of(0),
            member::brokerId,
            member::image,
            new PerBroker<>(transport, codecs, brief, listener, (peer, loop) -> peer));
    this.groups =
        new Groups(
            config,
            settings,
            lanes,
            loader,
            groupsLog,
            groupCheckpoints,
            member::image,
            shares.store(),
            rules::members,
            offer::admission,
            clock);
    this.survey =
        new GroupSurvey(
            groups, shares.store(), partitions, member::image, transport, codecs, listener);
    this.internalTopics = new InternalTopics(member, config, clock);
    this.markers = new MarkerAppender(clock, TXN_TIMEOUT_MS, groups::onMarker);
    LinkSettings link =
        new LinkSettings("transactions", CONNECT_TIMEOUT_MS, 2 * TXN_TIMEOUT_MS, MAX_ANSWER_BYTES);
    this.markerPeers = new PerBroker<>(transport, codecs, link, listener, RemoteMarkers::new);
    this.questionPeers = new PerBroker<>(transport, codecs, link, listener, RemoteQuestions::new);
    this.transactions =
        new Transactions(
            config,
            lanes,
            loader,
            txnLog,
            txnCheckpoints,
            member::image,
            partitions,
            markers,
            markerPeers);
  }

  /**
   * Registers the handlers for groups, producers and requests from other brokers' coordinators.
   *
   * @param verifies whether transactional batches are verified against their transaction before
   *     they are appended
   */
  void serve(ApiTable table, ProducerIds ids, BooleanSupplier verifies, Traffic traffic) {
    ImageLookup cluster = new ImageLookup(member::image);
    TxnMembership membership =
        new CoordinatorQuestions(
            transactions.shards(), member::image, member::brokerId, questionPeers, questionTimes);
    // Producers from 4.1 on assume that topics have IDs if the broker supports Produce versions
    // that use topic IDs, and send the zero ID for a topic without one. Topics lack IDs in an old
    // cluster, or when a broker older than 2.8 has joined and omits them from its metadata.
    table.serve(
        new ProduceHandler(
            partitions,
            cluster,
            new ClientAppends(membership, verifies),
            traffic,
            () -> withholdTopicIds(table)),
        ApiKey.PRODUCE.minVersion(),
        member.givesTopicIds() ? ApiKey.PRODUCE.maxVersion() : LAST_PRODUCE_BY_NAME);
    groups.serve(table, member.offsets(), internalTopics, membership, verifies);
    transactions.serve(table, ids);
    shares.serve(table, groups.shards(), traffic);
    table.serve(new WriteTxnMarkersHandler(partitions, cluster, markers));
    offerGroups(table);
  }

  private void offerGroups(ApiTable table) {
    String protocol = member.settings().config().controller().interBrokerVersion();
    if (!member.givesTopicIds()) {
      offer.withhold(table, "topics have no IDs, as in clusters older than Kafka 2.8");
    } else if (!InterBrokerVersion.of(protocol).isAtLeast(GroupOffer.SINCE)) {
      offer.withhold(
          table,
          "inter.broker.protocol.version is "
              + protocol
              + "; set it to 3.4 or later, or remove it");
    } else {
      offer.begin();
    }
  }

  private static void withholdTopicIds(ApiTable table) {
    if (table.withholdAbove(ApiKey.PRODUCE, LAST_PRODUCE_BY_NAME)) {
      log.warn(
          "A producer sent a Produce request without a topic ID, because brokers older than Kafka"
              + " 2.8 provide none. Limiting Produce to version {} from now on",
          LAST_PRODUCE_BY_NAME);
    }
  }

  /** Returns the source of consumer group state and lag reports. */
  GroupReport.Source groupReports() {
    return survey;
  }

  /** Returns the coordinator metrics that are exposed over JMX. */
  CoordinatorView view() {
    return new CoordinatorView(
        survey,
        groups.counts(),
        groups.runtime()::loadTimes,
        transactions.runtime()::loadTimes,
        questionTimes::micros,
        questionTimes::failures);
  }

  /** Returns the number of unreadable records that the coordinators have skipped since startup. */
  long unreadableRecords() {
    return groups.runtime().unreadableCount()
        + transactions.runtime().unreadableCount()
        + shares.runtime().unreadableCount();
  }

  /** Applies a cluster metadata change to the coordinators. */
  void onImage(ClusterImage before, ClusterImage after) {
    groups.onImage(before, after);
    if (!before.brokers().keySet().equals(after.brokers().keySet())) {
      markerPeers.retain(after.brokers().keySet());
      questionPeers.retain(after.brokers().keySet());
      survey.retain(after.brokers().keySet());
      shares.retain(after.brokers().keySet());
    }
    if (!before.brokers().equals(after.brokers())
        || !Objects.equals(before.topic(OffsetsTopic.NAME), after.topic(OffsetsTopic.NAME))
        || !Objects.equals(before.topic(ShareStateTopic.NAME), after.topic(ShareStateTopic.NAME))) {
      offer.onImage();
    }
  }

  /**
   * Wraps the partition host so that coordinators load and unload shards when leadership of their
   * partitions changes.
   */
  PartitionHost following(PartitionHost host, int brokerId) {
    return new ShardLeadership(
        host,
        brokerId,
        Map.of(
            OffsetsTopic.NAME,
            groups.runtime(),
            TxnTopic.NAME,
            transactions.runtime(),
            ShareStateTopic.NAME,
            shares.runtime()));
  }

  /**
   * Aborts running checkpoint reads. The maintenance lane closes the checkpoint files as its last
   * task.
   */
  @Override
  public void close() {
    shares.close();
    survey.close();
    offer.close();
    markerPeers.close();
    questionPeers.close();
    groupCheckpoints.stop();
    txnCheckpoints.stop();
    upkeep.execute(groupCheckpoints::close);
    upkeep.execute(txnCheckpoints::close);
  }
}
