package io.castellan.server.console.messages;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.schema.BufferedRecords;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.PartitionLeaders;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.TopicCalls.From;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.records.FetchedBatch;
import io.castellan.server.text.NumberAndTimeFormatter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Fetches record batches from the partition leaders, without waiting for new records. Each instance
 * serves one console request.
 */
final class LeaderRecordBatchFetcher implements RecordBatchFetcher {

  private static final String TOO_LARGE =
      "The batch is larger than the "
          + NumberAndTimeFormatter.bytes((long) RecordScanLimiter.MAX_RECORD_BYTES)
          + " that the console reads. Use a Kafka consumer to read it.";

  private static final String LEADER_CHANGED =
      "The partition's leader has just changed. Try again.";
  private static final String REMOTE_TIMEOUT =
      "Remote storage has not returned the records in time. Try again, and check the overview.";

  /** Each attempt takes the broker's {@code remote.fetch.max.wait.ms}, 500 ms by default. */
  private static final int MAX_REMOTE_ATTEMPTS = 10;

  private final KafkaClusterClient kafka;
  private final String topic;
  private final PartitionLeaders leaders;

  /** How many fetches in a row have timed out in remote storage, by partition. */
  private final Map<Integer, Integer> remoteAttempts = new HashMap<>();

  /**
   * Whether to fetch only one partition per request. Set after an oversized Fetch response, to find
   * the partition that caused it.
   */
  private boolean onePartitionPerRequest;

  /**
   * One partition's data from a Fetch response, copied so that it stays valid after the network
   * buffer is released.
   *
   * @param records null if the records were not copied
   * @param oversized the first batch, if it is too large to copy
   */
  private record Copy(
      Fetch.Response.PartitionData header,
      @Nullable ByteBuf records,
      @Nullable FetchedBatch oversized) {}

  LeaderRecordBatchFetcher(KafkaClusterClient kafka, Metadata.Response.Topic metadata) {
    this.kafka = kafka;
    this.topic = String.valueOf(metadata.name());
    this.leaders = kafka.leaders(List.of(metadata));
  }

  @Override
  public Map<Integer, Result> fetch(List<Read> reads, RecordScanLimiter budget) {
    // A Fetch request has a single isolation level. Use the level that the first partition needs,
    // and leave partitions that need a different level for a later request.
    boolean stable = reads.get(0).stable();
    Map<Integer, List<Read>> byLeader = new TreeMap<>();
    for (Read read : reads) {
      if (read.stable() == stable) {
        List<Read> ofLeader =
            byLeader.computeIfAbsent(leaders.get(idOf(read)).id(), id -> new ArrayList<>());
        if (!onePartitionPerRequest || ofLeader.isEmpty()) {
          ofLeader.add(read);
        }
      }
    }
    // Each broker's Fetch response may exceed the requested size by one batch. To bound memory,
    // also limit the total bytes copied from all responses.
    AtomicLong copyAllowance = new AtomicLong(2L * RecordScanLimiter.FETCH_BYTES);
    Map<Integer, CompletableFuture<Map<Integer, Copy>>> pending = new HashMap<>();
    byLeader.forEach((leader, ofLeader) -> {
      var call = call(ofLeader, RecordScanLimiter.FETCH_BYTES / byLeader.size(), stable);
      pending.put(
          leader, kafka.sendAsync(leader, call.map(response -> copy(response, copyAllowance))));
    });
    Map<Integer, Result> results = new HashMap<>();
    pending.forEach((leader, response) ->
        collect(Objects.requireNonNull(byLeader.get(leader)), response, budget, results));
    return results;
  }

  private KafkaCall<?, Fetch.Response> call(List<Read> reads, int maxBytes, boolean readCommitted) {
    var partitions =
        reads.stream()
            .map(read -> new From(topic, read.partition(), read.offset(), read.maxBytes()))
            .toList();
    return TopicCalls.fetch(partitions, maxBytes, 0, readCommitted);
  }

  /** Copies the records out of a Fetch response's network buffer. Runs on the event loop. */
  private Map<Integer, Copy> copy(Fetch.Response response, AtomicLong allowance) {
    ClusterException.check(response.errorCode(), null, "read topic " + topic);
    Map<Integer, Copy> copies = new HashMap<>();
    for (Fetch.Response.FetchableTopicResponse topicResponse : response.responses()) {
      for (Fetch.Response.PartitionData data : topicResponse.partitions()) {
        ByteBuf bytes =
            data.records() instanceof BufferedRecords records
                ? records.buffer()
                : Unpooled.EMPTY_BUFFER;
        int size = bytes.readableBytes();
        Copy copy;
        if (size > RecordScanLimiter.MAX_RECORD_BYTES) {
          FetchedBatch first = FetchedBatch.split(bytes, 0, null).get(0);
          copy =
              new Copy(
                  data,
                  null,
                  FetchedBatch.unreadable(first.firstOffset(), first.lastOffset(), TOO_LARGE));
        } else if (size == 0 || allowance.getAndAdd(-size) > 0) {
          copy = new Copy(data, Unpooled.wrappedBuffer(ByteBufUtil.getBytes(bytes)), null);
        } else {
          copy = new Copy(data, null, null);
        }
        copies.put(data.partitionIndex(), copy);
      }
    }
    return copies;
  }

