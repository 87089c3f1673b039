package io.castellan.compat.kafka;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AddPartitionsToTxn;
import io.castellan.kafka.protocol.message.DeleteRecords;
import io.castellan.kafka.protocol.message.DescribeLogDirs;
import io.castellan.kafka.protocol.message.FindCoordinator;
import io.castellan.kafka.protocol.message.InitProducerId;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.OffsetForLeaderEpoch;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.testing.Await;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Sends ListOffsets, OffsetForLeaderEpoch, DescribeLogDirs and DeleteRecords requests in every
 * version, and records the responses.
 */
final class PartitionLogApiTestCases {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final long TIMESTAMP = 1_700_000_000_000L;
  private static final int CONSUMER = -1;

  /** The index of the {@link #LOG} topic's partition whose log consists of several segments. */
  private static final int SEGMENTS = 0;

  private static final int EMPTY = 1;
  private static final int OPEN_TRANSACTION = 2;
  private static final int TRIMMED = 3;
  private static final int UNKNOWN_PARTITION = 9;

  private static final String LOG = "log";

  /**
   * The topic that the DeleteRecords tests use. Each API version deletes from its own partition.
   */
  private static final String DELETED = "deleted";

  private static final Map<String, Map<String, String>> TOPICS =
      Map.of(
          LOG,
          Map.of("segment.bytes", "1048576"),
          DELETED,
          Map.of(),
          "kept",
          Map.of("cleanup.policy", "compact"),
          "kept-and-deleted",
          Map.of("cleanup.policy", "compact,delete"));

  private final RawKafkaConnection connection;
  private final ApiResponseTranscript table = new ApiResponseTranscript();

  /**
   * A wall-clock time, taken during test setup, at which the test partition's log had exactly two
   * segments.
   */
  private final long twoSegmentsTimeMs;

  PartitionLogApiTestCases(RawKafkaConnection connection) throws IOException {
    this.connection = connection;
    RawProtocolTopicCreator.create(connection, TOPICS, 4);
    write(LOG, SEGMENTS, 700_000, 0);
    write(LOG, SEGMENTS, 700_000, 1000);
    twoSegmentsTimeMs = awaitClockAdvance();
    awaitClockAdvance();
    write(LOG, SEGMENTS, 700_000, 2000);
    write(LOG, SEGMENTS, 10, 1500);
    write(LOG, OPEN_TRANSACTION, 10, 0);
    write(LOG, OPEN_TRANSACTION, 10, 1000);
    openTransaction();
    for (int i = 0; i < 4; i++) {
      write(LOG, TRIMMED, 10, i * 1000);
    }
    delete(2, LOG, TRIMMED, 2);
    for (int version = 0; version <= 2; version++) {
      for (int i = 0; i < 4; i++) {
        write(DELETED, version, 10, 0);
      }
    }
  }

  /**
   * Returns a timestamp that separates files written before this call from files written after it.
   * It waits briefly so that their modification times differ.
   */
  private static long awaitClockAdvance() {
    long startMs = System.currentTimeMillis();
    Await.until("the clock to advance", TIMEOUT, () -> System.currentTimeMillis() > startMs + 20);
    return System.currentTimeMillis();
  }

  private void write(String topic, int partition, int size, int afterMs) throws IOException {
    ByteBuf records = Unpooled.buffer();
    new RecordBatchBuilder(records).append(TIMESTAMP + afterMs, null, new byte[size]).finish();
    produce(null, topic, partition, records);
  }

  private void produce(@Nullable String transaction, String topic, int partition, ByteBuf records)
      throws IOException {
    Produce.Response response =
        connection.sendAndReceive(
            ApiKey.PRODUCE,
            7,
            new SinglePartitionProduceRequestBuilder(
                    transaction, -1, topic, Uuid.ZERO, partition, records)
                .request(),
            Produce.Response.class);
    short error = SinglePartitionProduceRequestBuilder.error(response);
    if (error != 0) {
      throw new IOException("Produce failed with error code " + error);
    }
  }

