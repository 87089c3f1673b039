package io.castellan.server.kafka.share.runtime;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.config.DeadLetterSettings;
import io.castellan.server.kafka.interbroker.InterBrokerCallback;
import io.castellan.server.kafka.interbroker.InterBrokerClient;
import io.castellan.server.kafka.interbroker.PerBrokerClientCache;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.partition.AppendRequest;
import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.partition.PartitionTable;
import io.castellan.server.kafka.share.partition.DeadLetterRange;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes rejected and undeliverable share group records to dead-letter topics (KIP-1191). Each
 * group names its own topic, which must have dead-lettering enabled. Records that cannot be written
 * after a few retries are dropped, so that the group keeps making progress.
 */
public final class DeadLetterTopicProducer implements DeadLetterWriter {
  private static final Logger log = LoggerFactory.getLogger(DeadLetterTopicProducer.class);
  private static final String DLQ_ENABLE_CONFIG = "errors.deadletterqueue.group.enable";
  private static final int PRODUCE_VERSION = 9;
  private static final int TIMEOUT_MS = 10_000;
  private static final int INITIAL_BACKOFF_MS = 200;
  private static final int MAX_ATTEMPTS = 7;

  /** The default of {@code message.max.bytes}. */
  private static final int MAX_BATCH_BYTES = 1_048_588;

  /**
   * The dead-letter config of a group.
   *
   * @param topic the dead-letter topic; empty if there is none
   * @param copyRecords whether keys and values are copied
   */
  public record DeadLetterTarget(String topic, boolean copyRecords) {}

  /** The operations needed on the dead-letter topics themselves. */
  public interface TopicOperations {
    /** Requests the creation of a topic. */
    void create(String name);

    /**
     * Loads a topic's config. On creation, the config is sent only to brokers that host a replica.
     *
     * @param callback runs once the config is loaded
     */
    void loadConfig(String name, Runnable callback);
  }

  private final Function<String, DeadLetterTarget> targetsByGroup;
  private final Supplier<DeadLetterSettings> brokerConfig;
  private final Supplier<ClusterImage> cluster;
  private final PartitionTable partitions;
  private final PerBrokerClientCache<InterBrokerClient> links;
  private final TopicOperations topics;
  private final Lane timer;
  private final Executor worker;
  private final Set<String> loggedWarnings = ConcurrentHashMap.newKeySet();

  /** The topics being created. Their metadata arrives before their config. */
  private final Set<String> topicsBeingCreated = ConcurrentHashMap.newKeySet();

  /**
   * Creates the producer.
   *
   * @param targetsByGroup looks up a group's current dead-letter config by group id
   * @param brokerConfig supplies the current broker config
   * @param partitions the partitions hosted on this broker
   * @param links the connections to other brokers
   * @param timer schedules retries
   * @param worker runs the steps that may block
   */
  public DeadLetterTopicProducer(
      Function<String, DeadLetterTarget> targetsByGroup,
      Supplier<DeadLetterSettings> brokerConfig,
      Supplier<ClusterImage> cluster,
      PartitionTable partitions,
      PerBrokerClientCache<InterBrokerClient> links,
      TopicOperations topics,
      Lane timer,
      Executor worker) {
    this.targetsByGroup = targetsByGroup;
    this.brokerConfig = brokerConfig;
    this.cluster = cluster;
    this.partitions = partitions;
    this.links = links;
    this.topics = topics;
    this.timer = timer;
    this.worker = worker;
  }

  @Override
  public void write(
      SharePartitionKey key, PartitionProxy source, DeadLetterRange records, Runnable onComplete) {
    new WriteTask(key, source, records, onComplete).run(WriteTask::writeNext);
  }

  /** Returns the reason why the topic cannot be used; null if it can, or if it can be created. */
  private @Nullable String validateTopic(DeadLetterTarget target, @Nullable TopicImage topic) {
    DeadLetterSettings config = brokerConfig.get();
    if (!target.topic.startsWith(config.prefix())) {
      return "the topic name does not start with the required prefix " + config.prefix();
    }
    if (topic == null) {
      return config.autoCreateTopics()
          ? null
          : "the topic does not exist and automatic creation is disabled";
    }
    return Boolean.parseBoolean(cluster.get().topicConfig(target.topic).get(DLQ_ENABLE_CONFIG))
        ? null
        : DLQ_ENABLE_CONFIG + " is not set to true on the topic";
  }

  /** Writes one range of records to the dead-letter topic, a batch at a time. */
  private final class WriteTask {
    private final SharePartitionKey key;
    private final PartitionProxy source;
    private final DeadLetterRange records;
    private final Runnable onComplete;
    private long next;
    private int attempts;
    private boolean configLoaded;

    WriteTask(
        SharePartitionKey key,
        PartitionProxy source,
        DeadLetterRange records,
        Runnable onComplete) {
      this.key = key;
      this.source = source;
      this.records = records;
      this.onComplete = onComplete;
      this.next = records.firstOffset();
    }

    /**
     * Runs a step on the worker. Any exception completes the task, so that the group is not
     * blocked.
     */
    void run(Consumer<WriteTask> step) {
      worker.execute(
          () -> {
            try {
              step.accept(this);
            } catch (RuntimeException e) {
              log.error(
                  "Failed to write share group records to the dead-letter topic, archiving them"
                      + " without a copy group={} partition={}",
                  key.groupId(),
                  key.partition(),
                  e);
              onComplete.run();
            }
          });
    }

