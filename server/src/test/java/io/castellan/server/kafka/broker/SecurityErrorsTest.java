package io.castellan.server.kafka.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials.Request.ScramCredentialUpsertion;
import io.castellan.kafka.protocol.message.DescribeClientQuotas;
import io.castellan.server.lifecycle.Closer;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateDelegationTokenOptions;
import org.apache.kafka.clients.admin.DescribeDelegationTokenOptions;
import org.apache.kafka.clients.admin.ExpireDelegationTokenOptions;
import org.apache.kafka.clients.admin.RenewDelegationTokenOptions;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** The edge cases of the APIs for delegation tokens, ACLs, SCRAM users and quotas. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("both-modes")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class SecurityErrorsTest {
  private static final String PLAIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required ";
  private static final long EXPIRY_MS = 3_600_000;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final Closer closer = new Closer();
  private SingleBrokerTestCluster broker;
  private Admin admin;
  private Admin ann;
  private RawKafkaClient raw;

  @BeforeAll
  void start(@TempDir Path dir) throws Exception {
    int port = FreePorts.free();
    int saslPort = FreePorts.free();
    broker = closer.add(new SingleBrokerTestCluster(dir, config(port, "FIRST", saslPort)));
    admin = closer.add(Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + port)));
    ann = closer.add(logIn(saslPort));
    raw =
        closer.add(
            new RawKafkaClient(new InetSocketAddress(InetAddress.getLoopbackAddress(), port)));
  }

  @AfterAll
  void stop() {
    closer.close();
  }

  private static Map<String, String> config(int port, String listener, int saslPort) {
    return Map.of(
        "listeners",
        "PLAINTEXT://127.0.0.1:%d,%s://127.0.0.1:%d".formatted(port, listener, saslPort),
        "listener.security.protocol.map",
        "PLAINTEXT:PLAINTEXT," + listener + ":SASL_PLAINTEXT",
        "sasl.enabled.mechanisms",
        "PLAIN",
        "listener.name." + listener.toLowerCase(Locale.ROOT) + ".plain.sasl.jaas.config",
        PLAIN + "user_ann=secret;",
        "authorizer.class.name",
        "kafka.security.authorizer.AclAuthorizer",
        "super.users",
        "User:ANONYMOUS",
        "delegation.token.secret.key",
        "key",
        "delegation.token.max.lifetime.ms",
        String.valueOf(Long.MAX_VALUE),
        "delegation.token.expiry.time.ms",
        String.valueOf(EXPIRY_MS));
  }

  private static Admin logIn(int port) {
    return Admin.create(
        Map.of(
            "bootstrap.servers",
            "127.0.0.1:" + port,
            "security.protocol",
            "SASL_PLAINTEXT",
            "sasl.mechanism",
            "PLAIN",
            "sasl.jaas.config",
            PLAIN + "username=ann password=secret;"));
  }

  @Test
  void unlimitedTokenLifetimeDoesNotOverflow() throws Exception {
    DelegationToken token = token(new CreateDelegationTokenOptions());
    assertEquals(Long.MAX_VALUE, token.tokenInfo().maxTimestamp());
    var never = new ExpireDelegationTokenOptions().expiryTimePeriodMs(Long.MAX_VALUE);
    assertEquals(
        Long.MAX_VALUE, ann.expireDelegationToken(token.hmac(), never).expiryTimestamp().get());
  }

  @Test
  void kraftModeRenewsForTheConfiguredPeriodAtMost() throws Exception {
    assertRenewal(-1, EXPIRY_MS);
    assertRenewal(1000, 1000);
    assertRenewal(0, SingleBrokerTestCluster.KRAFT ? EXPIRY_MS : 0);
    assertRenewal(2 * EXPIRY_MS, SingleBrokerTestCluster.KRAFT ? EXPIRY_MS : 2 * EXPIRY_MS);
  }

  private void assertRenewal(long requestedMs, long grantedMs) throws Exception {
    DelegationToken token = token(new CreateDelegationTokenOptions());
    var period = new RenewDelegationTokenOptions().renewTimePeriodMs(requestedMs);
    long fromMs =
        ann.renewDelegationToken(token.hmac(), period).expiryTimestamp().get() - grantedMs;
    assertTrue(
        token.tokenInfo().issueTimestamp() <= fromMs && fromMs <= System.currentTimeMillis(),
        "a renewal for " + requestedMs);
  }

  @Test
  void expiredTokenCanBeRemovedButNotRenewed() throws Exception {
    DelegationToken token = token(new CreateDelegationTokenOptions().maxLifetimeMs(1));
    Await.until(
        "the expiry", TIMEOUT, () -> System.currentTimeMillis() > token.tokenInfo().maxTimestamp());
    assertFails("TokenExpired", ann.renewDelegationToken(token.hmac()).expiryTimestamp());
    ann.expireDelegationToken(token.hmac()).expiryTimestamp().get();
    assertFails("TokenNotFound", ann.renewDelegationToken(token.hmac()).expiryTimestamp());
  }

  @Test
  void ownerWithoutANameIsTheRequester() throws Exception {
    var options = new CreateDelegationTokenOptions().owner(new KafkaPrincipal("User", ""));
    assertEquals("User:ann", token(options).tokenInfo().ownerAsString());
  }

  @Test
  void requesterSeesATokenOfAnotherOwnerButCannotRenewIt() throws Exception {
    admin
        .createAcls(List.of(acl(ResourceType.USER, "User:bob", AclOperation.CREATE_TOKENS)))
        .all()
        .get();
    DelegationToken token =
        token(new CreateDelegationTokenOptions().owner(new KafkaPrincipal("User", "bob")));
    var own =
        new DescribeDelegationTokenOptions().owners(List.of(new KafkaPrincipal("User", "ann")));
    Await.until(
        "the token to be listed",
        TIMEOUT,
        () -> ann.describeDelegationToken(own).delegationTokens().get().contains(token));
    assertFails("OwnerMismatch", ann.renewDelegationToken(token.hmac()).expiryTimestamp());
  }

  @Test
  @NeedsZooKeeper
  @Order(Integer.MAX_VALUE) // The other tests read their own writes, so they need a single broker.
  void brokerThatIsNotTheControllerManagesTokens(@TempDir Path dir) throws Exception {
    // Only this broker has the listener, so the client knows no other.
    int port = FreePorts.free();
    try (Closer second = new Closer()) {
      second.add(broker.startAnother(1, dir, config(FreePorts.free(), "SECOND", port)));
      Admin client = second.add(logIn(port));
      assertEquals(0, admin.describeCluster().controller().get().id());
      DelegationToken token = client.createDelegationToken().delegationToken().get();
      Await.until(
          "the controller to have the token",
          TIMEOUT,
          () -> ann.describeDelegationToken().delegationTokens().get().contains(token));
      client.renewDelegationToken(token.hmac()).expiryTimestamp().get();
      client.expireDelegationToken(token.hmac()).expiryTimestamp().get();
    }
  }

  @Test
  void everyFilterReportsADeletedAclInKraftMode() throws Exception {
    AclBinding acl = acl(ResourceType.TOPIC, "twice", AclOperation.READ);
    admin.createAcls(List.of(acl)).all().get();
    var wider = new AclBindingFilter(acl.pattern().toFilter(), AccessControlEntryFilter.ANY);
    assertEquals(
        SingleBrokerTestCluster.KRAFT ? List.of(acl, acl) : List.of(acl),
        admin.deleteAcls(List.of(acl.toFilter(), wider)).all().get());
  }

  @Test
  @NeedsZooKeeper
  void aclThatCannotBeDeletedIsReported() throws Exception {
    AclBinding acl = acl(ResourceType.TOPIC, "damaged", AclOperation.READ);
    admin.createAcls(List.of(acl)).all().get();
    zooKeeper().setData("/kafka-acl/Topic/damaged", "{".getBytes(UTF_8), -1);
    assertFails("stored ACLs", admin.deleteAcls(List.of(acl.toFilter())).all());
    assertFails("stored ACLs", admin.createAcls(List.of(acl)).all());
  }

  @Test
  @NeedsZooKeeper
  void nameThatZooKeeperRefusesIsNotRetriable() {
    for (String name : List.of("..", "a\tb", "😀")) {
      assertFails(
          "InvalidRequestException: The metadata store",
          admin.createAcls(List.of(acl(ResourceType.GROUP, name, AclOperation.READ))).all());
    }
  }

  @Test
  void emptySaltedPasswordIsUnacceptable() throws Exception {
    var empty = new ScramCredentialUpsertion("empty", (byte) 1, 4096, Bytes.EMPTY, Bytes.EMPTY);
    var response =
        raw.sendAndReceive(
            AlterUserScramCredentials.Response.class,
            ApiKey.ALTER_USER_SCRAM_CREDENTIALS,
            0,
            new AlterUserScramCredentials.Request(List.of(), List.of(empty)));
    assertEquals(ErrorCode.UNACCEPTABLE_CREDENTIAL.code(), response.results().get(0).errorCode());
  }

  @Test
  @NeedsZooKeeper
  void damagedCredentialFailsOnlyItsUser() throws Exception {
    setQuota("damaged").get();
    String config = "{\"version\":1,\"config\":{\"SCRAM-SHA-256\":\"salt=\"}}";
    zooKeeper().setData("/config/users/damaged", config.getBytes(UTF_8), -1);
    setQuota("damaged").get(); // Announces the change.
    Await.eventually(() -> {
      var users = admin.describeUserScramCredentials(List.of("damaged", "unknown"));
      assertFails("credential is malformed", users.description("damaged"));
      assertFails("ResourceNotFound", users.description("unknown"));
    });
  }

  @Test
  void quotaFilterWithoutANameDoesNotMatchEveryone() throws Exception {
    setQuota("limited").get();
    Await.until("the quota", TIMEOUT, () -> !List.of().equals(quotas(2, null).entries()));
    assertEquals(List.of(), quotas(0, "").entries());
    assertEquals(ErrorCode.INVALID_REQUEST.code(), quotas(0, null).errorCode());
    assertEquals("Unknown match type 7", quotas(7, "limited").errorMessage());
  }

  private DescribeClientQuotas.Response quotas(int matchType, @Nullable String user)
      throws Exception {
    var filter = new DescribeClientQuotas.Request.ComponentData("user", (byte) matchType, user);
    return raw.sendAndReceive(
        DescribeClientQuotas.Response.class,
        ApiKey.DESCRIBE_CLIENT_QUOTAS,
        1,
        new DescribeClientQuotas.Request(List.of(filter), false));
  }

  private Future<?> setQuota(String user) {
    var rate = new ClientQuotaAlteration.Op("producer_byte_rate", 1e6);
    var entity = new ClientQuotaEntity(Map.of("user", user));
    return admin.alterClientQuotas(List.of(new ClientQuotaAlteration(entity, List.of(rate)))).all();
  }

  private DelegationToken token(CreateDelegationTokenOptions options) throws Exception {
    return ann.createDelegationToken(options).delegationToken().get();
  }

  private ZooKeeper zooKeeper() throws Exception {
    return closer.add(new ZooKeeper(broker.zooKeeperConnect(), 30_000, event -> {}));
  }

  private static AclBinding acl(ResourceType type, String name, AclOperation operation) {
    return new AclBinding(
        new ResourcePattern(type, name, PatternType.LITERAL),
        new AccessControlEntry("User:ann", "*", operation, AclPermissionType.ALLOW));
  }

  private static void assertFails(String text, Future<?> result) {
    String failure = assertThrows(ExecutionException.class, result::get).toString();
    assertTrue(failure.contains(text), failure);
  }
}
