package io.castellan.server.ops.provision;

import static io.castellan.server.kafkaclient.ClusterClient.ADMIN_TIMEOUT_MS;
import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.RequestBatches;
import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.kafkaclient.admin.ConfigEdit;
import io.castellan.server.kafkaclient.admin.PartitionCalls;
import io.castellan.server.kafkaclient.admin.ScramCalls.ScramUser;
import io.castellan.server.kafkaclient.admin.TopicDraft;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.access.AclOperations;
import io.castellan.server.ops.access.NewPassword;
import io.castellan.server.ops.access.UserOperations;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.topics.ConfigRisks;
import io.castellan.server.ops.topics.ListedTopic;
import io.castellan.server.ops.topics.TopicAlteration;
import io.castellan.server.ops.topics.TopicGuard;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The differences between a cluster and what is wanted, which a run applies and a dry run shows.
 * Making it changes nothing. The parts are in the order in which they are applied: ACLs first,
 * because a topic without any may be open to all, and users last, because one may be this client's.
 */
final class ProvisionPlan {
  /** KRaft refuses a request that makes more than 10,000 records. */
  static final int RECORDS_PER_REQUEST = 1_000;

  /** A guess at the broker's {@code num.partitions}, to size the requests. */
  private static final int DEFAULT_PARTITIONS = 50;

  /** The failures of an operation that may succeed after a restart or a concurrent change. */
  static final Set<Kind> TRANSIENT =
      Set.of(
          Kind.NOT_FOUND,
          Kind.CONFLICT,
          Kind.BAD_RESPONSE,
          Kind.RESPONSE_TOO_LARGE,
          Kind.UNAVAILABLE);

  /**
   * The passwords to set. Brokers do not tell whether a password is the stored one.
   *
   * @param present the user's credentials
   */
  record UserChange(String name, List<NewPassword> passwords, List<ScramUser> present) {
    /** Returns the mechanisms that the user lacks, or has with other iterations. */
    List<String> differences() {
      return passwords.stream()
          .filter(each ->
              each.iterations() == null
                  || !present.contains(new ScramUser(name, each.mechanism(), each.iterations())))
          .map(NewPassword::mechanism)
          .toList();
    }
  }

  final List<AclBinding> presentAcls = new ArrayList<>();

  /** Denials come first. */
  final List<AclBinding> newAcls = new ArrayList<>();

  /** Has all existing topics that are not refused, also those with nothing to change. */
  final List<TopicAlteration> alterations = new ArrayList<>();

  final List<TopicDraft> newTopics = new ArrayList<>();
  final List<UserChange> users = new ArrayList<>();
  final Map<String, String> refusedTopics = new LinkedHashMap<>();
  final Map<String, String> refusedUsers = new LinkedHashMap<>();

  /** Why the comparison has stopped. The items after that point are in none of the lists. */
  @Nullable String obstacle;

  /** Whether this client lacks the permission to compare something. */
  boolean lacksPermission;

  private final KafkaClusterClient kafka;

  ProvisionPlan(
      KafkaClusterClient kafka,
      Collection<AclBinding> acls,
      Map<String, TopicDraft> topics,
      Map<String, List<NewPassword>> passwords) {
    this.kafka = kafka;
    try {
      compareAcls(acls);
      compareTopics(topics);
      compareUsers(passwords);
    } catch (OperationException e) {
      obstacle = e.getMessage();
      lacksPermission |= e.kind() == Kind.FORBIDDEN;
    }
  }

  /** Returns the new topics, in as many requests as they need. */
  List<List<TopicDraft>> topicBatches() {
    int largest =
        newTopics.stream()
            .mapToInt(topic ->
                topic.config().size()
                    + (topic.partitions() == TopicDraft.DEFAULT
                        ? DEFAULT_PARTITIONS
                        : topic.partitions()))
            .max()
            .orElse(1);
    return RequestBatches.of(newTopics, Math.max(1, RECORDS_PER_REQUEST / largest));
  }

