package io.castellan.server.copy.state;

import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.kafka.protocol.message.CreateAcls.Request.AclCreation;
import io.castellan.server.copy.GroupOffsetCopier.Commit;
import io.castellan.server.copy.core.CopiedConfig;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.TopicAcls;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.state.ClusterState.StoredLogin;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.admin.QuotaCalls.EntityQuota;
import java.text.DecimalFormat;
import java.text.DecimalFormatSymbols;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Compares what was asked for with what is there. It is a pure function. Further topics, groups,
 * ACLs and older records are no difference, because a copy deletes nothing.
 */
public final class InventoryComparison {
  private final Inventory there;
  private final String place;
  private final List<Difference> found = new ArrayList<>();

  private InventoryComparison(Inventory there, String place) {
    this.there = there;
    this.place = place;
  }

  /**
   * Returns the differences.
   *
   * @param place what the sentences call the copy: {@code target} or {@code backup}
   */
  public static List<Difference> compare(Inventory asked, Inventory there, String place) {
    var comparison = new InventoryComparison(there, place);
    new TreeMap<>(asked.topics()).forEach(comparison::compareTopic);
    new TreeMap<>(asked.logs()).forEach(comparison::compareLog);
    comparison.compareGroups(asked.state().groups());
    comparison.compareAcls(asked.state().acls());
    comparison.compareQuotas(asked.state().quotas());
    comparison.compareUsers(asked.state().users());
    return comparison.found;
  }

  /** Compares no topics. */
  public static List<Difference> compare(ClusterState asked, ClusterState there, String place) {
    return compare(
        new Inventory(Map.of(), Map.of(), asked), new Inventory(Map.of(), Map.of(), there), place);
  }

  private void compareTopic(String name, TopicSpec asked) {
    TopicSpec topic = there.topics().get(name);
    if (topic == null) {
      found.add(Kind.TOPIC.of(name, "The %s lacks topic %s.".formatted(place, name)));
      return;
    }
    if (topic.partitions() != asked.partitions()) {
      found.add(
          Kind.TOPIC.of(
              name,
              "Topic %s has %s in the %s instead of %d."
                  .formatted(
                      name, count(topic.partitions(), "partition"), place, asked.partitions())));
    }
    for (String key : CopiedConfig.changed(topic.config(), asked.config())) {
      found.add(
          Kind.CONFIG.of(
              name,
              "Topic %s has %s=%s in the %s instead of %s."
                  .formatted(
                      name,
                      key,
                      topic.config().getOrDefault(key, "(default)"),
                      place,
                      asked.config().getOrDefault(key, "the default"))));
    }
  }

  private void compareLog(PartitionId id, OffsetRange asked) {
    TopicSpec topic = there.topics().get(id.topic());
    if (topic == null || id.partition() >= topic.partitions()) {
      return; // The topic's own difference says so.
    }
    OffsetRange log = there.logs().getOrDefault(id, new OffsetRange(0, 0));
    lacks(id, asked.from(), Math.min(log.from(), asked.to()));
    if (asked.from() < asked.to() && log.to() < asked.to()) {
      lacks(id, Math.max(log.to(), asked.from()), asked.to());
    } else if (log.to() != asked.to()) {
      found.add(
          Kind.RECORDS.of(
              id.topic(),
              "%s ends at offset %d in the %s instead of %d."
                  .formatted(id, log.to(), place, asked.to())));
    }
  }

  private void lacks(PartitionId id, long from, long to) {
    if (from < to) {
      found.add(
          Kind.RECORDS.of(id.topic(), "%s lacks offsets %d to %d.".formatted(id, from, to - 1)));
    }
  }

  private void compareGroups(GroupSnapshot asked) {
    GroupSnapshot groups = there.state().groups();
    asked.commits().forEach((id, own) -> compareOffsets(id, own, groups.commits().get(id)));
    asked.shareStarts().forEach((id, own) -> compareOffsets(id, own, groups.shareStarts().get(id)));
    asked
        .configs()
        .forEach((id, config) -> {
          var present = groups.configs().getOrDefault(id, Map.of()).entrySet();
          config.entrySet().stream()
              .filter(entry -> !present.contains(entry))
              .forEach(entry ->
                  found.add(
                      Kind.GROUP.of(
                          id,
                          "Group %s lacks the config %s in the %s.".formatted(id, entry, place))));
        });
  }

  /** Reports the first partition of each topic that differs. */
  private void compareOffsets(String group, List<Commit> asked, @Nullable List<Commit> present) {
    Map<PartitionId, Long> offsets = GroupSnapshot.byPartition(present);
    Set<String> reported = new HashSet<>();
    for (Commit commit : asked) {
      long offset = offsets.getOrDefault(commit.id(), -1L);
      if (offset != commit.offset() && reported.add(commit.topic())) {
        String text =
            "Group %s has %s of %s in the %s instead of %d."
                .formatted(
                    group,
                    offset < 0 ? "no offset" : "offset " + offset,
                    commit.id(),
                    place,
                    commit.offset());
        found.add(
            Kind.GROUP.of(
                group, offset > commit.offset() ? text + " Delete the wrong offsets." : text));
      }
    }
  }

  private void compareAcls(List<AclCreation> asked) {
    Set<AclCreation> present = new HashSet<>(there.state().acls());
    TopicAcls patterns = new TopicAcls(there.state().acls());
    asked.stream()
        .filter(acl -> !present.contains(acl) && !patterns.covers(acl))
        .forEach(acl ->
            found.add(
                Kind.ACLS.of(
                    "The %s lacks the ACL %s.".formatted(place, TopicAcls.describe(acl)))));
  }

  private void compareQuotas(List<EntityQuota> asked) {
    Map<String, Double> present = new HashMap<>();
    there.state().quotas().forEach(quota -> present.put(ClusterState.nameOf(quota), quota.value()));
    for (EntityQuota quota : asked) {
      String name = ClusterState.nameOf(quota);
      Double value = present.get(name);
      if (value == null || value != quota.value()) {
        found.add(
            Kind.QUOTAS.of(
                "The quota %s is %s in the %s instead of %s."
                    .formatted(
                        name,
                        value == null ? "not set" : plain(value),
                        place,
                        plain(quota.value()))));
      }
    }
  }

  private static String plain(double value) {
    return new DecimalFormat("0.###", DecimalFormatSymbols.getInstance(Locale.ROOT)).format(value);
  }

  /** A new password is no difference. */
  private void compareUsers(List<StoredLogin> asked) {
    Set<StoredLogin> present =
        there.state().users().stream().map(login -> login.with(null)).collect(Collectors.toSet());
    asked.stream()
        .filter(login -> !present.contains(login.with(null)))
        .forEach(login ->
            found.add(
                Kind.USER.of(
                    login.user(),
                    "The %s lacks user %s. Set its password again.".formatted(place, login))));
  }
}
