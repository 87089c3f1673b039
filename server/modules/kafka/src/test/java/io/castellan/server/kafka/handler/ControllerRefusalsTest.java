package io.castellan.server.kafka.handler;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AllocateProducerIds;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments.Request.ReassignablePartition;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments.Request.ReassignableTopic;
import io.castellan.kafka.protocol.message.CreateTopics;
import io.castellan.kafka.protocol.message.DeleteTopics;
import io.castellan.kafka.protocol.message.ElectLeaders;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.kafka.controller.ActiveController;
import io.castellan.server.kafka.handler.admin.AlterPartitionReassignmentsHandler;
import io.castellan.server.kafka.handler.admin.CreateTopicsHandler;
import io.castellan.server.kafka.handler.admin.DeleteTopicsHandler;
import io.castellan.server.kafka.handler.admin.ElectLeadersHandler;
import io.castellan.server.kafka.handler.controller.AllocateProducerIdsHandler;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.FinalizedFeatures;
import io.castellan.server.kafka.network.Authorizer;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.store.TopicStore;
import io.castellan.server.kafka.txn.core.ProducerIdBlockAllocator;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ManualClock;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the controller's handlers respond when the controller or its store refuses a request. */
class ControllerRefusalsTest {
  private final KafkaHandlerTestHarness harness = new KafkaHandlerTestHarness();
  private final MetadataCache cache =
      new MetadataCache(
          new Lane("controller", 16, new ManualClock(), (lane, cause) -> {}),
          StateBudget.unlimited(),
          image -> {});

  @AfterEach
  void close() {
    harness.close();
  }

  @Test
  void anElectionWithoutAControllerDoesNotSucceed() throws Exception {
    harness.table.register(
        ElectLeaders.Request.class, new ElectLeadersHandler(action -> action.accept(null), cache));
    ElectLeaders.Response all =
        harness.call(ApiKey.ELECT_LEADERS, 2, new ElectLeaders.Request((byte) 0, null, 0));
    assertEquals(ErrorCode.NOT_CONTROLLER.code(), all.errorCode());

    allowOnlyDescribe();
    var one = List.of(new ElectLeaders.Request.TopicPartitions("t", List.of(0)));
    ElectLeaders.Response denied =
        harness.call(ApiKey.ELECT_LEADERS, 0, new ElectLeaders.Request((byte) 0, one, 0));
    assertEquals(
        ErrorCode.CLUSTER_AUTHORIZATION_FAILED.code(),
        denied.replicaElectionResults().get(0).partitionResult().get(0).errorCode());
  }

  @Test
  void aControllerThatResignsSendsProducerIdRequestsToTheNext() throws Exception {
    ProducerIdBlockAllocator lost = done -> done.accept(null);
    ActiveController resigned =
        stub(
            ActiveController.class,
            Map.of("isBrokerEpochCurrent", true, "producerIdBlocks", lost, "isActive", false));
    harness.table.register(
        AllocateProducerIds.Request.class,
        new AllocateProducerIdsHandler(action -> action.accept(resigned)));
    AllocateProducerIds.Response response =
        harness.call(ApiKey.ALLOCATE_PRODUCER_IDS, 0, new AllocateProducerIds.Request(1, 1));
    assertEquals(ErrorCode.NOT_CONTROLLER.code(), response.errorCode());
  }

  @Test
  void aChangedReplicationFactorIsNamed() throws Exception {
    ActiveController controller =
        stub(ActiveController.class, Map.of("replicationFactor", 3, "isActive", true));
    harness.table.register(
        AlterPartitionReassignments.Request.class,
        new AlterPartitionReassignmentsHandler(action -> action.accept(controller)));
    var topic = new ReassignableTopic("t", List.of(new ReassignablePartition(0, List.of(1))));
    AlterPartitionReassignments.Response response =
        harness.call(
            ApiKey.ALTER_PARTITION_REASSIGNMENTS,
            1,
            new AlterPartitionReassignments.Request(0, false, List.of(topic)));
    assertEquals(
        "The replication factor is changed from 3 to 1",
        response.responses().get(0).partitions().get(0).errorMessage());
  }

  @ParameterizedTest
  @CsvSource({
    "TOPIC_ALREADY_EXISTS, is marked for deletion",
    "CLUSTER_AUTHORIZATION_FAILED, The broker itself",
    "INVALID_REPLICA_ASSIGNMENT, are fenced"
  })
  void theStoresRefusalIsExplained(ErrorCode error, String reason) throws Exception {
    becomeController(Map.of());
    TopicStore store =
        stub(TopicStore.class, Map.of("createTopic", error, "isMarkedForDeletion", true));
    harness.table.register(
        CreateTopics.Request.class,
        new CreateTopicsHandler(
            cache, store, BrokerConfig.of(Map.of("zookeeper.connect", "z:2181"))));
    var topic = KafkaHandlerTestHarness.assigned("t", Map.of(0, List.of(1)));
    CreateTopics.Response response =
        harness.call(ApiKey.CREATE_TOPICS, 7, new CreateTopics.Request(List.of(topic), 0, false));
    assertTrue(
        String.valueOf(response.topics().get(0).errorMessage()).contains(reason),
        response::toString);
  }

  @ParameterizedTest
  @CsvSource({"true, UNKNOWN_TOPIC_OR_PARTITION", "false, TOPIC_AUTHORIZATION_FAILED"})
  void deletingAMissingTopicWithDescribeAlone(boolean kraft, ErrorCode expected) throws Exception {
    becomeController(kraft ? Map.of("metadata.version", 25) : Map.of());
    allowOnlyDescribe();
    harness.table.register(
        DeleteTopics.Request.class,
        new DeleteTopicsHandler(cache, stub(TopicStore.class, Map.of()), true));
    DeleteTopics.Response response =
        harness.call(ApiKey.DELETE_TOPICS, 5, new DeleteTopics.Request(List.of(), List.of("t"), 0));
    assertEquals(expected.code(), response.responses().get(0).errorCode());
  }

  private void becomeController(Map<String, Integer> features) {
    cache.onIdentified("cluster", 1);
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    delta.setController(1);
    delta.setFeatures(new FinalizedFeatures(0, features));
    cache.publishNow(delta, () -> {});
  }

  private void allowOnlyDescribe() {
    harness.authorizer =
        proxy(
            Authorizer.class,
            (self, method, arguments) -> List.of(arguments).contains(KafkaAclOperation.DESCRIBE));
  }

  /** Gives each method its result, which goes to its callback if it has one. */
  @SuppressWarnings("unchecked") // The test supplies a result of the callback's type.
  private static <T> T stub(Class<T> type, Map<String, Object> results) {
    return proxy(
        type,
        (self, method, arguments) -> {
          Object last = arguments == null ? null : arguments[arguments.length - 1];
          if (last instanceof Runnable done) {
            done.run();
          } else if (last instanceof Consumer<?> done) {
            ((Consumer<Object>) done).accept(requireNonNull(results.get(method.getName())));
          }
          return results.get(method.getName());
        });
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }
}
