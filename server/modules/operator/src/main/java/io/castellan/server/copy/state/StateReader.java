package io.castellan.server.copy.state;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.CreateAcls.Request.AclCreation;
import io.castellan.server.copy.GroupOffsetCopier;
import io.castellan.server.copy.GroupOffsetCopier.Commit;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.state.ClusterState.StoredLogin;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.RequestBatches;
import io.castellan.server.kafkaclient.admin.AclCalls;
import io.castellan.server.kafkaclient.admin.AdminError;
import io.castellan.server.kafkaclient.admin.AdminResult;
import io.castellan.server.kafkaclient.admin.ClusterAdmin;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.DescribedConfig;
import io.castellan.server.kafkaclient.admin.GroupCalls;
import io.castellan.server.kafkaclient.admin.GroupListing;
import io.castellan.server.kafkaclient.admin.OffsetCalls;
import io.castellan.server.kafkaclient.admin.PartitionCalls;
import io.castellan.server.kafkaclient.admin.QuotaCalls;
import io.castellan.server.kafkaclient.admin.QuotaCalls.EntityQuota;
import io.castellan.server.kafkaclient.admin.ScramCalls;
import io.castellan.server.kafkaclient.admin.ScramTransfer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads a cluster's state once, and collects what it cannot read. It changes nothing. A cluster
 * without the API for something is taken to have none of it.
 */
public final class StateReader {
  private static final int GROUPS_PER_REQUEST = 100;

  private final ClusterClient client;
  private final String side;
  private final Set<Difference> unread = new LinkedHashSet<>();
  private final Set<String> unsupported = new HashSet<>();
  private boolean mayPass;
  private @Nullable List<GroupListing> listing;
  private @Nullable AdminResult<List<AclCreation>> acls;

  /** The side is what messages call the cluster. */
  public StateReader(ClusterClient client, String side) {
    this.client = client;
    this.side = side;
  }

  public List<Difference> unread() {
    return List.copyOf(unread);
  }

  /** Returns whether it found no API for the {@code quotas}, the {@code users} or the like. */
  public boolean lacksApi(String what) {
    return unsupported.contains(what);
  }

  /** Returns whether another attempt would read no more. */
  public boolean isFinal() {
    return !mayPass;
  }

  /** Returns the groups' offsets in some topics, and all their configs. */
  public GroupSnapshot groups(Predicate<String> topics) {
    Map<String, List<Commit>> commits =
        read(
            "groups",
            Map.of(),
            () ->
                GroupOffsetCopier.read(
                    client,
                    topics,
                    this::onGroupsFailure,
                    (group, error) -> checkGroup(group, "offsets", error)));
    return new GroupSnapshot(commits, shareStarts(), groupConfigs()).inTopics(topics);
  }

  /** Returns what {@link #groups} does, without the committed offsets. */
  public GroupSnapshot sharesAndConfigs(Predicate<String> topics) {
    return new GroupSnapshot(Map.of(), shareStarts(), groupConfigs()).inTopics(topics);
  }

  private void onGroupsFailure(ClusterException failure) {
    mayPass |= !failure.isDenial();
    unread.add(Kind.UNREAD.of("groups", failure.getMessage()));
  }

  private List<GroupListing> listing() {
    if (listing == null) {
      listing =
          read(
              "groups",
              List.of(),
              () ->
                  new ClusterAdmin(client, 0).groups(client.liveBrokers(), this::onGroupsFailure));
    }
    return listing;
  }

  /** Asks the coordinators about some of their groups. */
  private <T> List<T> ask(
      Predicate<GroupListing> chosen, Function<List<String>, KafkaCall<?, List<T>>> call) {
    List<T> results = new ArrayList<>();
    listing().stream()
        .filter(chosen)
        .collect(Collectors.groupingBy(GroupListing::coordinatorId))
        .forEach((broker, groups) -> {
          for (var ids :
              RequestBatches.of(
                  groups.stream().map(GroupListing::id).toList(), GROUPS_PER_REQUEST)) {
            try {
              results.addAll(client.send(broker, call.apply(ids)));
            } catch (ClusterException e) {
              onGroupsFailure(e);
            }
          }
        });
    return results;
  }

  public Set<String> groupsWithMembers() {
    Map<String, String> states = new HashMap<>();
    listing().forEach(group -> states.put(group.id(), group.state()));
    // Kafka lists the states from 2.6 on (KIP-518).
    ask(group -> group.state().isEmpty(), GroupCalls::describeClassic)
        .forEach(group -> states.put(group.groupId(), group.groupState()));
    states.values().removeAll(Set.of("Empty", "Dead"));
    return states.keySet();
  }

  Map<String, List<Commit>> shareStarts() {
    Map<String, List<Commit>> starts = new TreeMap<>();
    for (var found : ask(GroupListing::isShareGroup, OffsetCalls::fetchShare)) {
      checkGroup(found.group(), "offsets", found.error().or(AdminError.first(found.failures())));
      List<Commit> own = new ArrayList<>();
      found
          .offsets()
          .forEach((id, at) -> own.add(new Commit(id.topic(), id.partition(), at.offset(), "")));
      starts.put(found.group(), own);
    }
    return starts;
  }

