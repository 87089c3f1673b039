package io.castellan.compat.tools;

import static io.castellan.compat.tools.SecuredCluster.ADMIN;
import static io.castellan.compat.tools.SecuredCluster.GUEST;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.kafka.RawRecordBatch;
import io.castellan.testing.Await;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/**
 * Tests {@code cluster}, {@code config}, {@code log-level}, {@code quota} and {@code transaction},
 * and reads back with Apache's clients.
 */
interface ClusterCommandScenarios {
  SecuredCluster cluster();

  /** Returns how {@code castellan cluster} begins the broker's version. */
  String software();

  @Test
  default void clusterShowsWhatItsUserMaySee() throws Exception {
    String id = cluster().admin().describeCluster().clusterId().get();
    String all =
        run(
            ADMIN,
            0,
            "cluster",
            id + " kraft 1",
            "1 up " + cluster().bootstrap() + " - " + software());
    assertTrue(all.matches(".* 1 leader .* metadata.version .* online .*%.*"), all);
    assertTrue(parse("cluster").at("/brokers/0/logDirs/0/totalBytes").asLong() > 0);
    run(GUEST, 0, "cluster", id, "1 up", "Disk use needs Describe", "quorum needs Describe");
    for (String line : List.of("config list", "log-level list", "quota list")) {
      run(GUEST, 1, line, "ACLs do not allow");
    }
  }

  @Test
  default void configIsChangedAtEachLevel() throws Exception {
    String key = "log.cleaner.backoff.ms";
    run(
        ADMIN,
        0,
        "config list " + key + " node.id",
        "1 default 15000 (15 s)",
        "node.id 1 config-file 1");
    run(ADMIN, 0, "config set --broker 1 " + key + "=20s", "15000 (15 s) 20000 (20 s)");
    run(ADMIN, 0, "config set --all-brokers " + key + "=1min", "Broker 1 keeps its own value");
    assertEquals("20000", entry(ConfigResource.Type.BROKER, key).value());
    run(
        ADMIN,
        0,
        "config list",
        key + " 1 dynamic-broker 20000",
        "ssl.keystore.password 1 config-file (hidden)");
    run(ADMIN, 0, "config delete --broker 1 " + key, "Altered");
    assertEquals("DYNAMIC_CLUSTER", parse("config list " + key).at("/0/source").asText());
    run(ADMIN, 1, "config delete --broker 1 " + key, "but for all brokers");
    run(ADMIN, 0, "config delete --all-brokers " + key, "Altered");
    run(ADMIN, 0, "config delete --all-brokers --if-exists " + key, "is not set");
    assertEquals("15000", entry(ConfigResource.Type.BROKER, key).value());

    run(ADMIN, 0, "config set --broker 1 log.cleaner.min.cleanable.ratio=.50", "Altered");
    run(ADMIN, 0, "config set --broker 1 log.cleaner.min.cleanable.ratio=0.500", "Altered");
    assertFalse(
        run(ADMIN, 0, "config set --broker 1 --force plugin.token=hunter2").contains("hunter2"));
    run(ADMIN, 1, "config set --broker 1 plugin.token=x", "do not know");
    run(
        ADMIN,
        0,
        "config delete --broker 1 plugin.token,log.cleaner.min.cleanable.ratio",
        "Altered");
  }

  @Test
  default void mistypedConfigChangesNothing() throws Exception {
    String before = run(ADMIN, 0, "config list");
    run(
        ADMIN,
        1,
        "config set --broker 1 log.roll.ms=1d log.retension.ms=1d",
        "Did you mean log.retention.ms?");
    run(ADMIN, 1, "config set --all-brokers retention.ms=1d", "default for it is log.retention.ms");
    run(ADMIN, 1, "config set --all-brokers log.retention.hours=1", "Set log.retention.ms");
    run(ADMIN, 1, "config set --broker 1 num.partitions=x", "num.partitions");
    run(ADMIN, 1, "config set --broker 1 listener.name.SASL_SSL.max.connections=9", "sasl_ssl");
    run(ADMIN, 1, "config set --broker 1,7 log.roll.ms=1d", "Broker 7 is not running");
    run(ADMIN, 1, "config delete --broker 1 --if-exists log.rol.ms", "Did you mean log.roll.ms?");
    run(ADMIN, 1, "config list log.rol.ms", "Did you mean log.roll.ms?");
    run(ADMIN, 2, "config set --all-brokers log.retention.ms=1s", "may delete records", "--yes");
    assertEquals(before, run(ADMIN, 0, "config list"));
  }

  @Test
  default void logLevelIsRaisedAndReset() throws Exception {
    String logger = "kafka.authorizer.logger";
    String before = entry(ConfigResource.Type.BROKER_LOGGER, logger).value();
    run(
        ADMIN,
        1,
        "log-level set trace --broker 1 " + logger + " kafka.autorizer.logger",
        "Did you mean " + logger);
    assertEquals(before, entry(ConfigResource.Type.BROKER_LOGGER, logger).value());
    run(ADMIN, 0, "log-level set trace --broker 1 " + logger, logger + " " + before + " TRACE");
    assertEquals("TRACE", entry(ConfigResource.Type.BROKER_LOGGER, logger).value());
    run(ADMIN, 0, "log-level list", "1 root", "1 " + logger + " TRACE " + logger);
    run(ADMIN, 0, "log-level reset --all-brokers " + logger, logger + " TRACE");
    assertFalse(run(ADMIN, 0, "log-level list " + logger).contains("TRACE"));
  }

