package io.castellan.server.copy.restore;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.message.CreateAcls.Request.AclCreation;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.TopicAcls;
import io.castellan.server.copy.state.StateReader;
import io.castellan.server.copy.store.BackupExtras;
import io.castellan.server.copy.store.BackupKeys;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupManifest.StoredLog;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.copy.store.LegacyManifest;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The ACLs of a restore. Consumers can read a topic while it is being filled, so those that protect
 * it come before it. The others come last, because they can lock this user out.
 */
final class AclRestore {
  private static final String OPEN_KEY = "allow.everyone.if.no.acl.found";

  /** How far to look for the ACLs that a backup of format 1 has dropped. */
  private static final int MAX_LEGACY_BACKUPS = 10;

  final List<AclCreation> protective = new ArrayList<>();
  final List<AclCreation> all = new ArrayList<>();

  /** The reasons not to begin. */
  final List<Difference> doubts = new ArrayList<>();

  private final RestorePlan plan;
  private final TopicAcls stored;
  private final TopicAcls present;

  /** Changes nothing. */
  AclRestore(BackupStore store, RestorePlan plan, ClusterClient target) throws IOException {
    this.plan = plan;
    BackupExtras extras = plan.point.state().extras();
    StateReader reader = new StateReader(target, "target");
    stored = new TopicAcls(extras.acls());
    present = new TopicAcls(reader.acls());
    if (extras.unread().stream().anyMatch(each -> each.is(Kind.UNREAD, "acls"))) {
      doubts.add(
          Kind.ACLS.of(
              "unknown",
              "The backup could not read the ACLs, so the topics may get less protection than they had."));
    }
    boolean isOpen = !reader.hasAuthorizer() || mayAllowEveryone(target);
    all.addAll(plan.isWhole ? extras.acls() : List.of());
    addTopics(isOpen);
    findDropped(store);
    if (!reader.hasAuthorizer() && !all.isEmpty()) {
      doubts.add(
          Kind.ACLS.of(
              "The target has no authorizer, so it cannot have the backup's ACLs, and every client could use the topics."));
      all.clear();
    }
    all.stream()
        .filter(acl -> TopicAcls.isForTopics(acl) && (isOpen || TopicAcls.isDenial(acl)))
        .forEach(protective::add);
  }

  /** A broker may hide the value, as that of any key which is not Kafka's own. */
  private static boolean mayAllowEveryone(ClusterClient target) {
    return target
        .sendToAll(
            target.liveBrokers(),
            id -> ConfigCalls.describe(ConfigTarget.broker(id), List.of(OPEN_KEY)))
        .values()
        .stream()
        .flatMap(config -> config.entries().stream())
        .anyMatch(entry -> !"false".equalsIgnoreCase(entry.value()));
  }

  /**
   * Single topics get no permissions, which may have been revoked since, unless everyone could use
   * them otherwise.
   */
  private void addTopics(boolean isOpen) {
    TopicAcls later = new TopicAcls(plan.point.records().extras().acls());
    TopicAcls planned = new TopicAcls(all);
    plan.names.forEach((name, newName) -> {
      boolean isNew = plan.point.earlier(name) == null;
      boolean grants =
          plan.isWhole || (isOpen && present.of(newName).stream().allMatch(TopicAcls::isDenial));
      (isNew ? later : stored)
          .of(name, newName).stream()
              .filter(acl ->
                  (grants || TopicAcls.isDenial(acl))
                      && !planned.covers(acl)
                      && !present.covers(acl))
              .forEach(all::add);
      if (!isNew) {
        doubt(later, name, "was added between the two backups, perhaps before that time");
      }
    });
  }

  /** A backup of format 1 has no ACLs for the topics that it took over unread. */
  private void findDropped(BackupStore store) throws IOException {
    BackupManifest state = plan.point.state();
    if (state.format() != LegacyManifest.FORMAT) {
      return;
    }
    Set<String> suspects = new TreeSet<>(plan.names.keySet());
    suspects.retainAll(state.topics().keySet());
    state.extras().acls().stream()
        .filter(TopicAcls::isForTopics)
        .forEach(acl -> suspects.remove(acl.resourceName()));
    for (String key :
        store.manifests().stream()
            .filter(each -> BackupKeys.numberOf(each) < state.number())
            .limit(MAX_LEGACY_BACKUPS)
            .toList()) {
      BackupManifest older = suspects.isEmpty() ? null : store.manifest(key, damage -> {});
      if (older != null && older.finished()) {
        suspects.removeIf(name -> !ends(older, name).equals(ends(state, name)));
        TopicAcls acls = new TopicAcls(older.extras().acls());
        suspects.forEach(name ->
            doubt(
                acls,
                name,
                "is only in earlier backups, and this one may not have read that topic"));
      }
    }
  }

  private static List<Long> ends(BackupManifest backup, String name) {
    return Stream.ofNullable(backup.topics().get(name))
        .flatMap(topic -> topic.logs().values().stream())
        .map(StoredLog::end)
        .toList();
  }

  private void doubt(TopicAcls other, String name, String reason) {
    String newName = requireNonNull(plan.names.get(name));
    for (AclCreation acl : other.of(name, newName)) {
      if (TopicAcls.isDenial(acl)
          && !stored.of(name, newName).contains(acl)
          && !present.covers(acl)) {
        doubts.add(
            Kind.ACLS.of(
                "uncertain",
                "The ACL %s %s. Create it in the target if it should apply."
                    .formatted(TopicAcls.describe(acl), reason)));
      }
    }
  }
}
