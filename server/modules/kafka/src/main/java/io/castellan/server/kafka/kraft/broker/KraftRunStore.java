package io.castellan.server.kafka.kraft.broker;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.RegisterBrokerRecord;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.kraft.image.DirectoryIds;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.membership.RunStore;
import io.castellan.server.kafka.membership.core.BrokerRun;
import io.castellan.server.kafka.membership.core.StartDecision;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Takes a broker's last run from its registration. No record of the metadata log has room for a
 * digest, so only the broker's other directories know what one held at a stop.
 */
record KraftRunStore(KraftSettings settings, Supplier<MetadataImage> image, LongSupplier epoch)
    implements RunStore {
  @Override
  public String idOf(LogDirectory directory) {
    return String.valueOf(settings.directoryIds().get(directory.path()));
  }

  @Override
  public CompletableFuture<BrokerRun> lastRun() {
    RegisterBrokerRecord last = image.get().brokers().get(settings.nodeId());
    if (last == null) {
      return completedFuture(BrokerRun.NONE);
    }
    Map<String, BrokerRun.Entry> entries = new HashMap<>();
    last.logDirs()
        .forEach(id -> entries.put(id.toString(), new BrokerRun.Entry(last.brokerEpoch())));
    return completedFuture(new BrokerRun(last.brokerEpoch(), entries));
  }

  @Override
  public Map<TopicPartition, String> homes() {
    Map<TopicPartition, String> homes = new HashMap<>();
    for (TopicImage topic : image.get().cluster().topics().values()) {
      for (PartitionImage partition : topic.partitions()) {
        if (partition.replicas().contains(settings.nodeId())) {
          Uuid id = DirectoryIds.of(partition, settings.nodeId());
          String reserved =
              id.equals(DirectoryIds.LOST) ? StartDecision.NOWHERE : StartDecision.ANYWHERE;
          homes.put(
              new TopicPartition(topic.name(), partition.partition()),
              DirectoryIds.isReserved(id) || id.equals(DirectoryReporter.WITHDRAWN)
                  ? reserved
                  : id.toString());
        }
      }
    }
    return homes;
  }

  @Override
  public boolean isAlone() {
    return Set.of(settings.nodeId()).containsAll(image.get().brokers().keySet());
  }

  @Override
  public CompletableFuture<Boolean> hasStopped(int peer) {
    return completedFuture(hasStopped(image.get(), peer));
  }

  /** A broker that leads nothing is merely fenced when it stops, which looks like a crash. */
  static boolean hasStopped(MetadataImage image, int broker) {
    RegisterBrokerRecord last = image.brokers().get(broker);
    return last != null && last.inControlledShutdown();
  }

  @Override
  public long numberAfter(long highest) {
    return epoch.getAsLong();
  }

  @Override
  public CompletableFuture<Boolean> record(BrokerRun run) {
    return completedFuture(true);
  }
}
