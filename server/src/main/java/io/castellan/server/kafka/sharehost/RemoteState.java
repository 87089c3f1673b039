package io.castellan.server.kafka.sharehost;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DeleteShareGroupState;
import io.castellan.kafka.protocol.message.InitializeShareGroupState;
import io.castellan.kafka.protocol.message.ReadShareGroupState;
import io.castellan.kafka.protocol.message.ReadShareGroupStateSummary;
import io.castellan.kafka.protocol.message.WriteShareGroupState;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.Reply;
import io.castellan.server.kafka.share.RecordState;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.share.StateBatch;
import io.castellan.server.kafka.share.StateWrite;
import io.castellan.server.kafka.share.StoredState;
import io.castellan.server.kafka.share.state.StateSummary;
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
public final class RemoteState {
  private static final Logger log = LoggerFactory.getLogger(RemoteState.class);

  private final BrokerLink link;

  /** Creates a client that uses the given connection. */
  public RemoteState(BrokerLink link) {
    this.link = link;
  }

  /** Sends a request for a single partition and extracts that partition's result. */
  private <R extends Record, P> void ask(
      ApiKey api,
      Record request,
      Class<R> type,
      Function<R, @Nullable P> partitionOf,
      Consumer<P> answered,
      Consumer<ErrorCode> refused) {
    link.send(
        api,
        api.maxVersion(),
        request,
        type,
        new Reply<R>() {
          @Override
          public void onAnswer(R response) {
            P partition = partitionOf.apply(response);
            if (partition == null) {
              refused.accept(ErrorCode.COORDINATOR_NOT_AVAILABLE);
            } else {
              answered.accept(partition);
            }
          }

          @Override
          public void onFailure(String reason) {
            log.debug("Request to the share coordinator failed api={} reason={}", api, reason);
            refused.accept(ErrorCode.COORDINATOR_NOT_AVAILABLE);
          }
        });
  }

  private static <T> @Nullable T first(List<T> all) {
    return all.isEmpty() ? null : all.get(0);
  }

  /** Sends ReadShareGroupState; see {@link StateStore#read}. */
  void read(ShareKey key, int leaderEpoch, BiConsumer<ErrorCode, @Nullable StoredState> answer) {
    ask(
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
          answer.accept(error, error == ErrorCode.NONE ? decode(partition) : null);
        },
        error -> answer.accept(error, null));
  }

  private static StoredState decode(ReadShareGroupState.Response.PartitionResult partition) {
    List<StateBatch> batches = new ArrayList<>();
    for (ReadShareGroupState.Response.StateBatch batch : partition.stateBatches()) {
      RecordState state = RecordState.ofCode(batch.deliveryState());
      if (state != null) {
        batches.add(
            new StateBatch(batch.firstOffset(), batch.lastOffset(), state, batch.deliveryCount()));
      }
    }
    return new StoredState(partition.stateEpoch(), partition.startOffset(), batches);
  }

  /** Sends WriteShareGroupState; see {@link StateStore#write}. */
  void write(StateWrite write, Consumer<ErrorCode> answer) {
    ShareKey key = write.key();
    ask(
        ApiKey.WRITE_SHARE_GROUP_STATE,
        new WriteShareGroupState.Request(
            key.groupId(),
            List.of(
                new WriteShareGroupState.Request.WriteStateData(
                    key.topicId(),
                    List.of(
                        new WriteShareGroupState.Request.PartitionData(
                            key.partition(),
                            write.stateEpoch(),
                            write.leaderEpoch(),
                            write.startOffset(),
                            write.completeCount(),
                            write.batches().stream()
                                .map(
                                    batch ->
                                        new WriteShareGroupState.Request.StateBatch(
                                            batch.firstOffset(),
                                            batch.lastOffset(),
                                            batch.state().code(),
                                            batch.deliveryCount()))
                                .toList()))))),
        WriteShareGroupState.Response.class,
        response ->
            response.results().isEmpty() ? null : first(response.results().get(0).partitions()),
        partition -> answer.accept(ErrorCode.forCode(partition.errorCode())),
        answer);
  }

  /** Sends InitializeShareGroupState; see {@link StateStore#initialize}. */
  void initialize(ShareKey key, int stateEpoch, long startOffset, Consumer<ErrorCode> answer) {
    ask(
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
        partition -> answer.accept(ErrorCode.forCode(partition.errorCode())),
        answer);
  }

  /** Sends DeleteShareGroupState; see {@link StateStore#delete}. */
  void delete(ShareKey key, Consumer<ErrorCode> answer) {
    ask(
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
        partition -> answer.accept(ErrorCode.forCode(partition.errorCode())),
        answer);
  }

  /** Sends ReadShareGroupStateSummary; see {@link StateStore#summary}. */
  void summary(ShareKey key, BiConsumer<ErrorCode, StateSummary> answer) {
    ask(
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
            answer.accept(
                ErrorCode.forCode(partition.errorCode()),
                new StateSummary(
                    partition.stateEpoch(),
                    partition.leaderEpoch(),
                    partition.startOffset(),
                    partition.deliveryCompleteCount())),
        error -> answer.accept(error, StateSummary.NONE));
  }
}
