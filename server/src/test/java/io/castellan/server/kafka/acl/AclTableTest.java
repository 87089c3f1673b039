package io.castellan.server.kafka.acl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.acl.AclTable.Decision;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class AclTableTest {
  private static final String BOB = "User:bob";
  private static final String HERE = "10.0.0.1";

  private static ResourcePattern topic(String name) {
    return new ResourcePattern(ResourceType.TOPIC, name, false);
  }

  private static ResourcePattern topics(String prefix) {
    return new ResourcePattern(ResourceType.TOPIC, prefix, true);
  }

  private static Set<AccessRule> rule(
      String who, String host, Operation operation, boolean allows) {
    return Set.of(new AccessRule(who, host, operation, allows));
  }

  private static AclTable with(AclTable table, ResourcePattern pattern, Set<AccessRule> list) {
    Map<ResourcePattern, Set<AccessRule>> lists = new HashMap<>(table.rules());
    lists.put(pattern, list);
    return AclTable.of(lists);
  }

  private static Decision decide(AclTable table, Operation operation, String topic) {
    return table.decide(BOB, HERE, operation, ResourceType.TOPIC, topic);
  }

  @Test
  void matchesLiteralPrefixedAndWildcardPatterns() {
    AclTable byName = with(AclTable.EMPTY, topic("a.b"), rule(BOB, "*", Operation.READ, true));
    AclTable byPrefix = with(AclTable.EMPTY, topics("a."), rule(BOB, "*", Operation.READ, true));
    AclTable toAll = with(AclTable.EMPTY, topic("*"), rule("User:*", HERE, Operation.READ, true));

    for (AclTable table : Set.of(byName, byPrefix, toAll)) {
      assertEquals(Decision.ALLOWED, decide(table, Operation.READ, "a.b"));
      assertEquals(Decision.DENIED, decide(table, Operation.WRITE, "a.b"));
    }
    assertEquals(Decision.NO_RULES, decide(byName, Operation.READ, "a.c"));
    assertEquals(Decision.NO_RULES, decide(byPrefix, Operation.READ, "a"));
    assertEquals(Decision.ALLOWED, decide(byPrefix, Operation.READ, "a."));
  }

  @Test
  void denyOverridesAllow() {
    AclTable table =
        with(
            with(AclTable.EMPTY, topic("a"), rule(BOB, "*", Operation.ALL, true)),
            topics("a"),
            rule("User:*", HERE, Operation.WRITE, false));

    assertEquals(Decision.DENIED, decide(table, Operation.WRITE, "a"));
    assertEquals(Decision.ALLOWED, decide(table, Operation.READ, "a"));
    assertEquals(
        Decision.ALLOWED, table.decide(BOB, "10.0.0.2", Operation.WRITE, ResourceType.TOPIC, "a"));
  }

  @Test
  void readWriteDeleteAndAlterImplyDescribe() {
    for (Operation operation :
        Set.of(Operation.READ, Operation.WRITE, Operation.DELETE, Operation.ALTER)) {
      AclTable table = with(AclTable.EMPTY, topic("a"), rule(BOB, "*", operation, true));
      assertEquals(Decision.ALLOWED, decide(table, Operation.DESCRIBE, "a"), operation::text);
      assertEquals(Decision.DENIED, decide(table, Operation.DESCRIBE_CONFIGS, "a"));
    }
    AclTable table = with(AclTable.EMPTY, topic("a"), rule(BOB, "*", Operation.CREATE, true));
    assertEquals(Decision.DENIED, decide(table, Operation.DESCRIBE, "a"));
  }

  @Test
  void authorizesByResourceType() {
    AclTable table = with(AclTable.EMPTY, topics("a."), rule(BOB, "*", Operation.WRITE, true));

    assertTrue(table.allowsAny(BOB, HERE, Operation.WRITE, ResourceType.TOPIC));
    assertFalse(table.allowsAny(BOB, HERE, Operation.READ, ResourceType.TOPIC));
    assertFalse(table.allowsAny(BOB, HERE, Operation.WRITE, ResourceType.GROUP));
    AclTable narrower = with(table, topics("a.b"), rule(BOB, "*", Operation.WRITE, false));
    assertTrue(narrower.allowsAny(BOB, HERE, Operation.WRITE, ResourceType.TOPIC));
    AclTable wider = with(table, topics("a"), rule(BOB, "*", Operation.WRITE, false));
    assertFalse(wider.allowsAny(BOB, HERE, Operation.WRITE, ResourceType.TOPIC));
  }

  @Test
  void dropsPatternWithoutEntries() {
    AclTable table = with(AclTable.EMPTY, topic("a"), rule(BOB, "*", Operation.READ, true));

    assertEquals(AclTable.EMPTY.rules(), with(table, topic("a"), Set.of()).rules());
  }
}
