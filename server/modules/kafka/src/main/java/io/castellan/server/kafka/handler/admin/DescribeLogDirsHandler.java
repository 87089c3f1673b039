package io.castellan.server.kafka.handler.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeLogDirs;
import io.castellan.kafka.protocol.message.DescribeLogDirs.Response.Partition;
import io.castellan.kafka.protocol.message.DescribeLogDirs.Response.Result;
import io.castellan.kafka.protocol.message.DescribeLogDirs.Response.Topic;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.handler.DiskReadExecutor;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.LogDirMove;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.partition.move.ReplicaAlterLogDirsManager;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Handles DescribeLogDirs: returns the state of this broker's log directories, and their partitions
 * and sizes (KIP-113).
 *
 * <p>Versions 0 to 5. Version 4 adds the total and usable space of the volume. A null topic list
 * means all topics. An offline directory gets {@code KAFKA_STORAGE_ERROR}. A replica that is being
 * moved appears in the target directory as a future replica with its offset lag; the lag of other
 * replicas is 0.
 */
public final class DescribeLogDirsHandler
    implements KafkaApiHandler<DescribeLogDirs.Request, DescribeLogDirs.Response> {
  private final HostedPartitionRegistry registry;
  private final LogDirectories directories;
  private final ReplicaAlterLogDirsManager mover;
  private final DiskReadExecutor reads;

  /**
   * Creates the handler.
   *
   * @param registry the partitions that this broker hosts
   * @param directories the log directories
   * @param mover tracks the moves in progress
   * @param reads runs blocking disk I/O
   */
  public DescribeLogDirsHandler(
      HostedPartitionRegistry registry,
      LogDirectories directories,
      ReplicaAlterLogDirsManager mover,
      Executor reads) {
    this.mover = mover;
    this.reads = new DiskReadExecutor(reads);
    this.registry = registry;
    this.directories = directories;
  }

  @Override
  public void handle(
      RequestContext context,
      DescribeLogDirs.Request request,
      KafkaRequestResponder<DescribeLogDirs.Response> responder) {
    if (!context.authorizeCluster(KafkaAclOperation.DESCRIBE)) {
      responder.send(
          new DescribeLogDirs.Response(
              0, ErrorCode.CLUSTER_AUTHORIZATION_FAILED.code(), List.of()));
      return;
    }
    reads.respondAsync(context, responder, () -> describe(request));
  }

  private DescribeLogDirs.Response describe(DescribeLogDirs.Request request) {
    Map<String, Set<Integer>> requested = requestedPartitions(request);
    List<Result> results = new ArrayList<>();
    for (LogDirectory directory : directories.online()) {
      results.add(describe(directory.path(), requested));
    }
    for (Path offlineDir : directories.offline()) {
      results.add(errorResult(offlineDir));
    }
    return new DescribeLogDirs.Response(0, ErrorCode.NONE.code(), results);
  }

  private static @Nullable Map<String, Set<Integer>> requestedPartitions(
      DescribeLogDirs.Request request) {
    if (request.topics() == null) {
      return null;
    }
    Map<String, Set<Integer>> requested = new TreeMap<>();
    request
        .topics()
        .forEach(topic ->
            requested
                .computeIfAbsent(topic.topic(), name -> new HashSet<>())
                .addAll(topic.partitions()));
    return requested;
  }

  private Result describe(Path directory, @Nullable Map<String, Set<Integer>> requested) {
    Map<String, List<Partition>> topics = new TreeMap<>();
    registry
        .all()
        .filter(partition -> partition.logDirectory().equals(directory))
        .filter(partition -> isRequested(partition.topicPartition(), requested))
        .forEach(partition ->
            add(topics, partition.topicPartition(), partition.view().sizeInBytes(), 0, false));
    for (LogDirMove move : mover.moves()) {
      PartitionHandle partition = registry.find(move.topicPartition());
      LogView futureLog = move.view();
      if (partition != null
          && futureLog != null
          && move.targetDirectory().equals(directory)
          && isRequested(move.topicPartition(), requested)) {
        long lag = Math.max(0, partition.view().logEndOffset() - futureLog.logEndOffset());
        add(topics, move.topicPartition(), futureLog.sizeInBytes(), lag, true);
      }
    }
    List<Topic> topicResults = new ArrayList<>();
    topics.forEach((name, partitions) -> topicResults.add(new Topic(name, partitions)));
    long total = -1;
    long usable = -1;
    try {
      FileStore volume = Files.getFileStore(directory);
      total = volume.getTotalSpace();
      usable = volume.getUsableSpace();
    } catch (IOException e) {
      return errorResult(directory);
    }
    return new Result(
        ErrorCode.NONE.code(),
        directory.toString(),
        topicResults,
        total,
        usable,
        directories.cordoned().contains(directory));
  }

  private static void add(
      Map<String, List<Partition>> topics,
      TopicPartition topicPartition,
      long size,
      long lag,
      boolean isFuture) {
    topics
        .computeIfAbsent(topicPartition.topic(), name -> new ArrayList<>())
        .add(new Partition(topicPartition.partition(), size, lag, isFuture));
  }

  private static boolean isRequested(
      TopicPartition topicPartition, @Nullable Map<String, Set<Integer>> requested) {
    return requested == null
        || requested
            .getOrDefault(topicPartition.topic(), Set.of())
            .contains(topicPartition.partition());
  }

  private static Result errorResult(Path directory) {
    return new Result(
        ErrorCode.KAFKA_STORAGE_ERROR.code(), directory.toString(), List.of(), -1, -1, false);
  }
}
