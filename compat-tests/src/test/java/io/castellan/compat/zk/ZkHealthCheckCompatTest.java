package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Checks that the AdminServer commands and four-letter words report each state of an ensemble
 * member as Apache ZooKeeper does.
 */
@ExtendWith(ProcessLeakCheck.class)
class ZkHealthCheckCompatTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String NOT_SERVING =
      "This ZooKeeper instance is not currently serving requests";
  private static final String[] CONFIG = {
    "admin.enableServer=true", "admin.serverAddress=127.0.0.1", "4lw.commands.whitelist=*"
  };
  private static final Pattern STATUS_FIELD = Pattern.compile("\"(command|error)\" : (.*[^,\\s])");
  private static final List<String> WORDS =
      List.of(
          "conf", "cons", "crst", "dirs", "dump", "envi", "gtmk", "hash", "isro", "mntr", "ruok",
          "srst", "srvr", "stat", "wchc", "wchp", "wchs");
  private static final List<String> COMMANDS =
      List.of(
          "conf",
          "cons",
          "crst",
          "dirs",
          "dump",
          "envi",
          "gtmk",
          "hash",
          "icfg",
          "isro",
          "lead",
          "lsnp",
          "monitor",
          "obsr",
          "orst",
          "ruok",
          "server_stats",
          "srst",
          "srvr",
          "stat",
          "stmk?traceMask=306",
          "sysp",
          "voting_view",
          "wchc",
          "wchp",
          "wchs",
          "zabstate");
  private static final List<String> ROLE_METRICS =
      List.of(
          "last_proposal_size",
          "leader_uptime",
          "learners",
          "max_proposal_size",
          "min_proposal_size",
          "observer_master_id",
          "peer_state",
          "pending_syncs",
          "quorum_size",
          "synced_followers",
          "synced_non_voting_followers",
          "synced_observers",
          "znode_count");

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @Test
  @RealProcesses("SIGSTOP")
  void aMemberFindsOutWhetherApachesServersCanDoWithoutIt() throws Exception {
    try (TempServerDirectories workspace = new TempServerDirectories("can-stop");
        ZkEnsemble ensemble = new ZkEnsemble(workspace.directory("ensemble"))) {
      ensemble.start(1, ApacheRelease.ZOOKEEPER_3_4_14, 3, ApacheRelease.ZOOKEEPER_3_9_6);
      ensemble.awaitLeader(3);
      int console = FreePorts.free();
      ensemble.configure(
          List.of(
              "castellan.console.listener=127.0.0.1:" + console,
              "castellan.console.ui.enabled=false"));
      ensemble.startCastellan(2);
      HttpRequest request =
          HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + console + "/health/can-stop"))
              .build();
      Await.Condition canStop =
          () -> http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode() == 200;
      Await.until("a spare voter", canStop);

      ensemble.server(1).pause();
      boolean whilePaused = canStop.holds();
      ensemble.server(1).resume();

      assertFalse(whilePaused);
      Await.until("a spare voter", canStop);
      assertEquals("leader", ensemble.mode(3));
    }
  }

  @Test
  void leaderWithoutQuorumReportsNotServing() throws Exception {
    try (TempServerDirectories workspace = new TempServerDirectories("health");
        ZkEnsemble ensemble = new ZkEnsemble(workspace.directory("ensemble"), 2, 0, CONFIG)) {
      ensemble.startCastellan(1, 2);
      ensemble.awaitLeader(2);
      assertTrue(
          ReadinessProbe.fourLetterWord(ensemble.port(2), "mntr")
              .contains("zk_synced_followers\t"));
      assertFalse(
          ReadinessProbe.fourLetterWord(ensemble.port(1), "mntr")
              .contains("zk_synced_followers\t"));
      assertFalse(command(ensemble, 2, "ruok").body().contains(NOT_SERVING));

      ensemble.kill(1);
      Await.until("the leader to stop serving", TIMEOUT, () -> ensemble.mode(2).isEmpty());
      assertEquals("imok", ReadinessProbe.fourLetterWord(ensemble.port(2), "ruok"));
      for (String name : List.of("srvr", "conf", "mntr")) {
        assertEquals(
            NOT_SERVING, ReadinessProbe.fourLetterWord(ensemble.port(2), name).strip(), name);
      }
      for (String name : List.of("ruok", "srvr", "conf")) {
        assertTrue(command(ensemble, 2, name).body().contains(NOT_SERVING), name);
      }
      assertEquals(500, command(ensemble, 2, "monitor").statusCode());
    }
  }

  @Test
  @FullMatrix
  void healthOutputMatchesApacheInEveryState() throws Exception {
    Map<String, String> apache = observe(ApacheRelease.ZOOKEEPER_3_9_6);
    Map<String, String> castellan = observe(null);
    apache.forEach((check, expected) -> assertEquals(expected, castellan.get(check), check));
    assertTrue(String.valueOf(castellan.get("no quorum: /commands/ruok")).contains(NOT_SERVING));
  }

  /**
   * Records the health check responses of a follower, a leader and an observer, before and after
   * the quorum is lost. If {@code release} is null, the servers run Castellan.
   */
  private Map<String, String> observe(@Nullable ApacheRelease release) throws Exception {
    Map<String, String> results = new TreeMap<>();
    try (TempServerDirectories workspace = new TempServerDirectories("health");
        ZkEnsemble ensemble = new ZkEnsemble(workspace.directory("ensemble"), 2, 1, CONFIG)) {
      ensemble.addJvmOptions("-Dreadonlymode.enabled=true");
      ensemble.start(1, release, 2, release);
      ensemble.addJvmOptions("-Dreadonlymode.enabled=false");
      ensemble.start(3, release);
      ensemble.awaitLeader(2);
      record("follower", ensemble, 1, results);
      record("leader", ensemble, 2, results);
      record("observer", ensemble, 3, results);

      ensemble.kill(1);
      Await.until("read-only mode", TIMEOUT, () -> ensemble.mode(2).equals("read-only"));
      record("read-only former leader", ensemble, 2, results);
      Await.until("the observer to stop serving", TIMEOUT, () -> ensemble.mode(3).isEmpty());
      record("no quorum", ensemble, 3, results);
    }
    return results;
  }

  private void record(String state, ZkEnsemble ensemble, int id, Map<String, String> results)
      throws IOException, InterruptedException {
    for (String word : WORDS) {
      String text = ReadinessProbe.fourLetterWord(ensemble.port(id), word);
      String summary =
          text.contains(NOT_SERVING) || word.equals("isro") || word.equals("ruok")
              ? text
              : "membership="
                  + text.contains("membership: ")
                  + " learnerDump="
                  + text.contains("Global Sessions(")
                  + ROLE_METRICS.stream().filter(key -> text.contains("zk_" + key + "\t")).toList();
      results.put(state + ": " + word, summary);
    }
    for (String command : COMMANDS) {
      HttpResponse<String> response = command(ensemble, id, command);
      results.put(
          state + ": /commands/" + command,
          response.statusCode() == 200
              ? summarize(response.body())
              : "status " + response.statusCode());
    }
  }

  private HttpResponse<String> command(ZkEnsemble ensemble, int id, String command)
      throws IOException, InterruptedException {
    URI uri = URI.create("http://127.0.0.1:" + ensemble.adminPort(id) + "/commands/" + command);
    return http.send(
        HttpRequest.newBuilder(uri).timeout(TIMEOUT).build(), HttpResponse.BodyHandlers.ofString());
  }

  private static String summarize(String json) {
    Map<String, String> fields = new TreeMap<>();
    Matcher matcher = STATUS_FIELD.matcher(json);
    while (matcher.find()) {
      fields.put(matcher.group(1), matcher.group(2));
    }
    return fields
        + " "
        + ROLE_METRICS.stream().filter(key -> json.contains("\"" + key + "\" :")).toList();
  }
}