  private void openTransaction() throws IOException {
    InitProducerId.Response[] producer = new InitProducerId.Response[1];
    Await.until(
        "a producer id",
        TIMEOUT,
        () -> {
          // FindCoordinator makes the broker create the transaction state topic
          connection.sendAndReceive(
              ApiKey.FIND_COORDINATOR,
              4,
              new FindCoordinator.Request("", (byte) 1, List.of("open")),
              FindCoordinator.Response.class);
          producer[0] =
              connection.sendAndReceive(
                  ApiKey.INIT_PRODUCER_ID,
                  1,
                  new InitProducerId.Request("open", 600_000, -1, (short) -1),
                  InitProducerId.Response.class);
          return producer[0].errorCode() == 0;
        });
    long id = producer[0].producerId();
    short epoch = producer[0].producerEpoch();
    AddPartitionsToTxn.Request partitions =
        new AddPartitionsToTxn.Request(
            List.of(),
            "open",
            id,
            epoch,
            List.of(new AddPartitionsToTxn.Request.Topic(LOG, List.of(OPEN_TRANSACTION))));
    Await.until(
        "a transaction",
        TIMEOUT,
        () ->
            connection
                    .sendAndReceive(
                        ApiKey.ADD_PARTITIONS_TO_TXN,
                        1,
                        partitions,
                        AddPartitionsToTxn.Response.class)
                    .resultsByTopicV3AndBelow()
                    .get(0)
                    .resultsByPartition()
                    .get(0)
                    .partitionErrorCode()
                == 0);
    ByteBuf records = Unpooled.buffer();
    new RecordBatchBuilder(records)
        .producer(id, epoch, 0, true)
        .append(TIMESTAMP + 2000, null, new byte[1])
        .finish();
    produce("open", LOG, OPEN_TRANSACTION, records);
  }

  /** Returns the broker responses recorded so far, formatted as a table. */
  String transcript() {
    return table.toString();
  }

  // The following methods send ListOffsets requests.

  void listOffsets(int version) throws IOException {
    for (int partition :
        new int[] {SEGMENTS, EMPTY, OPEN_TRANSACTION, TRIMMED, UNKNOWN_PARTITION}) {
      for (long timestamp = -7; timestamp <= 0; timestamp++) {
        listOffsetsAt(version, partition, String.valueOf(timestamp), timestamp);
      }
      for (long after : new long[] {-1, 0, 1, 1000, 1001, 1500, 1501, 2000, 2001}) {
        listOffsetsAt(version, partition, after + " ms later", TIMESTAMP + after);
      }
      listOffsetsAt(version, partition, "when there were two segments", twoSegmentsTimeMs);
      listOffsetsAt(version, partition, "tomorrow", System.currentTimeMillis() + 86_400_000);
    }
    ListOffsets.Request.Partition end = new ListOffsets.Request.Partition(SEGMENTS, -1, -1, 1);
    recordListOffsets("an unknown topic", version, list(version, CONSUMER, 0, "unknown", end));
    recordListOffsets("the debugging replica id", version, list(version, -2, 0, LOG, end));
    if (version > 0) {
      // Do not list a partition twice in ListOffsets v0. In that version, Apache Kafka returns one
      // result per occurrence, and Castellan does not.
      recordListOffsets(
          "the same partition twice", version, list(version, CONSUMER, 0, LOG, end, end));
    } else {
      for (int maxOffsets : new int[] {0, 2, 100}) {
        recordListOffsets(
            "at most " + maxOffsets,
            version,
            list(
                version,
                CONSUMER,
                0,
                LOG,
                new ListOffsets.Request.Partition(SEGMENTS, -1, -1, maxOffsets)));
      }
    }
    if (version >= 4) {
      for (int epoch : new int[] {0, 5}) {
        recordListOffsets(
            "the leader's epoch " + epoch,
            version,
            list(
                version,
                CONSUMER,
                0,
                LOG,
                new ListOffsets.Request.Partition(SEGMENTS, epoch, -1, 1)));
      }
    }
  }

  private void listOffsetsAt(int version, int partition, String when, long timestamp)
      throws IOException {
    ListOffsets.Request.Partition requested =
        new ListOffsets.Request.Partition(partition, -1, timestamp, version == 0 ? 10 : 1);
    String scenario = "partition " + partition + ", " + when;
    recordListOffsets(scenario, version, list(version, CONSUMER, 0, LOG, requested));
    if (version >= 2) {
      recordListOffsets(
          scenario + ", committed", version, list(version, CONSUMER, 1, LOG, requested));
    }
  }

  private ListOffsets.Response list(
      int version,
      int replica,
      int isolation,
      String topic,
      ListOffsets.Request.Partition... requested)
      throws IOException {
    return connection.sendAndReceive(
        ApiKey.LIST_OFFSETS,
        version,
        new ListOffsets.Request(
            replica,
            (byte) isolation,
            List.of(new ListOffsets.Request.Topic(topic, List.of(requested))),
            30_000),
        ListOffsets.Response.class);
  }

  private void recordListOffsets(String scenario, int version, Object response) {
    table.add("ListOffsets, " + scenario, version, String.valueOf(response));
  }

  // The following methods send OffsetForLeaderEpoch requests.

