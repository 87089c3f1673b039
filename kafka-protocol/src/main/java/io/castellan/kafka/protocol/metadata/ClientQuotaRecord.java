package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Sets or removes one quota of a client entity. */
@Versions(last = 0, flexibleSince = 0)
public record ClientQuotaRecord(List<EntityData> entity, String key, double value, boolean remove)
    implements MetadataRecord {

  /**
   * One part of the entity, such as a user or a client id.
   *
   * @param entityName the name, or null for the default entity
   */
  public record EntityData(String entityType, @Nullable String entityName) {}
}
