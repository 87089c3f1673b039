package io.castellan.server.kafka.kraft.broker;

import static java.util.Objects.requireNonNullElse;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AddRaftVoter;
import io.castellan.kafka.protocol.message.AlterClientQuotas;
import io.castellan.kafka.protocol.message.AlterConfigs;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials;
import io.castellan.kafka.protocol.message.CreateAcls;
import io.castellan.kafka.protocol.message.CreateDelegationToken;
import io.castellan.kafka.protocol.message.CreatePartitions;
import io.castellan.kafka.protocol.message.CreateTopics;
import io.castellan.kafka.protocol.message.DeleteAcls;
import io.castellan.kafka.protocol.message.DeleteTopics;
import io.castellan.kafka.protocol.message.DescribeQuorum;
import io.castellan.kafka.protocol.message.ElectLeaders;
import io.castellan.kafka.protocol.message.ExpireDelegationToken;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs;
import io.castellan.kafka.protocol.message.ListPartitionReassignments;
import io.castellan.kafka.protocol.message.RemoveRaftVoter;
import io.castellan.kafka.protocol.message.RenewDelegationToken;
import io.castellan.kafka.protocol.message.UnregisterBroker;
import io.castellan.kafka.protocol.message.UnregisterController;
import io.castellan.kafka.protocol.message.UpdateFeatures;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An API that brokers forward to the controller (KIP-590).
 *
 * @param failure builds the response that gives the whole request one error
 * @param topics lists the topics that a request would change
 */
