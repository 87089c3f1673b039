package io.castellan.server.kafka.txn.rpc;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.kafka.protocol.schema.BufferedRecords;
import io.castellan.server.kafka.coordinator.CoordinatorLoader;
import io.castellan.server.kafka.coordinator.CoordinatorLog;
import io.castellan.server.kafka.coordinator.ReplayListener;
import io.castellan.server.kafka.interbroker.PerBrokerClientCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.txn.core.KafkaTransactionState;
import io.castellan.server.kafka.txn.core.TransactionMetadata;
import io.castellan.server.kafka.txn.core.TransactionStateTopic;
import io.castellan.server.kafka.txn.core.TxnOutcomeFinder;
import io.castellan.server.kafkaclient.BlockingKafkaClient;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.KafkaCall;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a whole partition of {@code __transaction_state} from its leader, on this broker or
 * another. Blocks the calling thread.
 */
public final class TxnLogReader {
  private static final int FETCH_VERSION = 4;

  /** The first version in which a new leader withholds a stale high watermark (KIP-207). */
  private static final int LIST_OFFSETS_VERSION = 5;

  private static final int FETCH_BYTES = 1 << 20;
  private static final long LATEST = -1;
  private static final long EARLIEST = -2;

  private final HostedPartitionRegistry partitions;
  private final CoordinatorLog localLog;
  private final PerBrokerClientCache<BrokerClient> clients;

  private static final class ReadException extends Exception {
    private static final long serialVersionUID = 1L;
    final ErrorCode error;

    ReadException(ErrorCode error) {
      this.error = error;
    }
  }

  private record Fetched(short errorCode, ByteBuf batches) {}

  public TxnLogReader(
      HostedPartitionRegistry partitions,
      CoordinatorLog localLog,
      PerBrokerClientCache<BrokerClient> clients) {
    this.partitions = partitions;
    this.localLog = localLog;
    this.clients = clients;
  }

  /**
   * Finds the transactions of some producers that a coordinator has yet to end. ListTransactions
   * would be cheaper, but silently omits those that an ACL hides or whose coordinator is moving.
   *
   * @return {@code NONE} if the logs of all coordinators were read, or else the error
   */
  public ErrorCode findInProgress(
      ClusterImage image, Set<Long> producerIds, Consumer<TransactionMetadata> found) {
    Map<String, TransactionMetadata> latest = new HashMap<>();
    ReplayListener listener =
        new ReplayListener() {
          @Override
          public void replay(
              long offset, ByteBuffer key, @Nullable ByteBuffer value, long timestampMs) {
            TransactionMetadata record = TxnOutcomeFinder.decode(key, value);
            if (record == null) {
              return;
            }
            if (producerIds.contains(record.producerId())
                && (record.state() == KafkaTransactionState.ONGOING
                    || record.state().isPrepared())) {
              latest.put(record.id(), record);
            } else {
              latest.remove(record.id());
            }
          }

          @Override
          public void onCorruptBatch(long baseOffset, InvalidRecordException cause) {
            // The coordinator skips and logs it too.
          }
        };
    TopicImage topic = image.topic(TransactionStateTopic.NAME);
    for (PartitionImage partition :
        topic == null ? List.<PartitionImage>of() : topic.partitions()) {
      ErrorCode error = read(image, partition, new CoordinatorLoader(listener));
      if (error != ErrorCode.NONE) {
        return error;
      }
    }
    latest.values().forEach(found);
    return ErrorCode.NONE;
  }

  /** Returns {@code NONE} if the sink has received every committed record, or else the error. */
  ErrorCode read(ClusterImage image, PartitionImage partition, CoordinatorLog.BatchSink sink) {
    PartitionHandle local = partitions.find(TransactionStateTopic.NAME, partition.partition());
    if (local != null && local.role().isLeader()) {
      return localLog.read(partition.partition(), sink);
    }
    BrokerClient client = clients.forBroker(image.broker(partition.leader()));
    if (client == null) {
      return ErrorCode.LEADER_NOT_AVAILABLE;
    }
    try {
      readRemote(client, partition, sink);
      return ErrorCode.NONE;
    } catch (ReadException e) {
      return e.error;
    } catch (InvalidRecordException e) {
      return ErrorCode.CORRUPT_MESSAGE;
    }
  }

  private static void readRemote(
      BrokerClient client, PartitionImage partition, CoordinatorLog.BatchSink sink)
      throws ReadException, InvalidRecordException {
    long end = listOffset(client, partition, LATEST);
    long offset = end == 0 ? 0 : listOffset(client, partition, EARLIEST);
    while (offset < end) {
      ByteBuf batches = fetch(client, partition.partition(), offset);
      long from = offset;
      int wholeBytes = 0;
      for (Records records = new Records().wrap(batches); records.next(); ) {
        offset = records.lastOffset() + 1;
        wholeBytes = records.position() + records.sizeInBytes();
      }
      if (offset <= from) {
        // A quota has throttled the fetch.
        throw new ReadException(ErrorCode.OFFSET_NOT_AVAILABLE);
      }
      sink.onBatches(batches.writerIndex(wholeBytes));
    }
  }

  private static long listOffset(BrokerClient client, PartitionImage partition, long timestamp)
      throws ReadException {
    // The epoch fences a former leader, whose log would lack transactions in progress.
    var topic =
        new ListOffsets.Request.Topic(
            TransactionStateTopic.NAME,
            List.of(
                new ListOffsets.Request.Partition(
                    partition.partition(), partition.leaderEpoch(), timestamp, 1)));
    var request = new ListOffsets.Request(-1, (byte) 0, List.of(topic), 0);
    ListOffsets.Response response =
        call(client, LIST_OFFSETS_VERSION, KafkaCall.of(request, ListOffsets.Response.class));
    var result = response.topics().get(0).partitions().get(0);
    check(result.errorCode());
    return result.offset();
  }

  private static ByteBuf fetch(BrokerClient client, int partition, long offset)
      throws ReadException {
    var position =
        new Fetch.Request.Partition(
            partition, -1, offset, -1, -1, FETCH_BYTES, Uuid.ZERO, Long.MAX_VALUE);
    var topic = new Fetch.Request.Topic(TransactionStateTopic.NAME, Uuid.ZERO, List.of(position));
    var request =
        new Fetch.Request(
            null,
            -1,
            new Fetch.Request.ReplicaState(-1, -1),
            0,
            0,
            FETCH_BYTES,
            (byte) 0,
            0,
            -1,
            List.of(topic),
            List.of(),
            "");
    Fetched fetched =
        call(
            client,
            FETCH_VERSION,
            KafkaCall.of(request, Fetch.Response.class).map(TxnLogReader::copy));
    check(fetched.errorCode);
    return fetched.batches;
  }

  private static Fetched copy(Fetch.Response response) {
    Fetch.Response.PartitionData data = response.responses().get(0).partitions().get(0);
    return new Fetched(
        data.errorCode(),
        data.records() instanceof BufferedRecords records
            ? Unpooled.copiedBuffer(records.buffer())
            : Unpooled.EMPTY_BUFFER);
  }

  private static void check(short errorCode) throws ReadException {
    if (errorCode != ErrorCode.NONE.code()) {
      throw new ReadException(ErrorCode.forCode(errorCode));
    }
  }

  private static <T> T call(BrokerClient client, int version, KafkaCall<?, T> call)
      throws ReadException {
    try {
      return BlockingKafkaClient.await(client.send(call.versions(version, version)));
    } catch (IOException e) {
      throw new ReadException(ErrorCode.NETWORK_EXCEPTION);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ReadException(ErrorCode.NETWORK_EXCEPTION);
    }
  }
}
