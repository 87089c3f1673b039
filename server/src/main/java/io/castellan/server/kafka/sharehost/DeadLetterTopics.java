package io.castellan.server.kafka.sharehost;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.config.DeadLetterSettings;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.PartitionImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.PerBroker;
import io.castellan.server.kafka.interbroker.Reply;
import io.castellan.server.kafka.log.AppendOrigin;
import io.castellan.server.kafka.partition.Append;
import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.partition.PartitionTable;
import io.castellan.server.kafka.share.GivenUp;
import io.castellan.server.kafka.share.ShareKey;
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
public final class DeadLetterTopics implements DeadLetters {
  private static final Logger log = LoggerFactory.getLogger(DeadLetterTopics.class);
  private static final String ALLOWS = "errors.deadletterqueue.group.enable";
  private static final int PRODUCE_VERSION = 9;
  private static final int TIMEOUT_MS = 10_000;
  private static final int FIRST_PAUSE_MS = 200;
  private static final int MAX_ATTEMPTS = 7;

  /** The default of {@code message.max.bytes}. */
  private static final int MAX_BATCH_BYTES = 1_048_588;

  /**
   * The dead-letter config of a group.
   *
   * @param topic the dead-letter topic; empty if there is none
   * @param copies whether keys and values are copied
   */
  public record Wish(String topic, boolean copies) {}

  /** The operations needed on the dead-letter topics themselves. */
  public interface Topics {
    /** Requests the creation of a topic. */
    void create(String name);

    /**
     * Loads a topic's config. On creation, the config is sent only to brokers that host a replica.
     *
     * @param then runs once the config is loaded
     */
    void learnSettings(String name, Runnable then);
  }

  private final Function<String, Wish> wishes;
  private final Supplier<DeadLetterSettings> rules;
  private final Supplier<ClusterImage> cluster;
  private final PartitionTable partitions;
  private final PerBroker<BrokerLink> links;
  private final Topics topics;
  private final Lane timer;
  private final Executor worker;
  private final Set<String> complaints = ConcurrentHashMap.newKeySet();

  /** The topics being created. Their metadata arrives before their config. */
  private final Set<String> awaited = ConcurrentHashMap.newKeySet();

  /**
   * Creates the producer.
   *
   * @param wishes looks up a group's current dead-letter config by group id
   * @param rules supplies the current broker config
   * @param partitions the partitions hosted on this broker
   * @param links the connections to other brokers
   * @param timer schedules retries
   * @param worker runs the steps that may block
   */
  public DeadLetterTopics(
      Function<String, Wish> wishes,
      Supplier<DeadLetterSettings> rules,
      Supplier<ClusterImage> cluster,
      PartitionTable partitions,
      PerBroker<BrokerLink> links,
      Topics topics,
      Lane timer,
      Executor worker) {
    this.wishes = wishes;
    this.rules = rules;
    this.cluster = cluster;
    this.partitions = partitions;
    this.links = links;
    this.topics = topics;
    this.timer = timer;
    this.worker = worker;
  }

  @Override
  public void keep(ShareKey key, PartitionProxy from, GivenUp records, Runnable done) {
    new Way(key, from, records, done).run(Way::goOn);
  }

  /** Returns the reason why the topic cannot be used; null if it can, or if it can be created. */
  private @Nullable String objection(Wish wish, @Nullable TopicImage topic) {
    DeadLetterSettings now = rules.get();
    if (!wish.topic.startsWith(now.prefix())) {
      return "the topic name does not start with the required prefix " + now.prefix();
    }
    if (topic == null) {
      return now.creates() ? null : "the topic does not exist and automatic creation is disabled";
    }
    return Boolean.parseBoolean(cluster.get().topicConfig(wish.topic).get(ALLOWS))
        ? null
        : ALLOWS + " is not set to true on the topic";
  }

  /** Writes one range of records to the dead-letter topic, a batch at a time. */
  private final class Way {
    private final ShareKey key;
    private final PartitionProxy from;
    private final GivenUp records;
    private final Runnable done;
    private long next;
    private int attempts;
    private boolean settingsRead;

    Way(ShareKey key, PartitionProxy from, GivenUp records, Runnable done) {
      this.key = key;
      this.from = from;
      this.records = records;
      this.done = done;
      this.next = records.firstOffset();
    }

