package io.castellan.server.kafka.txn.rpc;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Records;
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
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.TopicCalls.Fetched;
import io.castellan.server.kafkaclient.TopicCalls.Found;
import io.castellan.server.kafkaclient.TopicCalls.From;
import io.castellan.server.kafkaclient.TopicCalls.Lookup;
import io.netty.buffer.ByteBuf;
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

  private static final int FETCH_BYTES = 1 << 20;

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
    long end = listOffset(client, partition, TopicCalls.LATEST);
    long offset = end == 0 ? 0 : listOffset(client, partition, TopicCalls.EARLIEST);
    while (offset < end) {
      var wanted = new From(TransactionStateTopic.NAME, partition.partition(), offset, FETCH_BYTES);
      Fetched fetched = call(client, TopicCalls.fetch(wanted));
      check(fetched.error());
      ByteBuf batches = fetched.batches();
      long from = offset;
      int wholeBytes = 0;
      for (Records records = new Records().wrap(batches); records.next(); ) {
        offset = records.lastOffset() + 1;
        wholeBytes = records.position() + records.sizeInBytes();
      }
      if (offset <= from) {
        throw new ReadException(ErrorCode.OFFSET_NOT_AVAILABLE);
      }
      sink.onBatches(batches.writerIndex(wholeBytes));
    }
  }

  private static long listOffset(BrokerClient client, PartitionImage partition, long timestamp)
      throws ReadException {
    // The epoch fences a former leader, whose log would lack transactions in progress.
    var lookup =
        new Lookup(
            TransactionStateTopic.NAME, partition.partition(), timestamp, partition.leaderEpoch());
    Found found =
        call(client, TopicCalls.listOffset(lookup).since(TopicCalls.MONOTONIC_OFFSETS_VERSION));
    check(found.error());
    return found.offset();
  }

  private static void check(ErrorCode error) throws ReadException {
    if (error != ErrorCode.NONE) {
      throw new ReadException(error);
    }
  }

  private static <T> T call(BrokerClient client, KafkaCall<?, T> call) throws ReadException {
    try {
      return BlockingKafkaClient.await(client.send(call));
    } catch (IOException e) {
      throw new ReadException(ErrorCode.NETWORK_EXCEPTION);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ReadException(ErrorCode.NETWORK_EXCEPTION);
    }
  }
}
