package io.castellan.server.kafka.jmx;

import io.castellan.server.kafka.AnswerTimes;
import io.castellan.server.kafka.ApiTable;
import io.castellan.server.kafka.controller.SessionCounts;
import io.castellan.server.kafka.handler.Traffic;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.partition.PartitionTable;
import io.castellan.server.kafka.partition.ReplicationCounts;
import io.castellan.server.kafka.quota.ClientQuotas;
import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.IdleTime;
import io.castellan.server.metrics.SummaryReading;
import io.castellan.server.metrics.Version;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Defines the broker's MBeans under Apache Kafka's names. All sources can be read from any thread.
 *
 * @param lateTransactions the number of partitions with late transactions
 * @param startedMs the wall-clock time at which the broker started serving
 * @param session the ZooKeeper session statistics
 * @param eventLoops the IDs of the event loop threads, which serve connections and all requests
 *     that do not wait
 */
public record StockBeans(
    ApiTable table,
    Traffic traffic,
    PartitionTable partitions,
    LogDirectories directories,
    ClusterView cluster,
    ReplicationCounts replication,
    CoordinatorView coordinators,
    ClientQuotas quotas,
    IntSupplier lateTransactions,
    long startedMs,
    SessionCounts session,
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
  public BrokerBeans on(Lane lane) {
    PartitionBeans single = new PartitionBeans();
    GroupBeans ofGroups = new GroupBeans(coordinators.groups(), lane.clock());
    QuotaBeans limited = new QuotaBeans();
    BrokerBeans all =
        new BrokerBeans(
            lane,
            beans -> {
              update(beans);
              single.update(beans, partitions);
              ofGroups.update(beans);
              limited.update(beans, quotas);
            });
    partitions.whenChanged(all::follow);
    return all;
  }

  private void update(BrokerBeans beans) {
    addServer(beans);
    addTraffic(beans);
    addReplicas(beans);
    addController(beans);
    addRequests(beans);
    addSession(beans);
    addIdleTime(beans);
    coordinators.addTo(beans);
  }

  private void addServer(BrokerBeans beans) {
    beans.gauge("kafka.server:type=KafkaServer,name=BrokerState", () -> RUNNING);
    beans.gauge("kafka.server:type=KafkaServer,name=ClusterId", cluster::clusterId);
    beans.gauge(
        "kafka.log:type=LogManager,name=OfflineLogDirectoryCount",
        () -> directories.offline().size());
    Map<String, Supplier<Object>> info = new LinkedHashMap<>();
    info.put("Version", () -> Version.TEXT);
    info.put("StartTimeMs", () -> startedMs);
    beans.add("kafka.server:type=app-info,id=" + cluster.brokerId(), () -> MetricBean.of(info));
  }

  private void addTraffic(BrokerBeans beans) {
    beans.meter(TOPICS + "TotalProduceRequestsPerSec", "requests", traffic::produces);
    beans.meter(TOPICS + "TotalFetchRequestsPerSec", "requests", traffic::fetches);
    beans.meter(TOPICS + "MessagesInPerSec", "messages", traffic::messagesIn);
    beans.meter(TOPICS + "BytesInPerSec", "bytes", traffic::bytesIn);
    beans.meter(TOPICS + "BytesOutPerSec", "bytes", traffic::bytesOut);
    beans.meter(TOPICS + "BytesRejectedPerSec", "bytes", traffic::bytesRejected);
    beans.meter(TOPICS + "FailedProduceRequestsPerSec", "requests", traffic::failedProduces);
    beans.meter(TOPICS + "FailedFetchRequestsPerSec", "requests", traffic::failedFetches);
  }

  private void addReplicas(BrokerBeans beans) {
    beans.gauge(REPLICAS + "PartitionCount", () -> (int) partitions.all().count());
    beans.gauge(REPLICAS + "LeaderCount", () -> led(Replication::any));
    beans.gauge(REPLICAS + "OfflineReplicaCount", cluster::offlineReplicaCount);
    beans.gauge(REPLICAS + "ReassigningPartitions", () -> led(Replication::isReassigned));
    beans.gauge(REPLICAS + "UnderReplicatedPartitions", () -> led(Replication::isUnder));
    beans.gauge(REPLICAS + "UnderMinIsrPartitionCount", () -> led(Replication::isUnderMinIsr));
    beans.gauge(REPLICAS + "AtMinIsrPartitionCount", () -> led(Replication::isAtMinIsr));
    beans.gauge(
        REPLICAS + "PartitionsWithLateTransactionsCount", () -> lateTransactions.getAsInt());
    beans.meter(REPLICAS + "IsrShrinksPerSec", "shrinks", replication::isrShrinks);
    beans.meter(REPLICAS + "IsrExpandsPerSec", "expands", replication::isrExpansions);
    beans.meter(REPLICAS + "FailedIsrUpdatesPerSec", "failedUpdates", replication::isrFailures);
    beans.meter(TOPICS + "ReplicationBytesInPerSec", "bytes", replication::bytesIn);
    beans.gauge(
        "kafka.server:type=ReplicaFetcherManager,name=MaxLag,clientId=Replica",
        () -> partitions.all().mapToLong(PartitionProxy::lag).max().orElse(0));
  }

  private int led(Predicate<PartitionProxy> which) {
    return (int) partitions.all().filter(one -> one.role().leads()).filter(which).count();
  }

  private void addController(BrokerBeans beans) {
    beans.gauge(CONTROLLER + "ActiveControllerCount", () -> cluster.isController() ? 1 : 0);
    beans.gauge(CONTROLLER + "ActiveBrokerCount", () -> cluster.brokerCount());
    beans.gauge(CONTROLLER + "GlobalTopicCount", () -> cluster.topicCount());
    beans.gauge(CONTROLLER + "GlobalPartitionCount", () -> cluster.partitionCount());
    beans.gauge(CONTROLLER + "OfflinePartitionsCount", () -> cluster.offlinePartitionCount());
    beans.gauge(CONTROLLER + "PreferredReplicaImbalanceCount", () -> cluster.notPreferredCount());
    beans.meter(
        ELECTIONS + "UncleanLeaderElectionsPerSec", "elections", replication::uncleanElections);
    String elections = ELECTIONS + "LeaderElectionRateAndTimeMs";
    beans.add(
        elections,
        () ->
            MetricBean.timer(
                beans.ticked(elections, () -> replication.electionMicros().count()),
                replication::electionMicros));
  }

  private void addSession(BrokerBeans beans) {
    beans.gauge(SESSION + "SessionState", session::state);
    beans.meter(SESSION + "ZooKeeperSyncConnectsPerSec", "syncconnects", session::connects);
    beans.meter(SESSION + "ZooKeeperDisconnectsPerSec", "disconnects", session::disconnects);
    beans.meter(SESSION + "ZooKeeperExpiresPerSec", "expires", session::expiries);
    beans.meter(SESSION + "ZooKeeperAuthFailuresPerSec", "authfailures", session::refusals);
  }

  /**
   * Adds the idle metrics. Apache Kafka has separate network and request handler threads; here the
   * event loops are both.
   */
  private void addIdleTime(BrokerBeans beans) {
    beans.add(
        IDLE,
        () -> {
          Meter idle = beans.ticked(IDLE, new IdleTime(eventLoops.get())::nanos);
          beans.gauge(
              "kafka.network:type=SocketServer,name=NetworkProcessorAvgIdlePercent",
              () -> idle.oneMinuteRate() / MetricBean.NANOS_PER_SECOND);
          return MetricBean.share(idle);
        });
  }

  private void addRequests(BrokerBeans beans) {
    for (ApiTable.Served served : table.served()) {
      String request = served.api().displayName();
      for (int version = served.minVersion(); version <= served.maxVersion(); version++) {
        if (served.count(version) > 0) {
          int asked = version;
          beans.meter(
              "kafka.network:type=RequestMetrics,name=RequestsPerSec,request="
                  + request
                  + ",version="
                  + version,
              "requests",
              () -> served.count(asked));
        }
      }
      AnswerTimes times = served.times();
      addTimes(beans, request, times::ofClients);
      if (request.equals("Fetch")) {
        addTimes(beans, "FetchConsumer", times::ofClients);
        addTimes(beans, "FetchFollower", times::ofFollowers);
      }
    }
  }

  private static void addTimes(BrokerBeans beans, String request, Supplier<SummaryReading> micros) {
    beans.add(
        "kafka.network:type=RequestMetrics,name=TotalTimeMs,request=" + request,
        () -> MetricBean.millis(micros));
  }
}
