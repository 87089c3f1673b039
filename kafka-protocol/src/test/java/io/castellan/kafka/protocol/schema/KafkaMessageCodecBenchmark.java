package io.castellan.kafka.protocol.schema;

import com.sun.management.ThreadMXBean;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.OffsetCommit;
import io.castellan.kafka.protocol.message.Produce;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * Compares Castellan's codecs with Apache Kafka's generated classes by thread CPU time and bytes
 * allocated per message, for reads and writes. This is a main class, not a test. Castellan's codecs
 * come from {@link Codecs}, as in the server, so they start interpreted and are compiled once hot.
 * The best round is reported.
 *
 * <p>Both sides use preallocated buffers: heap buffers for Apache Kafka, and direct buffers for
 * Castellan, as in its socket I/O.
 */
final class KafkaMessageCodecBenchmark {
  private static final int ROUNDS = 12;
  private static final long ROUND_NANOS = 150_000_000;
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private final Codecs codecs = Codecs.compiling(Runnable::run, Codecs.HOT_AFTER);
  private long sink;
  private @Nullable Object lastDecoded;

  private KafkaMessageCodecBenchmark() {}

  public static void main(String[] args) {
    KafkaMessageCodecBenchmark benchmark = new KafkaMessageCodecBenchmark();
    System.out.printf(
        Locale.ROOT,
        "%-34s %10s %10s %6s   %10s %10s %6s%n",
        "",
        "Apache ns",
        "Castellan ns",
        "ratio",
        "Apache B",
        "Castellan B",
        "ratio");
    benchmark.compare(
        "Metadata response, 1000 partitions",
        12,
        metadata(),
        MetadataResponseData::new,
        Metadata.Response.class);
    benchmark.compare(
        "Produce request, 1 partition",
        9,
        produce(),
        ProduceRequestData::new,
        Produce.Request.class);
    benchmark.compare(
        "Fetch response, 20 partitions",
        12,
        fetchResponse(),
        FetchResponseData::new,
        Fetch.Response.class);
    benchmark.compare(
        "Fetch request, 200 partitions",
        12,
        fetchRequest(),
        FetchRequestData::new,
        Fetch.Request.class);
    benchmark.compare(
        "OffsetCommit, 50 partitions",
        8,
        offsetCommit(),
        OffsetCommitRequestData::new,
        OffsetCommit.Request.class);
    if (benchmark.sink == 42 || benchmark.lastDecoded == null) {
      // Using the results keeps the JIT from eliminating the measured code.
      System.out.println();
    }
  }

  private <T extends Record> void compare(
      String description,
      int version,
      Message apache,
      Supplier<? extends Message> empty,
      Class<T> type) {
    short v = (short) version;
    ObjectSerializationCache cache = new ObjectSerializationCache();
    ByteBuffer bytes = ByteBuffer.allocate(apache.size(cache, v));
    apache.write(new ByteBufferAccessor(bytes), cache, v);
    bytes.flip();
    ByteBuf direct = Unpooled.directBuffer().writeBytes(bytes.duplicate());
    ByteBuf out = Unpooled.directBuffer(direct.readableBytes() * 2);
    ByteBuffer apacheOut = ByteBuffer.allocate(bytes.remaining());
    Codec<T> codec = codecs.of(type, version);
    T castellan = codec.read(new WireReader(direct.duplicate()));

    Cost apacheReads =
        best(() -> {
          Message read = empty.get();
          read.read(new ByteBufferAccessor(bytes.duplicate()), v);
          lastDecoded = read;
        });
    Cost castellanReads =
        best(() -> {
          T read = codec.read(new WireReader(direct.duplicate()));
          lastDecoded = read;
        });
    Cost apacheWrites =
        best(() -> {
          ObjectSerializationCache sizes = new ObjectSerializationCache();
          sink += apache.size(sizes, v);
          apache.write(new ByteBufferAccessor(apacheOut.clear()), sizes, v);
        });
    Cost castellanWrites =
        best(() -> {
          codec.write(castellan, new WireWriter(out.clear()));
          sink += out.writerIndex();
        });
    print(description + ", read", apacheReads, castellanReads);
    print(description + ", write", apacheWrites, castellanWrites);
    direct.release();
    out.release();
  }

  private record Cost(double nanos, double bytes) {}

