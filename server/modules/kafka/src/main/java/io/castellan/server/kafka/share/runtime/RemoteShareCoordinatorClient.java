package io.castellan.server.kafka.share.runtime;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DeleteShareGroupState;
import io.castellan.kafka.protocol.message.InitializeShareGroupState;
import io.castellan.kafka.protocol.message.ReadShareGroupState;
import io.castellan.kafka.protocol.message.ReadShareGroupStateSummary;
import io.castellan.kafka.protocol.message.WriteShareGroupState;
import io.castellan.server.kafka.share.coordinator.SharePartitionStateSummary;
import io.castellan.server.kafka.share.partition.PersistedSharePartitionState;
import io.castellan.server.kafka.share.partition.RecordState;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.kafka.share.partition.SharePartitionStateBatch;
import io.castellan.server.kafka.share.partition.SharePartitionStateUpdate;
import io.castellan.server.kafkaclient.BrokerClient;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client for the share coordinator on one other broker. Sends one request per call. Thread-safe.
 */
public final class RemoteShareCoordinatorClient {
  /** The client id by which a share coordinator tells these requests from Apache Kafka's. */
  public static final String CLIENT_ID = "share-groups";

  private static final Logger log = LoggerFactory.getLogger(RemoteShareCoordinatorClient.class);

  private final BrokerClient client;

  /** Creates a client for the share coordinator on the broker to which {@code client} connects. */
  public RemoteShareCoordinatorClient(BrokerClient client) {
    this.client = client;
  }

  /** Sends a request for a single partition and extracts that partition's result. */
  private <R extends Record, P> void send(
      ApiKey api,
      Record request,
      Class<R> type,
      Function<R, @Nullable P> partitionOf,
      Consumer<P> onPartition,
      Consumer<ErrorCode> onError) {
    client.send(
        api,
        api.maxVersion(),
        request,
        type,
        response -> {
          P partition = partitionOf.apply(response);
          if (partition == null) {
            onError.accept(ErrorCode.COORDINATOR_NOT_AVAILABLE);
          } else {
            onPartition.accept(partition);
          }
        },
        failure -> {
          log.debug(
              "Request to the share coordinator failed api={} reason={}",
              api,
              failure.getMessage());
          onError.accept(ErrorCode.COORDINATOR_NOT_AVAILABLE);
        });
  }

  private static <T> @Nullable T first(List<T> all) {
    return all.isEmpty() ? null : all.get(0);
  }

  /** Sends ReadShareGroupState; see {@link ShareStatePersister#read}. */
  void read(
      SharePartitionKey key,
      int leaderEpoch,
      BiConsumer<ErrorCode, @Nullable PersistedSharePartitionState> callback) {
    send(
        ApiKey.READ_SHARE_GROUP_STATE,
        new ReadShareGroupState.Request(
            key.groupId(),
            List.of(
                new ReadShareGroupState.Request.ReadStateData(
                    key.topicId(),
                    List.of(
                        new ReadShareGroupState.Request.PartitionData(
                            key.partition(), leaderEpoch))))),
        ReadShareGroupState.Response.class,
        response ->
            response.results().isEmpty() ? null : first(response.results().get(0).partitions()),
        partition -> {
          ErrorCode error = ErrorCode.forCode(partition.errorCode());
          callback.accept(error, error == ErrorCode.NONE ? decode(partition) : null);
        },
        error -> callback.accept(error, null));
  }

  private static PersistedSharePartitionState decode(
      ReadShareGroupState.Response.PartitionResult partition) {
    List<SharePartitionStateBatch> batches = new ArrayList<>();
    for (ReadShareGroupState.Response.StateBatch batch : partition.stateBatches()) {
      RecordState state = RecordState.ofCode(batch.deliveryState());
      if (state != null) {
        batches.add(
            new SharePartitionStateBatch(
                batch.firstOffset(), batch.lastOffset(), state, batch.deliveryCount()));
      }
    }
    return new PersistedSharePartitionState(
        partition.stateEpoch(), partition.startOffset(), batches);
  }