public record ForwardedApi<Q extends Record, R extends Record>(
    Class<Q> requestType,
    Class<R> responseType,
    Failure<Q, R> failure,
    BiFunction<Q, ClusterImage, Stream<String>> topics) {
  private static final byte TOPIC = ConfigTarget.Type.TOPIC.code();

  /** Builds an error response. */
  interface Failure<Q, R> {
    R of(Q request, short error, @Nullable String message);
  }

  static final ForwardedApi<AlterConfigs.Request, AlterConfigs.Response> ALTER_CONFIGS =
      new ForwardedApi<>(
          AlterConfigs.Request.class,
          AlterConfigs.Response.class,
          (request, error, message) ->
              new AlterConfigs.Response(
                  0,
                  each(
                      request.resources(),
                      r ->
                          new AlterConfigs.Response.ResourceResponse(
                              error, message, r.resourceType(), r.resourceName()))),
          (request, image) ->
              request.resources().stream()
                  .filter(r -> r.resourceType() == TOPIC)
                  .map(r -> r.resourceName()));

  static final ForwardedApi<IncrementalAlterConfigs.Request, IncrementalAlterConfigs.Response>
      INCREMENTAL_ALTER_CONFIGS =
          new ForwardedApi<>(
              IncrementalAlterConfigs.Request.class,
              IncrementalAlterConfigs.Response.class,
              (request, error, message) ->
                  new IncrementalAlterConfigs.Response(
                      0,
                      each(
                          request.resources(),
                          r ->
                              new IncrementalAlterConfigs.Response.AlterConfigsResourceResponse(
                                  error, message, r.resourceType(), r.resourceName()))),
              (request, image) ->
                  request.resources().stream()
                      .filter(r -> r.resourceType() == TOPIC)
                      .map(r -> r.resourceName()));

  static final List<ForwardedApi<?, ?>> ALL =
      List.of(
          ALTER_CONFIGS,
          INCREMENTAL_ALTER_CONFIGS,
          new ForwardedApi<>(
              CreateTopics.Request.class,
              CreateTopics.Response.class,
              (request, error, message) ->
                  new CreateTopics.Response(
                      0,
                      each(
                          request.topics(),
                          t ->
                              new CreateTopics.Response.CreatableTopicResult(
                                  t.name(),
                                  Uuid.ZERO,
                                  error,
                                  message,
                                  (short) 0,
                                  -1,
                                  (short) -1,
                                  null))),
              (request, image) -> request.topics().stream().map(t -> t.name())),
          new ForwardedApi<>(
              DeleteTopics.Request.class,
              DeleteTopics.Response.class,
              (request, error, message) ->
                  new DeleteTopics.Response(
                      0,
                      Stream.concat(
                              request.topicNames().stream()
                                  .map(
                                      name ->
                                          new DeleteTopics.Response.DeletableTopicResult(
                                              name, Uuid.ZERO, error, message)),
                              request.topics().stream()
                                  .map(
                                      t ->
                                          new DeleteTopics.Response.DeletableTopicResult(
                                              t.name(), t.topicId(), error, message)))
                          .toList()),
              (request, image) ->
                  Stream.concat(
                      request.topicNames().stream(),
                      request.topics().stream().map(t -> nameOf(t, image)))),
          new ForwardedApi<>(
              CreatePartitions.Request.class,
              CreatePartitions.Response.class,
              (request, error, message) ->
                  new CreatePartitions.Response(
                      0,
                      each(
                          request.topics(),
                          t ->
                              new CreatePartitions.Response.TopicResult(t.name(), error, message))),
              (request, image) -> request.topics().stream().map(t -> t.name())),
          new ForwardedApi<>(
              AlterPartitionReassignments.Request.class,
              AlterPartitionReassignments.Response.class,
              (request, error, message) ->
                  new AlterPartitionReassignments.Response(
                      0,
                      true,
                      (short) 0,
                      null,
                      each(
                          request.topics(),
                          t ->
                              new AlterPartitionReassignments.Response.ReassignableTopicResponse(
                                  t.name(),
                                  each(
                                      t.partitions(),
                                      p ->
                                          new AlterPartitionReassignments.Response
                                              .ReassignablePartitionResponse(
                                              p.partitionIndex(), error, message))))),
              (request, image) -> request.topics().stream().map(t -> t.name())),
          of(
              ListPartitionReassignments.Request.class,
              ListPartitionReassignments.Response.class,
              (request, error, message) ->
                  new ListPartitionReassignments.Response(0, error, message, List.of())),
          of(
              ElectLeaders.Request.class,
              ElectLeaders.Response.class,
              (request, error, message) -> new ElectLeaders.Response(0, error, List.of())),
          of(
              CreateAcls.Request.class,
              CreateAcls.Response.class,
              (request, error, message) ->
                  new CreateAcls.Response(
                      0,
                      each(
                          request.creations(),
                          c -> new CreateAcls.Response.AclCreationResult(error, message)))),
          of(
              DeleteAcls.Request.class,
              DeleteAcls.Response.class,
              (request, error, message) ->
                  new DeleteAcls.Response(
                      0,
                      each(
                          request.filters(),
                          f -> new DeleteAcls.Response.FilterResult(error, message, List.of())))),
          of(
              AlterClientQuotas.Request.class,
              AlterClientQuotas.Response.class,
              (request, error, message) ->
                  new AlterClientQuotas.Response(
                      0,
                      each(
                          request.entries(),
                          e ->
                              new AlterClientQuotas.Response.EntryData(
                                  error,
                                  message,
                                  each(
                                      e.entity(),
                                      part ->
                                          new AlterClientQuotas.Response.EntityData(
                                              part.entityType(), part.entityName())))))),
          of(
              AlterUserScramCredentials.Request.class,
              AlterUserScramCredentials.Response.class,
              (request, error, message) ->
                  new AlterUserScramCredentials.Response(
                      0,
                      Stream.concat(
                              request.deletions().stream().map(d -> d.name()),
                              request.upsertions().stream().map(u -> u.name()))
                          .distinct()
                          .map(
                              user ->
                                  new AlterUserScramCredentials.Response.Result(
                                      user, error, message))
                          .toList())),
          of(
              CreateDelegationToken.Request.class,
              CreateDelegationToken.Response.class,
              (request, error, message) ->
                  new CreateDelegationToken.Response(
                      error, "", "", "", "", -1, -1, -1, "", Bytes.EMPTY, 0)),
          of(
              RenewDelegationToken.Request.class,
              RenewDelegationToken.Response.class,
              (request, error, message) -> new RenewDelegationToken.Response(error, -1, 0)),
          of(
              ExpireDelegationToken.Request.class,
              ExpireDelegationToken.Response.class,
              (request, error, message) -> new ExpireDelegationToken.Response(error, -1, 0)),
          of(
              UpdateFeatures.Request.class,
              UpdateFeatures.Response.class,
              (request, error, message) ->
                  new UpdateFeatures.Response(0, error, message, List.of())),
          of(
              DescribeQuorum.Request.class,
              DescribeQuorum.Response.class,
              (request, error, message) ->
                  new DescribeQuorum.Response(error, message, List.of(), List.of())),
          of(
              UnregisterBroker.Request.class,
              UnregisterBroker.Response.class,
              (request, error, message) -> new UnregisterBroker.Response(0, error, message)),
          of(
              UnregisterController.Request.class,
              UnregisterController.Response.class,
              (request, error, message) -> new UnregisterController.Response(0, error, message)),
          of(
              AddRaftVoter.Request.class,
              AddRaftVoter.Response.class,
              (request, error, message) -> new AddRaftVoter.Response(0, error, message)),
          of(
              RemoveRaftVoter.Request.class,
              RemoveRaftVoter.Response.class,
              (request, error, message) -> new RemoveRaftVoter.Response(0, error, message)));

  /** Returns the keys of all APIs that are forwarded. */
  public static Set<ApiKey> keys() {
    return ALL.stream().map(ForwardedApi::key).collect(Collectors.toUnmodifiableSet());
  }

  ApiKey key() {
    return requestType.getAnnotation(Api.class).value();
  }

  boolean changesTokens() {
    return key() == ApiKey.CREATE_DELEGATION_TOKEN
        || key() == ApiKey.RENEW_DELEGATION_TOKEN
        || key() == ApiKey.EXPIRE_DELEGATION_TOKEN;
  }

  boolean changesMetadata() {
    return key() != ApiKey.DESCRIBE_QUORUM && key() != ApiKey.LIST_PARTITION_REASSIGNMENTS;
  }

  private static <Q extends Record, R extends Record> ForwardedApi<Q, R> of(
      Class<Q> requestType, Class<R> responseType, Failure<Q, R> failure) {
    return new ForwardedApi<>(
        requestType, responseType, failure, (request, image) -> Stream.empty());
  }

  private static <T, U> List<U> each(List<T> entries, Function<T, U> result) {
    return entries.stream().map(result).toList();
  }

  private static String nameOf(
      DeleteTopics.Request.DeleteTopicState requested, ClusterImage image) {
    TopicImage topic = image.topic(requested.topicId());
    return topic != null ? topic.name() : requireNonNullElse(requested.name(), "");
  }
}
