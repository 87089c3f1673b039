package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ShareStateSettings;
import io.castellan.server.kafka.admin.AutoTopicCreationManager;
import io.castellan.server.kafka.admin.StreamsInternalTopicCreator;
import io.castellan.server.kafka.admin.ValidatedNewTopic;
import io.castellan.server.kafka.coordinator.AppendTimes;
import io.castellan.server.kafka.coordinator.CoordinatorLog;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.coordinator.CoordinatorRuntime;
import io.castellan.server.kafka.coordinator.LocalCoordinatorLog;
import io.castellan.server.kafka.interbroker.PerBrokerClientCache;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.PartitionAppendRequest;
import io.castellan.server.kafka.share.coordinator.ShareCoordinatorShard;
import io.castellan.server.kafka.share.coordinator.ShareGroupStateTopic;
import io.castellan.server.kafka.share.runtime.DeadLetterBatchSender;
import io.castellan.server.kafka.share.runtime.DeadLetterTopicManager;
import io.castellan.server.kafka.share.runtime.DeadLetterTopicProducer;
import io.castellan.server.kafka.share.runtime.DefaultShareStatePersister;
import io.castellan.server.kafka.share.runtime.PartitionHighWatermarkLookup;
import io.castellan.server.kafka.share.runtime.RemoteShareCoordinatorClient;
import io.castellan.server.kafka.share.runtime.ShareGroupStateTopicPruner;
import io.castellan.server.kafka.share.runtime.SharePartitionManager;
import io.castellan.server.kafka.share.runtime.ShareStatePersister;
import io.castellan.server.kafka.store.TopicStore;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import io.castellan.server.net.BlockingTaskThreadPools;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Creates and wires the share partition manager and the share coordinator. Share group membership
 * is handled by the group coordinator.
 */
final class ShareService implements AutoCloseable {
  static final MBeanNamePrefix COORDINATOR =
      new MBeanNamePrefix("kafka.server", "share-coordinator-metrics");

  private static final int MAX_RESPONSE_BYTES = 16 * 1024 * 1024;
  private static final int CREATION_BACKOFF_MS = 5_000;

  private final CoordinatorRuntime<ShareCoordinatorShard> runtime;
  private final CoordinatorRouter<ShareCoordinatorShard> shards;
  private final PerBrokerClientCache<RemoteShareCoordinatorClient> stateClients;
  private final PerBrokerClientCache<BrokerClient> brokerClients;
  private final HostedPartitionRegistry partitions;
  private final ShareStatePersister store;
  private final SharePartitionManager sharePartitionManager;
  private final PartitionHighWatermarkLookup logEnds;

  /**
   * Creates the share coordinator and the share partition manager.
   *
   * @param sharePartitionLanes the lanes of the share partitions, not yet started; closed with this
   *     object
   */
  ShareService(
      BrokerConfig config,
      CoordinatorRuntimeManager host,
      ShareGroupConfigProvider groupConfigs,
      LaneGroup sharePartitionLanes,
      TopicStore topicStore,
      InterBrokerTransport interBroker) {
    MetadataCache metadataCache = host.metadataCache();
    this.partitions = host.partitions();
    ShareStateSettings state = config.shareState();
    CoordinatorLog log =
        new LocalCoordinatorLog(
            ShareGroupStateTopic.NAME,
            partitions,
            PartitionAppendRequest.ACKS_ALL,
            state.writeTimeoutMs(),
            state.loadBufferBytes());
    this.runtime =
        host.createRuntime(
            ShareGroupStateTopic.NAME,
            () ->
                new ShareCoordinatorShard(
                    state.updatesPerSnapshot(), host.state(), host.loadGuard()),
            log,
            Objects.requireNonNull(Compression.ofId(state.compressionCodec())));
    this.shards =
        new CoordinatorRouter<>(runtime, () -> host.partitionCount(ShareGroupStateTopic.NAME));
    BrokerClientConfig clientConfig =
        new BrokerClientConfig(
            RemoteShareCoordinatorClient.CLIENT_ID,
            interBroker.timeouts().waitingAtMost(2 * state.writeTimeoutMs()),
            MAX_RESPONSE_BYTES);

    this.stateClients =
        interBroker.perBroker(
            clientConfig, (client, loop) -> new RemoteShareCoordinatorClient(client));
    this.brokerClients = interBroker.perBroker(clientConfig);
    AutoTopicCreationManager autoTopicCreation =
        new AutoTopicCreationManager(metadataCache, topicStore, config);
    this.store =
        new DefaultShareStatePersister(
            shards,
            metadataCache::image,
            metadataCache::brokerId,
            stateClients,
            () -> autoTopicCreation.create(ShareGroupStateTopic.NAME));
    StreamsInternalTopicCreator topicCreator =
        new StreamsInternalTopicCreator(
            metadataCache, topicStore, config, host.maintenanceLane().clock());
    DeadLetterTopicManager deadLetterTopics =
        new DeadLetterTopicManager(
            groupConfigs::deadLetterTopics,
            metadataCache::image,
            name -> topicCreator.create(List.of(deadLetterTopic(name)), CREATION_BACKOFF_MS));
    DeadLetterTopicProducer deadLetters =
        new DeadLetterTopicProducer(
            groupConfigs::deadLetterConfig,
            deadLetterTopics,
            new DeadLetterBatchSender(metadataCache::image, partitions, brokerClients),
            host.anyLane(),
            BlockingTaskThreadPools.cpu());
    this.logEnds =
        new PartitionHighWatermarkLookup(partitions, metadataCache::image, brokerClients);
    this.sharePartitionManager =
        new SharePartitionManager(
            sharePartitionLanes, store, deadLetters, groupConfigs::partitionConfig);
    new ShareGroupStateTopicPruner(
            runtime, partitions, host.maintenanceLane(), state.pruneIntervalMs())
        .start();
  }