  @Test
  default void quotaIsSetAndDeleted() throws Exception {
    String clients = " --user guest --client-id noisy";
    run(ADMIN, 2, "quota set --user geust producer_byte_rate=1MiB", "Did you mean guest?", "--yes");
    run(ADMIN, 2, "quota set --default-user producer_byte_rate=1MiB", "every matching client");
    run(ADMIN, 0, "quota set producer_byte_rate=1.5MiB/s,request_percentage=50%" + clients);
    assertEquals(
        Map.of(
            new ClientQuotaEntity(Map.of("user", "guest", "client-id", "noisy")),
            Map.of("producer_byte_rate", 1_572_864.0, "request_percentage", 50.0)),
        quotas());
    run(ADMIN, 0, "quota list --user guest", "guest noisy - producer_byte_rate 1.5 MiB/s");
    assertEquals(0, parse("quota list --user admin").size());
    run(ADMIN, 1, "quota delete -y --user guest", "no quota for exactly user guest");
    run(ADMIN, 1, "quota delete -y consumer_byte_rate" + clients, "no quota consumer_byte_rate");
    run(ADMIN, 2, "quota delete" + clients, "delete 2 quotas");
    run(ADMIN, 0, "quota delete -y" + clients, "Deleted");
    assertEquals(Map.of(), quotas());
  }

  @Test
  default void hangingAndLongTransactionsEndEachInItsOwnWay() throws Exception {
    run(ADMIN, 0, "topic create held -p 2");
    String verification = " --all-brokers transaction.partition.verification.enable";
    run(ADMIN, 0, "config set" + verification + "=false");
    int port = Integer.parseInt(cluster().nodes().bootstrap().replaceFirst(".*:", ""));
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      var orphan = new RawRecordBatch(777_777, 0, 0, System.currentTimeMillis(), "nobody");
      Await.eventually(() -> assertEquals(0, orphan.produce(socket, "held", 3).getShort()));
    }
    run(ADMIN, 0, "config delete" + verification);

    Map<String, Object> config = cluster().clientConfig();
    config.putAll(Map.of("transactional.id", "slow", "transaction.timeout.ms", 600_000));
    var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    try {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("held", 0, "k", "open")).get();
      producer.send(new ProducerRecord<>("held", 1, "k", "open")).get();
      assertEquals(0, cluster().run(ADMIN, "after\n", "produce", "held", "-p", "0").exitCode());

      String abort = "transaction abort --topic held --partition 0 --start-offset 0";
      run(
          ADMIN,
          0,
          "transaction list",
          "hanging - 777777 held 0 0 4",
          "in-progress slow",
          "held 0 2 2",
          "10 min",
          abort);
      assertEquals(1, parse("transaction list --hanging").size());
      guestCannotProveThatItHangs(abort);
      run(ADMIN, 1, "transaction abort -y slwo", "No open transaction");
      run(
          ADMIN,
          1,
          "transaction abort -y --topic held -p 0 --start-offset 1",
          "No open transaction");
      run(ADMIN, 1, "transaction list --topic held -p 2", "no partition 2");
      run(ADMIN, 2, abort, "No coordinator will end", "--yes");
      run(ADMIN, 0, abort + " -y", "Aborted the transaction of producer 777777");
      assertEquals(
          List.of("IN_PROGRESS", "IN_PROGRESS"),
          parse("transaction list").findValuesAsText("status"));

      // A marker in only this partition would let the producer commit the other.
      run(
          ADMIN,
          0,
          "transaction abort -y --topic held -p 0 --start-offset 2",
          "does not hang",
          "Aborted the transaction of slow");
      assertThrows(KafkaException.class, producer::commitTransaction);
    } finally {
      producer.close(Duration.ZERO);
    }
    assertEquals(0, parse("transaction list").size());
    assertEquals("after\n", cluster().succeed("consume", "held", "-e", "--from", "start"));
  }

  /** To a user from whom transactional ids are hidden, every transaction lacks a coordinator. */
  private void guestCannotProveThatItHangs(String abort) throws Exception {
    run(ADMIN, 0, "acl create --principal guest --topic held --cluster --operation read,alter");
    try {
      run(GUEST, 1, "transaction list", "unknown - 777777", "on all transactional ids");
      run(GUEST, 1, abort + " -y", "may still be in progress");
    } finally {
      run(ADMIN, 0, "acl delete --principal guest -y");
    }
  }

  private Map<ClientQuotaEntity, Map<String, Double>> quotas() throws Exception {
    return cluster().admin().describeClientQuotas(ClientQuotaFilter.all()).entities().get();
  }

  private ConfigEntry entry(ConfigResource.Type type, String key) throws Exception {
    var resource = new ConfigResource(type, "1");
    return requireNonNull(
            cluster().admin().describeConfigs(List.of(resource)).all().get().get(resource))
        .get(key);
  }

  private JsonNode parse(String line) throws Exception {
    return new ObjectMapper().readTree(cluster().succeed((line + " --json").split(" ")));
  }

  /** Returns both outputs, with single spaces. */
  private String run(String user, int exitCode, String line, String... texts) throws Exception {
    CliToolResult result = cluster().run(user, "", line.split(" "));
    assertEquals(exitCode, result.exitCode(), () -> line + ": " + result);
    String output = (result.out() + result.err()).replaceAll("\\s+", " ");
    for (String text : texts) {
      assertTrue(output.contains(text), () -> line + " lacks " + text + ": " + result);
    }
    return output;
  }
}
