package io.castellan.server.kafka.tier.orphans;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.cli.ClusterTarget;
import io.castellan.server.cli.Invocation;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.Settings;
import io.castellan.server.config.TieredStorageSettings;
import io.castellan.server.kafka.store.UnsupportedTopics;
import io.castellan.server.kafka.tier.backend.StorageBackend;
import io.castellan.server.kafka.tier.layout.StoreInventory;
import io.castellan.server.kafka.tier.layout.StoredSegment;
import io.castellan.server.kafka.tier.metadata.MetadataConfig;
import io.castellan.server.kafka.tier.metadata.MetadataScan;
import io.castellan.server.kafka.tier.metadata.RemotePartition;
import io.castellan.server.kafkaclient.BlockingKafkaClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.ClientSecurityInitializer;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.objectstore.ObjectStore;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The {@code castellan remote-orphans} command. */
final class OrphanTool {

  private static final BrokerClientConfig CLIENT_CONFIG =
      new BrokerClientConfig("castellan", 10_000, 30_000, 256 << 20);

  private final OrphanOptions options;
  private final StoreInventory inventory;
  private final PrintStream out;

  private OrphanTool(OrphanOptions options, StoreInventory inventory, PrintStream out) {
    this.options = options;
    this.inventory = inventory;
    this.out = out;
  }

  static void run(OrphanOptions options, Settings settings, ClusterTarget target, Invocation call)
      throws IOException, InterruptedException {
    String reasonOff = TieredStorageSettings.reasonOff(settings);
    if (reasonOff != null) {
      throw new ConfigException("The config has no tiered storage: " + reasonOff);
    }
    call.connect(target).metadata(List.of()); // Finds a wrong login before the store is listed.
    Map<String, String> keys = TieredStorageSettings.storageKeys(settings);
    try (ObjectStore store = StorageBackend.parse(keys).open()) {
      Codecs codecs = Codecs.interpreted();
      NettyTransport secured =
          call.transport().withSecurity(ClientSecurityInitializer.of(target.security(), codecs));
      new OrphanTool(options, new StoreInventory(store, keys), call.terminal().out())
          .compare(
              broker -> new BlockingKafkaClient(secured, codecs, broker, CLIENT_CONFIG),
              target.servers(),
              MetadataConfig.of(settings).partitions());
    }
  }

  private void compare(
      Function<HostPort, BlockingKafkaClient> connect,
      List<HostPort> servers,
      int metadataPartitions)
      throws IOException, InterruptedException {
    // A topic and a segment's metadata exist before its first object does. Listing first thus keeps
    // every upload in flight, however slow.
    Map<RemotePartition, List<StoredSegment>> stored =
        inventory.listTopic(options.topic).stream()
            .collect(
                Collectors.groupingBy(
                    StoredSegment::partition, LinkedHashMap::new, Collectors.toList()));
    String metadataTopic = UnsupportedTopics.METADATA_TOPIC;
    Set<String> names = new HashSet<>(Set.of(metadataTopic));
    stored.keySet().forEach(partition -> names.add(partition.topic()));
    LiveTopics topics = new LiveTopics(connect, servers, names);
    List<Integer> leaders = topics.leaders(metadataTopic);
    if (leaders.size() != metadataPartitions) {
      throw new IOException(
          "The cluster has %s of %s, but the config expects %d. Check that --bootstrap-server is the cluster of that config"
              .formatted(
                  NumberAndTimeFormatter.count(leaders.size(), "partition"),
                  metadataTopic,
                  metadataPartitions));
    }
    MetadataScan metadata = new MetadataScan(topics::client, leaders, options.execute);
    OrphanFinder finder = new OrphanFinder(topics, metadata, options.unknownTopicIds);
    List<OrphanFinder.Orphans> found = new ArrayList<>();
    for (var partition : stored.entrySet()) {
      Optional.ofNullable(finder.find(partition.getKey(), partition.getValue()))
          .ifPresent(found::add);
    }
    int removable = 0;
    int kept = 0;
    for (OrphanFinder.Orphans orphans : found) {
      handle(orphans, metadata);
      if (orphans.cause().removable) {
        removable += orphans.segments().size();
      } else {
        kept += orphans.segments().size();
      }
    }
    out.printf(
        Locale.ROOT,
        "Segments in %s: %d. Orphans: %d %s, %d kept.%s%n",
        inventory,
        stored.values().stream().mapToInt(List::size).sum(),
        removable,
        options.execute ? "removed" : "removable",
        kept,
        options.execute || removable == 0
            ? ""
            : " They may be the only copy, or a cloned cluster's. To remove them, add --execute");
  }

  private void handle(OrphanFinder.Orphans orphans, MetadataScan metadata) throws IOException {
    RemotePartition partition = orphans.partition();
    boolean removes = options.execute && orphans.cause().removable;
    out.printf(
        "%s (topic id %s): %s%n",
        partition.topicPartition(), partition.topicId(), orphans.cause().text);
    for (StoredSegment segment : orphans.segments()) {
      String stem = inventory.stem(segment);
      if (removes) {
        inventory.delete(stem);
      }
      out.printf(
          "  %s %s.*%n",
          removes ? "removed" : orphans.cause().removable ? "removable" : "kept", stem);
    }
    if (removes && orphans.cause() == OrphanFinder.Cause.NO_TOPIC) {
      metadata.forget(partition);
    }
  }
}
