package io.castellan.server.kafka.metrics.jmx;

import io.castellan.server.kafka.handler.BrokerTopicStats;
import io.castellan.server.kafka.membership.BrokerZkSessionStats;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.network.KafkaApiLatencyStats;
import io.castellan.server.kafka.partition.HostedPartitionHandle;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.PartitionReplicationStats;
import io.castellan.server.kafka.quota.ClientQuotaManager;
import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.CastellanVersion;
import io.castellan.server.metrics.SummaryMetricSnapshot;
import io.castellan.server.metrics.ThreadIdleTimeMeter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Defines the broker's MBeans under Apache Kafka's names. All components of this record can be read
 * from any thread.
 *
 * @param lateTransactions the number of partitions with a transaction that has been open for too
 *     long
 * @param startedMs the wall-clock time at which the broker started serving
 * @param session the ZooKeeper session statistics
 * @param eventLoops the IDs of the event loop threads, which serve connections and non-blocking
 *     requests
 */
public record KafkaCompatibleMBeans(
    KafkaApiHandlerRegistry handlers,
    BrokerTopicStats topicStats,
    HostedPartitionRegistry partitions,
    LogDirectories directories,
    ClusterImageGauges cluster,
    PartitionReplicationStats replication,
    CoordinatorMBeans coordinators,
    ClientQuotaManager quotas,
    IntSupplier lateTransactions,
    long startedMs,
    BrokerZkSessionStats session,
    Supplier<List<Long>> eventLoops) {
  private static final String TOPICS = "kafka.server:type=BrokerTopicMetrics,name=";
  private static final String REPLICAS = "kafka.server:type=ReplicaManager,name=";
  private static final String CONTROLLER = "kafka.controller:type=KafkaController,name=";
  private static final String ELECTIONS = "kafka.controller:type=ControllerStats,name=";
  private static final String SESSION = "kafka.server:type=SessionExpireListener,name=";
  private static final String IDLE =
      "kafka.server:type=KafkaRequestHandlerPool,name=RequestHandlerAvgIdlePercent";
  private static final byte RUNNING = 3;

  /** Creates the manager that registers and updates these MBeans on the given lane. */
  public BrokerMBeanManager createManager(Lane lane) {
    PartitionMBeans partitionBeans = new PartitionMBeans();
    ConsumerGroupMBeans groupBeans = new ConsumerGroupMBeans(coordinators.groups(), lane.clock());
    QuotaMBeans quotaBeans = new QuotaMBeans();
    BrokerMBeanManager manager =
        new BrokerMBeanManager(
            lane,
            beans -> {
              update(beans);
              partitionBeans.update(beans, partitions);
              groupBeans.update(beans);
              quotaBeans.update(beans, quotas);
            });
    partitions.setChangeListener(manager::requestUpdate);
    return manager;
  }

  private void update(BrokerMBeanManager beans) {
    addServer(beans);
    addTraffic(beans);
    addReplicas(beans);
    addController(beans);
    addRequests(beans);
    addSession(beans);
    addIdleTime(beans);
    coordinators.addTo(beans);
  }

  private void addServer(BrokerMBeanManager beans) {
    beans.gauge("kafka.server:type=KafkaServer,name=BrokerState", () -> RUNNING);
    beans.gauge("kafka.server:type=KafkaServer,name=ClusterId", cluster::clusterId);
    beans.gauge(
        "kafka.log:type=LogManager,name=OfflineLogDirectoryCount",
        () -> directories.offline().size());
    Map<String, Supplier<Object>> info = new LinkedHashMap<>();
    info.put("Version", () -> CastellanVersion.TEXT);
    info.put("StartTimeMs", () -> startedMs);
    beans.add(
        "kafka.server:type=app-info,id=" + cluster.brokerId(), () -> KafkaMetricMBean.of(info));
  }

  private void addTraffic(BrokerMBeanManager beans) {
    beans.meter(TOPICS + "TotalProduceRequestsPerSec", "requests", topicStats::produces);
    beans.meter(TOPICS + "TotalFetchRequestsPerSec", "requests", topicStats::fetches);
    beans.meter(TOPICS + "MessagesInPerSec", "messages", topicStats::messagesIn);
    beans.meter(TOPICS + "BytesInPerSec", "bytes", topicStats::bytesIn);
    beans.meter(TOPICS + "BytesOutPerSec", "bytes", topicStats::bytesOut);
    beans.meter(TOPICS + "BytesRejectedPerSec", "bytes", topicStats::bytesRejected);
    beans.meter(TOPICS + "FailedProduceRequestsPerSec", "requests", topicStats::failedProduces);
    beans.meter(TOPICS + "FailedFetchRequestsPerSec", "requests", topicStats::failedFetches);
  }

  private void addReplicas(BrokerMBeanManager beans) {
    beans.gauge(REPLICAS + "PartitionCount", () -> (int) partitions.all().count());
    beans.gauge(
        REPLICAS + "LeaderCount", () -> countLeaders(PartitionIsrHealthPredicates::isLeader));
    beans.gauge(REPLICAS + "OfflineReplicaCount", cluster::offlineReplicaCount);
    beans.gauge(
        REPLICAS + "ReassigningPartitions",
        () -> countLeaders(PartitionIsrHealthPredicates::isReassigning));
    beans.gauge(
        REPLICAS + "UnderReplicatedPartitions",
        () -> countLeaders(PartitionIsrHealthPredicates::isUnderReplicated));
    beans.gauge(
        REPLICAS + "UnderMinIsrPartitionCount",
        () -> countLeaders(PartitionIsrHealthPredicates::isUnderMinIsr));
    beans.gauge(
        REPLICAS + "AtMinIsrPartitionCount",
        () -> countLeaders(PartitionIsrHealthPredicates::isAtMinIsr));
    beans.gauge(
        REPLICAS + "PartitionsWithLateTransactionsCount", () -> lateTransactions.getAsInt());
    beans.meter(REPLICAS + "IsrShrinksPerSec", "shrinks", replication::isrShrinks);
    beans.meter(REPLICAS + "IsrExpandsPerSec", "expands", replication::isrExpansions);
    beans.meter(REPLICAS + "FailedIsrUpdatesPerSec", "failedUpdates", replication::isrFailures);
    beans.meter(TOPICS + "ReplicationBytesInPerSec", "bytes", replication::bytesIn);
    beans.gauge(
        "kafka.server:type=ReplicaFetcherManager,name=MaxLag,clientId=Replica",
        () -> partitions.all().mapToLong(HostedPartitionHandle::lag).max().orElse(0));
  }

  private int countLeaders(Predicate<HostedPartitionHandle> filter) {
    return (int)
        partitions.all().filter(partition -> partition.role().isLeader()).filter(filter).count();
  }

  private void addController(BrokerMBeanManager beans) {
    beans.gauge(CONTROLLER + "ActiveControllerCount", () -> cluster.isController() ? 1 : 0);
    beans.gauge(CONTROLLER + "ActiveBrokerCount", () -> cluster.brokerCount());
    beans.gauge(CONTROLLER + "GlobalTopicCount", () -> cluster.topicCount());
    beans.gauge(CONTROLLER + "GlobalPartitionCount", () -> cluster.partitionCount());
    beans.gauge(CONTROLLER + "OfflinePartitionsCount", () -> cluster.offlinePartitionCount());
    beans.gauge(
        CONTROLLER + "PreferredReplicaImbalanceCount",
        () -> cluster.preferredReplicaImbalanceCount());
    beans.meter(
        ELECTIONS + "UncleanLeaderElectionsPerSec", "elections", replication::uncleanElections);
    String elections = ELECTIONS + "LeaderElectionRateAndTimeMs";
    beans.add(
        elections,
        () ->
            KafkaMetricMBean.timer(
                beans.newMeter(elections, () -> replication.electionMicros().count()),
                replication::electionMicros));
  }

  private void addSession(BrokerMBeanManager beans) {
    beans.gauge(SESSION + "SessionState", session::state);
    beans.meter(SESSION + "ZooKeeperSyncConnectsPerSec", "syncconnects", session::connects);
    beans.meter(SESSION + "ZooKeeperDisconnectsPerSec", "disconnects", session::disconnects);
    beans.meter(SESSION + "ZooKeeperExpiresPerSec", "expires", session::expiries);
    beans.meter(SESSION + "ZooKeeperAuthFailuresPerSec", "authfailures", session::authFailures);
  }

  /**
   * Adds the idle time metrics of the network and request handler threads. Apache Kafka has
   * separate pools for these; in Castellan both metrics measure the event loops.
   */
  private void addIdleTime(BrokerMBeanManager beans) {
    beans.add(
        IDLE,
        () -> {
          EwmaMeter idle = beans.newMeter(IDLE, new ThreadIdleTimeMeter(eventLoops.get())::nanos);
          beans.gauge(
              "kafka.network:type=SocketServer,name=NetworkProcessorAvgIdlePercent",
              () -> idle.oneMinuteRate() / KafkaMetricMBean.NANOS_PER_SECOND);
          return KafkaMetricMBean.timeFraction(idle);
        });
  }

  private void addRequests(BrokerMBeanManager beans) {
    for (KafkaApiHandlerRegistry.ServedApi served : handlers.servedApis()) {
      String request = served.api().displayName();
      for (int version = served.minVersion(); version <= served.maxVersion(); version++) {
        if (served.count(version) > 0) {
          int apiVersion = version;
          beans.meter(
              "kafka.network:type=RequestMetrics,name=RequestsPerSec,request="
                  + request
                  + ",version="
                  + version,
              "requests",
              () -> served.count(apiVersion));
        }
      }
      KafkaApiLatencyStats latencies = served.latencies();
      addTimes(beans, request, latencies::clientLatency);
      if (request.equals("Fetch")) {
        addTimes(beans, "FetchConsumer", latencies::clientLatency);
        addTimes(beans, "FetchFollower", latencies::followerLatency);
      }
    }
  }

  private static void addTimes(
      BrokerMBeanManager beans, String request, Supplier<SummaryMetricSnapshot> micros) {
    beans.add(
        "kafka.network:type=RequestMetrics,name=TotalTimeMs,request=" + request,
        () -> KafkaMetricMBean.histogramMs(micros));
  }
}
