package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CompatibilityMatrix;
import io.castellan.compat.harness.EmbeddedKdc;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SelfSignedKeyStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests quorum TLS and SASL in ensembles that mix Castellan and Apache ZooKeeper. */
@ExtendWith(ProcessLeakCheck.class)
class QuorumTlsAndSaslTest {
  private static final int WRITES = 10;

  static boolean isFullMatrix() {
    return CompatibilityMatrix.isFull();
  }

  /** The stages of enabling quorum security with rolling restarts. */
  private enum UpgradeStep {
    /** Servers accept TLS and SASL but do not initiate them. */
    UNDERSTANDS,
    /** Servers use TLS and SASL but still accept peers without them. */
    USES,
    /** Servers reject peers without TLS and SASL. */
    REQUIRES
  }

  private static List<String> lines(Path directory, UpgradeStep step) {
    Path pem = directory.resolve("member.pem");
    return List.of(
        "sslQuorum=" + (step != UpgradeStep.UNDERSTANDS),
        "portUnification=" + (step != UpgradeStep.REQUIRES),
        "ssl.quorum.keyStore.location=" + pem,
        "ssl.quorum.trustStore.location=" + pem,
        "quorum.auth.enableSasl=true",
        "quorum.auth.learnerRequireSasl=" + (step != UpgradeStep.UNDERSTANDS),
        "quorum.auth.serverRequireSasl=" + (step == UpgradeStep.REQUIRES),
        "fips-mode=false",
        "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory");
  }

  private static ZkEnsembleProcesses members(Path directory) throws IOException {
    SelfSignedKeyStore.generate(directory, "member").writePem();
    ZkEnsembleProcesses members = new ZkEnsembleProcesses(directory);
    members.useJaasFile(
        Files.writeString(
            directory.resolve("jaas.conf"),
            """
            QuorumServer {
              org.apache.zookeeper.server.auth.DigestLoginModule required user_member="secret";
            };
            QuorumLearner {
              org.apache.zookeeper.server.auth.DigestLoginModule required
              username="member" password="secret";
            };
            """));
    return members;
  }

  @Test
  void mixedEnsembleFormsQuorumWithTlsAndSasl(@TempDir Path directory) throws IOException {
    try (ZkEnsembleProcesses members = members(directory)) {
      members.configure(lines(directory, UpgradeStep.REQUIRES));
      Map<Integer, @Nullable ApacheRelease> both = new HashMap<>();
      both.put(1, null);
      both.put(2, ApacheRelease.ZOOKEEPER_3_9_6);
      members.start(both);
      members.awaitLeader(2);
      members.write(1, "/apache-leads-", WRITES);
      members.startCastellan(3);
      members.awaitLeader(2);
      members.kill(2);
      members.awaitLeader(3);
      members.write(1, "/castellan-leads-", WRITES);
      assertEquals(sorted(members.tree(1)), sorted(members.tree(3)));
    }
  }

  @Test
  @EnabledIf("isFullMatrix")
  void enablesTlsAndSaslWithRollingRestarts(@TempDir Path directory) throws IOException {
    Map<Integer, @Nullable ApacheRelease> releases = new HashMap<>();
    releases.put(1, null);
    releases.put(2, ApacheRelease.ZOOKEEPER_3_5_7);
    releases.put(3, ApacheRelease.ZOOKEEPER_3_9_6);
    try (ZkEnsembleProcesses members = members(directory)) {
      members.configure(lines(directory, UpgradeStep.UNDERSTANDS));
      members.start(releases);
      members.awaitLeader();
      members.write(1, "/plain-", WRITES);
      for (UpgradeStep step : new UpgradeStep[] {UpgradeStep.USES, UpgradeStep.REQUIRES}) {
        members.configure(lines(directory, step));
        for (int id = 1; id <= ZkEnsembleProcesses.COUNT; id++) {
          members.kill(id);
          Map<Integer, @Nullable ApacheRelease> next = new HashMap<>();
          next.put(id, releases.get(id));
          members.awaitLeader();
          members.start(next);
          members.awaitLeader();
          members.write(id, "/" + step + "-" + id + "-", WRITES);
        }
      }
      for (int id = 2; id <= ZkEnsembleProcesses.COUNT; id++) {
        assertEquals(sorted(members.tree(1)), sorted(members.tree(id)));
      }
    }
  }

  @Test
  @EnabledIf("isFullMatrix")
  void peersAuthenticateWithKerberos(@TempDir Path directory) throws Exception {
    Map<Integer, @Nullable ApacheRelease> both = new HashMap<>();
    both.put(1, null);
    both.put(2, ApacheRelease.ZOOKEEPER_3_9_6);
    try (EmbeddedKdc kdc = new EmbeddedKdc(Files.createDirectory(directory.resolve("kdc")));
        ZkEnsembleProcesses members = new ZkEnsembleProcesses(directory)) {
      String login = kdc.createJaasLogin("zkquorum/127.0.0.1");
      members.useJaasFile(
          Files.writeString(
              directory.resolve("jaas.conf"),
              "QuorumServer { %1$s };%nQuorumLearner { %1$s };%n".formatted(login)),
          kdc.jvmOption());
      members.configure(
          List.of(
              "quorum.auth.enableSasl=true",
              "quorum.auth.learnerRequireSasl=true",
              "quorum.auth.serverRequireSasl=true",
              "quorum.auth.kerberos.servicePrincipal=zkquorum/_HOST"));
      members.start(both);
      members.awaitLeader(2);
      members.write(1, "/apache-leads-", WRITES);
      members.startCastellan(3);
      members.awaitLeader(2);
      members.kill(2);
      members.awaitLeader(3);
      members.write(1, "/castellan-leads-", WRITES);
    }
  }

  private static List<String> sorted(String tree) {
    return Stream.of(tree.split("[\\[\\], ]+")).sorted().toList();
  }
}