  private static ValidatedNewTopic.Spec deadLetterTopic(String name) {
    return new ValidatedNewTopic.Spec(
        name,
        ValidatedNewTopic.DEFAULT,
        ValidatedNewTopic.DEFAULT,
        Map.of(),
        new HashMap<>(
            Map.of(
                "errors.deadletterqueue.group.enable",
                "true",
                "message.timestamp.type",
                "CreateTime")));
  }

  CoordinatorRouter<ShareCoordinatorShard> shards() {
    return shards;
  }

  SharePartitionManager sharePartitions() {
    return sharePartitionManager;
  }

  PartitionHighWatermarkLookup logEnds() {
    return logEnds;
  }

  /**
   * Returns the persister that reads and writes share group state, whether the share coordinator is
   * on this broker or on another.
   */
  ShareStatePersister store() {
    return store;
  }

  /**
   * Closes the connections to brokers that are no longer live; see {@link
   * PerBrokerClientCache#retain}.
   */
  void retain(Set<Integer> liveBrokers) {
    stateClients.retain(liveBrokers);
    brokerClients.retain(liveBrokers);
  }

  CoordinatorRuntime<ShareCoordinatorShard> runtime() {
    return runtime;
  }

  /** Declares the metrics. {@code mbean} has those of the coordinator that have no labels. */
  void declareMetrics(
      MetricRegistry registry, PerEntityMetrics<?> mbean, CoordinatorRuntimeMetrics runtimes) {
    sharePartitionManager.declareMetrics(registry);
    AppendTimes times = runtimes.declare(mbean, COORDINATOR, ShareGroupStateTopic.NAME, runtime);
    mbean.counter(
        COORDINATOR.attribute("write-total", "Writes of share state"),
        "",
        _ -> times.committed.read().count());
    mbean.gauge(
        COORDINATOR.attribute("write-latency-avg", "Their recent mean time, in milliseconds"),
        _ -> times.committed.read().recentMean() / 1000);
    mbean.gauge(
        COORDINATOR.attribute("write-latency-max", "Their recent longest time, in milliseconds"),
        _ -> times.committed.read().percentile(1) / 1000.0);
    registry
        .forEach(
            () ->
                partitions.ofTopic(ShareGroupStateTopic.NAME).stream()
                    .filter(each -> each.role().isLeader())
                    .toList(),
            each ->
                MetricLabels.of(
                    "topic",
                    ShareGroupStateTopic.NAME,
                    "partition",
                    Integer.toString(each.topicPartition().partition())))
        .gauge(
            COORDINATOR.attribute(
                "last-pruned-offset", "The offset below which a `partition`'s records are deleted"),
            each -> each.view().logStartOffset());
  }

  @Override
  public void close() {
    sharePartitionManager.close();
    stateClients.close();
    brokerClients.close();
  }
}
