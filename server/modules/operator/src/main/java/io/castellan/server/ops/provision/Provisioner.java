package io.castellan.server.ops.provision;

import static io.castellan.server.kafkaclient.ClusterClient.ADMIN_TIMEOUT_MS;
import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.MetadataCalls;
import io.castellan.server.kafkaclient.RequestBatches;
import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.kafkaclient.admin.AclCalls;
import io.castellan.server.kafkaclient.admin.AdminError;
import io.castellan.server.kafkaclient.admin.ChangeBarrier;
import io.castellan.server.kafkaclient.admin.ConfigEdit;
import io.castellan.server.kafkaclient.admin.PartitionCalls;
import io.castellan.server.kafkaclient.admin.ScramCalls.ScramUser;
import io.castellan.server.kafkaclient.admin.TopicAdminCalls;
import io.castellan.server.kafkaclient.admin.TopicDraft;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.access.AclOperations;
import io.castellan.server.ops.access.NewPassword;
import io.castellan.server.ops.access.UserOperations;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.topics.ListedTopic;
import io.castellan.server.ops.topics.TopicAlteration;
import io.castellan.server.ops.topics.TopicGuard;
import io.castellan.server.ops.topics.TopicOperations;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Applies what is wanted in passes. Each pass compares first, so it does not matter whether a
 * request of the last one that got no response was executed. An item stays pending until it is
 * applied or refused.
 */
public final class Provisioner {
  /** KRaft refuses a request that makes more than 10,000 records. */
  private static final int RECORDS_PER_REQUEST = 1_000;

  /** A guess at the broker's {@code num.partitions}, to size the requests. */
  private static final int DEFAULT_PARTITIONS = 50;

  /** The failures of an operation that may succeed after a restart or a concurrent change. */
  private static final Set<Kind> TRANSIENT =
      Set.of(
          Kind.NOT_FOUND,
          Kind.CONFLICT,
          Kind.BAD_RESPONSE,
          Kind.RESPONSE_TOO_LARGE,
          Kind.UNAVAILABLE);

  /** What the cluster should have. Each user has a password for each of its mechanisms. */
  public record Wanted(
      List<TopicDraft> topics, Map<String, List<NewPassword>> users, List<AclBinding> acls) {}

  /** What has become of an item. */
  public enum Status {
    CREATED,
    ALTERED,
    UNCHANGED,
    REFUSED
  }

  /** The result for one topic, user or ACL. The detail is empty, or sentences. */
  public record Result(String kind, String name, Status status, String detail) {}

  private final KafkaClusterClient kafka;
  private final Consumer<Result> results;
  private final Consumer<String> notices;
  private final Map<String, TopicDraft> topics = new LinkedHashMap<>();
  private final Map<String, List<NewPassword>> users;
  private final Set<AclBinding> acls;
  private final List<String> obstacles = new ArrayList<>();

  public Provisioner(
      KafkaClusterClient kafka, Wanted wanted, Consumer<Result> results, Consumer<String> notices) {
    this.kafka = kafka;
    this.results = results;
    this.notices = notices;
    wanted.topics.forEach(topic -> topics.put(topic.name(), topic));
    users = new LinkedHashMap<>(wanted.users);
    acls = new LinkedHashSet<>(wanted.acls);
  }

  /** Makes a pass, and returns why items are still pending. */
  public List<String> apply() {
    obstacles.clear();
    var barrier = new ChangeBarrier(kafka.cluster(), ADMIN_TIMEOUT_MS, notices);
    try {
      // ACLs first, because a topic without any may be open to all. Users last, because one may be
      // this client's own.
      applyAcls(barrier);
      applyTopics(barrier);
      applyUsers(barrier);
    } catch (OperationException e) {
      obstacles.add(String.valueOf(e.getMessage()));
    }
    return List.copyOf(obstacles);
  }

  public int pending() {
    return topics.size() + users.size() + acls.size();
  }

  private void applyAcls(ChangeBarrier barrier) {
    if (acls.isEmpty()) {
      return;
    }
    // A rolling restart may be about to add the authorizer.
    AclOperations.list(kafka, null, null, unknownKind -> {})
        .orElseThrow(
            () ->
                OperationException.conflict(
                    "The cluster has no authorizer for the ACLs. See authorizer.class.name."))
        .stream()
        .filter(acls::contains)
        .forEach(acl -> finishAcl(acl, Status.UNCHANGED, ""));
    List<AclBinding> denialsFirst =
        acls.stream()
            .sorted(Comparator.comparing(acl -> acl.permission() != AclBinding.Permission.DENY))
            .toList();
    for (List<AclBinding> batch : RequestBatches.of(denialsFirst, RECORDS_PER_REQUEST)) {
      var errors =
          kafka.sendToAnyBroker(AclCalls.create(batch.stream().map(AclBinding::encode).toList()));
      List<AclBinding> created = new ArrayList<>();
      for (int i = 0; i < batch.size(); i++) {
        AdminError error = errors.get(i);
        if (!error.failed()) {
          created.add(batch.get(i));
        } else if (isTransient(error)) {
          error.check("create the ACLs");
        } else {
          finishAcl(batch.get(i), Status.REFUSED, error.describe("create the ACL"));
        }
      }
      new AclOperations(kafka, barrier).await(created, true);
      created.forEach(acl -> finishAcl(acl, Status.CREATED, ""));
    }
  }

