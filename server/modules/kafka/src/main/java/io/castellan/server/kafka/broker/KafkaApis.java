package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.AddOffsetsToTxn;
import io.castellan.kafka.protocol.message.AddPartitionsToTxn;
import io.castellan.kafka.protocol.message.AlterReplicaLogDirs;
import io.castellan.kafka.protocol.message.AlterShareGroupOffsets;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.ConsumerGroupDescribe;
import io.castellan.kafka.protocol.message.ConsumerGroupHeartbeat;
import io.castellan.kafka.protocol.message.DeleteGroups;
import io.castellan.kafka.protocol.message.DeleteRecords;
import io.castellan.kafka.protocol.message.DeleteShareGroupOffsets;
import io.castellan.kafka.protocol.message.DeleteShareGroupState;
import io.castellan.kafka.protocol.message.DescribeCluster;
import io.castellan.kafka.protocol.message.DescribeGroups;
import io.castellan.kafka.protocol.message.DescribeLogDirs;
import io.castellan.kafka.protocol.message.DescribeProducers;
import io.castellan.kafka.protocol.message.DescribeQuorum;
import io.castellan.kafka.protocol.message.DescribeShareGroupOffsets;
import io.castellan.kafka.protocol.message.DescribeTopicPartitions;
import io.castellan.kafka.protocol.message.DescribeTransactions;
import io.castellan.kafka.protocol.message.EndTxn;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.FindCoordinator;
import io.castellan.kafka.protocol.message.GetTelemetrySubscriptions;
import io.castellan.kafka.protocol.message.Heartbeat;
import io.castellan.kafka.protocol.message.InitProducerId;
import io.castellan.kafka.protocol.message.InitializeShareGroupState;
import io.castellan.kafka.protocol.message.JoinGroup;
import io.castellan.kafka.protocol.message.LeaveGroup;
import io.castellan.kafka.protocol.message.ListConfigResources;
import io.castellan.kafka.protocol.message.ListGroups;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.ListTransactions;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.OffsetCommit;
import io.castellan.kafka.protocol.message.OffsetDelete;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.kafka.protocol.message.OffsetForLeaderEpoch;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.message.PushTelemetry;
import io.castellan.kafka.protocol.message.ReadShareGroupState;
import io.castellan.kafka.protocol.message.ReadShareGroupStateSummary;
import io.castellan.kafka.protocol.message.ShareAcknowledge;
import io.castellan.kafka.protocol.message.ShareFetch;
import io.castellan.kafka.protocol.message.ShareGroupDescribe;
import io.castellan.kafka.protocol.message.ShareGroupHeartbeat;
import io.castellan.kafka.protocol.message.StreamsGroupDescribe;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat;
import io.castellan.kafka.protocol.message.StreamsGroupTopologyDescriptionUpdate;
import io.castellan.kafka.protocol.message.SyncGroup;
import io.castellan.kafka.protocol.message.TxnOffsetCommit;
import io.castellan.kafka.protocol.message.UpdateFeatures;
import io.castellan.kafka.protocol.message.WriteShareGroupState;
import io.castellan.kafka.protocol.message.WriteTxnMarkers;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.admin.AutoTopicCreationManager;
import io.castellan.server.kafka.admin.StreamsInternalTopicCreator;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.ConsumerOffsetsTopic;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.LegacyZkOffsetStorage;
import io.castellan.server.kafka.handler.ClusterMetadataLookup;
import io.castellan.server.kafka.handler.CpuHeavyRequestExecutor;
import io.castellan.server.kafka.handler.admin.AlterReplicaLogDirsHandler;
import io.castellan.server.kafka.handler.admin.DeleteRecordsHandler;
import io.castellan.server.kafka.handler.admin.DescribeLogDirsHandler;
import io.castellan.server.kafka.handler.admin.UpdateFeaturesHandler;
import io.castellan.server.kafka.handler.config.GetTelemetrySubscriptionsHandler;
import io.castellan.server.kafka.handler.config.ListConfigResourcesHandler;
import io.castellan.server.kafka.handler.config.ListenerConfigValidator;
import io.castellan.server.kafka.handler.config.PushTelemetryHandler;
import io.castellan.server.kafka.handler.fetch.FetchHandler;
import io.castellan.server.kafka.handler.fetch.FetchSessionCache;
import io.castellan.server.kafka.handler.fetch.ListOffsetsHandler;
import io.castellan.server.kafka.handler.fetch.OffsetForLeaderEpochHandler;
import io.castellan.server.kafka.handler.group.ConsumerGroupDescribeHandler;
import io.castellan.server.kafka.handler.group.ConsumerGroupHeartbeatHandler;
import io.castellan.server.kafka.handler.group.DeleteGroupsHandler;
import io.castellan.server.kafka.handler.group.DescribeGroupsHandler;
import io.castellan.server.kafka.handler.group.FindCoordinatorHandler;
import io.castellan.server.kafka.handler.group.HeartbeatHandler;
import io.castellan.server.kafka.handler.group.JoinGroupHandler;
import io.castellan.server.kafka.handler.group.LeaveGroupHandler;
import io.castellan.server.kafka.handler.group.ListGroupsHandler;
import io.castellan.server.kafka.handler.group.OffsetCommitHandler;
import io.castellan.server.kafka.handler.group.OffsetDeleteHandler;
import io.castellan.server.kafka.handler.group.OffsetFetchHandler;
import io.castellan.server.kafka.handler.group.StreamsGroupDescribeHandler;
import io.castellan.server.kafka.handler.group.StreamsGroupHeartbeatHandler;
import io.castellan.server.kafka.handler.group.StreamsGroupTopologyDescriptionUpdateHandler;
import io.castellan.server.kafka.handler.group.SyncGroupHandler;
import io.castellan.server.kafka.handler.metadata.ApiVersionsHandler;
import io.castellan.server.kafka.handler.metadata.DescribeClusterHandler;
import io.castellan.server.kafka.handler.metadata.DescribeQuorumHandler;
import io.castellan.server.kafka.handler.metadata.DescribeTopicPartitionsHandler;
import io.castellan.server.kafka.handler.metadata.MetadataHandler;
import io.castellan.server.kafka.handler.metadata.MetadataQuorumDescriber;
import io.castellan.server.kafka.handler.produce.ProduceHandler;
import io.castellan.server.kafka.handler.produce.TxnVerifyingBatchAppender;
import io.castellan.server.kafka.handler.share.AlterShareGroupOffsetsHandler;
import io.castellan.server.kafka.handler.share.DeleteShareGroupOffsetsHandler;
import io.castellan.server.kafka.handler.share.DeleteShareGroupStateHandler;
import io.castellan.server.kafka.handler.share.DescribeShareGroupOffsetsHandler;
import io.castellan.server.kafka.handler.share.InitializeShareGroupStateHandler;
import io.castellan.server.kafka.handler.share.ReadShareGroupStateHandler;
import io.castellan.server.kafka.handler.share.ReadShareGroupStateSummaryHandler;
import io.castellan.server.kafka.handler.share.ShareAcknowledgeHandler;
import io.castellan.server.kafka.handler.share.ShareFetchHandler;
import io.castellan.server.kafka.handler.share.ShareGroupDescribeHandler;
import io.castellan.server.kafka.handler.share.ShareGroupHeartbeatHandler;
import io.castellan.server.kafka.handler.share.WriteShareGroupStateHandler;
import io.castellan.server.kafka.handler.txn.AddOffsetsToTxnHandler;
import io.castellan.server.kafka.handler.txn.AddPartitionsToTxnHandler;
import io.castellan.server.kafka.handler.txn.DescribeProducersHandler;
import io.castellan.server.kafka.handler.txn.DescribeTransactionsHandler;
import io.castellan.server.kafka.handler.txn.EndTxnHandler;
import io.castellan.server.kafka.handler.txn.InitProducerIdHandler;
import io.castellan.server.kafka.handler.txn.ListTransactionsHandler;
import io.castellan.server.kafka.handler.txn.TxnOffsetCommitHandler;
import io.castellan.server.kafka.handler.txn.WriteTxnMarkersHandler;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.membership.ControllerClient;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.replication.fetcher.ReplicationThrottle;
import io.castellan.server.kafka.share.coordinator.ShareCoordinatorShard;
import io.castellan.server.kafka.share.runtime.ShareSessionCache;
import io.castellan.server.kafka.store.AclStore;
import io.castellan.server.kafka.store.MetadataStore;
import io.castellan.server.kafka.store.UnsupportedTopics;
import io.castellan.server.kafka.telemetry.ClientTelemetryManager;
import io.castellan.server.kafka.txn.core.ProducerIdManager;
import io.castellan.server.kafka.txn.core.TransactionCoordinatorShard;
import io.castellan.server.lane.Clock;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The table of all Kafka APIs that the broker serves, each with its request record and its handler.
 * {@link BrokerLifecycle#serveControlPlane} adds those between the controller and the brokers, or
 * forwards those that change the metadata. No other API is advertised in ApiVersions.
 */
public final class KafkaApis {
  private static final Logger log = LoggerFactory.getLogger(KafkaApis.class);

  /** The last Produce version that identifies topics by name, not by id (KIP-516). */
  private static final int LAST_PRODUCE_BY_NAME = 12;

  private final KafkaApiHandlerRegistry registry;
  private final BrokerConfig config;
  private final MetadataCache metadataCache;
  private final MetadataStore store;
  private final ControllerClient controllerClient;
  private final Supplier<ClusterImage> image;
  private final ClusterMetadataLookup cluster;

  /** Creates the registrar of the Kafka API handlers. The broker's ID must already be known. */
  public KafkaApis(
      KafkaApiHandlerRegistry registry, BrokerConfig config, BrokerLifecycle lifecycle) {
    this.registry = registry;
    this.config = config;
    this.metadataCache = lifecycle.metadataCache();
    this.store = lifecycle.store();
    this.controllerClient = lifecycle.controllerClient();
    this.image = metadataCache::image;
    this.cluster =
        new ClusterImageMetadataLookup(
            image,
            lifecycle::isConnected,
            config.identity().rack(),
            config.replication().readsNearby());
  }

  /** Registers the handlers of the APIs that clients use to discover the cluster. */
  public void serveMetadata() {
    AutoTopicCreationManager autoCreation =
        new AutoTopicCreationManager(metadataCache, store.topics(), config);
    registry.register(
        ApiVersions.Request.class,
        new ApiVersionsHandler(
            registry,
            metadataCache.brokerId(),
            image.get().clusterId(),
            () -> image.get().features()));
    registry.register(
        Metadata.Request.class,
        new MetadataHandler(image, autoCreation, config.topicCreation().autoCreate()));
    registry.register(DescribeCluster.Request.class, new DescribeClusterHandler(image));
    registry.register(
        DescribeTopicPartitions.Request.class,
        new DescribeTopicPartitionsHandler(image, config.clients().describedPartitions()));
    registry.register(
        FindCoordinator.Request.class, new FindCoordinatorHandler(image, autoCreation));
  }

  /** Registers the DescribeQuorum handler, unless {@code quorum} is null, as in ZooKeeper mode. */
  void serveQuorum(@Nullable MetadataQuorumDescriber quorum) {
    if (quorum != null) {
      registry.register(DescribeQuorum.Request.class, new DescribeQuorumHandler(quorum, image));
    }
  }

  /**
   * Registers the Produce handler. Produce versions above {@link #LAST_PRODUCE_BY_NAME} identify
   * topics by ID, so they are not advertised in a cluster without topic IDs. Producers from Kafka
   * 4.1 on would otherwise send the all-zero ID.
   *
   * <p>A topic can also lack an ID after a broker older than 2.8 has joined the cluster. The broker
   * therefore stops advertising these versions as soon as a producer sends the all-zero ID.
   */
  void serveProduce(HostedPartitionRegistry partitions, TxnVerifyingBatchAppender appends) {
    registry.register(
        Produce.Request.class,
        new ProduceHandler(partitions, cluster, appends, this::disableProduceByTopicId),
        store.topics().assignsTopicIds() ? ApiKey.PRODUCE.maxVersion() : LAST_PRODUCE_BY_NAME);
  }

  /** Returns false if no broker can have given a producer a topic without an ID. */
  private boolean disableProduceByTopicId() {
    ClusterImage current = image.get();
    if (config.kraft() != null
        || (current.brokers().size() == 1
            && current.topics().values().stream().noneMatch(topic -> topic.id().isZero()))) {
      return false;
    }
    if (registry.capAdvertisedVersion(ApiKey.PRODUCE, LAST_PRODUCE_BY_NAME)) {
      log.warn(
          "Lowering the highest advertised Produce version to {}. Later versions require topic IDs, which producers cannot get from brokers older than Kafka 2.8. No action is needed",
          LAST_PRODUCE_BY_NAME);
    }
    return true;
  }

  /**
   * Registers the handlers of the APIs that read or manage logs. DescribeLogDirs, which may block
   * on any of the disks, runs on the {@code reads} executor.
   */
  void serveLogs(
      BrokerStorageLayer storage, ReplicationThrottle leaderThrottle, Executor reads, Clock clock) {
    HostedPartitionRegistry partitions = storage.partitions();
    FetchSessionCache sessions =
        new FetchSessionCache(
            config.fetch().sessionSlots(), clock, config.replication().lagTimeMs());
    registry.register(
        Fetch.Request.class,
        new FetchHandler(partitions, cluster, sessions, config.fetch(), leaderThrottle));
    registry.register(
        ListOffsets.Request.class, new ListOffsetsHandler(partitions, cluster, clock));
    registry.register(
        OffsetForLeaderEpoch.Request.class, new OffsetForLeaderEpochHandler(partitions, cluster));
    registry.register(DeleteRecords.Request.class, new DeleteRecordsHandler(partitions, cluster));
    registry.register(
        DescribeProducers.Request.class, new DescribeProducersHandler(partitions, cluster));
    registry.register(
        DescribeLogDirs.Request.class,
        new DescribeLogDirsHandler(partitions, storage.directories(), storage.mover(), reads));
    registry.register(
        AlterReplicaLogDirs.Request.class,
        new AlterReplicaLogDirsHandler(storage.mover(), cluster));
  }

  /** Registers the API handlers for classic, consumer (KIP-848) and streams (KIP-1071) groups. */
  void serveGroups(CoordinatorRouter<GroupCoordinatorShard> groups, Clock clock) {
    registry.register(JoinGroup.Request.class, new JoinGroupHandler(groups));
    registry.register(SyncGroup.Request.class, new SyncGroupHandler(groups));
    registry.register(Heartbeat.Request.class, new HeartbeatHandler(groups));
    registry.register(LeaveGroup.Request.class, new LeaveGroupHandler(groups));
    registry.register(ListGroups.Request.class, new ListGroupsHandler(groups));
    registry.register(
        DescribeGroups.Request.class, new DescribeGroupsHandler(groups, config.kraft() != null));
    registry.register(DeleteGroups.Request.class, new DeleteGroupsHandler(groups));
    LegacyZkOffsetStorage zkOffsets = store.offsets();
    registry.register(
        OffsetCommit.Request.class,
        new OffsetCommitHandler(
            groups, image, clock, zkOffsets, config.offsets().metadataMaxBytes()));
    registry.register(OffsetFetch.Request.class, new OffsetFetchHandler(groups, image, zkOffsets));
    registry.register(OffsetDelete.Request.class, new OffsetDeleteHandler(groups, image));
    registry.register(
        ConsumerGroupHeartbeat.Request.class,
        new ConsumerGroupHeartbeatHandler(groups, () -> UUID.randomUUID().toString()));
    registry.register(
        ConsumerGroupDescribe.Request.class, new ConsumerGroupDescribeHandler(groups, image));
    StreamsInternalTopicCreator internalTopics =
        new StreamsInternalTopicCreator(metadataCache, store.topics(), config, clock);
    registry.register(
        StreamsGroupHeartbeat.Request.class,
        new StreamsGroupHeartbeatHandler(groups, internalTopics));
    registry.register(StreamsGroupDescribe.Request.class, new StreamsGroupDescribeHandler(groups));
    registry.register(
        StreamsGroupTopologyDescriptionUpdate.Request.class,
        new StreamsGroupTopologyDescriptionUpdateHandler());
  }

  /**
   * Registers the handlers of the share group APIs (KIP-932) and of the inter-broker APIs that read
   * and write share group state.
   */
  void serveShareGroups(BrokerCoordinators coordinators, HostedPartitionRegistry partitions) {
    ShareService shares = coordinators.shares();
    CoordinatorRouter<GroupCoordinatorShard> groups = coordinators.groups().shards();
    ShareSessionCache sessions = new ShareSessionCache(config.shareGroups().maxSessions());
    registry.register(
        ShareFetch.Request.class,
        new ShareFetchHandler(
            partitions, cluster, shares.sharePartitions(), sessions, config.fetch().maxBytes()));
    registry.register(
        ShareAcknowledge.Request.class,
        new ShareAcknowledgeHandler(partitions, cluster, shares.sharePartitions(), sessions));
    registry.register(ShareGroupHeartbeat.Request.class, new ShareGroupHeartbeatHandler(groups));
    registry.register(
        ShareGroupDescribe.Request.class, new ShareGroupDescribeHandler(groups, image));
    registry.register(
        DescribeShareGroupOffsets.Request.class,
        new DescribeShareGroupOffsetsHandler(groups, image, shares.store(), shares.logEnds()));
    registry.register(
        AlterShareGroupOffsets.Request.class,
        new AlterShareGroupOffsetsHandler(groups, image, shares.store()));
    registry.register(
        DeleteShareGroupOffsets.Request.class,
        new DeleteShareGroupOffsetsHandler(groups, image, shares.store()));
    CoordinatorRouter<ShareCoordinatorShard> shards = shares.shards();
    registry.register(
        InitializeShareGroupState.Request.class, new InitializeShareGroupStateHandler(shards));
    registry.register(ReadShareGroupState.Request.class, new ReadShareGroupStateHandler(shards));
    registry.register(WriteShareGroupState.Request.class, new WriteShareGroupStateHandler(shards));
    registry.register(
        DeleteShareGroupState.Request.class, new DeleteShareGroupStateHandler(shards));
    registry.register(
        ReadShareGroupStateSummary.Request.class, new ReadShareGroupStateSummaryHandler(shards));
  }

  /**
   * Registers the API handlers for idempotent and transactional producers.
   *
   * @param verifiesPartitions the current {@code transaction.partition.verification.enable}
   */
  void serveTransactions(
      BrokerCoordinators coordinators,
      HostedPartitionRegistry partitions,
      BooleanSupplier verifiesPartitions,
      Clock clock) {
    CoordinatorRouter<TransactionCoordinatorShard> shards = coordinators.transactions().shards();
    ProducerIdManager producerIds = coordinators.producerIds();
    registry.register(
        InitProducerId.Request.class,
        new InitProducerIdHandler(producerIds, shards, config.transactions().maxTimeoutMs()));
    registry.register(
        AddPartitionsToTxn.Request.class, new AddPartitionsToTxnHandler(shards, image));
    registry.register(
        AddOffsetsToTxn.Request.class,
        new AddOffsetsToTxnHandler(shards, () -> offsetsPartitionCount(coordinators)));
    registry.register(
        TxnOffsetCommit.Request.class,
        new TxnOffsetCommitHandler(
            coordinators.groups().shards(),
            image,
            clock,
            coordinators.txnPartitionVerifier(),
            verifiesPartitions));
    registry.register(EndTxn.Request.class, new EndTxnHandler(producerIds, shards));
    registry.register(
        WriteTxnMarkers.Request.class,
        new WriteTxnMarkersHandler(partitions, cluster, coordinators.markers()));
    registry.register(ListTransactions.Request.class, new ListTransactionsHandler(shards));
    registry.register(DescribeTransactions.Request.class, new DescribeTransactionsHandler(shards));
  }

  private int offsetsPartitionCount(BrokerCoordinators coordinators) {
    int count = coordinators.partitionCount(ConsumerOffsetsTopic.NAME);
    return count == 0 ? config.offsets().partitionCount() : count;
  }

  /** Registers the handlers of the APIs that manage topics, partitions, configs and features. */
  public void serveAdmin(ListenerConfigValidator listenerValidator, UnsupportedTopics unsupported) {
    AdminApis admin = new AdminApis(registry, config, metadataCache);
    admin.serveTopics(store.topics(), controllerClient);
    admin.serveConfigs(store.configs(), unsupported, listenerValidator);
    registry.register(ListConfigResources.Request.class, new ListConfigResourcesHandler(image));
    registry.register(
        UpdateFeatures.Request.class, new UpdateFeaturesHandler(metadataCache, store.features()));
  }

  /** Registers the API handlers for authentication, ACLs, quotas and delegation tokens. */
  void serveSecurity(AclStore acls, DelegationTokenManager tokens) {
    new AdminApis(registry, config, metadataCache)
        .serveSecurity(store.configs(), acls, tokens.operations(metadataCache, store.tokens()));
  }

  /**
   * Registers the handlers of the client metrics APIs (KIP-714), unless {@code telemetry} is null.
   */
  void serveTelemetry(@Nullable ClientTelemetryManager telemetry) {
    if (telemetry != null) {
      registry.register(
          GetTelemetrySubscriptions.Request.class, new GetTelemetrySubscriptionsHandler(telemetry));
      registry.register(
          PushTelemetry.Request.class,
          new PushTelemetryHandler(telemetry, CpuHeavyRequestExecutor.executor()));
    }
  }
}
