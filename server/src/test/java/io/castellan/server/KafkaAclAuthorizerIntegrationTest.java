package io.castellan.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ZooCfg;
import io.castellan.testing.FreePorts;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownServerException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests where a broker reads its ACLs from and which authorization decisions it logs. */
// Suppresses the warning about unused try-with-resources variables: the tests declare a server only
// to keep it running during the block.
@SuppressWarnings("try")
@Timeout(90)
class KafkaAclAuthorizerIntegrationTest {
  private static final String ONLY_ALICE = acl("User:alice", "All");
  private static final List<ACL> OPEN = ZooDefs.Ids.OPEN_ACL_UNSAFE;

  @TempDir Path directory;
  private final int zkPort = FreePorts.free();
  private final int kafkaPort = FreePorts.free();
  private final List<AutoCloseable> opened = new ArrayList<>();
  private ZooKeeper zk;

  @BeforeEach
  void startZooKeeper() throws Exception {
    zk = zooKeeper(zkPort);
  }

  @AfterEach
  void close() throws Exception {
    for (int i = opened.size() - 1; i >= 0; i--) {
      opened.get(i).close();
    }
  }

  @Test
  void usesSeparateZooKeeperForAclsWhenAuthorizerUrlIsSet() throws Exception {
    int otherPort = FreePorts.free();
    ZooKeeper other = zooKeeper(otherPort);
    create(other, "/acls/kafka-acl/Topic/secret", ONLY_ALICE, OPEN);
    BlockingQueue<String> changes = captureLog("io.castellan.server.kafka.zk.store.ZkAclStore");
    Admin admin = broker(Map.of("authorizer.zookeeper.url", "127.0.0.1:" + otherPort + "/acls"));
    assertDenied(admin, "secret");

    create(other, "/acls/kafka-acl/Topic/later", ONLY_ALICE, OPEN);
    other.create(
        "/acls/kafka-acl-changes/acl_changes_",
        "Topic:later".getBytes(StandardCharsets.UTF_8),
        OPEN,
        CreateMode.PERSISTENT_SEQUENTIAL);
    assertTrue(next(changes).contains("later"));
    admin
        .createAcls(
            List.of(
                new AclBinding(
                    new ResourcePattern(ResourceType.TOPIC, "own", PatternType.LITERAL),
                    new AccessControlEntry(
                        "User:alice", "*", AclOperation.READ, AclPermissionType.ALLOW))))
        .all()
        .get();
    assertDenied(admin, "later");
    assertEquals(
        Set.of("secret", "later", "own"),
        Set.copyOf(other.getChildren("/acls/kafka-acl/Topic", false)));
    assertEquals(null, zk.exists("/kafka-acl/Topic/own", false));
  }

  @Test
  void aclWhoseResourceNameIsInvalidAsZnodeNameIsRejected() throws Exception {
    Admin admin = broker(Map.of());
    assertInstanceOf(InvalidRequestException.class, failureOfCreatingGroupAcl(admin, "team/app"));

    zk.delete("/kafka-acl/Group", -1);
    assertInstanceOf(UnknownServerException.class, failureOfCreatingGroupAcl(admin, "app"));
  }

  private static Throwable failureOfCreatingGroupAcl(Admin admin, String group) {
    AclBinding acl =
        new AclBinding(
            new ResourcePattern(ResourceType.GROUP, group, PatternType.LITERAL),
            new AccessControlEntry("User:alice", "*", AclOperation.READ, AclPermissionType.ALLOW));
    return Objects.requireNonNull(
        assertThrows(ExecutionException.class, () -> admin.createAcls(List.of(acl)).all().get())
            .getCause());
  }

  @Test
  void brokerDoesNotStartIfAuthorizerZooKeeperIsUnreachable() {
    String url = "127.0.0.1:" + FreePorts.free();
    Map<String, String> keys =
        Map.of("authorizer.zookeeper.url", url, "authorizer.zookeeper.connection.timeout.ms", "50");
    String message = String.valueOf(assertThrows(StartException.class, () -> broker(keys)));
    assertTrue(
        message.contains("ACLs from ZooKeeper at " + url + " (no session within 50"), message);
  }

  @Test
  void doesNotStartIfTheAclsCannotBeListed() throws Exception {
    create(zk, "/kafka-acl/Topic", "", unreadable());
    String message = String.valueOf(assertThrows(StartException.class, () -> broker(Map.of())));
    assertTrue(message.contains("listing /kafka-acl/Topic in ZooKeeper failed"), message);
  }

  @Test
  void deniesAccessToAResourceWhoseAclsCannotBeRead() throws Exception {
    create(zk, "/kafka-acl/Topic/secret", ONLY_ALICE, unreadable());
    assertDenied(broker(Map.of()), "secret");
  }

