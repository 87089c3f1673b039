package io.castellan.compat.tier;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.SeaweedServer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/** The server.properties lines of tiered storage. */
public final class TierConfig {

  /** Turns tiering on, as for Aiven's plug-in. A store's lines must be added. */
  public static final List<String> AIVEN =
      List.of(
          "remote.log.storage.system.enable=true",
          "remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager",
          "rsm.config.chunk.size=4194304");

  static final int METADATA_PARTITIONS = 3;

  private TierConfig() {}

  /** Selects the directory store. */
  public static List<String> directory(Path root) {
    return List.of(
        "rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage",
        "rsm.config.storage.root=" + root);
  }

  /** Selects SeaweedFS, or a proxy in front of it, on a loopback port. */
  public static List<String> s3(int port) {
    return SeaweedServer.brokerConfig(port).entrySet().stream().map(Object::toString).toList();
  }

  /** Turns tiering on in Apache Kafka 4.4, with the plug-in of its own tests. */
  static List<String> localTieredStorage(Path root) {
    return List.of(
        "remote.log.storage.system.enable=true",
        "remote.log.storage.manager.class.name=org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
        "remote.log.storage.manager.class.path=" + ApacheRelease.STORAGE_FIXTURES_4_4_0.classPath(),
        "rsm.config.dir=" + root);
  }

  /** Makes uploads and deletions follow at once, and lets all brokers but one be down. */
  static List<String> prompt(int brokers) {
    return List.of(
        "remote.log.manager.task.interval.ms=100",
        "log.retention.check.interval.ms=100",
        "log.initial.task.delay.ms=100",
        "log.segment.delete.delay.ms=100",
        // A follower that waits longer may find that its next segment has left the leader too.
        "replica.fetch.backoff.ms=100",
        "auto.create.topics.enable=false",
        "auto.leader.rebalance.enable=false",
        "remote.log.metadata.manager.listener.name=PLAINTEXT",
        "rlmm.config.remote.log.metadata.topic.num.partitions=" + METADATA_PARTITIONS,
        "rlmm.config.remote.log.metadata.topic.replication.factor=" + brokers,
        "rlmm.config.remote.log.metadata.topic.min.isr=" + (brokers - 1));
  }

  /** Concatenates lists of lines. */
  @SafeVarargs
  @SuppressWarnings("varargs")
  public static List<String> join(List<String>... parts) {
    return Arrays.stream(parts).flatMap(List::stream).toList();
  }
}
