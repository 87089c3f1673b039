package io.castellan.server.ops.provision;

import static io.castellan.server.kafkaclient.ClusterClient.ADMIN_TIMEOUT_MS;
import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.MetadataCalls;
import io.castellan.server.kafkaclient.RequestBatches;
import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.kafkaclient.admin.AclCalls;
import io.castellan.server.kafkaclient.admin.AdminError;
import io.castellan.server.kafkaclient.admin.ChangeBarrier;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.TopicAdminCalls;
import io.castellan.server.kafkaclient.admin.TopicDraft;
import io.castellan.server.ops.access.AclOperations;
import io.castellan.server.ops.access.NewPassword;
import io.castellan.server.ops.access.UserOperations;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.topics.TopicAlteration;
import io.castellan.server.ops.topics.TopicOperations;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Applies what is wanted in passes. Each pass makes a {@link ProvisionPlan} and executes it, so it
 * does not matter whether a request of the last one that got no response was executed. An item
 * stays pending until it is applied or refused.
 */
public final class Provisioner {
  /** What the cluster should have. Each user has a password for each of its mechanisms. */
  public record Wanted(
      List<TopicDraft> topics, Map<String, List<NewPassword>> users, List<AclBinding> acls) {}

  /** What has become of an item, or in a preview what would. */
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
  private final Set<String> doubts = new HashSet<>();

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
    return pass(plan -> {
      var barrier = new ChangeBarrier(kafka.cluster(), ADMIN_TIMEOUT_MS, notices);
      createAcls(plan, barrier);
      // The file may give this client the permission that it needs for the rest.
      ProvisionPlan rest = plan.lacksPermission && !plan.newAcls.isEmpty() ? plan() : plan;
      settle(rest);
      rest.alterations.forEach(each -> alter(each, barrier));
      rest.topicBatches().forEach(batch -> create(batch, barrier));
      rest.users.forEach(user -> setPasswords(user, barrier));
    });
  }

  /**
   * Like {@link #apply}, but only reports what that would do. The brokers validate the new topics
   * and configs. A user who would only get its password again counts as unchanged.
   */
  public List<String> preview() {
    return pass(plan -> {
      plan.newAcls.forEach(acl -> finishAcl(acl, Status.CREATED, ""));
      settle(plan);
      plan.alterations.forEach(this::preview);
      plan.topicBatches().forEach(this::preview);
      plan.users.forEach(this::preview);
    });
  }

  public int pending() {
    return topics.size() + users.size() + acls.size();
  }

  private List<String> pass(Consumer<ProvisionPlan> use) {
    obstacles.clear();
    try {
      use.accept(plan());
    } catch (OperationException e) {
      obstacles.add(String.valueOf(e.getMessage()));
    }
    return List.copyOf(obstacles);
  }

  private ProvisionPlan plan() {
    var plan = new ProvisionPlan(kafka, acls, topics, users);
    plan.presentAcls.forEach(acl -> finishAcl(acl, Status.UNCHANGED, ""));
    return plan;
  }

  /** Reports what needs no request. */
  private void settle(ProvisionPlan plan) {
    Stream.ofNullable(plan.obstacle).forEach(obstacles::add);
    plan.doubts().stream().filter(doubts::add).forEach(notices);
    plan.refusedTopics.forEach((name, reason) -> finishTopic(name, Status.REFUSED, reason));
    plan.refusedUsers.forEach((name, reason) -> finishUser(name, Status.REFUSED, reason));
  }

  private void createAcls(ProvisionPlan plan, ChangeBarrier barrier) {
    for (List<AclBinding> batch :
        RequestBatches.of(plan.newAcls, ProvisionPlan.RECORDS_PER_REQUEST)) {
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

  private void create(List<TopicDraft> batch, ChangeBarrier barrier) {
    List<String> created = send(batch, false);
    barrier.await(
        MetadataCalls.topics(created, false),
        shown -> shown.topics().stream().noneMatch(topic -> topic.partitions().isEmpty()));
    created.forEach(name -> finishTopic(name, Status.CREATED, ""));
  }

  private void preview(List<TopicDraft> batch) {
    for (String name : send(batch, true)) {
      TopicDraft topic = requireNonNull(topics.get(name));
      List<String> settings = new ArrayList<>();
      if (topic.partitions() != TopicDraft.DEFAULT) {
        settings.add("partitions=" + topic.partitions());
      }
      if (topic.replicas() != TopicDraft.DEFAULT) {
        settings.add("replicationFactor=" + topic.replicas());
      }
      topic.config().forEach((key, value) -> settings.add(key + "=" + value));
      finishTopic(
          name,
          Status.CREATED,
          settings.isEmpty() ? "" : "It would have " + String.join(", ", settings) + ".");
    }
  }

  /** Returns the topics that the controller accepts. */
  private List<String> send(List<TopicDraft> batch, boolean validateOnly) {
    List<String> accepted = new ArrayList<>();
    kafka
        .cluster()
        .sendToController(TopicAdminCalls.create(batch, ADMIN_TIMEOUT_MS, validateOnly))
        .forEach((name, error) -> {
          if (!error.failed()) {
            accepted.add(name);
          } else if (isTransient(error)) {
            obstacles.add(error.describe("create topic " + name));
          } else {
            finishTopic(name, Status.REFUSED, error.describe("create it"));
          }
        });
    return accepted;
  }

  private void alter(TopicAlteration change, ChangeBarrier barrier) {
    attempt(
        () -> {
          change.apply(new TopicOperations(kafka, barrier));
          finishAlteration(change, "%s was %s, and is %s.", List.of());
        },
        reason -> finishTopic(change.topic(), Status.REFUSED, reason));
  }

  private void preview(TopicAlteration change) {
    attempt(
        () -> {
          if (!change.edits().isEmpty()) {
            validate(change);
          }
          finishAlteration(change, "%s is %s, and would be %s.", change.risks());
        },
        reason -> finishTopic(change.topic(), Status.REFUSED, reason));
  }

  private void validate(TopicAlteration change) {
    try {
      AdminError.first(
              kafka.sendToAnyBroker(
                  ConfigCalls.alterTopics(Map.of(change.topic(), change.edits()), true)))
          .check("change its config");
    } catch (ClusterException e) {
      if (e.error() != ErrorCode.UNSUPPORTED_VERSION) { // Before Kafka 2.3
        throw e;
      }
    }
  }

  private void finishAlteration(TopicAlteration change, String sentence, List<String> risks) {
    finishTopic(
        change.topic(),
        change.steps().isEmpty() ? Status.UNCHANGED : Status.ALTERED,
        Stream.concat(
                change.steps().stream()
                    .map(step -> sentence.formatted(step.setting(), step.from(), step.to())),
                risks.stream().distinct())
            .collect(Collectors.joining(" ")));
  }

  private void setPasswords(ProvisionPlan.UserChange user, ChangeBarrier barrier) {
    attempt(
        () -> {
          new UserOperations(kafka, barrier).setPasswords(user.passwords(), user.present());
          boolean existed = !user.present().isEmpty();
          finishUser(
              user.name(),
              existed ? Status.ALTERED : Status.CREATED,
              existed ? "The password was set." : "");
        },
        reason -> finishUser(user.name(), Status.REFUSED, reason));
  }

  private void preview(ProvisionPlan.UserChange user) {
    if (user.present().isEmpty()) {
      finishUser(user.name(), Status.CREATED, "");
    } else if (user.differences().isEmpty()) {
      finishUser(
          user.name(),
          Status.UNCHANGED,
          "Its password would be set again, because brokers do not tell whether it differs.");
    } else {
      finishUser(
          user.name(),
          Status.ALTERED,
          "Its credential is missing or has other iterations for "
              + String.join(" and ", user.differences())
              + ".");
    }
  }

  private void attempt(Runnable change, Consumer<String> refuse) {
    try {
      change.run();
    } catch (OperationException e) {
      if (ProvisionPlan.TRANSIENT.contains(e.kind())) {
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