    void writeNext() {
      DeadLetterTarget target = targetsByGroup.apply(key.groupId());
      if (next > records.lastOffset() || target.topic.isEmpty()) {
        onComplete.run();
        return;
      }
      TopicImage topic = cluster.get().topic(target.topic);
      String rejectionReason = validateTopic(target, topic);
      if (rejectionReason != null && topic != null && !configLoaded) {
        configLoaded = true;
        topics.loadConfig(target.topic, () -> run(WriteTask::writeNext));
      } else if (rejectionReason != null
          && topic != null
          && topicsBeingCreated.contains(target.topic)) {
        retry(rejectionReason);
      } else if (rejectionReason != null) {
        if (loggedWarnings.add(key.groupId() + " " + rejectionReason)) {
          log.warn(
              "Cannot use the dead-letter topic of a share group, archiving records without a copy"
                  + " group={} topic={} reason={}",
              key.groupId(),
              target.topic,
              rejectionReason);
        }
        onComplete.run();
      } else if (topic == null) {
        topicsBeingCreated.add(target.topic);
        topics.create(target.topic);
        retry("the topic is being created");
      } else {
        topicsBeingCreated.remove(target.topic);
        write(target, topic);
      }
    }

    private void write(DeadLetterTarget target, TopicImage topic) {
      String limit = cluster.get().topicConfig(target.topic).get("max.message.bytes");
      DeadLetterBatchBuilder batch =
          new DeadLetterBatchBuilder(
              key.groupId(),
              source.topicPartition(),
              records,
              limit == null ? MAX_BATCH_BYTES : Integer.parseInt(limit));
      long until = records.lastOffset() + 1;
      try {
        until = target.copyRecords ? Math.min(until, batch.read(source.view(), next)) : until;
      } catch (IOException | StorageException | InvalidRecordException e) {
        log.warn(
            "Failed to read records for the dead-letter topic, writing them without keys and values"
                + " partition={}",
            source.topicPartition(),
            e);
      }
      // unpooled, because a failing link does not release the buffer
      ByteBuf out = Unpooled.buffer();
      long after = batch.write(out, next, until, timer.clock().wallClockMs());
      send(
          topic,
          key.partition() % topic.partitions().size(),
          out,
          error -> run(task -> task.onSent(error, after)));
    }

    private void onSent(String error, long after) {
      if (error.isEmpty()) {
        next = after;
        attempts = 0;
        writeNext();
      } else {
        retry(error);
      }
    }

    private void retry(String reason) {
      configLoaded = false;
      if (++attempts < MAX_ATTEMPTS) {
        long backoffMs = (long) INITIAL_BACKOFF_MS << attempts;
        timer.execute(() -> timer.schedule(backoffMs, () -> run(WriteTask::writeNext)));
      } else {
        log.error(
            "Failed to write share group records to the dead-letter topic after retries, archiving"
                + " them without a copy group={} partition={} firstOffset={} lastOffset={}"
                + " reason={}",
            key.groupId(),
            source.topicPartition(),
            next,
            records.lastOffset(),
            reason);
        onComplete.run();
      }
    }
  }

  /**
   * Produces a batch to the dead-letter topic.
   *
   * @param out the batch, which is released
   * @param outcome receives the error text, or an empty string on success
   */
  private void send(TopicImage topic, int partitionIndex, ByteBuf out, Consumer<String> outcome) {
    PartitionProxy hosted = partitions.find(topic.name(), partitionIndex);
    if (hosted != null && hosted.role().isLeader()) {
      hosted.append(
          new AppendRequest(
              out,
              AppendOrigin.CLIENT,
              AppendRequest.ACKS_ALL,
              TIMEOUT_MS,
              result -> {
                out.release();
                outcome.accept(errorText(result.error()));
              }));
      return;
    }
    PartitionImage partition = topic.partition(partitionIndex);
    InterBrokerClient leader =
        partition == null ? null : links.forBroker(cluster.get().broker(partition.leader()));
    if (leader == null) {
      out.release();
      outcome.accept("the partition has no leader");
      return;
    }
    leader.send(
        ApiKey.PRODUCE,
        PRODUCE_VERSION,
        new Produce.Request(
            null,
            AppendRequest.ACKS_ALL,
            TIMEOUT_MS,
            List.of(
                new Produce.Request.TopicProduceData(
                    topic.name(),
                    Uuid.ZERO,
                    List.of(
                        new Produce.Request.PartitionProduceData(
                            partitionIndex, RecordsPayload.of(out)))))),
        Produce.Response.class,
        new InterBrokerCallback<Produce.Response>() {
          @Override
          public void onResponse(Produce.Response response) {
            outcome.accept(
                errorText(
                    ErrorCode.forCode(
                        response.responses().get(0).partitionResponses().get(0).errorCode())));
          }

          @Override
          public void onFailure(String reason) {
            outcome.accept(reason);
          }
        });
  }

  private static String errorText(ErrorCode error) {
    return error == ErrorCode.NONE ? "" : error.toString();
  }
}
