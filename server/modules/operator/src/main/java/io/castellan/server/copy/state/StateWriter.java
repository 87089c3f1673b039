package io.castellan.server.copy.state;

import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.message.CreateAcls.Request.AclCreation;
import io.castellan.server.auth.ScramCredential;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.copy.AclCopier;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.GroupOffsetCopier;
import io.castellan.server.copy.GroupOffsetCopier.Commit;
import io.castellan.server.copy.state.ClusterState.StoredLogin;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.admin.AclCalls;
import io.castellan.server.kafkaclient.admin.AdminError;
import io.castellan.server.kafkaclient.admin.ChangeBarrier;
import io.castellan.server.kafkaclient.admin.ClusterAdmin;
import io.castellan.server.kafkaclient.admin.ConfigAdmin;
import io.castellan.server.kafkaclient.admin.ConfigEdit;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.kafkaclient.admin.OffsetCalls;
import io.castellan.server.kafkaclient.admin.QuotaCalls;
import io.castellan.server.kafkaclient.admin.QuotaCalls.EntityQuota;
import io.castellan.server.kafkaclient.admin.ScramCalls;
import io.castellan.server.kafkaclient.admin.ScramTransfer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Adds state to a target, and deletes none. Every method can be repeated. A failure is only
 * printed, because the comparison that follows decides on success.
 */
public final class StateWriter {
  private static final long PROPAGATION_MS = 10_000;

  private final ClusterClient target;
  private final CopyReport report;
  private final long patienceMs;
  private final ClusterAdmin admin;
  private final ChangeBarrier barrier;

  /** Takes how long a coordinator may be unavailable. */
  public StateWriter(ClusterClient target, CopyReport report, long patienceMs) {
    this.target = target;
    this.report = report;
    this.patienceMs = patienceMs;
    admin = new ClusterAdmin(target, patienceMs);
    barrier = new ChangeBarrier(target, PROPAGATION_MS, report::notice);
  }

  /** Writes the groups, given the final ends of their partitions. */
  public void groups(GroupSnapshot groups, Map<PartitionId, Long> ends)
      throws InterruptedException {
    GroupOffsetCopier offsets = new GroupOffsetCopier(target, report);
    CopyContext.retryUntil(
            patienceMs,
            () -> offsets.write(groups.commits(), ends, true),
            failures -> failures.stream().allMatch(ClusterException::isDenial))
        .forEach(failure -> report.notice(failure.getMessage()));
    sharesAndConfigs(groups.within(ends));
  }

  /** Sets the groups' configs, and moves share groups forward. */
  public void sharesAndConfigs(GroupSnapshot groups) {
    StateReader reader = reader();
    if (!groups.configs().isEmpty()) {
      var present = reader.groupConfigs();
      groups
          .configs()
          .forEach((group, config) ->
              attempt(() -> configure(group, config, present.getOrDefault(group, Map.of()))));
    }
    if (!groups.shareStarts().isEmpty()) {
      var present = reader.shareStarts();
      // A group whose offsets are unknown could be moved back.
      if (reader.unread().isEmpty()) {
        groups
            .shareStarts()
            .forEach((group, starts) ->
                attempt(
                    () -> advance(group, starts, GroupSnapshot.byPartition(present.get(group)))));
      }
    }
  }

  private void configure(String group, Map<String, String> config, Map<String, String> present) {
    List<ConfigEdit> edits =
        config.entrySet().stream()
            .filter(entry -> !entry.getValue().equals(present.get(entry.getKey())))
            .map(entry -> new ConfigEdit(entry.getKey(), entry.getValue()))
            .toList();
    if (!edits.isEmpty()) {
      new ConfigAdmin(target).alter(ConfigTarget.group(group), edits);
      barrier.await(
          ConfigTarget.group(group),
          now -> now.error().failed() || edits.stream().allMatch(now::shows));
    }
  }

