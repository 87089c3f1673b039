package io.castellan.server.kafka.broker;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.InterBrokerVersion;
import io.castellan.server.config.Settings;
import io.castellan.server.kafka.coordinator.CoordinatorLeadershipListener;
import io.castellan.server.kafka.coordinator.CoordinatorRuntime;
import io.castellan.server.kafka.group.ConsumerOffsetsTopic;
import io.castellan.server.kafka.interbroker.PerBrokerClientCache;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metrics.GroupCoordinatorCounters;
import io.castellan.server.kafka.metrics.GroupMetrics;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.partition.ReplicaStateChangeApplier;
import io.castellan.server.kafka.share.coordinator.ShareGroupStateTopic;
import io.castellan.server.kafka.txn.core.ProducerIdManager;
import io.castellan.server.kafka.txn.core.TransactionStateTopic;
import io.castellan.server.kafka.txn.core.TxnPartitionVerifier;
import io.castellan.server.kafka.txn.rpc.AddPartitionsToTxnChannel;
import io.castellan.server.kafka.txn.rpc.AddPartitionsToTxnManager;
import io.castellan.server.kafka.txn.rpc.InDoubtResolver;
import io.castellan.server.kafka.txn.rpc.TxnLogReader;
import io.castellan.server.kafka.txn.rpc.TxnMarkerAppender;
import io.castellan.server.kafka.txn.rpc.TxnMarkerChannel;
import io.castellan.server.kafka.txn.rpc.TxnVerificationMetrics;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

/** Creates and wires the broker's group, transaction and share coordinators. */
final class BrokerCoordinators implements AutoCloseable {

  private static final int GROUP_CHECK_TIMEOUT_MS = 10_000;
  private static final int MAX_RESPONSE_BYTES = 16 * 1024 * 1024;

  private final CoordinatorRuntimeManager host;
  private final ProducerIdManager producerIds;
  private final TxnPartitionVerifier txnPartitionVerifier;
  private final TxnMarkerAppender markers;
  private final PerBrokerClientCache<TxnMarkerChannel> markerClients;
  private final PerBrokerClientCache<AddPartitionsToTxnChannel> addPartitionsClients;
  private final TxnVerificationMetrics addPartitionsMetrics = new TxnVerificationMetrics();
  private final PerBrokerClientCache<BrokerClient> txnLogClients;
  private final InDoubtResolver inDoubtResolver;
  private final HangingTransactionDetector hangingTransactions;
  private final GroupCoordinatorService groups;
  private final GroupLagCollector lagCollector;
  private final TransactionCoordinatorService transactions;
  private final ShareService shares;
  private final GroupProtocolCheck groupProtocolCheck;

  /** Creates the coordinators; {@code settings} returns the broker's current config. */
  BrokerCoordinators(
      BrokerConfig config,
      Supplier<Settings> settings,
      BrokerLifecycle lifecycle,
      BrokerStorageLayer storage,
      InterBrokerTransport interBroker,
      BrokerResourceManager runtime) {
    MetadataCache metadataCache = lifecycle.metadataCache();
    this.host = new CoordinatorRuntimeManager(runtime, metadataCache, storage);
    // Producer IDs are allocated on a separate lane, so that new producers never wait behind disk
    // I/O.
    Lane producerIdLane = runtime.startLane("producer-ids");
    this.producerIds =
        new ProducerIdManager(
            producerIdLane::execute, lifecycle.controllerClient().producerIdBlocks());

    ShareGroupConfigProvider shareConfigs =
        new ShareGroupConfigProvider(settings, metadataCache::image);
    this.shares =
        new ShareService(
            config,
            host,
            shareConfigs,
            runtime.createLanes("share", 2),
            lifecycle.store().topics(),
            interBroker);

    BrokerClientConfig groupClientConfig =
        new BrokerClientConfig(
            "groups",
            interBroker.timeouts().waitingAtMost(GROUP_CHECK_TIMEOUT_MS),
            MAX_RESPONSE_BYTES);
    this.groupProtocolCheck =
        new GroupProtocolCheck(
            host.anyLane(),
            metadataCache::brokerId,
            metadataCache::image,
            interBroker.perBroker(groupClientConfig));
    this.groups =
        new GroupCoordinatorService(
            config,
            settings,
            host,
            shares.store(),
            shareConfigs,
            groupProtocolCheck::checkNewGroup);
    this.lagCollector =
        new GroupLagCollector(
            groups, shares.store(), storage.partitions(), metadataCache::image, interBroker);

    int writeTimeoutMs = interBroker.timeouts().requestMs();
    BrokerClientConfig txnClientConfig =
        new BrokerClientConfig("transactions", interBroker.timeouts(), MAX_RESPONSE_BYTES);
    this.markers = new TxnMarkerAppender(runtime.clock(), writeTimeoutMs, groups::onMarker);
    this.markerClients = interBroker.perBroker(txnClientConfig, TxnMarkerChannel::new);
    this.addPartitionsClients =
        interBroker.perBroker(txnClientConfig, AddPartitionsToTxnChannel::new);
    this.transactions =
        new TransactionCoordinatorService(
            config, host, producerIds, markers, markerClients, writeTimeoutMs);
    this.txnLogClients = interBroker.perBroker(txnClientConfig);
    Lane txnLogLane = runtime.startLane("txn-recovery");
    TxnLogReader txnLogs =
        new TxnLogReader(storage.partitions(), transactions.log(), txnLogClients);
    this.inDoubtResolver = new InDoubtResolver(txnLogLane, metadataCache::image, txnLogs, markers);
    this.hangingTransactions =
        new HangingTransactionDetector(
            storage.partitions(),
            metadataCache::image,
            txnLogs,
            txnLogLane,
            config.transactions().maxTimeoutMs());
    storage.partitions().setInDoubtListener(inDoubtResolver::resolve);
    this.txnPartitionVerifier =
        new AddPartitionsToTxnManager(
            transactions.shards(),
            metadataCache::image,
            metadataCache::brokerId,
            addPartitionsClients,
            addPartitionsMetrics);
  }

