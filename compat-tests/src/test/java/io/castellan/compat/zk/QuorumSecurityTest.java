package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.Certified;
import io.castellan.compat.harness.Kdc;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.StockRelease;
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
@ExtendWith(LeakCheck.class)
class QuorumSecurityTest {
  private static final int WRITES = 10;

  static boolean isAsked() {
    return Matrix.isFull();
  }

  /** The stages of enabling quorum security with rolling restarts. */
  private enum Step {
    /** Servers accept TLS and SASL but do not initiate them. */
    UNDERSTANDS,
    /** Servers use TLS and SASL but still accept peers without them. */
    USES,
    /** Servers reject peers without TLS and SASL. */
    REQUIRES
  }

  private static List<String> lines(Path directory, Step step) {
    Path pem = directory.resolve("member.pem");
    return List.of(
        "sslQuorum=" + (step != Step.UNDERSTANDS),
        "portUnification=" + (step != Step.REQUIRES),
        "ssl.quorum.keyStore.location=" + pem,
        "ssl.quorum.trustStore.location=" + pem,
        "quorum.auth.enableSasl=true",
        "quorum.auth.learnerRequireSasl=" + (step != Step.UNDERSTANDS),
        "quorum.auth.serverRequireSasl=" + (step == Step.REQUIRES),
        "fips-mode=false",
        "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory");
  }

  private static Members members(Path directory) throws IOException {
    Certified.make(directory, "member").pem();
    Members members = new Members(directory);
    members.logInBy(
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
    try (Members members = members(directory)) {
      members.configure(lines(directory, Step.REQUIRES));
      Map<Integer, @Nullable StockRelease> both = new HashMap<>();
      both.put(1, null);
      both.put(2, StockRelease.ZOOKEEPER_3_9_6);
      members.start(both);
      members.awaitLeader(2);
      members.write(1, "/stock-leads-", WRITES);
      members.startOurs(3);
      members.awaitLeader(2);
      members.kill(2);
      members.awaitLeader(3);
      members.write(1, "/ours-leads-", WRITES);
      assertEquals(sorted(members.tree(1)), sorted(members.tree(3)));
    }
  }

  @Test
  @EnabledIf("isFullMatrix")
  void enablesTlsAndSaslWithRollingRestarts(@TempDir Path directory) throws IOException {
    Map<Integer, @Nullable StockRelease> releases = new HashMap<>();
    releases.put(1, null);
    releases.put(2, StockRelease.ZOOKEEPER_3_5_7);
    releases.put(3, StockRelease.ZOOKEEPER_3_9_6);
    try (Members members = members(directory)) {
      members.configure(lines(directory, Step.UNDERSTANDS));
      members.start(releases);
      members.awaitLeader();
      members.write(1, "/plain-", WRITES);
      for (Step step : new Step[] {Step.USES, Step.REQUIRES}) {
        members.configure(lines(directory, step));
        for (int id = 1; id <= Members.COUNT; id++) {
          members.kill(id);
          Map<Integer, @Nullable StockRelease> next = new HashMap<>();
          next.put(id, releases.get(id));
          members.awaitLeader();
          members.start(next);
          members.awaitLeader();
          members.write(id, "/" + step + "-" + id + "-", WRITES);
        }
      }
      for (int id = 2; id <= Members.COUNT; id++) {
        assertEquals(sorted(members.tree(1)), sorted(members.tree(id)));
      }
    }
  }

  @Test
  @EnabledIf("isFullMatrix")
  void peersAuthenticateWithKerberos(@TempDir Path directory) throws Exception {
    Map<Integer, @Nullable StockRelease> both = new HashMap<>();
    both.put(1, null);
    both.put(2, StockRelease.ZOOKEEPER_3_9_6);
    try (Kdc kdc = new Kdc(Files.createDirectory(directory.resolve("kdc")));
        Members members = new Members(directory)) {
      String login = kdc.login("zkquorum/127.0.0.1");
      members.logInBy(
          Files.writeString(
              directory.resolve("jaas.conf"),
              "QuorumServer { %1$s };%nQuorumLearner { %1$s };%n".formatted(login)),
          kdc.option());
      members.configure(
          List.of(
              "quorum.auth.enableSasl=true",
              "quorum.auth.learnerRequireSasl=true",
              "quorum.auth.serverRequireSasl=true",
              "quorum.auth.kerberos.servicePrincipal=zkquorum/_HOST"));
      members.start(both);
      members.awaitLeader(2);
      members.write(1, "/stock-leads-", WRITES);
      members.startOurs(3);
      members.awaitLeader(2);
      members.kill(2);
      members.awaitLeader(3);
      members.write(1, "/ours-leads-", WRITES);
    }
  }

  private static List<String> sorted(String tree) {
    return Stream.of(tree.split("[\\[\\], ]+")).sorted().toList();
  }
}