  private void advance(String group, List<Commit> starts, Map<PartitionId, Long> present) {
    var changes =
        GroupSnapshot.byPartition(
            starts.stream()
                .filter(start -> start.offset() > present.getOrDefault(start.id(), -1L))
                .toList());
    if (!changes.isEmpty()) {
      // A promotion may have moved it since a mirror read all groups.
      admin
          .askCoordinator(
              group,
              OffsetCalls.fetchShare(List.of(group)).map(all -> all.get(0)),
              now -> now.error())
          .offsets()
          .forEach((id, at) ->
              changes.computeIfPresent(id, (key, start) -> Math.max(start, at.offset())));
      admin
          .askCoordinator(
              group, OffsetCalls.alterShare(group, changes).map(AdminError::first), error -> error)
          .check("set the offsets of share group " + group + " in the target");
    }
  }

  /** Returns once the brokers enforce the ACLs. */
  public void acls(List<AclCreation> acls) {
    if (!acls.isEmpty()) {
      attempt(() -> {
        AclCopier.add(target, acls, report);
        barrier.await(
            AclCalls.describe(null, null),
            now -> now.error().failed() || new HashSet<>(now.value()).containsAll(acls));
      });
    }
  }

  /** Sets the quotas for which the target has no value. */
  public void quotas(List<EntityQuota> quotas) {
    if (quotas.isEmpty()) {
      return;
    }
    StateReader reader = reader();
    Set<String> present = names(reader.quotas());
    List<EntityQuota> added = new ArrayList<>();
    for (EntityQuota quota : quotas) {
      String name = ClusterState.nameOf(quota);
      if (reader.unread().isEmpty() && !present.contains(name)) {
        attempt(() -> {
          target
              .sendToAnyBroker(QuotaCalls.alter(quota.entity(), quota.key(), quota.value()))
              .check("set the quota " + name + " in the target");
          added.add(quota);
        });
      }
    }
    if (!added.isEmpty()) {
      barrier.await(QuotaCalls.describe(), now -> names(now.value()).containsAll(names(added)));
      report.line("Added " + count(added.size(), "quota") + ".");
    }
  }

  private static Set<String> names(List<EntityQuota> quotas) {
    return quotas.stream().map(ClusterState::nameOf).collect(Collectors.toSet());
  }

  /** Adds SCRAM credentials. A user who has another in the target gets no old password back. */
  public void users(List<StoredLogin> users) {
    if (users.isEmpty()) {
      return;
    }
    StateReader reader = reader();
    Set<StoredLogin> present = new HashSet<>(reader.usersWithCredentials());
    Set<StoredLogin> wanted = new HashSet<>(users);
    Set<String> changed =
        present.stream()
            .filter(login -> !wanted.contains(login))
            .map(StoredLogin::user)
            .collect(Collectors.toSet());
    List<StoredLogin> missing =
        users.stream()
            .filter(login ->
                login.credential() != null
                    && !present.contains(login)
                    && !changed.contains(login.user()))
            .toList();
    long kept = users.stream().filter(login -> changed.contains(login.user())).count();
    if (kept > 0) {
      report.line(
          "Kept the target's own password in place of " + count(kept, "SCRAM credential") + ".");
    }
    if (!missing.isEmpty() && reader.unread().isEmpty()) {
      attempt(() -> store(missing, present.size()));
    }
  }

  private void store(List<StoredLogin> logins, int present) {
    if (target.sendToAll(target.liveBrokers(), ScramTransfer::isSupported).containsValue(false)) {
      report.notice("Restoring SCRAM credentials needs Castellan 0.5 or later in the target.");
      return;
    }
    List<StoredLogin> added = new ArrayList<>();
    for (StoredLogin login : logins) {
      var call =
          ScramTransfer.store(
              login.user(),
              requireNonNull(ScramHash.forMechanismName(login.mechanism())),
              ScramCredential.parse(requireNonNull(login.credential())));
      attempt(() -> {
        target.sendToController(call).check("create user " + login + " in the target");
        added.add(login);
      });
    }
    barrier.await(ScramCalls.describe(), now -> now.value().size() >= present + added.size());
    report.line("Added " + count(added.size(), "SCRAM credential") + ".");
  }

  private StateReader reader() {
    return new StateReader(target, "target");
  }

  private void attempt(Runnable change) {
    try {
      change.run();
    } catch (ClusterException e) {
      report.notice(e.getMessage());
    }
  }
}