    /**
     * Runs a step on the worker. Any exception completes the task, so that the group is not
     * blocked.
     */
    void run(Consumer<Way> step) {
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
              done.run();
            }
          });
    }

    void goOn() {
      Wish wish = wishes.apply(key.groupId());
      if (next > records.lastOffset() || wish.topic.isEmpty()) {
        done.run();
        return;
      }
      TopicImage topic = cluster.get().topic(wish.topic);
      String objection = objection(wish, topic);
      if (objection != null && topic != null && !settingsRead) {
        settingsRead = true;
        topics.learnSettings(wish.topic, () -> run(Way::goOn));
      } else if (objection != null && topic != null && awaited.contains(wish.topic)) {
        tryAgain(objection);
      } else if (objection != null) {
        if (complaints.add(key.groupId() + " " + objection)) {
          log.warn(
              "Cannot use the dead-letter topic of a share group, archiving records without a copy"
                  + " group={} topic={} reason={}",
              key.groupId(),
              wish.topic,
              objection);
        }
        done.run();
      } else if (topic == null) {
        awaited.add(wish.topic);
        topics.create(wish.topic);
        tryAgain("the topic is being created");
      } else {
        awaited.remove(wish.topic);
        write(wish, topic);
      }
    }

    private void write(Wish wish, TopicImage topic) {
      String limit = cluster.get().topicConfig(wish.topic).get("max.message.bytes");
      DeadLetterBatch batch =
          new DeadLetterBatch(
              key.groupId(),
              from.topicPartition(),
              records,
              limit == null ? MAX_BATCH_BYTES : Integer.parseInt(limit));
      long until = records.lastOffset() + 1;
      try {
        until = wish.copies ? Math.min(until, batch.read(from.view(), next)) : until;
      } catch (IOException | StorageException | InvalidRecordException e) {
        log.warn(
            "Failed to read records for the dead-letter topic, writing them without keys and values"
                + " partition={}",
            from.topicPartition(),
            e);
      }
      // unpooled, because a failing link does not release the buffer
      ByteBuf out = Unpooled.buffer();
      long after = batch.write(out, next, until, timer.clock().wallClockMs());
      send(
          topic,
          key.partition() % topic.partitions().size(),
          out,
          error -> run(way -> way.onSent(error, after)));
    }

    private void onSent(String error, long after) {
      if (error.isEmpty()) {
        next = after;
        attempts = 0;
        goOn();
      } else {
        tryAgain(error);
      }
    }

    private void tryAgain(String reason) {
      settingsRead = false;
      if (++attempts < MAX_ATTEMPTS) {
        long pauseMs = (long) FIRST_PAUSE_MS << attempts;
        timer.execute(() -> timer.schedule(pauseMs, () -> run(Way::goOn)));
      } else {
        log.error(
            "Failed to write share group records to the dead-letter topic after retries, archiving"
                + " them without a copy group={} partition={} firstOffset={} lastOffset={}"
                + " reason={}",
            key.groupId(),
            from.topicPartition(),
            next,
            records.lastOffset(),
            reason);
        done.run();
      }
    }
  }

  /**
   * Produces a batch to the dead-letter topic.
   *
   * @param out the batch, which is released
   * @param outcome receives the error text, or an empty string on success
   */
  private void send(TopicImage topic, int number, ByteBuf out, Consumer<String> outcome) {
    PartitionProxy hosted = partitions.find(topic.name(), number);
    if (hosted != null && hosted.role().leads()) {
      hosted.append(
          new Append(
              out,
              AppendOrigin.CLIENT,
              Append.ACKS_ALL,
              TIMEOUT_MS,
              result -> {
                out.release();
                outcome.accept(text(result.error()));
              }));
      return;
    }
    PartitionImage partition = topic.partition(number);
    BrokerLink leader =
        partition == null ? null : links.to(cluster.get().broker(partition.leader()));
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
            Append.ACKS_ALL,
            TIMEOUT_MS,
            List.of(
                new Produce.Request.TopicProduceData(
                    topic.name(),
                    Uuid.ZERO,
                    List.of(
                        new Produce.Request.PartitionProduceData(
                            number, RecordsPayload.of(out)))))),
        Produce.Response.class,
        new Reply<Produce.Response>() {
          @Override
          public void onAnswer(Produce.Response answer) {
            outcome.accept(
                text(
                    ErrorCode.forCode(
                        answer.responses().get(0).partitionResponses().get(0).errorCode())));
          }

          @Override
          public void onFailure(String reason) {
            outcome.accept(reason);
          }
        });
  }

  private static String text(ErrorCode error) {
    return error == ErrorCode.NONE ? "" : error.toString();
  }
}
