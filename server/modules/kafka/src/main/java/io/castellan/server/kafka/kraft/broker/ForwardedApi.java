package io.castellan.server.kafka.kraft.broker;

import static java.util.Objects.requireNonNullElse;

import io.castellan.kafka.protocol.ApiKey;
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
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An API that brokers forward to the controller (KIP-590).
 *
 * @param topics lists the topics that a request would change
 */
public record ForwardedApi<Q extends Record, R extends Record>(
    Class<Q> requestType,
    Class<R> responseType,
    BiFunction<Q, ClusterImage, Stream<String>> topics) {
  private static final byte TOPIC = ConfigTarget.Type.TOPIC.code();

  static final ForwardedApi<AlterConfigs.Request, AlterConfigs.Response> ALTER_CONFIGS =
      new ForwardedApi<>(
          AlterConfigs.Request.class,
          AlterConfigs.Response.class,
          (request, image) ->
              request.resources().stream()
                  .filter(r -> r.resourceType() == TOPIC)
                  .map(r -> r.resourceName()));

  static final ForwardedApi<IncrementalAlterConfigs.Request, IncrementalAlterConfigs.Response>
      INCREMENTAL_ALTER_CONFIGS =
          new ForwardedApi<>(
              IncrementalAlterConfigs.Request.class,
              IncrementalAlterConfigs.Response.class,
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
              (request, image) -> request.topics().stream().map(t -> t.name())),
          new ForwardedApi<>(
              DeleteTopics.Request.class,
              DeleteTopics.Response.class,
              (request, image) ->
                  Stream.concat(
                      request.topicNames().stream(),
                      request.topics().stream().map(t -> nameOf(t, image)))),
          new ForwardedApi<>(
              CreatePartitions.Request.class,
              CreatePartitions.Response.class,
              (request, image) -> request.topics().stream().map(t -> t.name())),
          new ForwardedApi<>(
              AlterPartitionReassignments.Request.class,
              AlterPartitionReassignments.Response.class,
              (request, image) -> request.topics().stream().map(t -> t.name())),
          of(ListPartitionReassignments.Request.class, ListPartitionReassignments.Response.class),
          of(ElectLeaders.Request.class, ElectLeaders.Response.class),
          of(CreateAcls.Request.class, CreateAcls.Response.class),
          of(DeleteAcls.Request.class, DeleteAcls.Response.class),
          of(AlterClientQuotas.Request.class, AlterClientQuotas.Response.class),
          of(AlterUserScramCredentials.Request.class, AlterUserScramCredentials.Response.class),
          of(CreateDelegationToken.Request.class, CreateDelegationToken.Response.class),
          of(RenewDelegationToken.Request.class, RenewDelegationToken.Response.class),
          of(ExpireDelegationToken.Request.class, ExpireDelegationToken.Response.class),
          of(UpdateFeatures.Request.class, UpdateFeatures.Response.class),
          of(DescribeQuorum.Request.class, DescribeQuorum.Response.class),
          of(UnregisterBroker.Request.class, UnregisterBroker.Response.class),
          of(UnregisterController.Request.class, UnregisterController.Response.class),
          of(AddRaftVoter.Request.class, AddRaftVoter.Response.class),
          of(RemoveRaftVoter.Request.class, RemoveRaftVoter.Response.class));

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
      Class<Q> requestType, Class<R> responseType) {
    return new ForwardedApi<>(requestType, responseType, (request, image) -> Stream.empty());
  }

  private static String nameOf(
      DeleteTopics.Request.DeleteTopicState requested, ClusterImage image) {
    TopicImage topic = image.topic(requested.topicId());
    return topic != null ? topic.name() : requireNonNullElse(requested.name(), "");
  }
}
