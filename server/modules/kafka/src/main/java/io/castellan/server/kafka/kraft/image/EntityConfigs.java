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
import io.castellan.server.config.dynamic.BrokerConfigLayers;
import io.castellan.server.kafka.admin.ClientQuotaEntityFilter;
import io.castellan.server.kafka.admin.QuotaConfigPaths;
import io.castellan.server.kafka.metadata.ConfigEntityNameSanitizer;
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
 * Converts between entity configs, by their path such as {@code users/alice/clients/app}, and the
 * config, quota and SCRAM records that hold them in the metadata log.
 */
public final class EntityConfigs {
  private static final byte TOPIC = 2;
  private static final byte BROKER = 4;
  private static final byte CLIENT_METRICS = 16;
  private static final byte GROUP = 32;
  private static final Map<String, Byte> TYPES =
      Map.of("topics", TOPIC, "brokers", BROKER, "client-metrics", CLIENT_METRICS, "groups", GROUP);

  /**
   * A change to one key of an entity's config.
   *
   * @param value null to delete the key
   */
  public record Change(String path, String key, @Nullable String value) {}

  private EntityConfigs() {}

  /**
   * Returns the records that turn one config of an entity into another.
   *
   * @throws IllegalArgumentException if no record can hold the entity or one of the values
   */
  public static List<MetadataRecord> records(
      String path, Map<String, String> before, Map<String, String> after) {
    Set<String> keys = new TreeSet<>(before.keySet());
    keys.addAll(after.keySet());
    keys.removeIf(key -> Objects.equals(before.get(key), after.get(key)));
    return keys.stream().map(key -> record(path, key, after.get(key))).toList();
  }

  private static MetadataRecord record(String path, String key, @Nullable String value) {
    int slash = path.indexOf('/');
    Byte type = TYPES.get(path.substring(0, Math.max(0, slash)));
    if (type != null) {
      String name = ConfigEntityNameSanitizer.desanitize(path.substring(slash + 1));
      return new ConfigRecord(
          type,
          type == BROKER && name.equals(BrokerConfigLayers.DEFAULT_NAME) ? "" : name,
          key,
          value);
    }
    QuotaEntity entity = QuotaConfigPaths.parseEntity(path);
    if (entity == null) {
      throw new IllegalArgumentException("Unknown kind of config entity: " + path);
    }
    ScramHash hash = ScramHash.forMechanismName(key);
    String user = entity.user();
    if (hash != null && user != null && entity.client() == null) {
      return credential(
          user.equals(QuotaEntity.DEFAULT) ? BrokerConfigLayers.DEFAULT_NAME : user, hash, value);
    }
    List<ClientQuotaRecord.EntityData> parts = new ArrayList<>();
    addPart(parts, ClientQuotaEntityFilter.USER, user);
    addPart(parts, ClientQuotaEntityFilter.CLIENT, entity.client());
    addPart(parts, ClientQuotaEntityFilter.IP, entity.address());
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
    String name = record.resourceName();
    String path =
        switch (record.resourceType()) {
          case TOPIC -> "topics/" + name;
          case BROKER -> "brokers/" + (name.isEmpty() ? BrokerConfigLayers.DEFAULT_NAME : name);
          case CLIENT_METRICS -> "client-metrics/" + ConfigEntityNameSanitizer.sanitize(name);
          case GROUP -> "groups/" + ConfigEntityNameSanitizer.sanitize(name);
          default ->
              throw new IllegalArgumentException(
                  "unknown config resource type " + record.resourceType());
        };
    return new Change(path, record.name(), record.value());
  }

  static Change changeOf(ClientQuotaRecord record) {
    Map<String, String> parts = new HashMap<>();
    record
        .entity()
        .forEach(
            part ->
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
        QuotaConfigPaths.pathOf(entity),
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
    return new Change(QuotaConfigPaths.pathOf(QuotaEntity.of(user, null)), hash.mechanism(), text);
  }
}