  public Map<String, Map<String, String>> groupConfigs() {
    Map<String, Map<String, String>> configs = new TreeMap<>();
    for (List<String> ids : RequestBatches.of(configuredGroups(), GROUPS_PER_REQUEST)) {
      List<DescribedConfig> described =
          read("groups", List.of(), () -> client.sendToAnyBroker(ConfigCalls.describeGroups(ids)));
      for (DescribedConfig config : described) {
        String group = config.target().name();
        // Kafka 3 does not know the resource type.
        checkGroup(group, "config", config.error().ignoring(ErrorCode.INVALID_REQUEST));
        config
            .own()
            .forEach(entry ->
                configs
                    .computeIfAbsent(group, id -> new TreeMap<>())
                    .put(entry.name(), String.valueOf(entry.value())));
      }
    }
    return configs;
  }

  private List<String> configuredGroups() {
    try {
      return client.sendToAnyBroker(ConfigCalls.configuredGroups()).orThrow("list the groups");
    } catch (ClusterException unsupportedOrDenied) {
      // No key applies to a classic group.
      return listing().stream()
          .filter(group -> !group.type().isEmpty() && !group.type().equalsIgnoreCase("classic"))
          .map(GroupListing::id)
          .toList();
    }
  }

  private void checkGroup(String group, String what, AdminError error) {
    if (error
        .ignoring(ErrorCode.GROUP_ID_NOT_FOUND, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
        .failed()) {
      mayPass |= error.code().isRetriable();
      unread.add(
          Kind.GROUP.of(
              group,
              error.describe("read the %s of group %s in the %s".formatted(what, group, side))));
    }
  }

  public List<AclCreation> acls() {
    return read("acls", List.of(), () -> describeAcls().orThrow("read the ACLs of the " + side));
  }

  public boolean hasAuthorizer() {
    return !describeAcls().error().is(ErrorCode.SECURITY_DISABLED, ErrorCode.UNSUPPORTED_VERSION);
  }

  private AdminResult<List<AclCreation>> describeAcls() {
    if (acls == null) {
      try {
        acls = client.sendToAnyBroker(AclCalls.describe(null, null));
      } catch (ClusterException e) {
        acls = new AdminResult<>(List.of(), new AdminError(e.error(), e.getMessage()));
      }
    }
    return acls;
  }

  public List<EntityQuota> quotas() {
    return read(
        "quotas",
        List.of(),
        () ->
            client
                .sendToAnyBroker(QuotaCalls.describe())
                .orThrow(
                    "read the quotas of the "
                        + side
                        + ", which needs DescribeConfigs on the cluster"));
  }

  /** Returns the SCRAM users without their credentials. */
  public List<StoredLogin> users() {
    return read(
        "users",
        List.of(),
        () ->
            client
                .sendToAnyBroker(ScramCalls.describe())
                .orThrow("list the SCRAM users of the " + side)
                .stream()
                .map(user -> new StoredLogin(user.name(), user.mechanism(), null))
                .toList());
  }

  /** Returns the SCRAM users, with their credentials if the brokers give those to this user. */
  public List<StoredLogin> usersWithCredentials() {
    List<StoredLogin> users = users();
    Map<String, String> texts =
        users.isEmpty() ? Map.of() : read("users", Map.of(), this::credentials);
    return users.stream()
        .map(login ->
            login.with(texts.get(ScramTransfer.entryName(login.mechanism(), login.user()))))
        .toList();
  }

  private Map<String, String> credentials() {
    int broker = client.liveBrokers().stream().findFirst().orElse(-1);
    return client.send(broker, ScramTransfer.isSupported(broker))
        ? client.send(broker, ScramTransfer.export(broker)).value()
        : Map.of();
  }

  /**
   * Notes the topics and groups that the brokers leave out of their lists for this user. With
   * Describe on the cluster, it can list all groups, and all topics in the log directories.
   */
  public void findHidden(TopicChoice choice) {
    if (describeAcls().error().is(ErrorCode.CLUSTER_AUTHORIZATION_FAILED)) {
      for (String kind : choice.isByName() ? List.of("groups") : List.of("topics", "groups")) {
        unread.add(
            Kind.UNREAD.of(
                kind,
                "The %s may have %s that this user cannot see. To rule that out, it needs Describe on the cluster."
                    .formatted(side, kind)));
      }
    } else if (hasAuthorizer() && !choice.isByName()) {
      List<String> hidden =
          read("topics", List.of(), () -> hiddenTopics(choice.filter(TopicChoice::isInternal)));
      hidden.forEach(name ->
          unread.add(
              Kind.TOPIC.of(
                  name,
                  "The %s has topic %s, which this user may not describe.".formatted(side, name))));
    }
  }

  private List<String> hiddenTopics(Predicate<String> chosen) {
    Set<String> stored =
        client
            .sendToAll(client.liveBrokers(), broker -> PartitionCalls.logDirs(null))
            .values()
            .stream()
            .flatMap(response -> response.results().stream())
            .flatMap(directory -> directory.topics().stream())
            .map(topic -> topic.name())
            .filter(chosen)
            .collect(Collectors.toCollection(TreeSet::new));
    return client.metadata(stored).topics().stream()
        .filter(topic -> topic.errorCode() == ErrorCode.TOPIC_AUTHORIZATION_FAILED.code())
        .map(topic -> String.valueOf(topic.name()))
        .toList();
  }

  private <T> T read(String what, T nothing, Supplier<T> reader) {
    try {
      return reader.get();
    } catch (ClusterException e) {
      if (e.error() == ErrorCode.UNSUPPORTED_VERSION) {
        unsupported.add(what);
      } else if (e.error() != ErrorCode.SECURITY_DISABLED) {
        mayPass |= e.error().isRetriable();
        unread.add(Kind.UNREAD.of(what, e.getMessage()));
      }
      return nothing;
    }
  }
}
