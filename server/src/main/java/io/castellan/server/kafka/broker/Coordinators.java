package io.castellan.server.kafka.broker;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.InterBrokerVersion;
import io.castellan.server.config.Settings;
import io.castellan.server.kafka.ApiTable;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.controller.ClusterMember;
import io.castellan.server.kafka.controller.MetadataCache;
import io.castellan.server.kafka.group.OffsetsTopic;
import io.castellan.server.kafka.interbroker.LinkSettings;
import io.castellan.server.kafka.interbroker.PerBroker;
import io.castellan.server.kafka.jmx.CoordinatorView;
import io.castellan.server.kafka.metrics.GroupReport;
import io.castellan.server.kafka.partition.PartitionHost;
import io.castellan.server.kafka.shard.ShardLeadership;
import io.castellan.server.kafka.share.state.ShareStateTopic;
import io.castellan.server.kafka.txn.ProducerIds;
import io.castellan.server.kafka.txn.TxnMembership;
import io.castellan.server.kafka.txn.TxnTopic;
import io.castellan.server.kafka.txnlink.CoordinatorQuestions;
import io.castellan.server.kafka.txnlink.MarkerAppender;
import io.castellan.server.kafka.txnlink.QuestionTimes;
import io.castellan.server.kafka.txnlink.RemoteMarkers;
import io.castellan.server.kafka.txnlink.RemoteQuestions;
import io.castellan.server.lane.Lane;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

/** Creates and wires the broker's group, transaction and share coordinators. */
final class Coordinators implements AutoCloseable {

  private static final int CONNECT_TIMEOUT_MS = 10_000;
  private static final int MAX_ANSWER_BYTES = 16 * 1024 * 1024;

  private final CoordinatorHost host;
  private final ProducerIds producerIds;
  private final TxnMembership txnMembership;
  private final MarkerAppender markers;
  private final PerBroker<RemoteMarkers> markerPeers;
  private final PerBroker<RemoteQuestions> questionPeers;
  private final QuestionTimes questionTimes = new QuestionTimes();
  private final Groups groups;
  private final GroupSurvey survey;
  private final Transactions transactions;
  private final Shares shares;
  private final GroupOffer offer;

  /** Creates the coordinators; {@code settings} returns the broker's current config. */
  Coordinators(
      BrokerConfig config,
      Supplier<Settings> settings,
      ClusterMember lifecycle,
      BrokerStorage storage,
      InterBrokerTransport interBroker,
      BrokerRuntime runtime) {
    MetadataCache metadataCache = lifecycle.metadataCache();
    this.host = new CoordinatorHost(runtime, metadataCache, storage);
    // A separate lane, so that new producers never wait for a disk.
    Lane producerIdLane = runtime.startLane("producer-ids");
    this.producerIds =
        new ProducerIds(producerIdLane::execute, lifecycle.controllerClient().producerIdBlocks());

    ShareGroupRules shareConfigs = new ShareGroupRules(settings, metadataCache::image);
    this.shares =
        new Shares(
            config,
            host,
            shareConfigs,
            runtime.createLanes("share", 2),
            lifecycle.zkStores(),
            interBroker);

    LinkSettings groupLink =
        new LinkSettings("groups", CONNECT_TIMEOUT_MS, CONNECT_TIMEOUT_MS, MAX_ANSWER_BYTES);
    this.offer =
        new GroupOffer(
            host.anyLane(),
            metadataCache::brokerId,
            metadataCache::image,
            interBroker.perBroker(groupLink));
    this.groups =
        new Groups(config, settings, host, shares.store(), shareConfigs::members, offer::admission);
    this.survey =
        new GroupSurvey(
            groups, shares.store(), storage.partitions(), metadataCache::image, interBroker);

    int writeTimeoutMs = Transactions.WRITE_TIMEOUT_MS;
    LinkSettings txnLink =
        new LinkSettings("transactions", CONNECT_TIMEOUT_MS, 2 * writeTimeoutMs, MAX_ANSWER_BYTES);
    this.markers = new MarkerAppender(runtime.clock(), writeTimeoutMs, groups::onMarker);
    this.markerPeers = interBroker.perBroker(txnLink, RemoteMarkers::new);
    this.questionPeers = interBroker.perBroker(txnLink, RemoteQuestions::new);
    this.transactions = new Transactions(config, host, markers, markerPeers);
    this.txnMembership =
        new CoordinatorQuestions(
            transactions.shards(),
            metadataCache::image,
            metadataCache::brokerId,
            questionPeers,
            questionTimes);
  }

  Groups groups() {
    return groups;
  }

  Transactions transactions() {
    return transactions;
  }

  Shares shares() {
    return shares;
  }

  ProducerIds producerIds() {
    return producerIds;
  }

  TxnMembership txnMembership() {
    return txnMembership;
  }

  MarkerAppender markers() {
    return markers;
  }

  /** Returns the number of partitions of an internal topic, or 0 while it does not exist. */
  int partitionCount(String topic) {
    return host.partitionCount(topic);
  }

  /** Enables consumer, share and streams groups, unless the cluster is too old for them. */
  void offerGroups(ApiTable table, String protocol, boolean hasTopicIds) {
    if (!hasTopicIds) {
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
  PartitionHost following(PartitionHost replicas, int brokerId) {
    return new ShardLeadership(
        replicas,
        brokerId,
        Map.of(
            OffsetsTopic.NAME,
            groups.runtime(),
            TxnTopic.NAME,
            transactions.runtime(),
            ShareStateTopic.NAME,
            shares.runtime()));
  }

  @Override
  public void close() {
    shares.close();
    survey.close();
    offer.close();
    markerPeers.close();
    questionPeers.close();
    host.close();
  }
}
