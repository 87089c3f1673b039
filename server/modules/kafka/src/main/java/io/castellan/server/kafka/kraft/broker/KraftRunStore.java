package io.castellan.server.kafka.kraft.broker;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.RegisterBrokerRecord;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.kraft.image.DirectoryIds;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.kraft.image.MetadataReplay;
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
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Takes a broker's last run from its registration, which has no room for digests. They matter only
 * after an idle run, when an older copy of a directory is still complete. Then the broker's dynamic
 * config has them until the next start. That is kept rare, because Apache Kafka would keep the key.
 */
record KraftRunStore(
    KraftSettings settings, Supplier<MetadataImage> image, LongSupplier epoch, BrokerStore store)
    implements RunStore {

  /** The controllers may be stopping too. Without the digests, an older copy is merely refused. */
  private static final long WRITE_TIMEOUT_MS = 1_000;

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
    BrokerRun idle = BrokerRun.parse(idleRun());
    for (Uuid id : last.logDirs()) {
      String digest = idle.number() == last.brokerEpoch() ? idle.entry(id.toString()).digest() : "";
      entries.put(id.toString(), new BrokerRun.Entry(last.brokerEpoch(), digest, false, false));
    }
    return completedFuture(new BrokerRun(last.brokerEpoch(), entries));
  }

  @Override
  public Map<TopicPartition, String> assignedDirectories() {
    Map<TopicPartition, String> directories = new HashMap<>();
    for (TopicImage topic : image.get().cluster().topics().values()) {
      for (PartitionImage partition : topic.partitions()) {
        if (partition.replicas().contains(settings.nodeId())) {
          Uuid id = DirectoryIds.of(partition, settings.nodeId());
          String reserved =
              id.equals(DirectoryIds.LOST) ? StartDecision.OFFLINE : StartDecision.UNASSIGNED;
          directories.put(
              new TopicPartition(topic.name(), partition.partition()),
              DirectoryIds.isReserved(id) || id.equals(DirectoryReporter.WITHDRAWN)
                  ? reserved
                  : id.toString());
        }
      }
    }
    return directories;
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
  public CompletableFuture<Boolean> record(BrokerRun run, boolean wasIdle) {
    String text = wasIdle && mayRefuseCopy() ? run.text() : "";
    return text.equals(idleRun())
        ? completedFuture(true)
        : store
            .setConfig(settings.nodeId(), MetadataReplay.IDLE_RUN, text, WRITE_TIMEOUT_MS)
            .thenApply(ended -> true)
            .completeOnTimeout(true, WRITE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }

  /** A copy catches up from a peer, and that of a cluster's only directory has its own metadata. */
  private boolean mayRefuseCopy() {
    return !(settings.isController() && isAlone() && settings.directoryIds().size() == 1)
        && image.get().cluster().topics().values().stream()
            .flatMap(topic -> topic.partitions().stream())
            .anyMatch(partition ->
                partition.candidates().contains(settings.nodeId())
                    && Set.of(settings.nodeId()).containsAll(partition.isr()));
  }

  private String idleRun() {
    return image
        .get()
        .cluster()
        .brokerConfig(Integer.toString(settings.nodeId()))
        .getOrDefault(MetadataReplay.IDLE_RUN, "");
  }
}