  GroupCoordinatorService groups() {
    return groups;
  }

  TransactionCoordinatorService transactions() {
    return transactions;
  }

  HangingTransactionDetector hangingTransactions() {
    return hangingTransactions;
  }

  ShareService shares() {
    return shares;
  }

  ProducerIdManager producerIds() {
    return producerIds;
  }

  TxnPartitionVerifier txnPartitionVerifier() {
    return txnPartitionVerifier;
  }

  TxnMarkerAppender markers() {
    return markers;
  }

  /** Returns the number of partitions of an internal topic, or 0 while it does not exist. */
  int partitionCount(String topic) {
    return host.partitionCount(topic);
  }

  /**
   * Enables consumer, share and streams groups, unless topics have no IDs or the inter-broker
   * protocol version is older than 3.4.
   */
  void enableGroupProtocols(
      KafkaApiHandlerRegistry registry, String protocol, boolean hasTopicIds) {
    if (!hasTopicIds) {
      groupProtocolCheck.disable(
          registry, "topics have no IDs, as in clusters older than Kafka 2.8");
    } else if (!InterBrokerVersion.of(protocol)
        .isAtLeast(GroupProtocolCheck.MIN_INTER_BROKER_VERSION)) {
      groupProtocolCheck.disable(
          registry,
          "inter.broker.protocol.version is "
              + protocol
              + "; set it to 3.4 or later, or remove it");
    } else {
      groupProtocolCheck.start();
    }
  }

  /** Declares the metrics of the groups and of the coordinators. */
  void declareMetrics(MetricRegistry registry) {
    new GroupMetrics(lagCollector).declare(registry);
    MBeanNamePrefix groupType = GroupMetrics.COORDINATOR;
    PerEntityMetrics<GroupCoordinatorCounters> groupSet =
        registry.forOne(groups.counts(), MetricLabels.NONE);
    declareLoadTimes(groupSet, groupType, groups.runtime());
    GroupCoordinatorCounters.declare(groupSet, groupType);
    CoordinatorRuntimeMetrics runtimes = new CoordinatorRuntimeMetrics(registry, host.lanes());
    runtimes.declare(groupSet, groupType, ConsumerOffsetsTopic.NAME, groups.runtime());
    PerEntityMetrics<?> shareSet = registry.forOne(shares, MetricLabels.NONE);
    declareLoadTimes(shareSet, ShareService.COORDINATOR, shares.runtime());
    shares.declareMetrics(registry, shareSet, runtimes);
    declareLoadTimes(
        registry.forOne(transactions, MetricLabels.NONE),
        new MBeanNamePrefix("kafka.server", "transaction-coordinator-metrics"),
        transactions.runtime());
    addPartitionsMetrics.declareMetrics(registry);
    registry.counter(
        MetricDescriptor.of(
            "castellan_unreadable_coordinator_records_total",
            "Records in internal topics that a coordinator skipped as unreadable; see the broker log"),
        "",
        this::unreadableRecordCount);
  }

  private static void declareLoadTimes(
      PerEntityMetrics<?> set, MBeanNamePrefix type, CoordinatorRuntime<?> coordinator) {
    set.gauge(
        type.attribute(
            "partition-load-time-max",
            "Longest time to load a coordinator partition, in milliseconds"),
        _ -> (double) coordinator.loadTimes().max());
    set.gauge(
        type.attribute(
            "partition-load-time-avg",
            "Mean time to load a coordinator partition, in milliseconds"),
        _ -> coordinator.loadTimes().mean());
  }

  /** Returns the number of unreadable records that the coordinators have skipped since startup. */
  private long unreadableRecordCount() {
    return groups.runtime().unreadableCount()
        + transactions.runtime().unreadableCount()
        + shares.runtime().unreadableCount();
  }

  /** Applies a cluster metadata change to the coordinators. */
  void onImage(ClusterImage before, ClusterImage after) {
    groups.onImage(before, after);
    if (!before.brokers().keySet().equals(after.brokers().keySet())) {
      markerClients.retain(after.brokers().keySet());
      addPartitionsClients.retain(after.brokers().keySet());
      txnLogClients.retain(after.brokers().keySet());
      lagCollector.retain(after.brokers().keySet());
      shares.retain(after.brokers().keySet());
    }
    if (!before.brokers().equals(after.brokers())
        || !Objects.equals(
            before.topic(ConsumerOffsetsTopic.NAME), after.topic(ConsumerOffsetsTopic.NAME))
        || !Objects.equals(
            before.topic(ShareGroupStateTopic.NAME), after.topic(ShareGroupStateTopic.NAME))) {
      groupProtocolCheck.onImage();
    }
  }

  /**
   * Wraps {@code replicas} so that the coordinators load and unload shards when leadership of their
   * partitions changes.
   */
  ReplicaStateChangeApplier withCoordinatorLeadership(
      ReplicaStateChangeApplier replicas, int brokerId) {
    return new CoordinatorLeadershipListener(
        replicas,
        brokerId,
        Map.of(
            ConsumerOffsetsTopic.NAME,
            groups.runtime(),
            TransactionStateTopic.NAME,
            transactions.runtime(),
            ShareGroupStateTopic.NAME,
            shares.runtime()));
  }

  @Override
  public void close() {
    shares.close();
    lagCollector.close();
    groupProtocolCheck.close();
    inDoubtResolver.close();
    txnLogClients.close();
    markerClients.close();
    addPartitionsClients.close();
  }
}
