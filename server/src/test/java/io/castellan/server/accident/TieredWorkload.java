package io.castellan.server.accident;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/** A {@link TopicWorkload} whose records all move to a directory store at once. */
final class TieredWorkload implements Workload {
  static final String REBUILD = "rsm.config.castellan.rebuild.metadata";

  private static final String PLUGIN = "io.aiven.kafka.tieredstorage.";
  private static final String METADATA = "rlmm.config.remote.log.metadata.topic.";

  final TopicWorkload topics;
  private final List<Machine> brokers;

  TieredWorkload(Site site, List<Machine> brokers) {
    this.brokers = brokers;
    topics =
        new TopicWorkload(
            brokers, Map.of("remote.storage.enable", "true", "local.retention.ms", "1"));
    Path store = site.root.resolve("store");
    Path other = site.root.resolve("other-store");
    site.stores.addAll(List.of(new Volume(store, false), new Volume(other, false)));
    site.withRole("controller")
        .forEach(one -> one.config.put("remote.log.storage.system.enable", "true"));
    for (Machine broker : brokers) {
      Map<String, String> config = broker.config;
      config.put("remote.log.storage.system.enable", "true");
      config.put("remote.log.storage.manager.class.name", PLUGIN + "RemoteStorageManager");
      config.put(
          "rsm.config.storage.backend.class", PLUGIN + "storage.filesystem.FileSystemStorage");
      config.put("rsm.config.storage.root", store.toString());
      config.put("rsm.config.key.prefix", "live-");
      config.put(METADATA + "num.partitions", "1");
      config.put(METADATA + "replication.factor", Integer.toString(brokers.size()));
      config.put("remote.log.manager.task.interval.ms", "50");
      config.put("log.retention.check.interval.ms", "50");
      config.put("log.initial.task.delay.ms", "0");
      broker.mistakes.put("prefix", Map.of("rsm.config.key.prefix", "typo-"));
      broker.mistakes.put("store", Map.of("rsm.config.storage.root", other.toString()));
      broker.mistakes.put("tiering-off", Map.of("remote.log.storage.system.enable", "false"));
      broker.mistakes.put("metadata-partitions", Map.of(METADATA + "num.partitions", "2"));
      broker.mistakes.put("compact", Map.of("log.cleanup.policy", "compact,delete"));
    }
  }

  @Override
  public void write(Ledger ledger, int round) throws Exception {
    topics.write(ledger, round);
  }

  @Override
  public Map<String, String> read() throws Exception {
    return topics.read();
  }

  @Override
  public void checkInSync() throws Exception {
    topics.checkInSync();
    try (Admin admin = topics.admin()) {
      List<TopicPartition> partitions =
          admin
              .describeTopics(admin.listTopics().names().get())
              .allTopicNames()
              .get()
              .values()
              .stream()
              .filter(topic -> !topic.name().startsWith("_"))
              .flatMap(topic ->
                  topic.partitions().stream()
                      .map(one -> new TopicPartition(topic.name(), one.partition())))
              .toList();
      assertEquals(
          offsets(admin, partitions, OffsetSpec.latest()),
          offsets(admin, partitions, OffsetSpec.earliestLocal()),
          "local records");
    }
  }

  /** The manual's step for a backup that includes the only replica of the metadata topic. */
  @Override
  public void onRestored() {
    if (brokers.size() == 1) {
      brokers.get(0).config.put(REBUILD, "true");
    }
  }

  private static Map<TopicPartition, Long> offsets(
      Admin admin, List<TopicPartition> partitions, OffsetSpec spec) throws Exception {
    return admin
        .listOffsets(partitions.stream().collect(Collectors.toMap(one -> one, one -> spec)))
        .all()
        .get()
        .entrySet()
        .stream()
        .collect(Collectors.toMap(Map.Entry::getKey, found -> found.getValue().offset()));
  }
}
