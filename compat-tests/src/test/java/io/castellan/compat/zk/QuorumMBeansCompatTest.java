package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.Concurrently;
import io.castellan.compat.harness.JmxClient;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.testing.Await;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a Castellan leader and follower expose the same MBeans and admin output as Apache
 * ZooKeeper's.
 */
@ExtendWith(ProcessLeakCheck.class)
@FullMatrix
@RealProcesses("MBeans")
class QuorumMBeansCompatTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /**
   * The minimum number of MBean attributes that the test must find, so that it cannot pass by
   * comparing two empty sets.
   */
  private static final int MIN_ATTRIBUTES = 80;

  private static final ApacheRelease APACHE_RELEASE = ApacheRelease.ZOOKEEPER_3_9_6;

  /**
   * The MBeans, {@code srvr} output, metrics and AdminServer responses of an ensemble, keyed by
   * server mode (leader or follower).
   */
  private record MonitoringOutput(
      Map<String, Set<String>> beans,
      Map<String, Set<String>> summaries,
      Map<String, String> commands,
      Map<String, Set<String>> metrics) {
    MonitoringOutput() {
      this(new HashMap<>(), new HashMap<>(), new HashMap<>(), new HashMap<>());
    }
  }

  @Test
  void leaderAndFollowerMBeansMatchApache(
      @TempDir Path apacheLeaderDir, @TempDir Path castellanLeaderDir) throws Exception {
    MonitoringOutput apache = new MonitoringOutput();
    MonitoringOutput castellan = new MonitoringOutput();
    collect(apacheLeaderDir, 2, apache, castellan);
    collect(castellanLeaderDir, 1, apache, castellan);
    for (String mode : List.of("leader", "follower")) {
      Set<String> expected = apache.beans.getOrDefault(mode, Set.of());
      assertTrue(expected.size() > MIN_ATTRIBUTES, expected::toString);
      assertEquals(expected, castellan.beans.get(mode), mode);
      assertEquals(apache.summaries.get(mode), castellan.summaries.get(mode), mode);
      assertEquals(apache.commands.get(mode), castellan.commands.get(mode), mode);
      Set<String> missing = new TreeSet<>(apache.metrics.getOrDefault(mode, Set.of()));
      assertTrue(missing.contains("quorum_size"), missing::toString);
      missing.removeAll(castellan.metrics.getOrDefault(mode, Set.of()));
      missing.removeAll(KnownMissingZkMetrics.METRICS);
      assertEquals(Set.of(), missing, "The keys of the " + mode + "'s mntr");
    }
  }

  /**
   * Collects the monitoring output of an ensemble that mixes Castellan and Apache ZooKeeper and is
   * led by server 2.
   *
   * @param apacheId the ID of the Apache server
   */
  private static void collect(
      Path directory, int apacheId, MonitoringOutput apache, MonitoringOutput castellan)
      throws Exception {
    try (ZkEnsemble ensemble =
        new ZkEnsemble(
            directory,
            2,
            1,
            "4lw.commands.whitelist=*",
            "admin.enableServer=true",
            "admin.serverAddress=127.0.0.1")) {
      Concurrently.start(
          ensemble.ids(), id -> ensemble.start(id, id == apacheId ? APACHE_RELEASE : null));
      ensemble.awaitLeader(2);
      ensemble.write(1, "/written-", 1);
      for (int id = 1; id <= 2; id++) {
        MonitoringOutput output = id == apacheId ? apache : castellan;
        String mode = ensemble.mode(id);
        try (JmxClient view =
            JmxClient.attach(ensemble.server(id).pid(), "org.apache.ZooKeeperService:*")) {
          String last = mode.equals("leader") ? "Learner_Connections" : "name1=replica." + id + "/";
          Await.until(
              "the quorum MBeans to be registered",
              TIMEOUT,
              () -> view.describe().keySet().stream().anyMatch(key -> key.contains(last)));
          output.beans.put(mode, names(view));
        }
        output.summaries.put(mode, summary(ensemble.port(id)));
        output.commands.put(mode, commands(ensemble.adminPort(id)));
        output.metrics.put(mode, metrics(ensemble.port(id)));
      }
    }
  }

  /** Returns the AdminServer's responses about the ensemble, with numbers masked. */
  private static String commands(int port) throws IOException {
    StringBuilder all = new StringBuilder();
    for (String command : List.of("leader", "voting_view", "observers", "zabstate")) {
      URI uri = URI.create("http://127.0.0.1:" + port + "/commands/" + command);
      try (InputStream in = uri.toURL().openStream()) {
        all.append(new String(in.readAllBytes(), StandardCharsets.UTF_8)).append('\n');
      }
    }
    return all.toString().replaceAll("-?(0x\\p{XDigit}+|\\d+)", "N");
  }

  /**
   * Returns the names and types of the MBean attributes, with addresses masked. It leaves out the
   * per-connection MBeans, and also the attributes that only Apache ZooKeeper has.
   */
  private static Set<String> names(JmxClient view) throws Exception {
    return view.describe().entrySet().stream()
        .map(entry -> entry.getKey() + " " + entry.getValue().split(" ", 2)[0])
        .map(text -> text.replaceAll("127.0.0.1:\\d+", "ADDRESS"))
        .filter(text -> !KnownMissingZkMetrics.ATTRIBUTES.contains(text.replaceAll(".*/| .*", "")))
        .filter(text -> !text.contains("name3=Connections"))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Returns the {@code srvr} output for comparison. Each line is cut down to the label before its
   * colon, except the proposal sizes line, which keeps its values.
   */
  private static Set<String> summary(int port) throws IOException {
    return ReadinessProbe.fourLetterWord(port, "srvr")
        .lines()
        .map(line -> line.startsWith("Proposal") ? line : line.split(":", 2)[0])
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Returns the metrics in {@code mntr}, without the id that those of a learner start with. */
  private static Set<String> metrics(int port) throws IOException {
    return ReadinessProbe.fourLetterWord(port, "mntr")
        .lines()
        .map(line -> KnownMissingZkMetrics.metricOf(line.split("\t", 2)[0]))
        .map(name -> name.replaceFirst("^\\d+_", ""))
        .filter(name -> !name.endsWith("_per_namespace")) // They depend on who wrote what.
        .collect(Collectors.toSet());
  }
}