  /** Sends WriteShareGroupState; see {@link ShareStatePersister#write}. */
  void write(SharePartitionStateUpdate update, Consumer<ErrorCode> callback) {
    SharePartitionKey key = update.key();
    send(
        ApiKey.WRITE_SHARE_GROUP_STATE,
        new WriteShareGroupState.Request(
            key.groupId(),
            List.of(
                new WriteShareGroupState.Request.WriteStateData(
                    key.topicId(),
                    List.of(
                        new WriteShareGroupState.Request.PartitionData(
                            key.partition(),
                            update.stateEpoch(),
                            update.leaderEpoch(),
                            update.startOffset(),
                            update.deliveryCompleteCount(),
                            update.batches().stream()
                                .map(batch ->
                                    new WriteShareGroupState.Request.StateBatch(
                                        batch.firstOffset(),
                                        batch.lastOffset(),
                                        batch.state().code(),
                                        batch.deliveryCount()))
                                .toList()))))),
        WriteShareGroupState.Response.class,
        response ->
            response.results().isEmpty() ? null : first(response.results().get(0).partitions()),
        partition -> callback.accept(ErrorCode.forCode(partition.errorCode())),
        callback);
  }

  /** Sends InitializeShareGroupState; see {@link ShareStatePersister#initialize}. */
  void initialize(
      SharePartitionKey key, int stateEpoch, long startOffset, Consumer<ErrorCode> callback) {
    send(
        ApiKey.INITIALIZE_SHARE_GROUP_STATE,
        new InitializeShareGroupState.Request(
            key.groupId(),
            List.of(
                new InitializeShareGroupState.Request.InitializeStateData(
                    key.topicId(),
                    List.of(
                        new InitializeShareGroupState.Request.PartitionData(
                            key.partition(), stateEpoch, startOffset))))),
        InitializeShareGroupState.Response.class,
        response ->
            response.results().isEmpty() ? null : first(response.results().get(0).partitions()),
        partition -> callback.accept(ErrorCode.forCode(partition.errorCode())),
        callback);
  }

  /** Sends DeleteShareGroupState; see {@link ShareStatePersister#delete}. */
  void delete(SharePartitionKey key, Consumer<ErrorCode> callback) {
    send(
        ApiKey.DELETE_SHARE_GROUP_STATE,
        new DeleteShareGroupState.Request(
            key.groupId(),
            List.of(
                new DeleteShareGroupState.Request.DeleteStateData(
                    key.topicId(),
                    List.of(new DeleteShareGroupState.Request.PartitionData(key.partition()))))),
        DeleteShareGroupState.Response.class,
        response ->
            response.results().isEmpty() ? null : first(response.results().get(0).partitions()),
        partition -> callback.accept(ErrorCode.forCode(partition.errorCode())),
        callback);
  }

  /** Sends ReadShareGroupStateSummary; see {@link ShareStatePersister#summary}. */
  void summary(SharePartitionKey key, BiConsumer<ErrorCode, SharePartitionStateSummary> callback) {
    send(
        ApiKey.READ_SHARE_GROUP_STATE_SUMMARY,
        new ReadShareGroupStateSummary.Request(
            key.groupId(),
            List.of(
                new ReadShareGroupStateSummary.Request.ReadStateSummaryData(
                    key.topicId(),
                    List.of(
                        new ReadShareGroupStateSummary.Request.PartitionData(
                            key.partition(), -1))))),
        ReadShareGroupStateSummary.Response.class,
        response ->
            response.results().isEmpty() ? null : first(response.results().get(0).partitions()),
        partition ->
            callback.accept(
                ErrorCode.forCode(partition.errorCode()),
                new SharePartitionStateSummary(
                    partition.stateEpoch(),
                    partition.leaderEpoch(),
                    partition.startOffset(),
                    partition.deliveryCompleteCount())),
        error -> callback.accept(error, SharePartitionStateSummary.NONE));
  }
}
