package io.castellan.server.kafka.kraft.image;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.AccessControlEntryRecord;
import io.castellan.server.kafka.security.KafkaAclEntry;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourcePattern;
import io.castellan.server.kafka.security.ResourceType;

/** Converts between ACLs and their records. */
public final class AclRecords {
  private AclRecords() {}

  public static AccessControlEntryRecord record(
      Uuid id, ResourcePattern pattern, KafkaAclEntry entry) {
    return new AccessControlEntryRecord(
        id,
        pattern.type().code(),
        pattern.name(),
        pattern.patternCode(),
        entry.principal(),
        entry.host(),
        entry.operation().code(),
        entry.permissionCode());
  }

  static ResourcePattern pattern(AccessControlEntryRecord record) {
    ResourceType type = ResourceType.fromCode(record.resourceType());
    if (type != null) {
      for (boolean prefixed : new boolean[] {false, true}) {
        ResourcePattern pattern = new ResourcePattern(type, record.resourceName(), prefixed);
        if (pattern.patternCode() == record.patternType()) {
          return pattern;
        }
      }
    }
    throw new IllegalArgumentException("unknown resource type or pattern type in " + record);
  }

  static KafkaAclEntry entry(AccessControlEntryRecord record) {
    KafkaAclOperation operation = KafkaAclOperation.fromCode(record.operation());
    if (operation == null || !KafkaAclEntry.isPermission(record.permissionType())) {
      throw new IllegalArgumentException("unknown operation or permission type in " + record);
    }
    return new KafkaAclEntry(
        record.principal(),
        record.host(),
        operation,
        KafkaAclEntry.isAllow(record.permissionType()));
  }
}
