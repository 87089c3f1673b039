package io.castellan.server.ops.client;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.client.EnsembleMember.Role;
import io.castellan.server.text.NumberAndTimeFormatter;
import io.castellan.server.zkclient.ZkOperationResult;
import io.castellan.zk.protocol.message.GetData;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The members of the ZooKeeper ensemble, from {@code /zookeeper/config} and each member's {@code
 * srvr} command. A member that is down is listed as unreachable.
 *
 * @param hasQuorum whether any member accepts writes
 * @param warnings why the list may be incomplete
 */
public record EnsembleStatus(
    boolean hasQuorum, List<EnsembleMember> members, List<String> warnings) {
  private static final long CONFIG_TIMEOUT_MS = 3_000;
  private static final int MAX_MEMBERS = 32;

  /**
   * Fetches the status of every server in the ZooKeeper ensemble. The caller must have checked the
   * user's permissions.
   */
  public static EnsembleStatus fetch(ZooKeeperSession session) {
    List<HostPort> configured = session.servers();
    List<String> warnings = new ArrayList<>();
    // Send srvr to the previously discovered ensemble members and the configured servers in one
    // parallel round. Unreachable servers then cost only one timeout in total.
    List<HostPort> likely = new ArrayList<>(configured);
    likely.addAll(EnsembleAddresses.of(session.knownMembers(), configured).keySet());
    Map<HostPort, FourLetterWordClient.Response> responses =
        new HashMap<>(session.fourLetterWords().send("srvr", likely));
    List<EnsembleMember> direct = members(EnsembleAddresses.of(List.of(), configured), responses);
    if (direct.stream().anyMatch(m -> m.role().isServing() && m.role() != Role.STANDALONE)) {
      readMembers(session, warnings);
    }
    List<ServerLine> known = session.knownMembers();
    Map<HostPort, @Nullable Long> ids = EnsembleAddresses.of(known, configured);
    responses.putAll(
        session
            .fourLetterWords()
            .send("srvr", ids.keySet().stream().filter(a -> !responses.containsKey(a)).toList()));
    List<EnsembleMember> members = members(ids, responses);
    if (!isAnyServing(members) && isAnyServing(direct)) {
      warnings.add(
          "The addresses in /zookeeper/config are not reachable from this host, so only the"
              + " servers of the connect string are listed.");
      members = direct;
    } else if (members.size() < known.size()) {
      warnings.add(
          "The ensemble has "
              + NumberAndTimeFormatter.count(known.size(), "member")
              + ", but not all their client ports are known. Add the ports to the server.N lines"
              + " or to the connect string.");
    }
    return new EnsembleStatus(isAnyServing(members), members, warnings);
  }

  private static boolean isAnyServing(List<EnsembleMember> members) {
    return members.stream().anyMatch(member -> member.role().isServing());
  }

  private static List<EnsembleMember> members(
      Map<HostPort, @Nullable Long> ids, Map<HostPort, FourLetterWordClient.Response> responses) {
    List<EnsembleMember> members = new ArrayList<>();
    ids.forEach((address, id) ->
        members.add(
            EnsembleMember.of(id, address, Objects.requireNonNull(responses.get(address)))));
    return members;
  }

  private static void readMembers(ZooKeeperSession session, List<String> warnings) {
    ZooKeeperSession.Operation<GetData.Response> read =
        (zk, done) -> zk.getData("/zookeeper/config", false, done);
    try {
      ZkOperationResult<GetData.Response> result =
          session.runAll(List.of(read), CONFIG_TIMEOUT_MS).get(0);
      byte[] data = result.isOk() ? result.get().data() : null;
      if (data != null) {
        List<ServerLine> members =
            Membership.parseFromPeer(new String(data, StandardCharsets.UTF_8)).servers();
        session.rememberMembers(members.stream().limit(MAX_MEMBERS).toList());
        return;
      }
    } catch (OperationException | ConfigException e) {
      // Reading /zookeeper/config failed, which the warning below reports. The servers in the
      // connect string are still listed.
    }
    warnings.add("/zookeeper/config cannot be read, so members may be missing from the list.");
  }
}
