package io.castellan.server.ops.health;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.Membership;
import io.castellan.server.config.WebConsoleZkConnectionConfig;
import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.failure.OperationException;
import io.castellan.server.health.PeerReports;
import io.castellan.server.health.StopRule;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import io.castellan.server.ops.client.EnsembleMember;
import io.castellan.server.ops.client.EnsembleStatus;
import io.castellan.server.ops.client.ZooKeeperClient;
import io.castellan.server.ops.client.ZooKeeperCredentials;
import io.castellan.server.ops.client.ZooKeeperSession;
import io.castellan.server.text.NumberAndTimeFormatter;
import io.castellan.server.zkclient.ZkClientSaslLoginLoader;
import io.castellan.zk.protocol.message.GetData;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The ZooKeeper ensemble that the user has named, or else the one in the brokers' config.
 *
 * @param membership null for a standalone server, and if it cannot be read
 * @param reports by the servers' client addresses
 */
record EnsembleSurvey(
    EnsembleStatus status,
    @Nullable Membership membership,
    Map<HostPort, PeerReports> reports,
    List<StateUsage> state,
    List<SkippedHealthCheck> skipped) {
  private static final String REMEDY =
      " Name its servers and any chroot with --zookeeper, or leave it out with --skip zookeeper.";

  /** Throws an {@link OperationException} unless it sees the ensemble of these brokers. */
  static EnsembleSurvey fetch(HealthTarget target, @Nullable BrokerSurvey brokers) {
    ZooKeeperConnect named = target.zooKeeper();
    var access =
        named != null
            ? new WebConsoleZkConnectionConfig(named.servers(), named.chroot(), named.tls())
            : ofBrokers(requireNonNull(brokers));
    // The login goes to no address that a broker has supplied.
    String digest = named == null ? null : target.client().get("zookeeper.digest");
    // A session takes its address from a console's config, whose listener is not opened.
    var config =
        ConsoleConfig.standalone(Map.of(ConsoleConfig.LISTENER, "127.0.0.1:0"), List.of(), access);
    String where = "ZooKeeper at " + NumberAndTimeFormatter.list(access.servers());
    try (var session =
        new ZooKeeperSession(
            new ClusterConnectionConfig(config, LocalServerStatusProvider.NONE, target.transport()),
            digest == null ? null : credentials(digest),
            named == null ? null : ZkClientSaslLoginLoader.find())) {
      EnsembleStatus status = EnsembleStatus.fetch(session);
      if (status.members().stream()
          .allMatch(member -> member.role() == EnsembleMember.Role.UNKNOWN)) {
        throw OperationException.unavailable(
            where
                + " is unreachable ("
                + status.members().get(0).problem()
                + ")."
                + (brokers == null ? "" : REMEDY));
      }
      String members = null;
      if (status.hasQuorum()) {
        var client = new ZooKeeperClient(session, "127.0.0.1");
        if (brokers != null) {
          String id = read(client, client.kafkaPath("/cluster/id"));
          if (id == null) {
            throw OperationException.unavailable(
                where
                    + " does not let this client read "
                    + client.kafkaPath("/cluster/id")
                    + "."
                    + REMEDY
                    + " A named ensemble gets the login in zookeeper.digest, or in the JAAS file of CASTELLAN_OPTS (docs/reference/health.md).");
          } else if (!id.contains('"' + brokers.metadata().clusterId() + '"')) {
            throw OperationException.unavailable(
                where
                    + " does not show this cluster's id in "
                    + client.kafkaPath("/cluster/id")
                    + "."
                    + REMEDY);
          }
        }
        members = read(client, "/zookeeper/config");
      }
      List<SkippedHealthCheck> skipped = new ArrayList<>();
      status
          .warnings()
          .forEach(warning ->
              skipped.add(
                  new SkippedHealthCheck(
                      "Some ZooKeeper servers", warning, ClusterProblemKind.ENSEMBLE_MEMBER_DOWN)));
      List<StateUsage> state =
          new StateUsageProbe(LocalServerStatusProvider.NONE)
              .remote(session, status.members(), skipped);
      Map<HostPort, PeerReports> reports =
          EnsembleLinkProbe.fetch(session, status.members(), skipped);
      return new EnsembleSurvey(status, parse(members), reports, state, skipped);
    }
  }

  private static @Nullable Membership parse(@Nullable String members) {
    try {
      return members == null || members.isBlank() ? null : Membership.parseFromPeer(members);
    } catch (ConfigException unreadable) {
      return null;
    }
  }

  private static ZooKeeperCredentials credentials(String digest) {
    String[] login = digest.split(":", 2);
    if (login.length < 2) {
      throw new ConfigException("zookeeper.digest must be USER:PASSWORD");
    }
    return new ZooKeeperCredentials(ZooKeeperCredentials.Scheme.DIGEST, login[0], login[1]);
  }

  private static WebConsoleZkConnectionConfig ofBrokers(BrokerSurvey brokers) {
    boolean isLocal =
        brokers.metadata().brokers().stream().anyMatch(broker -> isLocal(broker.host()));
    return brokers
        .setting(HealthTarget.ZOOKEEPER)
        .map(WebConsoleZkConnectionConfig::parse)
        .filter(access ->
            isLocal
                || access.servers().stream()
                    .noneMatch(server -> server.host().matches("localhost|127\\..*|::1")))
        .orElseThrow(() ->
            OperationException.unavailable(
                "The cluster uses ZooKeeper, whose address is not known." + REMEDY));
  }

  private static boolean isLocal(String host) {
    try {
      InetAddress address = InetAddress.getByName(host);
      return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
    } catch (IOException unknown) {
      return false;
    }
  }

  /** Returns a znode's text, which is empty if it is missing, or null if it cannot be read. */
  private static @Nullable String read(ZooKeeperClient client, String path) {
    try {
      GetData.Response znode = client.getData(path);
      byte[] data = znode == null ? null : znode.data();
      return data == null ? "" : new String(data, UTF_8);
    } catch (OperationException e) {
      return null;
    }
  }

  /**
   * Applies the {@link StopRule}. Servers that share a host cannot always be told apart, so this
   * counts them.
   *
   * @param id null if it may be any server
   */
  StopVerdict canStop(@Nullable Long id) {
    List<EnsembleMember> members = status.members();
    if (members.size() == 1 && members.get(0).role() == EnsembleMember.Role.STANDALONE) {
      return StopRule.majority(0, List.of(0), List.of(0));
    } else if (membership == null
        || members.size() != membership.servers().size()
        || count(EnsembleMember.Role.LEADER) != 1) {
      return StopVerdict.unknown(
          "ZooKeeper's leader or some of its servers are not known. If that lasts, name each once with --zookeeper, with a login that may read /zookeeper/config");
    } else if (!membership.groups().isEmpty()) {
      return StopVerdict.unknown(
          "the ensemble has a hierarchical quorum. Ask the node's own /health/can-stop");
    } else if (id != null && !membership.voters().contains(id)) {
      return membership.find(id) == null
          ? StopVerdict.unknown("the ensemble has no server " + id)
          : StopVerdict.SAFE;
    }
    List<Integer> voters = IntStream.range(0, membership.voters().size()).boxed().toList();
    boolean isDown =
        id != null
            && members.stream()
                .anyMatch(member -> id.equals(member.id()) && !member.role().isServing());
    StopVerdict counted =
        StopRule.majority(
            isDown ? voters.size() - 1 : 0,
            voters,
            voters.stream().limit(1 + count(EnsembleMember.Role.FOLLOWER)).toList());
    StopVerdict verdict = counted.isSafe() ? checkLinks(id, membership.voters()) : counted;
    return verdict.equals(StopVerdict.LINKS_UNCHECKED)
            && skipped.stream().anyMatch(gap -> gap.reason().equals(EnsembleLinkProbe.NEEDS_LINK))
        ? StopVerdict.unchecked(
            "whether the other ZooKeeper servers reach each other, because link is not in their 4lw.commands.whitelist")
        : verdict;
  }

  private StopVerdict checkLinks(@Nullable Long id, Collection<Long> voters) {
    for (SkippedHealthCheck gap : skipped) {
      if (gap.kinds().contains(ClusterProblemKind.LINK_DOWN)) {
        return StopVerdict.unknown(gap.what() + " are not known. " + gap.reason());
      }
    }
    Set<Long> serving = new TreeSet<>();
    long leader = -1;
    for (EnsembleMember member : status.members()) {
      if (member.role() == EnsembleMember.Role.LEADER
          || member.role() == EnsembleMember.Role.FOLLOWER) {
        Long server =
            reports.getOrDefault(member.address(), PeerReports.NONE).byId().keySet().stream()
                .findAny()
                .orElse(member.id());
        if (server == null) {
          return StopVerdict.LINKS_UNCHECKED;
        }
        serving.add(server);
        leader = member.role() == EnsembleMember.Role.LEADER ? server : leader;
      }
    }
    StopVerdict verdict = StopVerdict.SAFE;
    for (long stopped : id == null ? serving : Set.of(id)) {
      verdict = verdict.and(StopRule.majority(stopped, leader, voters, serving, allReports()));
    }
    return verdict;
  }

  PeerReports allReports() {
    return PeerReports.merge(reports.values());
  }

  private long count(EnsembleMember.Role role) {
    return status.members().stream().filter(member -> member.role() == role).count();
  }
}
