package io.castellan.server.kafka.kraft.image;

import static java.util.Objects.requireNonNullElse;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.metadata.ClientQuotaRecord;
import io.castellan.kafka.protocol.metadata.ConfigRecord;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.RemoveUserScramCredentialRecord;
import io.castellan.kafka.protocol.metadata.UserScramCredentialRecord;
import io.castellan.server.auth.ScramCredential;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.admin.ClientQuotaEntityFilter;
import io.castellan.server.kafka.quota.ClientQuotaType;
import io.castellan.server.kafka.quota.QuotaEntity;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Converts between entity configs and the config, quota and SCRAM records that hold them in the
 * metadata log.
 */
public final class EntityConfigs {
  /** The resource types of a {@link ConfigRecord}. */
  private static final Map<ConfigEntity.Type, Byte> TYPES =
      Map.of(
          ConfigEntity.Type.TOPIC,
          (byte) 2,
          ConfigEntity.Type.BROKER,
          (byte) 4,
          ConfigEntity.Type.CLIENT_METRICS,
          (byte) 16,
          ConfigEntity.Type.GROUP,
          (byte) 32);

  /**
   * A change to one key of an entity's config.
   *
   * @param value null to delete the key
   */
  public record Change(ConfigEntity entity, String key, @Nullable String value) {}

  private EntityConfigs() {}

  /**
   * Returns the records that turn one config of an entity into another.
   *
   * @throws IllegalArgumentException if no record can hold one of the values
   */
  public static List<MetadataRecord> records(
      ConfigEntity entity, Map<String, String> before, Map<String, String> after) {
    Set<String> keys = new TreeSet<>(before.keySet());
    keys.addAll(after.keySet());
    keys.removeIf(key -> Objects.equals(before.get(key), after.get(key)));
    return keys.stream().map(key -> record(entity, key, after.get(key))).toList();
  }

  private static MetadataRecord record(ConfigEntity entity, String key, @Nullable String value) {
    QuotaEntity quota = QuotaEntity.from(entity);
    if (quota == null) {
      return new ConfigRecord(
          Objects.requireNonNull(TYPES.get(entity.type())), entity.name(), key, value);
    }
    ScramHash hash = ScramHash.forMechanismName(key);
    if (hash != null && entity.isUser()) {
      return credential(entity.name(), hash, value);
    }
    List<ClientQuotaRecord.EntityData> parts = new ArrayList<>();
    addPart(parts, ClientQuotaEntityFilter.USER, quota.user());
    addPart(parts, ClientQuotaEntityFilter.CLIENT, quota.client());
    addPart(parts, ClientQuotaEntityFilter.IP, quota.address());
    return new ClientQuotaRecord(
        parts, key, value == null ? 0 : Double.parseDouble(value), value == null);
  }

  private static MetadataRecord credential(String user, ScramHash hash, @Nullable String text) {
    if (text == null) {
      return new RemoveUserScramCredentialRecord(user, hash.code());
    }
    ScramCredential credential = ScramCredential.parse(text);
    return new UserScramCredentialRecord(
        user,
        hash.code(),
        Bytes.wrap(credential.salt()),
        Bytes.wrap(credential.storedKey()),
        Bytes.wrap(credential.serverKey()),
        credential.iterations());
  }

  private static void addPart(
      List<ClientQuotaRecord.EntityData> parts, String type, @Nullable String name) {
    if (name != null) {
      parts.add(
          new ClientQuotaRecord.EntityData(type, name.equals(QuotaEntity.DEFAULT) ? null : name));
    }
  }

  static Change changeOf(ConfigRecord record) {
    for (var type : TYPES.entrySet()) {
      if (type.getValue() == record.resourceType()) {
        return new Change(
            type.getKey().named(record.resourceName()), record.name(), record.value());
      }
    }
    throw new IllegalArgumentException("unknown config resource type " + record.resourceType());
  }

  static Change changeOf(ClientQuotaRecord record) {
    Map<String, String> parts = new HashMap<>();
    record
        .entity()
        .forEach(part ->
            parts.put(
                part.entityType(), requireNonNullElse(part.entityName(), QuotaEntity.DEFAULT)));
    QuotaEntity entity =
        new QuotaEntity(
            parts.remove(ClientQuotaEntityFilter.USER),
            parts.remove(ClientQuotaEntityFilter.CLIENT),
            parts.remove(ClientQuotaEntityFilter.IP));
    if (!parts.isEmpty()) {
      throw new IllegalArgumentException("unknown quota entity type " + parts.keySet());
    }
    return new Change(
        entity.configEntity(),
        record.key(),
        record.remove() ? null : quotaText(record.key(), record.value()));
  }

  /** Formats a quota as a request for the same value would, but never loses a fraction. */
  private static String quotaText(String key, double value) {
    ClientQuotaType type = ClientQuotaType.fromConfigKey(key);
    return type != null && type.isWhole() && value == (double) (long) value
        ? Long.toString((long) value)
        : Double.toString(value);
  }

  static Change changeOf(UserScramCredentialRecord record) {
    ScramCredential credential =
        new ScramCredential(
            record.salt().toByteArray(),
            record.storedKey().toByteArray(),
            record.serverKey().toByteArray(),
            record.iterations());
    return credentialChange(record.name(), record.mechanism(), credential.text());
  }

  static Change changeOf(RemoveUserScramCredentialRecord record) {
    return credentialChange(record.name(), record.mechanism(), null);
  }

  private static Change credentialChange(String user, byte mechanism, @Nullable String text) {
    ScramHash hash = ScramHash.forCode(mechanism);
    if (hash == null) {
      throw new IllegalArgumentException("unknown SCRAM mechanism " + mechanism);
    }
    return new Change(ConfigEntity.user(user), hash.mechanism(), text);
  }
}
