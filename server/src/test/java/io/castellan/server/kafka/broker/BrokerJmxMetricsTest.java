package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import io.castellan.testing.JmxExport;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests the broker's MBeans for groups, client quotas and common alerts. */
@ExtendWith(JmxExport.class)
class BrokerJmxMetricsTest {
  private static final String FETCHERS = "kafka.server:type=ReplicaFetcherManager,";
  private static final String VERIFICATIONS =
      "kafka.server:type=AddPartitionsToTxnManager,name=Verification";
  private static final String LOADS = "partition-load-time-max";
  private static final String GROUPS = "kafka.coordinator.group:type=";

  private final MBeanServer beans = ManagementFactory.getPlatformMBeanServer();

  @Test
  @Tag("slow")
  void registersGroupAndQuotaMBeans(@TempDir Path dir) throws Exception {
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir);
        Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()));
        KafkaProducer<byte[], byte[]> producer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", broker.bootstrap(), "client.id", "a,b"),
                new ByteArraySerializer(),
                new ByteArraySerializer())) {
      ClientQuotaEntity client = new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, "a,b"));
      admin
          .alterClientQuotas(
              List.of(
                  new ClientQuotaAlteration(
                      client, List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1e9)))))
          .all()
          .get();
      for (int i = 0; i < 5; i++) {
        producer.send(new ProducerRecord<>("t", new byte[1000])).get();
      }
      admin
          .alterConsumerGroupOffsets(
              "g", Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(2)))
          .all()
          .get();
      awaitValue(GROUPS + "ConsumerGroup,name=Lag,group=g,topic=t", "Value", 3L);
      awaitValue(GROUPS + "GroupMetadataManager,name=NumGroupsEmpty", "Value", 1);
      awaitValue(GROUPS + "GroupMetadataManager,name=NumOffsets", "Value", 1);
      awaitValue(
          "kafka.server:type=ReplicaManager,name=PartitionsWithLateTransactionsCount", "Value", 0);
      awaitValue(FETCHERS + "name=MaxLag,clientId=Replica", "Value", 0L);
      awaitValue("kafka.server:type=ReplicaManager,name=IsrShrinksPerSec", "Count", 0L);
      String coordinator = "kafka.server:type=group-coordinator-metrics";
      awaitValue(coordinator, "offset-commit-count", 1.0);
      awaitValue(coordinator, "group-completed-rebalance-count", 0.0);
      assertTrue((double) beans.getAttribute(new ObjectName(coordinator), LOADS) >= 0);
      String quotaBean = "kafka.server:type=Produce,client-id=\"a,b\"";
      awaitValue(quotaBean, "throttle-time", 0.0);
      assertTrue((double) beans.getAttribute(new ObjectName(quotaBean), "byte-rate") > 0);
      awaitValue("kafka.server:type=Produce", "queue-size", 0.0);
      awaitValue("kafka.server:type=Request", "exempt-request-time", 0.0);
      awaitValue(VERIFICATIONS + "FailureRate", "Count", 0L);
      awaitValue(VERIFICATIONS + "TimeMs", "Count", 0L);
    }
  }

  /**
   * Common monitoring alerts refer to these MBeans, and an alert on a missing MBean would never
   * fire.
   */
  @Test
  @Tag("slow")
  void registersMBeansUsedByCommonAlerts(@TempDir Path dir) throws Exception {
    String controller = "kafka.controller:type=ControllerStats,name=";
    String replicas = "kafka.server:type=ReplicaManager,name=";
    String topics = "kafka.server:type=BrokerTopicMetrics,name=";
    String session = "kafka.server:type=SessionExpireListener,name=";
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir);
        KafkaProducer<byte[], byte[]> producer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", broker.bootstrap()),
                new ByteArraySerializer(),
                new ByteArraySerializer())) {
      producer.send(new ProducerRecord<>("t", new byte[1000])).get();
      awaitValue(controller + "UncleanLeaderElectionsPerSec", "Count", 0L);
      String elections = controller + "LeaderElectionRateAndTimeMs";
      awaitValue(elections, "99thPercentile", 0.0);
      awaitValue(elections, "Count", 0L);
      awaitValue(replicas + "OfflineReplicaCount", "Value", 0);
      awaitValue(replicas + "ReassigningPartitions", "Value", 0);
      awaitValue(topics + "TotalProduceRequestsPerSec", "Count", 1L);
      awaitValue(topics + "TotalFetchRequestsPerSec", "Count", 0L);
      if (SingleBrokerTestCluster.usesZooKeeper()) {
        awaitValue(session + "SessionState", "Value", "CONNECTED");
        awaitValue(session + "ZooKeeperExpiresPerSec", "Count", 0L);
      }
      ObjectName pool =
          new ObjectName(
              "kafka.server:type=KafkaRequestHandlerPool,name=RequestHandlerAvgIdlePercent");
      Await.strictly(
          "the first sample", () -> (double) beans.getAttribute(pool, "OneMinuteRate") != 0);
      double idle = (double) beans.getAttribute(pool, "OneMinuteRate");
      assertTrue(idle > 0.1 && idle <= 1, "idle: " + idle);
    }
  }

  private void awaitValue(String bean, String attribute, Object expected) {
    Await.eventually(
        () -> assertEquals(expected, beans.getAttribute(new ObjectName(bean), attribute), bean));
  }
}