  /** Returns the warnings about the config values that would be set. */
  List<String> doubts() {
    List<String> all = new ArrayList<>();
    for (TopicAlteration each : alterations) {
      each.doubts().forEach(doubt -> all.add("Topic " + each.topic() + ": " + doubt));
    }
    for (TopicDraft each : newTopics) {
      ConfigRisks.doubts(each.config(), null)
          .forEach(doubt -> all.add("Topic " + each.name() + ": " + doubt));
    }
    return all;
  }

  private void compareAcls(Collection<AclBinding> wanted) {
    if (wanted.isEmpty()) {
      return;
    }
    // A rolling restart may be about to add the authorizer.
    Set<AclBinding> stored =
        new HashSet<>(
            AclOperations.list(kafka, null, null, unknownKind -> {})
                .orElseThrow(() ->
                    OperationException.conflict(
                        "The cluster has no authorizer for the ACLs. See authorizer.class.name.")));
    wanted.forEach(acl -> (stored.contains(acl) ? presentAcls : newAcls).add(acl));
    newAcls.sort(Comparator.comparing(acl -> acl.permission() != AclBinding.Permission.DENY));
  }

  private void compareTopics(Map<String, TopicDraft> topics) {
    for (Metadata.Response.Topic found : kafka.metadata(List.copyOf(topics.keySet())).topics()) {
      TopicDraft wanted = requireNonNull(topics.get(found.name()));
      try {
        if (found.errorCode() == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION.code()) {
          newTopics.add(wanted);
        } else {
          alterations.add(compare(found, wanted));
        }
      } catch (OperationException e) {
        if (TRANSIENT.contains(e.kind())) {
          throw e; // Each further topic could cost a timeout.
        }
        lacksPermission |= e.kind() == Kind.FORBIDDEN;
        refusedTopics.put(wanted.name(), e.getMessage());
      }
    }
  }

  private TopicAlteration compare(Metadata.Response.Topic found, TopicDraft wanted) {
    ClusterException.check(found.errorCode(), null, "describe topic " + wanted.name());
    ListedTopic topic = ListedTopic.of(found, LocalServerStatusProvider.NONE);
    if (wanted.replicas() != TopicDraft.DEFAULT
        && wanted.replicas() != topic.replicationFactor()
        && !isMovingTo(wanted)) {
      throw OperationException.badRequest(
          "Its replicationFactor is %s, not %s, and only a reassignment can change that."
              .formatted(topic.replicationFactor(), wanted.replicas()));
    }
    return TopicAlteration.plan(
        kafka,
        TopicGuard.REMOTE,
        topic,
        wanted.partitions() == TopicDraft.DEFAULT ? null : wanted.partitions(),
        wanted.config().entrySet().stream()
            .map(entry -> new ConfigEdit(entry.getKey(), entry.getValue()))
            .toList());
  }

  /** A partition has both its old and its new replicas while it moves. */
  private boolean isMovingTo(TopicDraft wanted) {
    return kafka
        .cluster()
        .sendToController(PartitionCalls.reassignments(ADMIN_TIMEOUT_MS))
        .value()
        .stream()
        .anyMatch(move ->
            move.partition().topic().equals(wanted.name())
                && move.to().size() == wanted.replicas());
  }

  private void compareUsers(Map<String, List<NewPassword>> wanted) {
    List<ScramUser> stored = wanted.isEmpty() ? List.of() : UserOperations.list(kafka);
    wanted.forEach((name, passwords) -> {
      List<ScramUser> own = stored.stream().filter(user -> user.name().equals(name)).toList();
      String objection = own.isEmpty() ? UserOperations.objection(name) : null;
      if (objection == null) {
        users.add(
            new UserChange(
                name, passwords.stream().map(each -> keepingIterations(each, own)).toList(), own));
      } else {
        refusedUsers.put(name, objection);
      }
    });
  }

  private static NewPassword keepingIterations(NewPassword wanted, List<ScramUser> own) {
    return own.stream()
        .filter(user -> wanted.iterations() == null && user.mechanism().equals(wanted.mechanism()))
        .map(user ->
            new NewPassword(
                wanted.name(), wanted.mechanism(), wanted.password(), user.iterations()))
        .findFirst()
        .orElse(wanted);
  }
}
