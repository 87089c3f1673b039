package io.castellan.server.kafka.txn.core;

import io.castellan.kafka.protocol.message.TransactionLogRecord;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/**
 * Serializes {@code __transaction_state} records: an int16 version followed by the message fields.
 *
 * <p>Version 1 adds the {@link TransactionV2ProducerIdState} fields. Without them, a producer that
 * retries EndTxn at a new coordinator is fenced instead of getting its result.
 *
 * <p>Apache Kafka 3.4.1 and later can read version 1 (KIP-915). An older broker stops loading at
 * the first version 1 record and misses all later transactional ids. Version 1 is therefore written
 * only while {@code transaction.version} is finalized, which guarantees that the cluster has no
 * older brokers. Downgrading that feature does not make older brokers safe to add, because version
 * 1 records stay in the log until compaction removes them.
 */
final class TransactionStateRecordSerde {
  private static final short KEY_VERSION = 0;
  private static final short FIRST_VERSION = 0;
  private static final short LAST_VERSION = 1;
  private static final int INITIAL_CAPACITY = 256;
  private static final long NONE = RecordBatch.NO_PRODUCER_ID;

  private static final Codecs CODECS = Codecs.compiling(Runnable::run, Codecs.HOT_AFTER);

  private TransactionStateRecordSerde() {}

  /**
   * Returns the {@code __transaction_state} record for a transaction's metadata.
   *
   * @param useV1Records whether all brokers can read version 1 of the record format
   */
  static CoordinatorRecord of(TransactionMetadata transaction, boolean useV1Records) {
    TransactionV2ProducerIdState epochBump =
        useV1Records ? transaction.epochBump() : TransactionV2ProducerIdState.NONE;
    return new CoordinatorRecord(
        key(transaction.id()),
        serialize(
            useV1Records ? LAST_VERSION : FIRST_VERSION,
            new TransactionLogRecord.Value(
                transaction.producerId(),
                // If the producer has never been given a new producer id, Apache Kafka stores the
                // current id in the previousProducerId field. Do the same.
                useV1Records && !epochBump.hasPreviousProducerId()
                    ? transaction.producerId()
                    : epochBump.previousProducerId(),
                epochBump.nextProducerId(),
                transaction.epoch(),
                (short) -1,
                transaction.timeoutMs(),
                transaction.state().code(),
                // Like Apache Kafka, store the partition list as null before the first transaction
                // and as an empty list after a completed one.
                transaction.state() == KafkaTransactionState.EMPTY ? null : byTopic(transaction),
                transaction.updatedMs(),
                transaction.startMs(),
                epochBump.bumpsEpoch() ? TxnMarkers.TRANSACTION_V2 : 0)));
  }

  static CoordinatorRecord tombstone(String id) {
    return new CoordinatorRecord(key(id), null);
  }

  /**
   * Parses the transactional id from a record key.
   *
   * @throws RuntimeException if the key is malformed
   */
  static String readKey(ByteBuffer key) {
    ByteBuf in = Unpooled.wrappedBuffer(key);
    return CODECS.of(TransactionLogRecord.Key.class, in.readShort()).read(in).transactionalId();
  }

  /**
   * Parses the metadata from a record value.
   *
   * @throws RuntimeException if the value is malformed, which must not be treated as a tombstone
   */
  static TransactionMetadata readValue(String id, ByteBuffer value) {
    ByteBuf in = Unpooled.wrappedBuffer(value);
    TransactionLogRecord.Value stored =
        CODECS.of(TransactionLogRecord.Value.class, in.readShort()).read(in);
    KafkaTransactionState state = KafkaTransactionState.ofCode(stored.transactionStatus());
    if (state == null) {
      throw new IllegalArgumentException(
          "Unknown transaction status " + stored.transactionStatus() + " (expected: 0 to 7)");
    }
    TreeSet<TopicPartition> partitions = new TreeSet<>();
    List<TransactionLogRecord.Value.Partitions> topics = stored.transactionPartitions();
    if (topics != null) {
      for (TransactionLogRecord.Value.Partitions topic : topics) {
        topic.partitionIds().forEach(p -> partitions.add(new TopicPartition(topic.topic(), p)));
      }
    }
    return new TransactionMetadata(
        id,
        stored.producerId(),
        stored.producerEpoch(),
        stored.transactionTimeoutMs(),
        state,
        partitions,
        stored.transactionStartTimestampMs(),
        stored.transactionLastUpdateTimestampMs(),
        new TransactionV2ProducerIdState(
            stored.clientTransactionVersion() >= TxnMarkers.TRANSACTION_V2,
            stored.previousProducerId() == stored.producerId() ? NONE : stored.previousProducerId(),
            stored.nextProducerId()));
  }

  /**
   * Groups a transaction's partitions by topic. It relies on the partitions being sorted, so that
   * those of a topic are adjacent.
   */
  private static List<TransactionLogRecord.Value.Partitions> byTopic(
      TransactionMetadata transaction) {
    List<TransactionLogRecord.Value.Partitions> topics = new ArrayList<>();
    String topic = null;
    List<Integer> ids = List.of();
    for (TopicPartition partition : transaction.partitions()) {
      if (!partition.topic().equals(topic)) {
        topic = partition.topic();
        ids = new ArrayList<>();
        topics.add(new TransactionLogRecord.Value.Partitions(topic, ids));
      }
      ids.add(partition.partition());
    }
    return topics;
  }

  private static byte[] key(String id) {
    return serialize(KEY_VERSION, new TransactionLogRecord.Key(id));
  }

  // The cast is safe: Java record classes are final, so the message's runtime class is exactly T.
  @SuppressWarnings("unchecked")
  private static <T extends Record> byte[] serialize(short version, T message) {
    ByteBuf out = Unpooled.buffer(INITIAL_CAPACITY);
    out.writeShort(version);
    CODECS.of((Class<T>) message.getClass(), version).write(message, out);
    return ByteBufUtil.getBytes(out);
  }
}
