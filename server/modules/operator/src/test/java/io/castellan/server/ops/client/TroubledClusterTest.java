package io.castellan.server.ops.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials;
import io.castellan.kafka.protocol.message.ConsumerGroupDescribe;
import io.castellan.kafka.protocol.message.CreateAcls;
import io.castellan.kafka.protocol.message.DescribeGroups;
import io.castellan.kafka.protocol.message.DescribeUserScramCredentials;
import io.castellan.kafka.protocol.message.ListGroups;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.server.config.HostPort;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.kafkaclient.admin.ChangeBarrier;
import io.castellan.server.kafkaclient.admin.GroupCalls;
import io.castellan.server.ops.access.AclOperations;
import io.castellan.server.ops.access.NewAcls;
import io.castellan.server.ops.access.NewPassword;
import io.castellan.server.ops.access.UserOperations;
import io.castellan.server.ops.groups.DescribedGroup;
import io.castellan.server.ops.groups.GroupType;
import io.castellan.server.ops.groups.KafkaGroupAdmin;
import io.castellan.server.ops.groups.LagReport;
import io.castellan.server.ops.groups.ListedGroup;
import io.castellan.server.ops.topics.TopicOperations;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs operations against two scripted brokers, which are late, silent or fail in part. */
@Timeout(30)
class TroubledClusterTest {
  private static final short OK = 0;

  private final List<String> asked = new ArrayList<>();
  private final List<String> failures = new ArrayList<>();
  private final ClusterClient cluster =
      new ClusterClient(
          () -> List.of(new HostPort("broker", 1)),
          (address, id) -> new ScriptedBroker(address.port()));
  private final KafkaClusterClient kafka = new KafkaClusterClient(cluster);

  /** The iterations of each password that was stored. */
  private final List<Integer> passwords = new ArrayList<>(List.of(4096));

  private int appliedBySecond;
  private boolean secondIsSilent;

  @Test
  void barrierWaitsForEachBroker() {
    var answers = List.of(false, true, false, false, true).iterator();
    barrier(30_000).await(GroupCalls.list(0), any -> answers.next());
    assertEquals(4, Collections.frequency(asked, "LIST_GROUPS 1"));
    assertEquals(1, Collections.frequency(asked, "LIST_GROUPS 2"));
    assertEquals(List.of(), failures);
  }

  @Test
  void lateOrSilentBrokerDelaysOnlyTheFirstChange() {
    secondIsSilent = true;
    ChangeBarrier barrier = barrier(10);
    barrier.await(GroupCalls.list(0), any -> false);
    asked.clear();
    barrier.await(GroupCalls.list(0), any -> false);
    assertEquals(List.of("METADATA 1"), asked);
    assertEquals(List.of("The change was made, but broker 1 does not show it yet."), failures);
  }

  @Test
  void changedPasswordReachesALateBroker() {
    new UserOperations(kafka, barrier(30_000))
        .setPasswords(
            List.of(new NewPassword("ann", "SCRAM-SHA-256", "new", null)),
            UserOperations.list(kafka));
    assertEquals(passwords.size() - 1, appliedBySecond);
    assertEquals(4096, passwords.get(appliedBySecond));
  }

  @Test
  void topicThatIsBeingDeletedIsNotUsable() {
    var topics = new TopicOperations(kafka, barrier(10));
    topics.requireUsable("t");
    assertFails("being deleted", () -> topics.requireUsable("deleted"));
  }

  @Test
  void aclsThatWereCreatedDespiteAFailureAreCounted() {
    var acls =
        new NewAcls(
            "User:ann",
            null,
            null,
            List.of(AclBinding.Operation.READ, AclBinding.Operation.WRITE),
            AclBinding.ResourceType.TOPIC,
            null,
            "t");
    assertFails(
        "WRITE on TOPIC t from host *, although 1 of 2 were created",
        () -> new AclOperations(kafka, barrier(10)).create(acls.bindings()));
  }

  @Test
  void groupWithAnUnreadableOffsetIsShownButNotChanged() {
    var store = new KafkaGroupAdmin(kafka);
    assertEquals(List.of(0), store.loadAvailable("a", failures::add).partitionsIn("t"));
    assertTrue(failures.get(0).contains("a in t-1"), failures::toString);
    assertFails("b in t-1", () -> store.load("b"));
    assertEquals(1, Collections.frequency(asked, "LIST_GROUPS 1"));
  }

  @Test
  void groupWhoseProtocolIsOffIsShownWithoutMembers() {
    var group = new ListedGroup("a", GroupType.CONSUMER, "consumer", "Empty", 1);
    assertEquals(
        Map.of("a", new DescribedGroup("Empty", "", List.of())),
        new KafkaGroupAdmin(kafka)
            .describe(List.of(group), failure -> failures.add(failure.message())));
    assertEquals(List.of(), failures);
  }

