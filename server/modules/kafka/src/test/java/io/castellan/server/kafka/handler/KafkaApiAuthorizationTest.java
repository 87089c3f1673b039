package io.castellan.server.kafka.handler;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.CreateTopics;
import io.castellan.kafka.protocol.message.DeleteTopics;
import io.castellan.kafka.protocol.message.DeleteTopics.Request.DeleteTopicState;
import io.castellan.kafka.protocol.message.DeleteTopics.Response.DeletableTopicResult;
import io.castellan.kafka.protocol.message.DescribeCluster;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.kafka.network.Authorizer;
import io.castellan.server.kafka.network.KafkaConnectionIdentity;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the responses to unauthorized requests. */
final class KafkaApiAuthorizationTest {
  private final KafkaHandlerTestHarness harness = new KafkaHandlerTestHarness();

  @BeforeEach
  void start(@TempDir Path dir) throws Exception {
    harness.join(dir, Map.of());
  }

  @AfterEach
  void stop() {
    harness.close();
  }

  /** Allows the same operations to every principal on every resource. */
  private record FixedOperationsAuthorizer(Set<KafkaAclOperation> operations)
      implements Authorizer {
    @Override
    public boolean isConfigured() {
      return true;
    }

    @Override
    public boolean authorize(
        KafkaConnectionIdentity identity,
        ApiKey api,
        KafkaAclOperation operation,
        ResourceType type,
        String name) {
      return operations.contains(operation);
    }

    @Override
    public boolean authorizeWithoutLogging(
        KafkaConnectionIdentity identity,
        KafkaAclOperation operation,
        ResourceType type,
        String name) {
      return operations.contains(operation);
    }

    @Override
    public boolean authorizeByResourceType(
        KafkaConnectionIdentity identity, KafkaAclOperation operation, ResourceType type) {
      return operations.contains(operation);
    }
  }

  /**
   * A client that is not authorized for a topic must get an authorization error. An unknown topic
   * error would make operators look for a lost topic instead of a missing ACL.
   */
  @Test
  void authorizationErrorForTopicIdDoesNotRevealTopicName() throws Exception {
    CreateTopics.Response created =
        harness.call(
            ApiKey.CREATE_TOPICS,
            7,
            new CreateTopics.Request(
                List.of(KafkaHandlerTestHarness.topic("secret", 1, 1)), 5000, false));
    Uuid id = created.topics().get(0).topicId();
    short denied = ErrorCode.TOPIC_AUTHORIZATION_FAILED.code();

    harness.authorizer = new FixedOperationsAuthorizer(Set.of());
    Metadata.Response.Topic described = describe(id);
    assertEquals(denied, described.errorCode());
    assertEquals(id, described.topicId());
    assertNull(described.name());
    assertEquals(new DeletableTopicResult(null, id, denied, null), delete(id));
    Uuid unknown = new Uuid(7, 7);
    assertEquals(ErrorCode.UNKNOWN_TOPIC_ID.code(), describe(unknown).errorCode());
    assertEquals(ErrorCode.UNKNOWN_TOPIC_ID.code(), delete(unknown).errorCode());

    harness.authorizer = new FixedOperationsAuthorizer(Set.of(KafkaAclOperation.DESCRIBE));
    assertEquals("secret", describe(id).name());
    assertEquals(new DeletableTopicResult("secret", id, denied, null), delete(id));
  }

  @Test
  void clusterAuthorizedOperationsAreEmptyWithoutDescribe() throws Exception {
    harness.authorizer = new FixedOperationsAuthorizer(Set.of(KafkaAclOperation.CREATE));
    assertEquals(Set.of(0), clusterAuthorizedOperations());
    harness.authorizer =
        new FixedOperationsAuthorizer(Set.of(KafkaAclOperation.CREATE, KafkaAclOperation.DESCRIBE));
    assertEquals(
        Set.of((1 << KafkaAclOperation.CREATE.code()) | (1 << KafkaAclOperation.DESCRIBE.code())),
        clusterAuthorizedOperations());
  }

  /** Returns the authorized cluster operations reported by DescribeCluster and by Metadata. */
  private Set<Integer> clusterAuthorizedOperations() throws Exception {
    DescribeCluster.Response cluster =
        harness.call(
            ApiKey.DESCRIBE_CLUSTER, 2, new DescribeCluster.Request(true, (byte) 1, false));
    Metadata.Response metadata =
        harness.call(ApiKey.METADATA, 8, new Metadata.Request(List.of(), false, true, false));
    return new HashSet<>(
        List.of(cluster.clusterAuthorizedOperations(), metadata.clusterAuthorizedOperations()));
  }

  private Metadata.Response.Topic describe(Uuid id) throws Exception {
    Metadata.Response response =
        harness.call(
            ApiKey.METADATA,
            12,
            new Metadata.Request(
                List.of(new Metadata.Request.Topic(id, null)), false, false, false));
    return response.topics().get(0);
  }

  private DeletableTopicResult delete(Uuid id) throws Exception {
    DeleteTopics.Response response =
        harness.call(
            ApiKey.DELETE_TOPICS,
            6,
            new DeleteTopics.Request(List.of(new DeleteTopicState(null, id)), List.of(), 5000));
    return response.responses().get(0);
  }
}
