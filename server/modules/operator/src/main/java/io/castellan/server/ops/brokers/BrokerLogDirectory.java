package io.castellan.server.ops.brokers;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeLogDirs;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.LogDirUsage;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One log directory of a broker. */
public record BrokerLogDirectory(
    String path,
    boolean offline,
    int replicas,
    @OpenApiDescription("The size of the replicas in this directory") long sizeBytes,
    @OpenApiDescription("The size of the volume; null before Kafka 3.3") @Nullable Long totalBytes,
    @OpenApiDescription("The free space of the volume; null before Kafka 3.3")
        @Nullable Long freeBytes) {

  /** Returns a broker's directories, sorted by path. */
  public static List<BrokerLogDirectory> of(LogDirUsage usage, int broker) {
    return usage.byBroker().getOrDefault(broker, List.of()).stream()
        .map(BrokerLogDirectory::of)
        .sorted(Comparator.comparing(BrokerLogDirectory::path))
        .toList();
  }

  private static BrokerLogDirectory of(DescribeLogDirs.Response.Result directory) {
    List<DescribeLogDirs.Response.Partition> replicas =
        directory.topics().stream().flatMap(topic -> topic.partitions().stream()).toList();
    return new BrokerLogDirectory(
        directory.logDir(),
        directory.errorCode() != ErrorCode.NONE.code(),
        replicas.size(),
        replicas.stream().mapToLong(DescribeLogDirs.Response.Partition::partitionSize).sum(),
        directory.totalBytes() < 0 ? null : directory.totalBytes(),
        directory.usableBytes() < 0 ? null : directory.usableBytes());
  }

  /** Returns how full the directory's volume is, rounded down, or null if that is unknown. */
  public @Nullable Integer usedPercent() {
    return totalBytes == null || freeBytes == null || totalBytes == 0
        ? null
        : (int) (100.0 * (totalBytes - freeBytes) / totalBytes);
  }
}
