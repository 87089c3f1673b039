package io.castellan.server.kafka.zk.data;

import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.json.JsonFactories;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The znodes {@code /config/<type>/<name>}, which store the config overrides of one entity. */
public final class EntityConfigZnode {
  public static final String ROOT = "/config";

  /**
   * The entity types that Apache Kafka supports only in KRaft mode, and so never stores in
   * ZooKeeper.
   */
  public static final Set<String> KRAFT_ONLY_TYPES = Set.of("groups", "client-metrics");

  public static final String TOPICS = "/config/topics";

  public static final String BROKERS = "/config/brokers";

  public static final String USERS = "/config/users";

  public static final String CLIENTS = "/config/clients";

  public static final String IPS = "/config/ips";

  private EntityConfigZnode() {}

  public static String topicPath(String topic) {
    return TOPICS + "/" + topic;
  }

  public static String path(ConfigEntity entity) {
    return ROOT + "/" + ConfigPaths.of(entity);
  }

  public static byte[] encode(Map<String, String> config) {
    return JsonFactories.writeObject(json -> {
      json.writeNumberField("version", 1);
      json.writeObjectFieldStart("config");
      for (var entry : config.entrySet()) {
        json.writeStringField(entry.getKey(), entry.getValue());
      }
      json.writeEndObject();
    });
  }

  /**
   * Parses the config overrides in an entity's config znode. An empty znode has none.
   *
   * @param path the znode's path, for error messages
   */
  public static Map<String, String> decode(String path, byte @Nullable [] data) {
    Map<String, String> config = new TreeMap<>();
    if (data == null || data.length == 0) {
      return config;
    }
    ZnodeJsonObject values = ZnodeJsonObject.parse(path, data).object("config");
    for (String key : values.keys()) {
      config.put(key, values.text(key));
    }
    return config;
  }
}
