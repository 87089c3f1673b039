package io.castellan.server.console.zookeeper;

import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.WebConsoleZkConnectionConfig;
import io.castellan.server.ops.client.ZnodePaths;
import java.util.List;

/**
 * Recognizes the znodes that hold Kafka metadata, so that the console can warn before they are
 * changed.
 */
final class KafkaMetadataZnodeMatcher {
  private static final List<String> TOP_LEVEL =
      List.of(
          "/admin",
          "/brokers",
          "/cluster",
          "/config",
          "/consumers",
          "/controller",
          "/controller_epoch",
          "/delegation_token",
          "/feature",
          "/isr_change_notification",
          "/kafka-acl",
          "/kafka-acl-changes",
          "/kafka-acl-extended",
          "/kafka-acl-extended-changes",
          "/latest_producer_id_block",
          "/log_dir_event_notification",
          "/migration");

  private final String chroot;
  private final boolean consoleHasKafka;

  KafkaMetadataZnodeMatcher(ConsoleConfig config) {
    WebConsoleZkConnectionConfig access = config.zooKeeper();
    this.chroot = access == null ? "" : access.kafkaChroot();
    this.consoleHasKafka = config.kafka() != null;
  }

  /**
   * Returns whether a znode or one of its descendants holds metadata of the Kafka cluster that the
   * console shows.
   */
  boolean contains(String path) {
    return consoleHasKafka && matchesLayout(path);
  }

  private boolean matchesLayout(String path) {
    if (chroot.isEmpty()) {
      return TOP_LEVEL.stream().anyMatch(top -> ZnodePaths.isWithin(path, top));
    }
    return ZnodePaths.isWithin(path, chroot)
        || (!path.equals("/") && ZnodePaths.isWithin(chroot, path));
  }

  /**
   * Returns the warning to add to the confirmation dialog before a znode is changed. It is empty
   * unless Kafka keeps metadata at that path.
   */
  String warning(String path) {
    if (!matchesLayout(path)) {
      return "";
    }
    return (consoleHasKafka
            ? " Warning: Kafka keeps its metadata here."
            : " Warning: if a Kafka cluster uses this ensemble, it keeps its metadata here.")
        + " A direct change bypasses its checks, and can stop brokers or lose topics.";
  }
}
