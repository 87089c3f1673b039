package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.Concurrently;
import io.castellan.compat.harness.EmbeddedKdc;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SelfSignedKeyStore;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests quorum TLS and SASL in ensembles that mix Castellan and Apache ZooKeeper. */
@ExtendWith(ProcessLeakCheck.class)
class QuorumTlsAndSaslTest {
  private static final int WRITES = 10;

  /** The stages of enabling quorum security with rolling restarts. */
  private enum UpgradeStep {
    /**
     * The first stage of enabling quorum security, in which servers accept TLS and SASL from peers
     * but do not initiate them.
     */
    UNDERSTANDS,
    /**
     * The second stage of enabling quorum security, in which servers use TLS and SASL but still
     * accept peers that do not.
     */
    USES,
    /**
     * The last stage of enabling quorum security, in which servers reject peers that do not use TLS
     * and SASL.
     */
    REQUIRES
  }

  private static List<String> configLines(Path directory, UpgradeStep step) {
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

  private static ZkEnsemble newEnsemble(Path directory) throws IOException {
    SelfSignedKeyStore.generate(directory, "member").writePem();
    ZkEnsemble ensemble = new ZkEnsemble(directory);
    ensemble.useJaasFile(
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
    return ensemble;
  }

  @Test
  void mixedEnsembleFormsQuorumWithTlsAndSasl(@TempDir Path directory) throws IOException {
    try (ZkEnsemble ensemble = newEnsemble(directory)) {
      ensemble.configure(configLines(directory, UpgradeStep.REQUIRES));
      ensemble.start(1, null, 2, ApacheRelease.ZOOKEEPER_3_9_6);
      ensemble.awaitLeader(2);
      ensemble.write(1, "/apache-leads-", WRITES);
      ensemble.startCastellan(3);
      ensemble.awaitLeader(2);
      ensemble.kill(2);
      ensemble.awaitLeader(3);
      ensemble.write(1, "/castellan-leads-", WRITES);
      assertEquals(sorted(ensemble.tree(1)), sorted(ensemble.tree(3)));
    }
  }

  @Test
  @FullMatrix
  void enablesTlsAndSaslWithRollingRestarts(@TempDir Path directory) throws IOException {
    // Castellan runs server 1.
    Map<Integer, ApacheRelease> releases =
        Map.of(2, ApacheRelease.ZOOKEEPER_3_5_7, 3, ApacheRelease.ZOOKEEPER_3_9_6);
    try (ZkEnsemble ensemble = newEnsemble(directory)) {
      ensemble.configure(configLines(directory, UpgradeStep.UNDERSTANDS));
      Concurrently.start(ensemble.ids(), id -> ensemble.start(id, releases.get(id)));
      ensemble.awaitLeader();
      ensemble.write(1, "/plain-", WRITES);
      for (UpgradeStep step : new UpgradeStep[] {UpgradeStep.USES, UpgradeStep.REQUIRES}) {
        ensemble.configure(configLines(directory, step));
        for (int id = 1; id <= ZkEnsemble.COUNT; id++) {
          ensemble.kill(id);
          ensemble.awaitLeader();
          ensemble.start(id, releases.get(id));
          ensemble.awaitLeader();
          ensemble.write(id, "/" + step + "-" + id + "-", WRITES);
        }
      }
      for (int id = 2; id <= ZkEnsemble.COUNT; id++) {
        assertEquals(sorted(ensemble.tree(1)), sorted(ensemble.tree(id)));
      }
    }
  }

  @Test
  @FullMatrix
  void peersAuthenticateWithKerberos(@TempDir Path directory) throws Exception {
    try (EmbeddedKdc kdc = new EmbeddedKdc(Files.createDirectory(directory.resolve("kdc")));
        ZkEnsemble ensemble = new ZkEnsemble(directory)) {
      String login = kdc.createJaasLogin("zkquorum/127.0.0.1");
      ensemble.useJaasFile(
          Files.writeString(
              directory.resolve("jaas.conf"),
              "QuorumServer { %1$s };%nQuorumLearner { %1$s };%n".formatted(login)),
          kdc.jvmOption());
      ensemble.configure(
          List.of(
              "quorum.auth.enableSasl=true",
              "quorum.auth.learnerRequireSasl=true",
              "quorum.auth.serverRequireSasl=true",
              "quorum.auth.kerberos.servicePrincipal=zkquorum/_HOST"));
      ensemble.start(1, null, 2, ApacheRelease.ZOOKEEPER_3_9_6);
      ensemble.awaitLeader(2);
      ensemble.write(1, "/apache-leads-", WRITES);
      ensemble.startCastellan(3);
      ensemble.awaitLeader(2);
      ensemble.kill(2);
      ensemble.awaitLeader(3);
      ensemble.write(1, "/castellan-leads-", WRITES);
    }
  }

  private static List<String> sorted(String tree) {
    return Stream.of(tree.split("[\\[\\], ]+")).sorted().toList();
  }
}
