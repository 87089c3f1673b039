package io.castellan.server.kafka.share.runtime;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.share.partition.DeadLetterOffsetRange;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes rejected and undeliverable share group records to dead-letter topics (KIP-1191). Each
 * group names its own topic, which must have dead-lettering enabled. Records that cannot be written
 * after a few retries are dropped, so that the group keeps making progress.
 */
public final class DeadLetterTopicProducer implements DeadLetterWriter {
  private static final Logger log = LoggerFactory.getLogger(DeadLetterTopicProducer.class);
  private static final RetryBackoff BACKOFF = new RetryBackoff(400, 15_000);
  private static final int MAX_ATTEMPTS = 7;

  /**
   * The dead-letter config of a group.
   *
   * @param topic the dead-letter topic; empty if there is none
   * @param copyRecords whether keys and values are copied
   */
  public record DeadLetterTarget(String topic, boolean copyRecords) {}

  private final Function<String, DeadLetterTarget> targetsByGroup;
  private final DeadLetterTopicManager topics;
  private final DeadLetterBatchSender sender;
  private final Lane timer;
  private final Executor worker;
  private final Set<String> loggedWarnings = ConcurrentHashMap.newKeySet();

  /**
   * Creates the component that writes records to dead-letter topics.
   *
   * @param targetsByGroup looks up a group's current dead-letter config by group id
   * @param timer schedules retries
   * @param worker runs the steps that may block
   */
  public DeadLetterTopicProducer(
      Function<String, DeadLetterTarget> targetsByGroup,
      DeadLetterTopicManager topics,
      DeadLetterBatchSender sender,
      Lane timer,
      Executor worker) {
    this.targetsByGroup = targetsByGroup;
    this.topics = topics;
    this.sender = sender;
    this.timer = timer;
    this.worker = worker;
  }

  @Override
  public void write(
      SharePartitionKey key,
      PartitionHandle source,
      DeadLetterOffsetRange records,
      Runnable onComplete) {
    new WriteTask(key, source, records, onComplete).run(WriteTask::writeNext);
  }

  /** Writes one range of records to the dead-letter topic, a batch at a time. */
  private final class WriteTask {
    private final SharePartitionKey key;
    private final PartitionHandle source;
    private final DeadLetterOffsetRange records;
    private final Runnable onComplete;
    private long next;
    private int attempts;

    WriteTask(
        SharePartitionKey key,
        PartitionHandle source,
        DeadLetterOffsetRange records,
        Runnable onComplete) {
      this.key = key;
      this.source = source;
      this.records = records;
      this.onComplete = onComplete;
      this.next = records.firstOffset();
    }

    /**
     * Runs one step of a dead-letter write on the executor for blocking work. If the step throws,
     * the write is abandoned but still reported as complete, so that the share group is not
     * blocked.
     */
    void run(Consumer<WriteTask> step) {
      worker.execute(() -> {
        try {
          step.accept(this);
        } catch (RuntimeException e) {
          log.error(
              "Failed to write a share group's undeliverable records to its dead-letter topic; they are skipped group={} partition={}",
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
      TopicImage topic = topics.find(target.topic);
      String rejectionReason = topics.validate(target.topic, topic);
      if (rejectionReason != null) {
        if (loggedWarnings.add(key.groupId() + " " + rejectionReason)) {
          log.warn(
              "Cannot use a share group's dead-letter topic; undeliverable records are skipped without being copied to it"
                  + " group={} topic={} reason={}",
              key.groupId(),
              target.topic,
              rejectionReason);
        }
        onComplete.run();
      } else if (topic == null) {
        topics.create(target.topic);
        retry("the topic is being created");
      } else {
        write(target, topic);
      }
    }

    private void write(DeadLetterTarget target, TopicImage topic) {
      DeadLetterBatchBuilder batch =
          new DeadLetterBatchBuilder(
              key.groupId(), source.topicPartition(), records, topics.maxBatchBytes(target.topic));
      long until = records.lastOffset() + 1;
      try {
        until = target.copyRecords ? Math.min(until, batch.read(source.view(), next)) : until;
      } catch (IOException | StorageException | InvalidRecordException e) {
        log.warn(
            "Failed to read a share group's undeliverable records; writing them to the dead-letter topic without keys and values"
                + " partition={}",
            source.topicPartition(),
            e);
      }
      if (until == next) {
        retry("the records are being read from tiered storage");
        return;
      }
      // The buffer is unpooled, because the inter-broker client does not release it when a send
      // fails.
      ByteBuf out = Unpooled.buffer();
      long nextOffset = batch.write(out, next, until, timer.clock().wallClockMs());
      sender.send(
          topic,
          key.partition() % topic.partitions().size(),
          out,
          error -> run(task -> task.onSent(error, nextOffset)));
    }

    private void onSent(String error, long nextOffset) {
      if (error.isEmpty()) {
        next = nextOffset;
        attempts = 0;
        writeNext();
      } else {
        retry(error);
      }
    }

    private void retry(String reason) {
      if (++attempts < MAX_ATTEMPTS) {
        long backoffMs = BACKOFF.delayMs(attempts);
        timer.execute(() -> timer.schedule(backoffMs, () -> run(WriteTask::writeNext)));
      } else {
        log.error(
            "Failed to write a share group's undeliverable records to its dead-letter topic after retries; they are skipped group={} partition={} firstOffset={} lastOffset={}"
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
}
