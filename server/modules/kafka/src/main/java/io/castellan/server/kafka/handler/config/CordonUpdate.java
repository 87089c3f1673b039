package io.castellan.server.kafka.handler.config;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.CordonSettings;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What a request that changes {@code cordoned.log.dirs} needs beyond other config changes. */
public final class CordonUpdate {
  private static final int PUBLISHED_WITHIN_MS = 2000;

  private CordonUpdate() {}

  /**
   * Runs a task once the metadata shows whether this broker is cordoned, so that a topic that the
   * client creates next is placed accordingly.
   */
  public static void whenPublished(MetadataCache cache, BrokerConfig config, Runnable task) {
    boolean cordoned =
        cache.image().supportsCordons()
            && CordonSettings.coversAllDirs(ConfigResourceTypes.layers(cache, config).effective());
    cache.awaitImage(
        image -> image.isCordoned(cache.brokerId()) == cordoned,
        PUBLISHED_WITHIN_MS,
        image -> task.run(),
        task);
  }

  /**
   * Checks a new value on a KRaft controller. Lifting a cordon is always possible.
   *
   * @param forwarded whether the broker has validated it, which alone knows its directories
   */
  static void check(
      ClusterImage image, @Nullable String before, @Nullable String after, boolean forwarded)
      throws InvalidAdminRequestException {
    if (after == null
        || after.equals(before)
        || (before != null && entries(before).containsAll(entries(after)))) {
      return;
    }
    if (!image.supportsCordons()) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_CONFIG,
          "The cordoned.log.dirs configuration value cannot be set because it requires metadata.version >= "
              + MetadataVersion.V4_3_IV0);
    }
    if (!forwarded && !after.isBlank()) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_CONFIG,
          "When updating cordoned.log.dirs via controllers,  the new value must be a subset of the current configuration value.");
    }
  }

  private static Set<String> entries(String list) {
    return CordonSettings.absolute(
        Stream.of(list.split(",")).map(String::strip).filter(entry -> !entry.isEmpty()).toList());
  }
}
