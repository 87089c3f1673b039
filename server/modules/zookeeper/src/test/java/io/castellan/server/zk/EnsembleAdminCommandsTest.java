package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that admin commands describe the ensemble in the format of Apache ZooKeeper 3.9.6. */
class EnsembleAdminCommandsTest {
  @Test
  void adminCommandsReportEnsembleState(@TempDir Path directory) throws Exception {
    try (TestEnsemble ensemble = ensembleWithObserver(directory)) {
      ensemble.startAll();
      long leader = ensemble.awaitLeader();
      long follower = leader == 1 ? 2 : 1;
      assertCommandContains(
          ensemble, leader, "leader", "\"is_leader\" : true", "\"leader_id\" : " + leader);
      assertCommandContains(
          ensemble, follower, "lead", "\"is_leader\" : false", "\"leader_ip\" : \"127.0.0.1\"");
      assertCommandContains(
          ensemble, leader, "observers", "\"synced_observers\" : 1", "\"sid\" : 4");
      assertCommandContains(ensemble, follower, "observers", "\"synced_observers\" : 0");
      assertCommandContains(
          ensemble,
          4,
          "voting_view",
          "\"server_addresses\" : [ \"127.0.0.1:" + ensemble.quorumPort(3) + "\" ]",
          "\"learner_type\" : \"participant\"");
      assertCommandContains(
          ensemble, 4, "zabstate", "\"voting\" : false", "\"zabstate\" : \"broadcast\"");
      assertCommandContains(
          ensemble, follower, "zabstate", "\"voting\" : true", "\"myid\" : " + follower);
      assertContains(
          ensemble.fourLetterWord(follower, "mntr"), "zk_peer_state\tfollowing - broadcast\n");
      assertEquals(1, ensemble.metric(follower, "cnt_follower_sync_time"));
      assertEquals(1, ensemble.metric(4, "cnt_observer_sync_time"));
      assertEquals(
          ensemble.metric(leader, "diff_count") + ensemble.metric(leader, "snap_count"),
          ensemble.metric(leader, "cnt_inflight_diff_count")
              + ensemble.metric(leader, "cnt_inflight_snap_count"));
      assertContains(
          ensemble.fourLetterWord(follower, "conf"),
          "\nelectionPort=" + ensemble.electionPort(follower) + "\n",
          "\npeerType=0\nmembership: \nserver.1=127.0.0.1:",
          "\nversion=0");
    }
  }

  @Test
  void observerConnectionStatResetClearsCounters(@TempDir Path directory) throws Exception {
    int writes = 200;
    try (TestEnsemble ensemble = ensembleWithObserver(directory)) {
      ensemble.startAll();
      long leader = ensemble.awaitLeader();
      ZooKeeper client = ensemble.client(4);
      try {
        for (int i = 1; i < writes; i++) {
          client.setData("/", null, -1, (code, path, context, stat) -> {}, null);
        }
        client.setData("/", null, -1);
      } finally {
        client.close();
      }
      String before = ensemble.adminCommand(leader, "observers");
      assertTrue(counter(before, "requests") >= writes, before);

      assertCommandContains(ensemble, leader, "observer_connection_stat_reset", "\"error\" : null");

      String after = ensemble.adminCommand(leader, "observers");
      assertEquals(0, counter(after, "requests"), after);
      // The packet counters need not be zero, because pings are still counted after the reset.
      assertTrue(counter(after, "packets_received") < writes, after);
      assertTrue(counter(after, "packets_sent") < writes, after);
      assertEquals(counter(before, "established"), counter(after, "established"));
    }
  }

  private static TestEnsemble ensembleWithObserver(Path directory) throws IOException {
    return new TestEnsemble(directory, 3, 1)
        .with("admin.enableServer", "true")
        .with("admin.serverAddress", "127.0.0.1")
        .with("admin.serverPort", "0");
  }

  private static long counter(String json, String name) {
    Matcher field = Pattern.compile("\"" + name + "\" : (\\d+)").matcher(json);
    assertTrue(field.find(), () -> name + " is not in " + json);
    return Long.parseLong(field.group(1));
  }

  private static void assertCommandContains(
      TestEnsemble ensemble, long id, String command, String... parts) throws IOException {
    assertContains(ensemble.adminCommand(id, command), parts);
  }

  private static void assertContains(String text, String... parts) {
    for (String part : parts) {
      assertTrue(text.contains(part), () -> part + " is not in " + text);
    }
  }
}
