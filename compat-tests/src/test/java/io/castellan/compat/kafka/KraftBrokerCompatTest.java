package io.castellan.compat.kafka;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import io.castellan.compat.client.OldAdminClient;
import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaCluster.Voters;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.CreateAcls;
import io.castellan.kafka.protocol.message.DeleteAcls;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests a Castellan broker under Apache's controller, whose listener requires SASL, in what
 * Apache's brokers cannot do or do rarely.
 */
@ExtendWith(ProcessLeakCheck.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class KraftBrokerCompatTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int CASTELLAN = 2;
  private static final int APACHE = 3;

  private final TempServerDirectories workspace = new TempServerDirectories("apache-controller");
  private final KafkaCluster cluster =
      KafkaCluster.kraft(workspace.directory("cluster"), Voters.STATIC, config())
          .add(Roles.CONTROLLER, 1)
          .add(Roles.BROKER, CASTELLAN);
  private final List<Path> logDirs = List.of(workspace.directory("a"), workspace.directory("b"));
  private final int amqpPort = FreePorts.free();
  private final Admin admin = cluster.admin();
  private final ApacheCliToolRunner tools =
      new ApacheCliToolRunner(ApacheRelease.TOOLS_4_4_0).withSharedClassLoader();

  private static List<String> config() {
    List<String> config = new ArrayList<>(KafkaCluster.LIGHTWEIGHT_CONFIG);
    config.addAll(ScramClients.SERVER_CONFIG);
    config.addAll(
        List.of(
            "super.users=User:ANONYMOUS;User:node",
            "offsets.topic.replication.factor=1",
            "auto.leader.rebalance.enable=false",
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
            "sasl.mechanism.controller.protocol=PLAIN",
            "listener.name.controller.sasl.enabled.mechanisms=PLAIN",
            "listener.name.controller.plain.sasl.jaas.config="
                + PlainLoginModule.class.getName()
                + " required username=\"node\" password=\"secret\" user_node=\"secret\";"));
    return config;
  }

  @BeforeAll
  void start() {
    Path amqpConfig =
        ApacheServerLauncher.write(
            workspace.directory("amqp").resolve("rabbitmq.conf"),
            List.of(
                "listeners.tcp.1 = 127.0.0.1:" + amqpPort,
                "castellan.default_ip = 127.0.0.1",
                "distribution.listener.port_range.min = " + FreePorts.free(),
                "management.tcp.port = 0"));
    cluster.configure(
        CASTELLAN,
        "log.dirs=" + logDirs.get(0) + "," + logDirs.get(1),
        "metadata.log.dir=" + workspace.directory("metadata"),
        "castellan.amqp.enable=true",
        "castellan.amqp.config.file=" + amqpConfig);
    cluster.format(KafkaServer.CASTELLAN);
    cluster.start(KafkaServer.APACHE_4_4, 1);
    cluster.start(KafkaServer.CASTELLAN, CASTELLAN);
  }

  @AfterAll
  void stop() {
    try (workspace;
        tools;
        cluster) {
      admin.close(Duration.ZERO);
      cluster.stopAll();
    }
  }

  /** The controller accepts none of the versions that these clients send. */
  @Test
  void oldClientsManageTopicsAndConfigs() {
    String bootstrap = "127.0.0.1:" + cluster.port(CASTELLAN);
    try (KafkaTestSetupClient client = new KafkaTestSetupClient(ApacheRelease.KAFKA_0_11_0_3)) {
      String output = client.run(OldAdminClient.class, bootstrap);
      assertTrue(output.contains("TopicExistsException: Topic 'kept' already exists"), output);
    }
    cluster.everyBroker().awaitTopic("kept");
    cluster.everyBroker().awaitNoTopic("deleted");
    try (KafkaTestSetupClient client = new KafkaTestSetupClient(ApacheRelease.KAFKA_1_1_1)) {
      String entity = "--entity-type brokers --entity-name " + CASTELLAN;
      client.run(
          ApacheCliTool.CONFIGS,
          bootstrap,
          entity + " --alter --add-config log.cleaner.backoff.ms=4321");
      cluster
          .everyBroker()
          .awaitConfig(
              new ConfigResource(ConfigResource.Type.BROKER, "" + CASTELLAN),
              "log.cleaner.backoff.ms",
              "4321");
      String described = client.run(ApacheCliTool.CONFIGS, bootstrap, entity + " --describe");
      assertTrue(described.contains("log.cleaner.backoff.ms=4321"), described);
    }
  }

  @Test
  void aclRequestsOfVersion0AreServed() throws Exception {
    byte topic = ResourceType.TOPIC.code();
    byte literal = PatternType.LITERAL.code();
    byte read = AclOperation.READ.code();
    byte allow = AclPermissionType.ALLOW.code();
    try (RawKafkaConnection connection = new RawKafkaConnection(cluster.port(CASTELLAN))) {
      var creation =
          new CreateAcls.Request.AclCreation(topic, "t", literal, "User:old", "*", read, allow);
      CreateAcls.Response created =
          connection.sendAndReceive(
              ApiKey.CREATE_ACLS,
              0,
              new CreateAcls.Request(List.of(creation)),
              CreateAcls.Response.class);
      assertEquals(0, requireNonNull(created).results().get(0).errorCode());

      var filter = new DeleteAcls.Request.Filter(topic, "t", literal, null, null, read, allow);
      DeleteAcls.Response deleted =
          connection.sendAndReceive(
              ApiKey.DELETE_ACLS,
              0,
              new DeleteAcls.Request(List.of(filter)),
              DeleteAcls.Response.class);
      assertEquals(
          List.of("User:old"),
          requireNonNull(deleted).filterResults().get(0).matchingAcls().stream()
              .map(DeleteAcls.Response.MatchingAcl::principal)
              .toList());
    }
  }

  @Test
  void durableAmqpQueueSurvivesARestart() throws Exception {
    byte[] body = {42};
    try (Connection connection = connectAmqp()) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("jobs", true, false, false, null);
      channel.confirmSelect();
      channel.basicPublish("", "jobs", MessageProperties.PERSISTENT_BASIC, body);
      channel.waitForConfirmsOrDie(TIMEOUT.toMillis());
    }
    cluster.swap(CASTELLAN, KafkaServer.CASTELLAN);
    try (Connection connection = connectAmqp()) {
      assertArrayEquals(body, connection.createChannel().basicGet("jobs", true).getBody());
    }
  }

  private Connection connectAmqp() throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setUri("amqp://127.0.0.1:" + amqpPort);
    factory.setAutomaticRecoveryEnabled(false);
    Await.until(
        "the AMQP listener",
        TIMEOUT,
        () -> {
          factory.newConnection().close();
          return true;
        });
    return factory.newConnection();
  }

  /** The controller can tell which partitions failed only from the directories that it was told. */
  @Test
  void onlyThePartitionsOfAFailedLogDirectoryMove() throws Exception {
    cluster.allowError(LogDirFailureParityTest.EXPECTED_LOG_ERRORS);
    cluster.add(Roles.BROKER, APACHE).format(KafkaServer.CASTELLAN);
    cluster.start(KafkaServer.APACHE_4_4, APACHE);
    // Apache's follower logs the error code with which a leader responds for a failed directory.
    cluster.process(APACHE).expectLogError("Error for partition t-0 .*\\n.*KafkaStorageException");
    List<Integer> replicas = List.of(CASTELLAN, APACHE);
    admin.createTopics(List.of(new NewTopic("t", Map.of(0, replicas, 1, replicas)))).all().get();
    cluster.everyBroker().awaitInSync("t");
    try (AckedRecordDurabilityVerifier producers =
        new AckedRecordDurabilityVerifier(cluster.bootstrap(), "t", 2)) {
      producers.awaitMore(100);
      for (int partition = 0; partition < 2; partition++) {
        moveReplica(partition, logDirs.get(partition));
      }
      Path failing = logDirs.get(0);
      Path gone = Files.move(failing, failing.resolveSibling("gone"));
      // The broker notices when it next creates a file, as it does for a new segment.
      AlterConfigOp roll =
          new AlterConfigOp(new ConfigEntry("segment.ms", "1000"), AlterConfigOp.OpType.SET);
      admin
          .incrementalAlterConfigs(
              Map.of(new ConfigResource(ConfigResource.Type.TOPIC, "t"), List.of(roll)))
          .all()
          .get();
      awaitPartitions("leader 3 ISR [3]", "leader 2 ISR [2, 3]");
      producers.awaitMore(100);

      cluster.stop(CASTELLAN);
      Files.move(gone, failing);
      cluster.start(KafkaServer.CASTELLAN, CASTELLAN);
      awaitPartitions("leader 3 ISR [2, 3]", "leader 3 ISR [2, 3]");
      producers.stopAndVerify();
    }
    admin.deleteTopics(List.of("t")).all().get();
    cluster.stop(APACHE);
    admin.unregisterBroker(APACHE).all().get();
  }

  /**
   * Returns once the controller has recorded the directory, which the broker reports after the
   * move.
   */
  private void moveReplica(int partition, Path logDir) throws IOException {
    TopicPartitionReplica replica = new TopicPartitionReplica("t", partition, CASTELLAN);
    Await.until(
        replica + " to be in " + logDir,
        TIMEOUT,
        () -> {
          admin.alterReplicaLogDirs(Map.of(replica, logDir.toString())).all().get();
          return Files.isDirectory(logDir.resolve("t-" + partition));
        });
    List<String> meta = Files.readAllLines(logDir.resolve("meta.properties"));
    Path log = cluster.directory(1).resolve("logs/__cluster_metadata-0/00000000000000000000.log");
    // Only this topic has two replicas.
    Pattern assigned =
        Pattern.compile("\"partitionId\":" + partition + ",.*\"directories\":\\[\"([^\"]+)\",");
    Await.until(
        "the controller to know the directory of " + replica,
        TIMEOUT,
        () -> {
          String dump =
              tools
                  .run(
                      ApacheCliTool.DUMP_LOG,
                      "--cluster-metadata-decoder",
                      "--files",
                      log.toString())
                  .out();
          return meta.contains(
              "directory.id="
                  + assigned
                      .matcher(dump)
                      .results()
                      .reduce((first, last) -> last)
                      .orElseThrow()
                      .group(1));
        });
  }

  private void awaitPartitions(String... expected) {
    cluster
        .everyBroker()
        .awaitPartitions(
            "t",
            List.of(expected).toString(),
            all ->
                all.stream()
                    .map(p ->
                        "leader "
                            + p.leaderId()
                            + " ISR "
                            + p.isrNodes().stream().sorted().toList())
                    .toList()
                    .equals(List.of(expected)));
  }
}
