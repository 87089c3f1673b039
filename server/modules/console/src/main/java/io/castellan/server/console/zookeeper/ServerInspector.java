package io.castellan.server.console.zookeeper;

import io.castellan.server.config.HostPort;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import io.castellan.server.ops.client.EnsembleMember;
import io.castellan.server.ops.client.FourLetterWordClient.Response;
import io.castellan.server.ops.client.LocalZooKeeper;
import io.castellan.server.ops.client.ZooKeeperClient;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs four-letter words for one request of a console user.
 *
 * <p>If the server in this process refuses a word on its client port, the word runs in process. The
 * operator has not opened that output to ZooKeeper's clients, so ZooKeeper must accept the user as
 * a client, and {@link #visible} applies the ACLs to it. A controller has no client port and its
 * znodes no other users than the brokers, so there Kafka's permission alone decides.
 */
final class ServerInspector {
  private static final String CONTROLLER = "this controller";

  /** The server builds the whole output of {@code dump} at once, which delays its clients. */
  private static final int MAX_DUMPED_EPHEMERALS = 100_000;

  /** Null on a node with a KRaft-style config. */
  private final @Nullable ZooKeeperClient zooKeeper;

  private final LocalZooKeeper local;
  private final List<EnsembleMember> members;

  /** Fails unless the user may see ZooKeeper. */
  ServerInspector(UserSession session, ClusterConnectionConfig cluster) {
    local = new LocalZooKeeper(cluster.servers());
    if (cluster.isController()) {
      session.requireZooKeeperAccess();
      zooKeeper = null;
      members = List.of();
    } else {
      zooKeeper = session.zooKeeper(cluster);
      members = zooKeeper.ensembleStatus().members();
    }
  }

  /** Asks every server but the excluded ones. */
  FourLetterWordResponses askAll(String word, Set<String> excluded) {
    if (zooKeeper == null) {
      Map<String, Response> own =
          excluded.contains(CONTROLLER) ? Map.of() : Map.of(CONTROLLER, runInProcess(word));
      return FourLetterWordResponses.of(word, own, CONTROLLER, List.of());
    }
    return ask(
        zooKeeper,
        word,
        members.stream()
            .filter(member -> !excluded.contains(member.address().toString()))
            .toList());
  }

  /** Asks one server, preferably the local one, for something that every server knows. */
  FourLetterWordResponses askAny(String word) {
    List<EnsembleMember> first =
        members.stream()
            .filter(member -> member.role().isServing())
            .sorted(Comparator.comparing(member -> !local.isAt(member.address())))
            .limit(1)
            .toList();
    if (zooKeeper != null && !first.isEmpty()) {
      FourLetterWordResponses one = ask(zooKeeper, word, first);
      if (!one.byServer().isEmpty() || members.size() == 1) {
        return one;
      }
    }
    return askAll(word, Set.of());
  }

  private FourLetterWordResponses ask(
      ZooKeeperClient client, String word, List<EnsembleMember> asked) {
    List<String> warnings = new ArrayList<>();
    List<HostPort> serving = new ArrayList<>();
    for (EnsembleMember member : asked) {
      if (member.statistics() != null) {
        serving.add(member.address());
      } else {
        warnings.add("Server " + member.address() + " is left out: " + member.problem() + ".");
      }
    }
    Map<String, Response> responses = new LinkedHashMap<>();
    String inProcess = null;
    for (Map.Entry<HostPort, Response> server :
        client.fourLetterWords().send(word, serving).entrySet()) {
      Response response = server.getValue();
      if (inProcess == null && response.isNotWhitelisted() && local.isAt(server.getKey())) {
        client.requireSession();
        inProcess = server.getKey().toString();
        response = runInProcess(word);
      }
      responses.put(server.getKey().toString(), response);
    }
    return FourLetterWordResponses.of(word, responses, inProcess, warnings);
  }

  private Response runInProcess(String word) {
    Long ephemerals = word.equals("dump") ? local.send("mntr").metric("zk_ephemerals_count") : null;
    return ephemerals != null && ephemerals > MAX_DUMPED_EPHEMERALS
        ? new Response(
            "", false, "listing its " + ephemerals + " ephemeral znodes would delay its clients")
        : local.send(word);
  }

  /** Returns those rows of a server's output whose paths the user may see. */
  <T> List<T> visible(
      FourLetterWordResponses responses, String server, List<T> rows, Function<T, String> path) {
    if (zooKeeper == null || !server.equals(responses.inProcess())) {
      return rows;
    }
    Set<String> browsable = zooKeeper.browsable(rows.stream().map(path).toList());
    return rows.stream().filter(row -> browsable.contains(path.apply(row))).toList();
  }
}
