package io.castellan.server.kafkaclient.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AlterConfigs;
import io.castellan.kafka.protocol.message.CreateTopics;
import io.castellan.kafka.protocol.message.DeleteGroups;
import io.castellan.kafka.protocol.message.DeleteTopics;
import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.FindCoordinator;
import io.castellan.kafka.protocol.message.ListGroups;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.KafkaSender;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the admin client against two scripted brokers. */
@Timeout(30)
class ClusterAdminTest {
  private static final short OK = 0;

  private final List<Integer> asked = new ArrayList<>();
  private final List<Record> requests = new ArrayList<>();
  private final ClusterClient cluster =
      new ClusterClient(
          () -> List.of(new HostPort("broker", 1)),
          (address, id) -> new ScriptedBroker(address.port()));
  private final ClusterAdmin admin = new ClusterAdmin(cluster, 60_000);

  /** The controller or coordinator of each look-up. The last one stays. */
  private List<Integer> owners = List.of(1);

  private ApiKey lookup = ApiKey.METADATA;
  private Map<ApiKey, Integer> maxVersions = Map.of();
  private BiFunction<Integer, Record, Record> script = (broker, request) -> deleted(ErrorCode.NONE);

  @Test
  void changeFollowsTheControllerThroughAnElection() {
    owners = List.of(1, -1, 2);
    script = (broker, request) -> deleted(broker == 2 ? ErrorCode.NONE : ErrorCode.NOT_CONTROLLER);
    admin.deleteTopic("t");
    assertEquals(List.of(1, 2), asked);
  }

  @Test
  void retriesEndWithTheBrokersError() {
    script = (broker, request) -> deleted(ErrorCode.NOT_CONTROLLER);
    assertFails(ErrorCode.NOT_CONTROLLER, () -> new ClusterAdmin(cluster, 100).deleteTopic("t"));
    assertTrue(asked.size() <= 4, asked.toString());
  }

  @Test
  void changeThatMayHaveBeenExecutedIsNotRepeated() {
    script = (broker, request) -> deleted(ErrorCode.REQUEST_TIMED_OUT);
    assertFails(ErrorCode.REQUEST_TIMED_OUT, () -> admin.deleteTopic("t"));
    script =
        (broker, request) -> {
          throw ClusterException.unavailable("No response.");
        };
    assertFails(ErrorCode.NETWORK_EXCEPTION, () -> admin.deleteTopic("t"));
    assertEquals(List.of(1, 1), asked);
  }

  @Test
  void resourceThatTheResponseOmitsHasFailed() {
    script = (broker, request) -> new CreateTopics.Response(0, List.of());
    assertFails(
        ErrorCode.UNKNOWN_SERVER_ERROR,
        () -> admin.createTopic(new TopicDraft("t", 1, (short) 1, Map.of())));
  }

  @Test
  void callFollowsTheCoordinator() {
    lookup = ApiKey.FIND_COORDINATOR;
    owners = List.of(-1, 1, 2);
    script =
        (broker, request) -> {
          short error = broker == 2 ? OK : ErrorCode.NOT_COORDINATOR.code();
          return new DeleteGroups.Response(
              0, List.of(new DeleteGroups.Response.DeletableGroupResult("g", error, null)));
        };
    assertEquals(AdminError.NONE, admin.askCoordinator("g", GroupCalls.delete("g"), e -> e));
    assertEquals(List.of(1, 2), asked);
  }

  @Test
  void listWaitsForALoadingCoordinatorAndReportsASilentOneOnce() {
    var group = new ListGroups.Response.ListedGroup("g", "consumer", "Empty", "classic");
    script =
        (broker, request) -> {
          if (broker == 2) {
            throw ClusterException.unavailable("No response.");
          }
          return asked.size() == 1
              ? new ListGroups.Response(0, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS.code(), List.of())
              : new ListGroups.Response(0, OK, List.of(group));
        };
    List<String> failures = new ArrayList<>();
    assertEquals(
        List.of(new GroupListing("g", 1, "classic", "consumer", "Empty")),
        admin.groups(List.of(1, 2), failure -> failures.add(failure.getMessage())));
    assertEquals(List.of("No response."), failures);
  }

