package io.castellan.server.kafka.handler.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/**
 * Splits a share coordinator request into one operation per partition, and assembles the results in
 * the order and shape of the request.
 *
 * @param <T> the request's topic type
 * @param <P> the request's partition type
 * @param <R> the response's partition type
 */
record ShareStateRequestSplitter<T, P, R>(
    Function<T, Uuid> topicId, Function<T, List<P>> partitions, ToIntFunction<P> partitionIndex) {

  /** The share coordinator operation to run for one partition of a request. */
  interface PartitionOperation<P, R> {
    /**
     * Runs the share coordinator operation for one partition.
     *
     * @param callback called once with the result, on any thread
     */
    void run(SharePartitionKey key, P partition, Consumer<R> callback);
  }

  /**
   * Runs a share coordinator operation on each requested partition, provided that the client has
   * the CLUSTER_ACTION permission.
   *
   * @param errorResult builds the result of a partition for which the operation is not run
   * @param topicResult builds the response entry of one topic
   * @param done receives all topic results
   */
  <S> void dispatch(
      RequestContext context,
      String groupId,
      List<T> topics,
      PartitionOperation<P, R> operation,
      BiFunction<SharePartitionKey, ErrorCode, R> errorResult,
      BiFunction<Uuid, List<R>, S> topicResult,
      Consumer<List<S>> done) {
    boolean allowed = context.authorizeCluster(KafkaAclOperation.CLUSTER_ACTION);
    int count = topics.stream().mapToInt(topic -> partitions.apply(topic).size()).sum();
    List<Runnable> operations = new ArrayList<>(count);
    OrderedAsyncResultCollector<R> outcomes =
        new OrderedAsyncResultCollector<>(
            count,
            all -> {
              List<S> topicResults = new ArrayList<>(topics.size());
              int next = 0;
              for (T topic : topics) {
                int size = partitions.apply(topic).size();
                topicResults.add(
                    topicResult.apply(
                        topicId.apply(topic), List.copyOf(all.subList(next, next + size))));
                next += size;
              }
              done.accept(topicResults);
            });
    for (T topic : topics) {
      for (P partition : partitions.apply(topic)) {
        int slot = operations.size();
        SharePartitionKey key =
            new SharePartitionKey(
                groupId, topicId.apply(topic), partitionIndex.applyAsInt(partition));
        operations.add(() -> {
          if (allowed) {
            operation.run(key, partition, result -> outcomes.set(slot, result));
          } else {
            outcomes.set(slot, errorResult.apply(key, ErrorCode.CLUSTER_AUTHORIZATION_FAILED));
          }
        });
      }
    }
    operations.forEach(Runnable::run);
  }
}
