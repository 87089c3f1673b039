package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.JmxView;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Probe;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.Waiting;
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
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a Castellan leader and follower expose the same MBeans and admin output as Apache
 * ZooKeeper's.
 */
@ExtendWith(LeakCheck.class)
@EnabledIf("isFullMatrix")
class EnsembleBeansTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  /** The minimum number of attributes, which guards against comparing empty sets. */
  private static final int LEAST = 80;

  private static final StockRelease STOCK = StockRelease.ZOOKEEPER_3_9_6;

  /**
   * Attributes and operations that only Apache ZooKeeper has (see {@link JmxTest}), including the
   * digest switch.
   */
  private static final Pattern STOCK_ONLY =
      Pattern.compile(
          ".*/(FlushDelay|MaxWriteQueuePollTime|MaxBatchSize|LargeRequest\\w+|CommitProc\\w+"
              + "|RequestThrottleStallTime|resetNonMTLSConnCount\\(\\)|disableDigest\\(\\)"
              + "|Tick)");

  /** The collected output, keyed by server mode. */
  private record Shown(
      Map<String, Set<String>> beans,
      Map<String, Set<String>> summaries,
      Map<String, String> commands) {
    Shown() {
      this(new HashMap<>(), new HashMap<>(), new HashMap<>());
    }
  }

  static boolean isAsked() {
    return Matrix.isFull();
  }

  @Test
  void leaderAndFollowerMBeansMatchApache(@TempDir Path stockLeads, @TempDir Path oursLeads)
      throws Exception {
    Shown stock = new Shown();
    Shown ours = new Shown();
    look(stockLeads, 2, stock, ours);
    look(oursLeads, 1, stock, ours);
    for (String mode : List.of("leader", "follower")) {
      Set<String> wanted = stock.beans.getOrDefault(mode, Set.of());
      assertTrue(wanted.size() > LEAST, wanted::toString);
      assertEquals(wanted, ours.beans.get(mode), mode);
      assertEquals(stock.summaries.get(mode), ours.summaries.get(mode), mode);
      assertEquals(stock.commands.get(mode), ours.commands.get(mode), mode);
    }
  }

  /**
   * Collects the output of a mixed ensemble in which server 2 leads.
   *
   * @param ofStock the ID of the Apache server
   */
  private static void look(Path directory, int ofStock, Shown stock, Shown ours) throws Exception {
    try (Members members =
        new Members(directory, 2, 1, "admin.enableServer=true", "admin.serverAddress=127.0.0.1")) {
      Map<Integer, @Nullable StockRelease> both = new HashMap<>();
      both.put(1, ofStock == 1 ? STOCK : null);
      both.put(2, ofStock == 2 ? STOCK : null);
      both.put(3, null);
      members.start(both);
      members.awaitLeader(2);
      members.write(1, "/written-", 1);
      for (int id = 1; id <= 2; id++) {
        Shown shown = id == ofStock ? stock : ours;
        String mode = members.mode(id);
        try (JmxView view = JmxView.of(members.server(id).pid(), "org.apache.ZooKeeperService:*")) {
          String last = mode.equals("leader") ? "Learner_Connections" : "name1=replica." + id + "/";
          Waiting.until(
              "the quorum MBeans to be registered",
              LIMIT,
              () -> view.told().keySet().stream().anyMatch(key -> key.contains(last)));
          shown.beans.put(mode, names(view));
        }
        shown.summaries.put(mode, summary(members.port(id)));
        shown.commands.put(mode, commands(members.adminPort(id)));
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

  /** Returns the MBean attribute names and types, without server-specific parts. */
  private static Set<String> names(JmxView view) throws Exception {
    return view.told().entrySet().stream()
        .map(told -> told.getKey() + " " + told.getValue().split(" ", 2)[0])
        .map(text -> text.replaceAll("127.0.0.1:\\d+", "ADDRESS"))
        .filter(text -> !STOCK_ONLY.matcher(text.split(" ", 2)[0]).matches())
        .filter(text -> !text.contains("name3=Connections"))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Returns the labels of the {@code srvr} lines, and the proposal size line in full. */
  private static Set<String> summary(int port) throws IOException {
    return Probe.fourLetterWord(port, "srvr")
        .lines()
        .map(line -> line.startsWith("Proposal") ? line : line.split(":", 2)[0])
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