  private static Cost best(Runnable operation) {
    double nanos = Double.MAX_VALUE;
    double allocated = Double.MAX_VALUE;
    for (int i = 0; i < 20_000; i++) {
      operation.run();
    }
    for (int round = 0; round < ROUNDS; round++) {
      long thread = Thread.currentThread().threadId();
      long bytesBefore = THREADS.getThreadAllocatedBytes(thread);
      long before = THREADS.getCurrentThreadCpuTime();
      long until = System.nanoTime() + ROUND_NANOS;
      int count = 0;
      while (System.nanoTime() < until) {
        for (int i = 0; i < 20; i++) {
          operation.run();
        }
        count += 20;
      }
      nanos = Math.min(nanos, (double) (THREADS.getCurrentThreadCpuTime() - before) / count);
      allocated =
          Math.min(
              allocated, (double) (THREADS.getThreadAllocatedBytes(thread) - bytesBefore) / count);
    }
    return new Cost(nanos, allocated);
  }

  private static void print(String description, Cost apache, Cost castellan) {
    System.out.printf(
        Locale.ROOT,
        "%-40s %,10.0f %,10.0f %6.2f   %,10.0f %,10.0f %6.2f%n",
        description,
        apache.nanos,
        castellan.nanos,
        castellan.nanos / apache.nanos,
        apache.bytes,
        castellan.bytes,
        castellan.bytes / Math.max(1, apache.bytes));
  }

  private static MetadataResponseData metadata() {
    MetadataResponseData data =
        new MetadataResponseData().setClusterId("cluster-1").setControllerId(1);
    for (int broker = 0; broker < 3; broker++) {
      data.brokers()
          .add(
              new MetadataResponseData.MetadataResponseBroker()
                  .setNodeId(broker)
                  .setHost("broker-" + broker + ".example.net")
                  .setPort(9092));
    }
    for (int topic = 0; topic < 20; topic++) {
      List<MetadataResponseData.MetadataResponsePartition> partitions = new ArrayList<>();
      for (int partition = 0; partition < 50; partition++) {
        partitions.add(
            new MetadataResponseData.MetadataResponsePartition()
                .setPartitionIndex(partition)
                .setLeaderId(partition % 3)
                .setLeaderEpoch(7)
                .setReplicaNodes(List.of(0, 1, 2))
                .setIsrNodes(List.of(0, 1, 2)));
      }
      data.topics()
          .add(
              new MetadataResponseData.MetadataResponseTopic()
                  .setName("topic-" + topic)
                  .setTopicId(Uuid.randomUuid())
                  .setPartitions(partitions));
    }
    return data;
  }

  private static ProduceRequestData produce() {
    ProduceRequestData data = new ProduceRequestData().setAcks((short) 1).setTimeoutMs(30_000);
    data.topicData()
        .add(
            new ProduceRequestData.TopicProduceData()
                .setName("orders")
                .setPartitionData(
                    List.of(
                        new ProduceRequestData.PartitionProduceData()
                            .setIndex(3)
                            .setRecords(records()))));
    return data;
  }

  private static MemoryRecords records() {
    return MemoryRecords.readableRecords(ByteBuffer.allocate(200));
  }

  private static FetchResponseData fetchResponse() {
    FetchResponseData data = new FetchResponseData();
    FetchResponseData.FetchableTopicResponse topic =
        new FetchResponseData.FetchableTopicResponse().setTopic("orders");
    for (int partition = 0; partition < 20; partition++) {
      topic
          .partitions()
          .add(
              new FetchResponseData.PartitionData()
                  .setPartitionIndex(partition)
                  .setHighWatermark(1_000)
                  .setLastStableOffset(1_000)
                  .setLogStartOffset(0)
                  .setAbortedTransactions(List.of())
                  .setRecords(records()));
    }
    data.responses().add(topic);
    return data;
  }

  private static FetchRequestData fetchRequest() {
    FetchRequestData data = new FetchRequestData().setMaxWaitMs(500).setMinBytes(1).setRackId("");
    for (int t = 0; t < 10; t++) {
      FetchRequestData.FetchTopic topic = new FetchRequestData.FetchTopic().setTopic("topic-" + t);
      for (int partition = 0; partition < 20; partition++) {
        topic
            .partitions()
            .add(
                new FetchRequestData.FetchPartition()
                    .setPartition(partition)
                    .setCurrentLeaderEpoch(5)
                    .setFetchOffset(123_456)
                    .setPartitionMaxBytes(1 << 20));
      }
      data.topics().add(topic);
    }
    return data;
  }

  private static OffsetCommitRequestData offsetCommit() {
    OffsetCommitRequestData data =
        new OffsetCommitRequestData().setGroupId("group-1").setMemberId("member-1");
    OffsetCommitRequestData.OffsetCommitRequestTopic topic =
        new OffsetCommitRequestData.OffsetCommitRequestTopic().setName("orders");
    for (int partition = 0; partition < 50; partition++) {
      topic
          .partitions()
          .add(
              new OffsetCommitRequestData.OffsetCommitRequestPartition()
                  .setPartitionIndex(partition)
                  .setCommittedOffset(99)
                  .setCommittedMetadata(""));
    }
    data.topics().add(topic);
    return data;
  }
}