  private void collect(
      List<Read> reads,
      CompletableFuture<Map<Integer, Copy>> response,
      RecordScanLimiter budget,
      Map<Integer, Result> results) {
    Map<Integer, Copy> copies;
    try {
      copies = ClusterClient.await(response);
    } catch (OperationException e) {
      if (e.kind() == Kind.UNAVAILABLE) {
        reads.forEach(read -> results.put(read.partition(), new Result(List.of(), e.getMessage())));
      } else if (e.kind() != Kind.RESPONSE_TOO_LARGE) {
        throw e;
      } else if (reads.size() > 1) {
        onePartitionPerRequest = true;
      } else {
        Read read = reads.get(0);
        budget.addScanned(RecordScanLimiter.MAX_RECORD_BYTES);
        FetchedBatch batch = FetchedBatch.unreadable(read.offset(), read.offset(), TOO_LARGE);
        results.put(read.partition(), new Result(List.of(batch), null));
      }
      return;
    }
    // A broker may return no records for a partition because the response is full. But it returns
    // at least one batch if any partition has data (KIP-74). So a partition is known to have no
    // more records only if the whole response is empty.
    boolean allEmpty =
        copies.values().stream()
            .allMatch(copy -> copy.records() != null && !copy.records().isReadable());
    List<Read> empty = new ArrayList<>();
    for (Read read : reads) {
      Result result = result(read, copies.get(read.partition()), allEmpty, budget);
      if (result != null) {
        results.put(read.partition(), result);
        if (result.batches().isEmpty() && result.error() == null) {
          empty.add(read);
        } else {
          remoteAttempts.remove(read.partition());
        }
      }
    }
    if (!empty.isEmpty()) {
      retryRemote(empty, results);
    }
  }

  private PartitionId idOf(Read read) {
    return new PartitionId(topic, read.partition());
  }

  /** Returns whether a broker is new enough to have tiered storage. */
  private boolean knowsTiers() {
    return kafka.apiVersions().apiKeys().stream()
        .anyMatch(api ->
            api.apiKey() == ApiKey.LIST_OFFSETS.id()
                && api.maxVersion() >= TopicCalls.firstVersionWith(TopicCalls.EARLIEST_LOCAL));
  }

  /**
   * Withdraws the empty results of offsets in remote storage. There, a broker returns no records if
   * the read takes too long, and the scan must not take that for a gap that compaction has left.
   */
  private void retryRemote(List<Read> empty, Map<Integer, Result> results) {
    var asked =
        PartitionLeaders.at(empty.stream().map(this::idOf).toList(), TopicCalls.EARLIEST_LOCAL);
    Map<PartitionId, TopicCalls.Found> localStarts = leaders.search(asked, false, failure -> {});
    if (localStarts.isEmpty() && !knowsTiers()) {
      return;
    }
    for (Read read : empty) {
      int partition = read.partition();
      TopicCalls.Found localStart = localStarts.get(idOf(read));
      if (localStart == null) {
        results.put(partition, new Result(List.of(), LEADER_CHANGED));
      } else if (read.offset() < localStart.offset()) {
        if (remoteAttempts.merge(partition, 1, Integer::sum) < MAX_REMOTE_ATTEMPTS) {
          results.remove(partition);
        } else {
          results.put(partition, new Result(List.of(), REMOTE_TIMEOUT));
        }
      }
    }
  }

  private @Nullable Result result(
      Read read, @Nullable Copy copy, boolean allEmpty, RecordScanLimiter budget) {
    if (copy == null) {
      return new Result(List.of(), "A fetch quota is throttling this user. Try again later.");
    }
    Fetch.Response.PartitionData header = copy.header();
    if (header.errorCode() == ErrorCode.TOPIC_AUTHORIZATION_FAILED.code()) {
      ClusterException.check(header.errorCode(), null, "read topic " + topic);
    }
    if (header.errorCode() != 0) {
      return new Result(
          List.of(), ClusterException.describe(header.errorCode(), null, "read topic " + topic));
    }
    if (copy.oversized() != null) {
      budget.addScanned(RecordScanLimiter.MAX_RECORD_BYTES);
      return new Result(List.of(copy.oversized()), null);
    }
    ByteBuf records = copy.records();
    if (records == null) {
      return null;
    }
    budget.addScanned(records.readableBytes());
    List<Fetch.Response.AbortedTransaction> aborted =
        Objects.requireNonNullElse(header.abortedTransactions(), List.of());
    List<FetchedBatch> batches =
        FetchedBatch.split(records, read.offset(), read.stable() ? aborted : null);
    if (!batches.isEmpty()) {
      return new Result(batches, null);
    }
    long readableEnd = read.stable() ? header.lastStableOffset() : header.highWatermark();
    if (allEmpty && readableEnd > read.offset()) {
      return new Result(List.of(), null);
    }
    return allEmpty ? new Result(List.of(), LEADER_CHANGED) : null;
  }
}
