package io.castellan.server.kafka.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.security.KafkaAclSnapshot.Decision;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class KafkaAclSnapshotTest {
  private static final String BOB = "User:bob";
  private static final String HOST = "10.0.0.1";

  private static ResourcePattern topic(String name) {
    return new ResourcePattern(ResourceType.TOPIC, name, false);
  }

  private static ResourcePattern topics(String prefix) {
    return new ResourcePattern(ResourceType.TOPIC, prefix, true);
  }

  private static Set<KafkaAclEntry> acl(
      String principal, String host, KafkaAclOperation operation, boolean allows) {
    return Set.of(new KafkaAclEntry(principal, host, operation, allows));
  }

  private static KafkaAclSnapshot with(
      KafkaAclSnapshot snapshot, ResourcePattern pattern, Set<KafkaAclEntry> entries) {
    Map<ResourcePattern, Set<KafkaAclEntry>> aclsByPattern = new HashMap<>(snapshot.acls());
    aclsByPattern.put(pattern, entries);
    return KafkaAclSnapshot.of(aclsByPattern);
  }

  private static Decision decide(
      KafkaAclSnapshot snapshot, KafkaAclOperation operation, String topic) {
    return snapshot.decide(BOB, HOST, operation, ResourceType.TOPIC, topic);
  }

  @Test
  void matchesLiteralPrefixedAndWildcardPatterns() {
    KafkaAclSnapshot byName =
        with(KafkaAclSnapshot.EMPTY, topic("a.b"), acl(BOB, "*", KafkaAclOperation.READ, true));
    KafkaAclSnapshot byPrefix =
        with(KafkaAclSnapshot.EMPTY, topics("a."), acl(BOB, "*", KafkaAclOperation.READ, true));
    KafkaAclSnapshot byWildcard =
        with(KafkaAclSnapshot.EMPTY, topic("*"), acl("User:*", HOST, KafkaAclOperation.READ, true));

    for (KafkaAclSnapshot snapshot : Set.of(byName, byPrefix, byWildcard)) {
      assertEquals(Decision.ALLOWED, decide(snapshot, KafkaAclOperation.READ, "a.b"));
      assertEquals(Decision.DENIED, decide(snapshot, KafkaAclOperation.WRITE, "a.b"));
    }
    assertEquals(Decision.NO_ACLS, decide(byName, KafkaAclOperation.READ, "a.c"));
    assertEquals(Decision.NO_ACLS, decide(byPrefix, KafkaAclOperation.READ, "a"));
    assertEquals(Decision.ALLOWED, decide(byPrefix, KafkaAclOperation.READ, "a."));
  }

  @Test
  void denyOverridesAllow() {
    KafkaAclSnapshot snapshot =
        with(
            with(KafkaAclSnapshot.EMPTY, topic("a"), acl(BOB, "*", KafkaAclOperation.ALL, true)),
            topics("a"),
            acl("User:*", HOST, KafkaAclOperation.WRITE, false));

    assertEquals(Decision.DENIED, decide(snapshot, KafkaAclOperation.WRITE, "a"));
    assertEquals(Decision.ALLOWED, decide(snapshot, KafkaAclOperation.READ, "a"));
    assertEquals(
        Decision.ALLOWED,
        snapshot.decide(BOB, "10.0.0.2", KafkaAclOperation.WRITE, ResourceType.TOPIC, "a"));
  }

  @Test
  void readWriteDeleteAndAlterImplyDescribe() {
    for (KafkaAclOperation operation :
        Set.of(
            KafkaAclOperation.READ,
            KafkaAclOperation.WRITE,
            KafkaAclOperation.DELETE,
            KafkaAclOperation.ALTER)) {
      KafkaAclSnapshot snapshot =
          with(KafkaAclSnapshot.EMPTY, topic("a"), acl(BOB, "*", operation, true));
      assertEquals(
          Decision.ALLOWED,
          decide(snapshot, KafkaAclOperation.DESCRIBE, "a"),
          operation::znodeName);
      assertEquals(Decision.DENIED, decide(snapshot, KafkaAclOperation.DESCRIBE_CONFIGS, "a"));
    }
    KafkaAclSnapshot snapshot =
        with(KafkaAclSnapshot.EMPTY, topic("a"), acl(BOB, "*", KafkaAclOperation.CREATE, true));
    assertEquals(Decision.DENIED, decide(snapshot, KafkaAclOperation.DESCRIBE, "a"));
  }

  @Test
  void authorizeByResourceTypeRequiresAllowAclThatNoDenyOverrides() {
    KafkaAclSnapshot snapshot =
        with(KafkaAclSnapshot.EMPTY, topics("a."), acl(BOB, "*", KafkaAclOperation.WRITE, true));

    assertTrue(snapshot.allowsAny(BOB, HOST, KafkaAclOperation.WRITE, ResourceType.TOPIC));
    assertFalse(snapshot.allowsAny(BOB, HOST, KafkaAclOperation.READ, ResourceType.TOPIC));
    assertFalse(snapshot.allowsAny(BOB, HOST, KafkaAclOperation.WRITE, ResourceType.GROUP));
    KafkaAclSnapshot narrower =
        with(snapshot, topics("a.b"), acl(BOB, "*", KafkaAclOperation.WRITE, false));
    assertTrue(narrower.allowsAny(BOB, HOST, KafkaAclOperation.WRITE, ResourceType.TOPIC));
    KafkaAclSnapshot wider =
        with(snapshot, topics("a"), acl(BOB, "*", KafkaAclOperation.WRITE, false));
    assertFalse(wider.allowsAny(BOB, HOST, KafkaAclOperation.WRITE, ResourceType.TOPIC));
  }

  @Test
  void dropsResourcePatternThatHasNoAclEntries() {
    KafkaAclSnapshot snapshot =
        with(KafkaAclSnapshot.EMPTY, topic("a"), acl(BOB, "*", KafkaAclOperation.READ, true));

    assertEquals(KafkaAclSnapshot.EMPTY.acls(), with(snapshot, topic("a"), Set.of()).acls());
  }
}
