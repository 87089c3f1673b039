package io.castellan.server.ops.health;

import io.castellan.server.config.HostPort;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.client.EnsembleMember;
import io.castellan.server.ops.client.FourLetterWordClient.Response;
import io.castellan.server.ops.client.LocalZooKeeper;
import io.castellan.server.ops.client.ZooKeeperSession;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Reads the state budgets of this process and of the ensemble's members. Thread-safe. */
final class StateUsageProbe {
  static final String NEEDS_MNTR =
      "A Castellan server reports it if mntr is in its 4lw.commands.whitelist.";

  /** {@code mntr} computes every metric, which is too much for each refresh of a page. */
  private static final long REUSE_NANOS = TimeUnit.SECONDS.toNanos(15);

  private record Remote(
      long timeNanos, List<StateUsage> usages, List<SkippedHealthCheck> skipped) {}

  private final LocalServerStatusProvider servers;
  private volatile @Nullable Remote latest;

  StateUsageProbe(LocalServerStatusProvider servers) {
    this.servers = servers;
  }

  /** Returns the usage of this process; nothing for a standalone console. */
  List<StateUsage> local() {
    StateBudget budget = servers.stateBudget();
    return budget == null
        ? List.of()
        : List.of(
            new StateUsage(servers.nodeName(), budget.used(), budget.limit(), budget.largest()));
  }

  /** Returns the usage of the members in other processes. Apache's servers report none. */
  List<StateUsage> remote(
      ZooKeeperSession session, List<EnsembleMember> members, List<SkippedHealthCheck> skipped) {
    Remote remote = latest;
    if (remote == null || System.nanoTime() - remote.timeNanos() > REUSE_NANOS) {
      remote = fetch(session, members);
      latest = remote;
    }
    skipped.addAll(remote.skipped());
    return remote.usages();
  }

  private Remote fetch(ZooKeeperSession session, List<EnsembleMember> members) {
    LocalZooKeeper local = new LocalZooKeeper(servers);
    List<EnsembleMember> others =
        members.stream()
            .filter(member -> member.role().isServing() && !local.isAt(member.address()))
            .toList();
    Map<HostPort, Response> responses =
        session
            .fourLetterWords()
            .send("mntr", others.stream().map(EnsembleMember::address).toList());
    List<StateUsage> usages = new ArrayList<>();
    List<SkippedHealthCheck> skipped = new ArrayList<>();
    List<HostPort> refusing = new ArrayList<>();
    for (EnsembleMember member : others) {
      String name = "ZooKeeper server " + Objects.requireNonNullElse(member.id(), member.address());
      Response mntr = Objects.requireNonNull(responses.get(member.address()));
      Long bytes = mntr.metric("zk_state_bytes");
      Long limit = mntr.metric("zk_state_limit_bytes");
      if (bytes != null && limit != null) {
        usages.add(new StateUsage(name, bytes, limit, largest(mntr)));
      } else if (mntr.isNotWhitelisted()) {
        refusing.add(member.address());
      } else if (mntr.failure() != null) {
        skipped.add(
            new SkippedHealthCheck(
                "The heap of " + name,
                "mntr failed: " + mntr.failure() + ".",
                ClusterProblemKind.STATE_FILLING));
      }
    }
    if (!refusing.isEmpty()) {
      // This lasts, so it names no kind: the alerts of other nodes could never resolve.
      skipped.add(
          new SkippedHealthCheck(
              "The heap of " + NumberAndTimeFormatter.list(refusing), NEEDS_MNTR));
    }
    return new Remote(System.nanoTime(), usages, skipped);
  }

  private static @Nullable StateKind largest(Response mntr) {
    StateKind largest = null;
    long most = 0;
    for (StateKind kind : StateKind.values()) {
      Long bytes = mntr.metric("zk_" + kind.label() + "_state_bytes_per_kind");
      if (bytes != null && bytes > most) {
        largest = kind;
        most = bytes;
      }
    }
    return largest;
  }
}
