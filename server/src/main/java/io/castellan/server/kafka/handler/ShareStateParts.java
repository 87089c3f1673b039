package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.share.ShareKey;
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
record ShareStateParts<T, P, R>(
    Function<T, Uuid> topicId, Function<T, List<P>> partitions, ToIntFunction<P> number) {

  /** The operation for one partition. */
  interface Question<P, R> {
    /**
     * Runs the operation.
     *
     * @param answer called once with the result, on any thread
     */
    void ask(ShareKey key, P partition, Consumer<R> answer);
  }

  /**
   * Runs the operation for every partition if the client has CLUSTER_ACTION.
   *
   * @param refusal builds the result of a partition for which the operation is not run
   * @param form builds a topic of the response
   * @param done receives all topic results
   */
  <S> void ask(
      RequestContext context,
      String groupId,
      List<T> topics,
      Question<P, R> question,
      BiFunction<ShareKey, ErrorCode, R> refusal,
      BiFunction<Uuid, List<R>, S> form,
      Consumer<List<S>> done) {
    boolean allowed = context.mayInCluster(Operation.CLUSTER_ACTION);
    int count = topics.stream().mapToInt(topic -> partitions.apply(topic).size()).sum();
    List<Runnable> questions = new ArrayList<>(count);
    Outcomes<R> outcomes =
        new Outcomes<>(
            count,
            all -> {
              List<S> answers = new ArrayList<>(topics.size());
              int next = 0;
              for (T topic : topics) {
                int size = partitions.apply(topic).size();
                answers.add(
                    form.apply(topicId.apply(topic), List.copyOf(all.subList(next, next + size))));
                next += size;
              }
              done.accept(answers);
            });
    for (T topic : topics) {
      for (P partition : partitions.apply(topic)) {
        int slot = questions.size();
        ShareKey key = new ShareKey(groupId, topicId.apply(topic), number.applyAsInt(partition));
        questions.add(
            () -> {
              if (allowed) {
                question.ask(key, partition, result -> outcomes.set(slot, result));
              } else {
                outcomes.set(slot, refusal.apply(key, ErrorCode.CLUSTER_AUTHORIZATION_FAILED));
              }
            });
      }
    }
    questions.forEach(Runnable::run);
  }
}
