package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.FreePorts;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.errors.ResourceNotFoundException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a SCRAM user named {@code <default>} whose credentials are stored in format version 1. */
@NeedsZooKeeper
class LegacyScramCredentialsTest {
  private static final String USER = "<default>";
  private static final ScramMechanism MECHANISM = ScramMechanism.SCRAM_SHA_256;
  private static final ClientQuotaEntity DEFAULT_USER =
      new ClientQuotaEntity(Collections.singletonMap("user", null));

  @TempDir Path dir;
  private final String plaintextAddress = "127.0.0.1:" + FreePorts.free();
  private final String saslAddress = "127.0.0.1:" + FreePorts.free();
  private SingleBrokerTestCluster broker;
  private Admin admin;
  private ZooKeeper zooKeeper;

  @BeforeEach
  void startWithLegacyCredentials() throws Exception {
    broker =
        new SingleBrokerTestCluster(
            dir,
            Map.of(
                "listeners",
                "PLAINTEXT://" + plaintextAddress + ",SASL_PLAINTEXT://" + saslAddress,
                "sasl.enabled.mechanisms",
                "SCRAM-SHA-256"));
    admin = Admin.create(Map.of("bootstrap.servers", plaintextAddress));
    zooKeeper = new ZooKeeper(broker.zooKeeperConnect(), 30_000, event -> {});
    setDefaultQuota();
    // A SCRAM credential does not depend on the user's name, so another user's can be copied.
    setPassword("other", "old");
    zooKeeper.setData(
        "/config/users/<default>", zooKeeper.getData("/config/users/other", false, null), -1);
    broker.restart();
    setDefaultQuota();
  }

  @AfterEach
  void stop() throws Exception {
    zooKeeper.close();
    admin.close();
    broker.close();
  }

  @Test
  void passwordIsValidUntilItIsReplaced() throws Exception {
    assertTrue(authenticates(USER, "old"));
    assertFalse(authenticates("unknown", "old"));
    assertEquals(Set.of(USER, "other"), scramUsers());

    setPassword(USER, "new");

    assertTrue(authenticates(USER, "new"));
    assertFalse(authenticates(USER, "old"));
    assertTrue(stored("%3Cdefault%3E").contains("SCRAM-SHA-256"));
    assertFalse(stored("<default>").contains("SCRAM-SHA-256"));
  }

  @Test
  void deletionRevokesPasswordAndKeepsDefaultQuota() throws Exception {
    alter(new UserScramCredentialDeletion(USER, MECHANISM));

    assertFalse(authenticates(USER, "old"));
    assertEquals(Set.of("other"), scramUsers());
    assertEquals(
        Map.of(DEFAULT_USER, Map.of("producer_byte_rate", 1e6)),
        admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get());
    ExecutionException again =
        assertThrows(
            ExecutionException.class,
            () -> alter(new UserScramCredentialDeletion(USER, MECHANISM)));
    assertInstanceOf(ResourceNotFoundException.class, again.getCause());
  }

  private void setDefaultQuota() throws Exception {
    var rate = new ClientQuotaAlteration.Op("producer_byte_rate", 1e6);
    admin
        .alterClientQuotas(List.of(new ClientQuotaAlteration(DEFAULT_USER, List.of(rate))))
        .all()
        .get();
  }

  private void setPassword(String user, String password) throws Exception {
    alter(
        new UserScramCredentialUpsertion(user, new ScramCredentialInfo(MECHANISM, 4096), password));
  }

  private void alter(UserScramCredentialAlteration alteration) throws Exception {
    admin.alterUserScramCredentials(List.of(alteration)).all().get();
  }

  private Set<String> scramUsers() throws Exception {
    return admin.describeUserScramCredentials().all().get().keySet();
  }

  private String stored(String znodeName) throws Exception {
    return new String(
        zooKeeper.getData("/config/users/" + znodeName, false, null), StandardCharsets.UTF_8);
  }

  private boolean authenticates(String user, String password) throws Exception {
    String jaas =
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s\";"
            .formatted(user, password);
    try (Admin client =
        Admin.create(
            Map.of(
                "bootstrap.servers",
                saslAddress,
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "SCRAM-SHA-256",
                "sasl.jaas.config",
                jaas))) {
      client.describeCluster().clusterId().get();
      return true;
    } catch (ExecutionException e) {
      assertInstanceOf(SaslAuthenticationException.class, e.getCause());
      return false;
    }
  }
}
