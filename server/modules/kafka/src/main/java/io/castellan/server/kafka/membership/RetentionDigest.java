package io.castellan.server.kafka.membership;

import static io.castellan.server.kafka.common.FutureAwaiter.await;

import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.partition.LogManager;
import io.castellan.server.kafka.store.ConfigStore;
import io.castellan.server.storage.TextChecksum;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;

/** Sums up the dynamic configs that delete records, so that a start notices older ones. */
public final class RetentionDigest {
  private static final Pattern KEY =
      Pattern.compile("retention|cleanup|compaction|remote\\.storage");

  private RetentionDigest() {}

  /** Keeps the digest in the log directories current. The broker must have joined its cluster. */
  @SuppressWarnings("ReferenceEquality") // An image shares what has not changed.
  public static void follow(MetadataCache cache, LogManager logs) {
    String id = Integer.toString(cache.brokerId());
    cache.addImageListener((before, after) -> {
      if (before.topicConfigs() != after.topicConfigs()
          || !before.brokerConfig("").equals(after.brokerConfig(""))
          || !before.brokerConfig(id).equals(after.brokerConfig(id))) {
        save(cache, id, logs);
      }
    });
    save(cache, id, logs);
  }

  private static void save(MetadataCache cache, String id, LogManager logs) {
    for (LogDirectory directory : logs.directories().online()) {
      logs.checkpointLane(directory)
          .executeOnLaneThread(() -> {
            ClusterImage image = cache.image();
            directory
                .state()
                .setRetention(
                    of(image.topicConfigs(), image.brokerConfig(""), image.brokerConfig(id)));
            if (directory.isInPlace()) {
              directory.state().sync();
            }
          });
    }
  }

  /** Reads the digest of what the metadata has now. Blocks. */
  static String read(ConfigStore configs, int brokerId) throws Exception {
    Map<String, Map<String, String>> topics = new HashMap<>();
    await(configs.readTopicConfigs(topics::put, (topic, problem) -> {}));
    return of(topics, read(configs, ""), read(configs, Integer.toString(brokerId)));
  }

  private static Map<String, String> read(ConfigStore configs, String broker) throws Exception {
    CompletableFuture<Map<String, String>> config = new CompletableFuture<>();
    configs.read(ConfigEntity.broker(broker), (error, stored) -> config.complete(stored.config()));
    return await(config);
  }

  private static String of(
      Map<String, Map<String, String>> topics,
      Map<String, String> defaults,
      Map<String, String> own) {
    return Long.toHexString(
        sum("/defaults", defaults)
            + sum("/broker", own)
            + topics.entrySet().stream()
                .mapToLong(topic -> sum(topic.getKey(), topic.getValue()))
                .sum());
  }

  private static long sum(String owner, Map<String, String> config) {
    return config.keySet().stream()
        .filter(KEY.asPredicate())
        .mapToLong(key -> TextChecksum.of(owner + " " + key + "=" + config.get(key)))
        .sum();
  }
}
