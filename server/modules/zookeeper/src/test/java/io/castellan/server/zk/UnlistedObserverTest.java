package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.logging.LoggerCapture;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests servers whose {@code server.N} line is only in their own config. */
// javac warns because ZooKeeper.close() can throw InterruptedException.
@SuppressWarnings("try")
class UnlistedObserverTest {
  private static final String KEY = "castellan.unlisted.observers.enable";

  @TempDir Path directory;

  @Test
  void servesClientsButDoesNotReplaceAVoter() throws Exception {
    try (TestEnsemble ensemble = new TestEnsemble(directory, 2, 1)) {
      ensemble.withUnlisted(3).with(KEY, "true").with("syncLimit", "10").startAll();
      long follower = ensemble.awaitLeader() == 1 ? 2 : 1;
      assertEquals("observer", ensemble.mode(3));
      try (ZooKeeper client = ensemble.client(3)) {
        client.create("/a", null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      }
      assertTrue(ensemble.fourLetterWord(follower, "conf").lines().anyMatch("version=0"::equals));

      ensemble.stop(follower);
      Await.strictly(
          "the loss of the quorum", () -> ensemble.leader() == 0 && ensemble.mode(3).isEmpty());

      ensemble.start(follower);
      ensemble.awaitLeader();
      try (ZooKeeper client = ensemble.client(3)) {
        assertNotNull(client.exists("/a", false));
      }
      assertNull(ensemble.failure.get());
    }
  }

  @Test
  void isRejectedByDefault() throws Exception {
    try (TestEnsemble ensemble = new TestEnsemble(directory, 2, 1)) {
      startVoters(ensemble);
      assertRejected(ensemble, "server 3 is not in the ensemble config");
    }
  }

  @Test
  void unlistedParticipantIsRejected() throws Exception {
    try (TestEnsemble ensemble = new TestEnsemble(directory, 3, 0)) {
      startVoters(ensemble.with(KEY, "true"));
      assertRejected(ensemble, "server 3 is not in the ensemble config");
    }
  }

  @Test
  void needsTheQuorumPassword() throws Exception {
    String jaas =
        """
        QuorumServer { %1$s required user_peer="secret"; };
        QuorumLearner { %1$s required username="peer" password="secret"; };
        Mistyped { %1$s required username="peer" password="wrong"; };
        """
            .formatted("org.apache.zookeeper.server.auth.DigestLoginModule");
    Path file = Files.writeString(directory.resolve("jaas.conf"), jaas);
    try (TestEnsemble ensemble = new TestEnsemble(directory, 2, 1)) {
      startVoters(
          ensemble
              .with(KEY, "true")
              .with("quorum.auth.enableSasl", "true")
              .with("quorum.auth.learnerRequireSasl", "true")
              .with("quorum.auth.serverRequireSasl", "true")
              .withProperty("java.security.auth.login.config", file.toString()));

      ensemble.with("quorum.auth.learner.saslLoginContext", "Mistyped");
      assertRejected(ensemble, "Rejected an unauthenticated quorum peer");

      ensemble.stop(3);
      ensemble.with("quorum.auth.learner.saslLoginContext", "QuorumLearner").start(3);
      ensemble.awaitLeader();
      assertEquals("observer", ensemble.mode(3));
    }
  }

  private static void startVoters(TestEnsemble ensemble) throws IOException, InterruptedException {
    ensemble.withUnlisted(3);
    ensemble.start(1);
    ensemble.start(2);
    ensemble.awaitLeader();
  }

  private static void assertRejected(TestEnsemble ensemble, String reason) throws Exception {
    try (LoggerCapture log = new LoggerCapture("io.castellan.server")) {
      ensemble.start(3);
      Await.strictly(reason, () -> log.lines().stream().anyMatch(line -> line.contains(reason)));
    }
    assertEquals("", ensemble.mode(3));
  }
}