  @Test
  void oldBrokerIsSentItsOwnDefaults() {
    maxVersions = Map.of(ApiKey.CREATE_TOPICS, 3);
    var config = described("1", Map.of("num.partitions", "6", "default.replication.factor", "2"));
    var created =
        new CreateTopics.Response.CreatableTopicResult(
            "t", Uuid.ZERO, OK, null, OK, -1, (short) -1, null);
    script =
        (broker, request) ->
            request instanceof CreateTopics.Request
                ? new CreateTopics.Response(0, List.of(created))
                : config;
    admin.createTopic(new TopicDraft("t", 4, TopicDraft.DEFAULT, Map.of()));
    var sent = ((CreateTopics.Request) requests.get(1)).topics().get(0);
    assertEquals(4, sent.numPartitions());
    assertEquals(2, sent.replicationFactor());
  }

  @Test
  void oldBrokerKeepsATopicsOtherOverridesAndItsOwnConfig() {
    maxVersions = Map.of(ApiKey.INCREMENTAL_ALTER_CONFIGS, -1);
    var config = described("t", Map.of("kept", "1", "deleted", "2", "inherited", "3"));
    var altered = new AlterConfigs.Response.ResourceResponse(OK, null, (byte) 2, "t");
    script =
        (broker, request) ->
            request instanceof AlterConfigs.Request
                ? new AlterConfigs.Response(0, List.of(altered))
                : config;
    var edits = List.of(new ConfigEdit("deleted", null), new ConfigEdit("new", ""));
    new ConfigAdmin(cluster).alter(ConfigTarget.topic("t"), edits);
    var sent = ((AlterConfigs.Request) requests.get(1)).resources().get(0).configs();
    assertEquals(
        List.of("kept=1", "new="), sent.stream().map(c -> c.name() + "=" + c.value()).toList());
    assertFails(
        ErrorCode.UNSUPPORTED_VERSION,
        () -> new ConfigAdmin(cluster).alter(ConfigTarget.broker(1), edits));
  }

  private static void assertFails(ErrorCode error, Runnable call) {
    assertEquals(error, assertThrows(ClusterException.class, call::run).error());
  }

  private static Record deleted(ErrorCode error) {
    var result = new DeleteTopics.Response.DeletableTopicResult("t", Uuid.ZERO, error.code(), null);
    return new DeleteTopics.Response(0, List.of(result));
  }

  /** Returns a response of version 0, which has no sources. */
  private static Record described(String name, Map<String, String> values) {
    List<DescribeConfigs.Response.ResourceResult> entries = new ArrayList<>();
    values.forEach((key, value) ->
        entries.add(
            new DescribeConfigs.Response.ResourceResult(
                key,
                value,
                false,
                key.equals("inherited"),
                (byte) -1,
                false,
                List.of(),
                (byte) 0,
                null)));
    return new DescribeConfigs.Response(
        0, List.of(new DescribeConfigs.Response.Result(OK, null, (byte) 0, name, entries)));
  }

  private final class ScriptedBroker implements KafkaSender {
    private final int id;

    ScriptedBroker(int id) {
      this.id = id;
    }

    @Override
    public <T> CompletableFuture<T> send(KafkaCall<?, T> call) {
      return CompletableFuture.supplyAsync(() -> exchange(call), Runnable::run);
    }

    private <R extends Record, T> T exchange(KafkaCall<R, T> call) {
      int version = maxVersions.getOrDefault(call.api(), call.maxVersion());
      if (version < call.minVersion()) {
        throw new ClusterException(ErrorCode.UNSUPPORTED_VERSION, "Too old.");
      }
      Record response = respond(call.request().apply(version));
      if (call.api() == lookup && owners.size() > 1) {
        owners = owners.subList(1, owners.size());
      }
      return call.convert().apply(call.responseType().cast(response));
    }

    private Record respond(Record request) {
      int owner = owners.get(0);
      if (request instanceof Metadata.Request) {
        var brokers = Stream.of(1, 2).map(n -> new Metadata.Response.Broker(n, "broker", n, null));
        return new Metadata.Response(0, brokers.toList(), null, owner, List.of(), 0, OK);
      } else if (request instanceof FindCoordinator.Request) {
        short error = owner < 0 ? ErrorCode.COORDINATOR_NOT_AVAILABLE.code() : OK;
        return new FindCoordinator.Response(0, error, null, owner, "broker", owner, List.of());
      }
      asked.add(id);
      requests.add(request);
      return script.apply(id, request);
    }

    @Override
    public void close() {}
  }
}
