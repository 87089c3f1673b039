package io.castellan.server.copy.state;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.message.AlterClientQuotas.Request.EntityData;
import io.castellan.server.copy.GroupOffsetCopier.Commit;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.state.ClusterState.StoredLogin;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.kafkaclient.admin.QuotaCalls.EntityQuota;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class InventoryComparisonTest {
  private static final List<String> FAULTS =
      List.of(
          "topic:gone",
          "topic:grown",
          "config:late",
          "records:late",
          "records:short",
          "records:long",
          "group:behind",
          "group:ahead",
          "group:a%2C+share%2A",
          "group:configured",
          "acls",
          "quotas",
          "user:app");

  @Test
  void namesEachFaultAndNothingThatIsHarmless() {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      Set<String> faults =
          FAULTS.stream().filter(fault -> random.nextInt(4) == 0).collect(Collectors.toSet());
      var found =
          InventoryComparison.compare(
              inventory(Set.of(), false), inventory(faults, random.nextBoolean()), "target");
      assertEquals(
          faults, found.stream().map(Difference::name).collect(Collectors.toSet()), "seed " + seed);
    }
  }

  /** A varied one has older records, other spellings, a wider denial and a new password. */
  private static Inventory inventory(Set<String> faults, boolean varied) {
    ToIntFunction<String> error = fault -> faults.contains(fault) ? 1 : 0;
    Map<String, TopicSpec> topics = new HashMap<>();
    for (String name : List.of("gone", "grown", "late", "short", "long")) {
      String ratio = "0." + (5 + error.applyAsInt("config:" + name)) + (varied ? "0" : "");
      topics.put(
          name,
          new TopicSpec(
              name,
              1 + error.applyAsInt("topic:" + name),
              varied ? 1 : 3,
              Map.of("min.cleanable.dirty.ratio", ratio)));
    }
    if (faults.contains("topic:gone")) {
      topics.remove("gone");
    }
    var logs =
        Map.of(
            new PartitionId("late", 0), new OffsetRange(5L + error.applyAsInt("records:late"), 9),
            new PartitionId("short", 0),
                new OffsetRange(varied ? 0 : 5, 9L - error.applyAsInt("records:short")),
            new PartitionId("long", 0),
                new OffsetRange(varied ? 8 : 9, 9L + error.applyAsInt("records:long")));
    var groups =
        new GroupSnapshot(
            Map.of(
                "behind",
                at(7 - error.applyAsInt("group:behind")),
                "ahead",
                at(7 + error.applyAsInt("group:ahead"))),
            faults.contains("group:a%2C+share%2A") ? Map.of() : Map.of("a, share*", at(7)),
            Map.of("configured", Map.of("key", "value" + error.applyAsInt("group:configured"))));
    var denial =
        new AclBinding(
            "User:intern",
            "*",
            AclBinding.Permission.DENY,
            AclBinding.Operation.READ,
            AclBinding.ResourceType.TOPIC,
            varied && !faults.contains("acls")
                ? AclBinding.PatternType.PREFIXED
                : AclBinding.PatternType.LITERAL,
            varied || faults.contains("acls") ? "la" : "late");
    var user = new EntityData("user", "app");
    var client = new EntityData("client-id", null);
    var quota =
        new EntityQuota(
            varied ? List.of(client, user) : List.of(user, client),
            "rate",
            error.applyAsInt("quotas"));
    var login =
        new StoredLogin(
            "app",
            faults.contains("user:app") ? "SCRAM-SHA-256" : "SCRAM-SHA-512",
            varied ? "new" : "old");
    return new Inventory(
        topics,
        logs,
        new ClusterState(groups, List.of(denial.encode()), List.of(quota), List.of(login)));
  }

  private static List<Commit> at(int offset) {
    return List.of(new Commit("late", 0, offset, ""));
  }
}