  private void applyTopics(ChangeBarrier barrier) {
    List<TopicDraft> missing = new ArrayList<>();
    for (Metadata.Response.Topic found : kafka.metadata(List.copyOf(topics.keySet())).topics()) {
      TopicDraft wanted = requireNonNull(topics.get(found.name()));
      if (found.errorCode() == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION.code()) {
        missing.add(wanted);
      } else {
        attempt(
            () -> alter(found, wanted, barrier),
            reason -> finishTopic(wanted.name(), Status.REFUSED, reason));
      }
    }
    int largest =
        missing.stream()
            .mapToInt(
                topic ->
                    topic.config().size()
                        + (topic.partitions() == TopicDraft.DEFAULT
                            ? DEFAULT_PARTITIONS
                            : topic.partitions()))
            .max()
            .orElse(1);
    RequestBatches.of(missing, Math.max(1, RECORDS_PER_REQUEST / largest))
        .forEach(batch -> create(batch, barrier));
  }

  private void create(List<TopicDraft> batch, ChangeBarrier barrier) {
    List<String> created = new ArrayList<>();
    kafka
        .cluster()
        .sendToController(TopicAdminCalls.create(batch, ADMIN_TIMEOUT_MS))
        .forEach(
            (name, error) -> {
              if (!error.failed()) {
                created.add(name);
              } else if (isTransient(error)) {
                obstacles.add(error.describe("create topic " + name));
              } else {
                finishTopic(name, Status.REFUSED, error.describe("create it"));
              }
            });
    barrier.await(
        MetadataCalls.topics(created, false),
        shown -> shown.topics().stream().noneMatch(topic -> topic.partitions().isEmpty()));
    created.forEach(name -> finishTopic(name, Status.CREATED, ""));
  }

  private void alter(Metadata.Response.Topic found, TopicDraft wanted, ChangeBarrier barrier) {
    ClusterException.check(found.errorCode(), null, "describe topic " + wanted.name());
    ListedTopic topic = ListedTopic.of(found, LocalServerStatusProvider.NONE);
    if (wanted.replicas() != TopicDraft.DEFAULT
        && wanted.replicas() != topic.replicationFactor()
        && !isMovingTo(wanted)) {
      throw OperationException.badRequest(
          "Its replicationFactor is %s, not %s, and only a reassignment can change that."
              .formatted(topic.replicationFactor(), wanted.replicas()));
    }
    TopicAlteration plan =
        TopicAlteration.plan(
            kafka,
            TopicGuard.REMOTE,
            topic,
            wanted.partitions() == TopicDraft.DEFAULT ? null : wanted.partitions(),
            wanted.config().entrySet().stream()
                .map(entry -> new ConfigEdit(entry.getKey(), entry.getValue()))
                .toList());
    plan.apply(new TopicOperations(kafka, barrier));
    finishTopic(
        topic.name(),
        plan.steps().isEmpty() ? Status.UNCHANGED : Status.ALTERED,
        plan.steps().stream()
            .map(step -> "%s was %s, and is %s.".formatted(step.setting(), step.from(), step.to()))
            .collect(Collectors.joining(" ")));
  }

  /** A partition has both its old and its new replicas while it moves. */
  private boolean isMovingTo(TopicDraft wanted) {
    return kafka
        .cluster()
        .sendToController(PartitionCalls.reassignments(ADMIN_TIMEOUT_MS))
        .value()
        .stream()
        .anyMatch(
            move ->
                move.partition().topic().equals(wanted.name())
                    && move.to().size() == wanted.replicas());
  }

  /** Brokers do not tell whether a password is the stored one, so each is set. */
  private void applyUsers(ChangeBarrier barrier) {
    if (users.isEmpty()) {
      return;
    }
    List<ScramUser> present = UserOperations.list(kafka);
    new LinkedHashMap<>(users)
        .forEach(
            (name, passwords) ->
                attempt(
                    () -> {
                      new UserOperations(kafka, barrier).setPasswords(passwords, present);
                      boolean existed = present.stream().anyMatch(user -> user.name().equals(name));
                      finishUser(
                          name,
                          existed ? Status.ALTERED : Status.CREATED,
                          existed ? "The password was set." : "");
                    },
                    reason -> finishUser(name, Status.REFUSED, reason)));
  }

  private void attempt(Runnable change, Consumer<String> refuse) {
    try {
      change.run();
    } catch (OperationException e) {
      if (TRANSIENT.contains(e.kind())) {
        throw e; // Each further item could cost a timeout.
      } else if (e instanceof ClusterException refusal
          && refusal.error() == ErrorCode.INVALID_REPLICATION_FACTOR) {
        obstacles.add(e.getMessage());
      } else {
        refuse.accept(e.getMessage());
      }
    }
  }

  /** With ZooKeeper, new partitions need as many running brokers as they have replicas. */
  private static boolean isTransient(AdminError error) {
    return error.code().isRetriable()
        || error.is(
            ErrorCode.INVALID_REPLICATION_FACTOR,
            ErrorCode.TOPIC_ALREADY_EXISTS,
            ErrorCode.SECURITY_DISABLED,
            ErrorCode.UNKNOWN_SERVER_ERROR);
  }

  private void finishTopic(String name, Status status, String detail) {
    topics.remove(name);
    results.accept(new Result("topic", name, status, detail));
  }

  private void finishUser(String name, Status status, String detail) {
    users.remove(name);
    results.accept(new Result("user", name, status, detail));
  }

  private void finishAcl(AclBinding acl, Status status, String detail) {
    acls.remove(acl);
    results.accept(new Result("ACL", acl.describe(), status, detail));
  }
}