  @Test
  void lagSaysWhyALeaderIsNotAvailable() {
    assertTrue(
        LagReport.fetch(kafka, "a").failures().stream()
            .anyMatch(failure -> failure.subject().contains("No route to broker 2")));
  }

  private ChangeBarrier barrier(long timeoutMs) {
    return new ChangeBarrier(cluster, timeoutMs, failures::add);
  }

  private static void assertFails(String cause, Runnable operation) {
    String message = assertThrows(OperationException.class, operation::run).getMessage();
    assertTrue(message.contains(cause), message);
  }

  private final class ScriptedBroker implements KafkaSender {
    private final int id;
    private int polls;

    ScriptedBroker(int id) {
      this.id = id;
    }

    @Override
    public <T> CompletableFuture<T> send(KafkaCall<?, T> call) {
      asked.add(call.api().name() + " " + id);
      return id == 2 && secondIsSilent
          ? new CompletableFuture<>()
          : CompletableFuture.supplyAsync(() -> exchange(call), Runnable::run);
    }

    private <R extends Record, T> T exchange(KafkaCall<R, T> call) {
      Record request = call.request().apply(call.maxVersion());
      Record response =
          switch (call.api()) {
            case METADATA -> metadata((Metadata.Request) request);
            case LIST_GROUPS ->
                new ListGroups.Response(
                    0,
                    OK,
                    List.of(
                        new ListGroups.Response.ListedGroup(
                            id == 1 ? "a" : "b", "consumer", "Empty", "")));
            case DESCRIBE_GROUPS ->
                new DescribeGroups.Response(
                    0,
                    List.of(
                        new DescribeGroups.Response.DescribedGroup(
                            OK, null, "", "Empty", "", "", List.of(), 0)));
            case CONSUMER_GROUP_DESCRIBE ->
                new ConsumerGroupDescribe.Response(
                    0,
                    List.of(
                        new ConsumerGroupDescribe.Response.DescribedGroup(
                            ErrorCode.UNSUPPORTED_VERSION.code(),
                            null,
                            "a",
                            "",
                            0,
                            0,
                            "",
                            List.of(),
                            0)));
            case OFFSET_FETCH -> offsets(((OffsetFetch.Request) request).groups().get(0).groupId());
            case CREATE_ACLS ->
                new CreateAcls.Response(
                    0,
                    Stream.of(OK, ErrorCode.INVALID_REQUEST.code())
                        .map(code -> new CreateAcls.Response.AclCreationResult(code, null))
                        .toList());
            case ALTER_USER_SCRAM_CREDENTIALS -> store((AlterUserScramCredentials.Request) request);
            case DESCRIBE_USER_SCRAM_CREDENTIALS -> users();
            default -> throw ClusterException.unavailable("No route to broker " + id);
          };
      return call.convert().apply(call.responseType().cast(response));
    }

    private Record metadata(Metadata.Request request) {
      var brokers = Stream.of(1, 2).map(n -> new Metadata.Response.Broker(n, "broker", n, null));
      var partition =
          new Metadata.Response.Partition(OK, 0, 2, 0, List.of(2), List.of(2), List.of());
      List<Metadata.Response.Topic> topics = new ArrayList<>();
      for (var topic : Objects.requireNonNull(request.topics())) {
        short error = "t".equals(topic.name()) ? OK : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION.code();
        topics.add(
            new Metadata.Response.Topic(
                error,
                topic.name(),
                Uuid.ZERO,
                false,
                error == OK ? List.of(partition) : List.of(),
                0));
      }
      return new Metadata.Response(0, brokers.toList(), null, 1, topics, 0, OK);
    }

    private Record offsets(String group) {
      var partitions =
          List.of(
              new OffsetFetch.Response.Partitions(0, 7, -1, "", OK),
              new OffsetFetch.Response.Partitions(
                  1, -1, -1, "", ErrorCode.COORDINATOR_NOT_AVAILABLE.code()));
      var topics = List.of(new OffsetFetch.Response.Topics("t", Uuid.ZERO, partitions));
      return new OffsetFetch.Response(
          0, List.of(), OK, List.of(new OffsetFetch.Response.Group(group, topics, OK)));
    }

    private Record store(AlterUserScramCredentials.Request request) {
      passwords.add(request.upsertions().get(0).iterations());
      return new AlterUserScramCredentials.Response(
          0, List.of(new AlterUserScramCredentials.Response.Result("ann", OK, null)));
    }

    /** The second broker catches up only at every third request. */
    private Record users() {
      int newest = passwords.size() - 1;
      if (id == 2 && ++polls % 3 == 0) {
        appliedBySecond = newest;
      }
      var info =
          new DescribeUserScramCredentials.Response.CredentialInfo(
              (byte) 1, passwords.get(id == 2 ? appliedBySecond : newest));
      var user = new DescribeUserScramCredentials.Response.Result("ann", OK, null, List.of(info));
      return new DescribeUserScramCredentials.Response(0, OK, null, List.of(user));
    }

    @Override
    public void close() {}
  }
}