  @Test
  void authorizerLogsDeniedCreateTopicsButNotFilteredTopicListing() throws Exception {
    create(zk, "/kafka-acl/Cluster/kafka-cluster", acl("User:ANONYMOUS", "ClusterAction"), OPEN);
    create(zk, "/kafka-acl/Topic/own", acl("User:ANONYMOUS", "Create"), OPEN);
    create(zk, "/kafka-acl/Topic/secret", ONLY_ALICE, OPEN);
    BlockingQueue<String> denials = captureLog("kafka.authorizer.logger");
    Admin admin = broker(Map.of());

    admin.createTopics(List.of(new NewTopic("own", 1, (short) 1))).all().get();
    assertEquals(Set.of(), admin.listTopics().names().get());
    assertEquals(List.of(), List.copyOf(denials));

    assertThrows(
        ExecutionException.class,
        admin.createTopics(List.of(new NewTopic("secret", 1, (short) 1))).all()::get);
    assertEquals(
        List.of(
            "Principal = User:ANONYMOUS is Denied Operation = Create from host = 127.0.0.1 on"
                + " resource = Topic:LITERAL:secret for request = CreateTopics with"
                + " resourceRefCount = 1"),
        List.copyOf(denials));
  }

  @Test
  void warnsOnceAboutDynamicConfigThatHasNoEffect() throws Exception {
    BlockingQueue<String> lines =
        captureLog("io.castellan.server.kafka.broker.DynamicBrokerConfig");
    Admin admin = broker(Map.of());
    List<String> warnings = new ArrayList<>();
    for (String key : List.of("sasl.kerberos.min.time.before.relogin", "log.retention.ms")) {
      AlterConfigOp set =
          new AlterConfigOp(new ConfigEntry(key, "58000"), AlterConfigOp.OpType.SET);
      admin
          .incrementalAlterConfigs(
              Map.of(new ConfigResource(ConfigResource.Type.BROKER, "1"), List.of(set)))
          .all()
          .get();
      // Collect the warnings that the config update logs. Stop at the update's last log line, which
      // contains "perBrokerKeys".
      for (String line = next(lines); !line.contains("perBrokerKeys=["); line = next(lines)) {
        warnings.add(line);
      }
    }
    assertEquals(1, warnings.size(), warnings::toString);
    assertTrue(
        warnings
            .get(0)
            .matches(".*sasl.kerberos.min.time.before.relogin is stored but has no effect.*"));
  }

  private static String next(BlockingQueue<String> lines) throws InterruptedException {
    return Objects.requireNonNull(lines.poll(60, TimeUnit.SECONDS), "no log line");
  }

  private static void assertDenied(Admin admin, String topic) {
    ExecutionException denied =
        assertThrows(ExecutionException.class, admin.deleteTopics(List.of(topic)).all()::get);
    assertInstanceOf(TopicAuthorizationException.class, denied.getCause());
  }

  private Admin broker(Map<String, String> extra) throws Exception {
    Map<String, String> keys = new HashMap<>(extra);
    keys.put("broker.id", "1");
    keys.put("zookeeper.connect", "127.0.0.1:" + zkPort);
    keys.put("log.dirs", directory.resolve("logs").toString());
    keys.put("listeners", "PLAINTEXT://127.0.0.1:" + kafkaPort);
    keys.put("authorizer.class.name", "kafka.security.authorizer.AclAuthorizer");
    keys.put("allow.everyone.if.no.acl.found", "true");
    opened.add(Node.start(null, BrokerConfig.of(keys)));
    Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + kafkaPort));
    opened.add(admin);
    return admin;
  }

  private ZooKeeper zooKeeper(int port) throws Exception {
    Map<String, String> keys =
        Map.of("dataDir", directory.resolve("zk" + port).toString(), "clientPort", "" + port);
    opened.add(Node.start(ZooCfg.of(keys, Map.of()), null));
    ZooKeeper client = new ZooKeeper("127.0.0.1:" + port, 30_000, event -> {});
    opened.add(client);
    return client;
  }

  private BlockingQueue<String> captureLog(String name) {
    BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    AppenderBase<ILoggingEvent> appender =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            lines.add(event.getFormattedMessage());
          }
        };
    appender.start();
    Logger logger = (Logger) LoggerFactory.getLogger(name);
    logger.setLevel(Level.INFO);
    logger.addAppender(appender);
    opened.add(() -> {
      logger.detachAppender(appender);
      logger.setLevel(null);
    });
    return lines;
  }

  private static List<ACL> unreadable() {
    return new ArrayList<>(List.of(new ACL(ZooDefs.Perms.CREATE, ZooDefs.Ids.ANYONE_ID_UNSAFE)));
  }

  private static String acl(String principal, String operation) {
    return """
    {"version":1,"acls":[{"principal":"%s","permissionType":"Allow","host":"*","operation":"%s"}]}
    """
        .formatted(principal, operation);
  }

  private static void create(ZooKeeper zk, String path, String data, List<ACL> acl)
      throws Exception {
    String parent = path.substring(0, path.lastIndexOf('/'));
    if (!parent.isEmpty() && zk.exists(parent, false) == null) {
      create(zk, parent, "", OPEN);
    }
    zk.create(path, data.getBytes(StandardCharsets.UTF_8), acl, CreateMode.PERSISTENT);
  }
}