  void offsetsForLeaderEpochs(int version) throws IOException {
    for (int replica : new int[] {CONSUMER, -2}) {
      for (int partition : new int[] {SEGMENTS, EMPTY, TRIMMED, UNKNOWN_PARTITION}) {
        for (int epoch : new int[] {-1, 0, 1, 5}) {
          for (int current : version < 2 ? new int[] {-1} : new int[] {-1, 0, 5}) {
            table.add(
                "OffsetForLeaderEpoch, by "
                    + replica
                    + ", partition "
                    + partition
                    + ", epoch "
                    + epoch
                    + " at "
                    + current,
                version,
                epochEnd(version, replica, LOG, partition, current, epoch));
          }
        }
      }
    }
    table.add(
        "OffsetForLeaderEpoch, an unknown topic",
        version,
        epochEnd(version, CONSUMER, "unknown", 0, -1, 0));
  }

  private String epochEnd(
      int version, int replica, String topic, int partition, int current, int epoch)
      throws IOException {
    return String.valueOf(
        connection.sendAndReceive(
            ApiKey.OFFSET_FOR_LEADER_EPOCH,
            version,
            new OffsetForLeaderEpoch.Request(
                replica,
                List.of(
                    new OffsetForLeaderEpoch.Request.OffsetForLeaderTopic(
                        topic,
                        List.of(
                            new OffsetForLeaderEpoch.Request.OffsetForLeaderPartition(
                                partition, current, epoch))))),
            OffsetForLeaderEpoch.Response.class));
  }

  // The following methods send DescribeLogDirs requests.

  void logDirs(int version) throws IOException {
    table.add("DescribeLogDirs, all", version, describe(version, null));
    table.add("DescribeLogDirs, none", version, describe(version, List.of()));
    table.add(
        "DescribeLogDirs, some",
        version,
        describe(
            version,
            List.of(
                new DescribeLogDirs.Request.DescribableLogDirTopic(
                    LOG, List.of(SEGMENTS, EMPTY, UNKNOWN_PARTITION)),
                new DescribeLogDirs.Request.DescribableLogDirTopic("unknown", List.of(0)))));
  }

  private String describe(
      int version, @Nullable List<DescribeLogDirs.Request.DescribableLogDirTopic> requested)
      throws IOException {
    DescribeLogDirs.Response response =
        connection.sendAndReceive(
            ApiKey.DESCRIBE_LOG_DIRS,
            version,
            new DescribeLogDirs.Request(requested),
            DescribeLogDirs.Response.class);
    List<String> descriptions = new ArrayList<>();
    for (DescribeLogDirs.Response.Result directory : response.results()) {
      for (DescribeLogDirs.Response.Topic topic : directory.topics()) {
        if (TOPICS.containsKey(topic.name())) {
          // skip topics that other tests created on the same broker
          topic
              .partitions()
              .forEach(partitionInfo -> descriptions.add(topic.name() + partitionInfo));
        }
      }
      descriptions.add(
          " error "
              + directory.errorCode()
              + ", total "
              + Long.signum(directory.totalBytes())
              + ", usable "
              + Long.signum(directory.usableBytes()));
    }
    descriptions.sort(Comparator.naturalOrder());
    return response.errorCode() + " " + descriptions;
  }

  // The following methods send DeleteRecords requests.

  void deleteRecords(int version) throws IOException {
    recordDeleteRecords("beyond the end", version, DELETED, version, 10);
    recordDeleteRecords("a negative offset", version, DELETED, version, -2);
    recordDeleteRecords("from the start", version, DELETED, version, 0);
    recordDeleteRecords("up to the second", version, DELETED, version, 1);
    recordDeleteRecords("an offset that is already deleted", version, DELETED, version, 0);
    recordDeleteRecords("all", version, DELETED, version, -1);
    recordDeleteRecords("all again", version, DELETED, version, -1);
    recordDeleteRecords("of no such partition", version, DELETED, UNKNOWN_PARTITION, 0);
    recordDeleteRecords("of no such topic", version, "unknown", 0, 0);
    recordDeleteRecords("of a compacted topic", version, "kept", 0, 0);
    recordDeleteRecords("of a compact,delete topic", version, "kept-and-deleted", 0, 0);
    recordDeleteRecords("of an internal topic", version, "__transaction_state", 0, 0);
  }

  private void recordDeleteRecords(
      String scenario, int version, String topic, int partition, long offset) throws IOException {
    table.add(
        "DeleteRecords, " + scenario,
        version,
        String.valueOf(delete(version, topic, partition, offset))
            .replace("[partitionIndex=" + version + ",", "["));
  }

  private DeleteRecords.Response delete(int version, String topic, int partition, long offset)
      throws IOException {
    return connection.sendAndReceive(
        ApiKey.DELETE_RECORDS,
        version,
        new DeleteRecords.Request(
            List.of(
                new DeleteRecords.Request.Topic(
                    topic, List.of(new DeleteRecords.Request.Partition(partition, offset)))),
            30_000),
        DeleteRecords.Response.class);
  }
}
