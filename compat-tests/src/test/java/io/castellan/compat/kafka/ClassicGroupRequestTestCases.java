package io.castellan.compat.kafka;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DescribeGroups;
import io.castellan.kafka.protocol.message.JoinGroup;
import io.castellan.kafka.protocol.message.LeaveGroup.Request.MemberIdentity;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.testing.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToIntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Sends valid and invalid requests of every classic consumer group API to a broker. The invalid
 * requests have unknown member ids, stale or future generations, unsupported protocols or empty
 * group ids. The requests are repeated in rounds, each with new groups. Round n uses API version n,
 * or the nearest supported version.
 */
final class ClassicGroupRequestTestCases implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Pattern MEMBER_ID =
      Pattern.compile("(tests|i)-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
  private static final int FIRST_STATIC_MEMBERSHIP_VERSION = 5;

  private final List<RawKafkaConnection> connections = new ArrayList<>();
  private final Map<String, Uuid> topics = new HashMap<>();
  private final ApiResponseTranscript table = new ApiResponseTranscript();

  /**
   * Maps each broker-generated member id to an alias that is the same on every run. Aliases are
   * assigned in the order in which the ids first appear.
   */
  private final Map<String, String> memberAliases = new HashMap<>();

  private final boolean groupMaxSizeIsThree;
  private int round;
  private ToIntFunction<ApiKey> versions = api -> 0;

  /**
   * Connects to the broker and creates the test topic.
   *
   * @param groupMaxSizeIsThree whether the broker has {@code group.max.size=3}
   */
  ClassicGroupRequestTestCases(int port, boolean groupMaxSizeIsThree) throws IOException {
    this.groupMaxSizeIsThree = groupMaxSizeIsThree;
    for (int i = 0; i < 4; i++) {
      connections.add(new RawKafkaConnection(port));
    }
    topics.put("t", ConsumerGroupHeartbeatParityTest.createTopic(connections.get(0), "t", 2));
    Await.until(
        "a coordinator",
        TIMEOUT,
        () -> ConsumerGroupHeartbeatParityTest.hasCoordinator(connections.get(0)));
  }

  /** Returns the broker responses recorded so far, formatted as a table. */
  String transcript() {
    return table.toString();
  }

  @Override
  public void close() throws IOException {
    for (RawKafkaConnection connection : connections) {
      connection.close();
    }
  }

  /**
   * Runs every consumer group test scenario once with the given API versions.
   *
   * @param number the number of this test round
   * @param versionByApi the version to use for each API
   */
  void runRound(int number, ToIntFunction<ApiKey> versionByApi) throws IOException {
    round = number;
    versions = versionByApi;
    memberAliases.clear();
    unknownGroup(newClient(0, "unknown"));
    offsetsWithoutMembers(newClient(0, "simple"));
    emptyGroupId(newClient(0, "").withMemberId(""));
    invalidJoins(newClient(0, "refusing"));
    oneMember();
    twoMembers();
    if (groupMaxSizeIsThree && versions.applyAsInt(ApiKey.JOIN_GROUP) < 4) {
      // Test group.max.size only with JoinGroup versions before 4. From v4 on, a new member stays
      // pending until it rejoins with its assigned member id, and that would delay the rebalance in
      // this test.
      groupAtMaxSize();
    }
    if (versions.applyAsInt(ApiKey.JOIN_GROUP) >= FIRST_STATIC_MEMBERSHIP_VERSION) {
      staticMembers();
    }
  }

  /** Returns a client for the group once its coordinator has finished loading. */
  private RawClassicGroupClient newClient(int connectionIndex, String group) {
    String name = group.isEmpty() ? "" : group + "-r" + round;
    RawClassicGroupClient client =
        new RawClassicGroupClient(connections.get(connectionIndex), versions, topics, name);
    RawClassicGroupClient probe =
        new RawClassicGroupClient(connections.get(connectionIndex), api -> 7, topics, name);
    Await.until("the coordinator of " + name, TIMEOUT, () -> probe.fetch("t", 0).errorCode() == 0);
    return client;
  }

  private void record(String scenario, Object response) {
    Matcher ids = MEMBER_ID.matcher(String.valueOf(response));
    String text =
        ids.replaceAll(id ->
            memberAliases.computeIfAbsent(
                id.group(), any -> id.group(1) + "-" + memberAliases.size()));
    table.add(scenario, round, text.replace("-r" + round, "").replace(idOfTopic(), "TOPIC_ID"));
  }

  private String idOfTopic() {
    return topics.get("t").toString();
  }

  // The following scenarios use groups that have no members.

  private void unknownGroup(RawClassicGroupClient nonMember) throws IOException {
    RawClassicGroupClient unknownMember = nonMember.withMemberId("m").withGeneration(1);
    record("unknown group, join with an id", unknownMember.join());
    record("unknown group, sync", unknownMember.sync());
    record("unknown group, heartbeat", unknownMember.heartbeat());
    record("unknown group, leave", unknownMember.leave());
    record("unknown group, commit of a member", unknownMember.commit());
    record("unknown group, fetch", unknownMember.fetch("t", 0, 7));
    record("unknown group, describe", unknownMember.describe());
    record("unknown group, delete", unknownMember.delete());
  }

  private void offsetsWithoutMembers(RawClassicGroupClient nonMember) throws IOException {
    record("simple, commit", nonMember.commit());
    record("simple, commit without metadata", nonMember.commit("t", 1, null));
    record("simple, commit with oversized metadata", nonMember.commit("t", 1, "x".repeat(5000)));
    record("simple, commit for no such partition", nonMember.commit("t", 7, ""));
    record("simple, commit for no such topic", nonMember.commit("unknown", 0, ""));
    record("simple, commit under an id", nonMember.withMemberId("m").commit("t", 1, "m"));
    record("simple, commit of a generation", nonMember.withGeneration(0).commit("t", 1, "g"));
    record(
        "simple, commit of a member",
        nonMember.withMemberId("m").withGeneration(1).commit("t", 1, "both"));
    record("simple, fetch", sorted(nonMember.fetch("t", 0, 1, 7)));
    record("simple, fetch for no such topic", nonMember.fetch("unknown", 0));
    if (versions.applyAsInt(ApiKey.OFFSET_FETCH) >= 2) {
      record("simple, fetch all", sorted(nonMember.fetch(null)));
    }
    record("simple, heartbeat", nonMember.withMemberId("m").withGeneration(0).heartbeat());
    record("simple, sync", nonMember.withMemberId("m").withGeneration(0).sync());
    record("simple, leave", nonMember.withMemberId("m").leave());
    record("simple, join with an id", nonMember.withMemberId("m").join());
    record("simple, describe", nonMember.describe());
    record("simple, delete", nonMember.delete());
    record("simple, fetch when deleted", nonMember.fetch("t", 0));
    record("simple, describe when deleted", nonMember.describe());
  }

  private static String sorted(OffsetFetch.Response response) {
    List<String> found = new ArrayList<>();
    response
        .topics()
        .forEach(
            topic -> topic.partitions().forEach(partition -> found.add(topic.name() + partition)));
    for (OffsetFetch.Response.Group group : response.groups()) {
      group
          .topics()
          .forEach(topic ->
              topic
                  .partitions()
                  .forEach(partition -> found.add(topic.name() + topic.topicId() + partition)));
      found.add(" error " + group.errorCode());
    }
    found.sort(Comparator.naturalOrder());
    return response.errorCode() + " " + found;
  }

  private void emptyGroupId(RawClassicGroupClient nonMember) throws IOException {
    record("no group, join", nonMember.join());
    record("no group, sync", nonMember.withMemberId("m").withGeneration(1).sync());
    record("no group, heartbeat", nonMember.withMemberId("m").withGeneration(1).heartbeat());
    record("no group, leave", nonMember.withMemberId("m").leave());
    record("no group, delete before it has offsets", nonMember.delete());
    if (versions.applyAsInt(ApiKey.OFFSET_COMMIT) == 0) {
      // skip the rest for OffsetCommit v0: it stores offsets in ZooKeeper, where the empty group id
      // would need a znode with an empty name
      return;
    }
    record("no group, commit", nonMember.commit());
    record("no group, commit of a member", nonMember.withMemberId("m").withGeneration(1).commit());
    record("no group, fetch", nonMember.fetch("t", 0));
    record("no group, describe", nonMember.describe());
    record("no group, delete", nonMember.delete());
    record("no group, fetch when deleted", nonMember.fetch("t", 0));
  }

  private void invalidJoins(RawClassicGroupClient nonMember) throws IOException {
    String type = RawClassicGroupClient.TYPE;
    String protocol = RawClassicGroupClient.PROTOCOL;
    record("join, with too short a session", nonMember.join(1, type, protocol));
    record("join, with too long a session", nonMember.join(100_000_000, type, protocol));
    record("join, without a protocol", nonMember.join(10_000, type));
    record("join, without a type", nonMember.join(10_000, "", protocol));
    record("join, with an id", nonMember.withMemberId("m").join());
  }

  // The following scenarios use groups that have members.

  /**
   * Joins the group as a real client does, retrying with the assigned member id after
   * MEMBER_ID_REQUIRED.
   */
  private RawClassicGroupClient joinGroup(String label, RawClassicGroupClient member)
      throws IOException {
    JoinGroup.Response response = member.join();
    record(label + " joins", response);
    if (response.errorCode() == ErrorCode.MEMBER_ID_REQUIRED.code()) {
      response = member.withMemberId(response.memberId()).join();
      record(label + " joins with its id", response);
    }
    return member.withMemberId(response.memberId()).withGeneration(response.generationId());
  }

  private void oneMember() throws IOException {
    RawClassicGroupClient member = joinGroup("single member,", newClient(0, "one"));
    record("single member, before SyncGroup, heartbeat", member.heartbeat());
    record("single member, before SyncGroup, commit", member.commit());
    record(
        "single member, before SyncGroup, commit without a member id",
        member.withMemberId("").withGeneration(-1).commit());
    record("single member, before SyncGroup, joins again", member.join());
    record("single member, before SyncGroup, describe", describeSorted(member));
    invalidSyncs("single member, before SyncGroup", member);
    record(
        "single member, is in sync",
        member.sync("consumer", "range", Map.of(member.id(), 3, "z", 4)));
    record("single member, repeats SyncGroup", member.sync());
    record(
        "single member, assigns again", member.sync("consumer", "range", Map.of(member.id(), 5)));
    invalidSyncs("single member, after SyncGroup", member);
    everyMemberIdAndGeneration("single member, after SyncGroup", member);
    record("single member, describe", describeSorted(member));
    record("single member, delete", member.delete());
    incompatibleJoins(member);
    JoinGroup.Response rejoined = member.join();
    record("single member, joins again", rejoined);
    member = member.withGeneration(rejoined.generationId());
    record(
        "single member, in sync again", member.sync("consumer", "range", Map.of(member.id(), 6)));
    member = member.withMetadataBytes(8);
    rejoined = member.join();
    record("single member, joins with other metadata", rejoined);
    record("single member, joins with no session", member.join(1, "consumer", "range"));
    record("single member, joins with another type", member.join(10_000, "connect", "range"));
    record("single member, joins without a protocol", member.join(10_000, "consumer"));
    record("single member, the generation before", member.sync());
    member = member.withGeneration(rejoined.generationId());
    invalidLeaves(member);
    record("single member, leaves", member.leave());
    record("single member, leaves again", member.leave());
    record("single member, heartbeat after that", member.heartbeat());
    record("single member, join after that", member.join());
    record("single member, sync after that", member.sync());
    record("single member, commit after that", member.commit());
    record(
        "single member, commit without a member id after that",
        member.withMemberId("").withGeneration(-1).commit());
    record("single member, describe after that", describeSorted(member));
    record("single member, delete after that", member.delete());
    record("single member, heartbeat when deleted", member.heartbeat());
    record("single member, describe when deleted", describeSorted(member));
  }

  private void invalidSyncs(String phase, RawClassicGroupClient member) throws IOException {
    record(phase + ", sync of an unknown member", member.withMemberId("z").sync());
    record(phase + ", sync without a member id", member.withMemberId("").sync());
    record(
        phase + ", sync of a later generation",
        member.withGeneration(member.generation() + 1).sync());
    record(phase + ", sync of no generation", member.withGeneration(-1).sync());
    record(phase + ", sync of an unknown instance", member.withInstanceId("j").sync());
    if (versions.applyAsInt(ApiKey.SYNC_GROUP) >= 5) {
      record(phase + ", sync of another type", member.sync("connect", "range", Map.of()));
      record(phase + ", sync of another protocol", member.sync("consumer", "best", Map.of()));
    }
  }

  /** Sends heartbeats and commits with every combination of member id and generation. */
  private void everyMemberIdAndGeneration(String phase, RawClassicGroupClient member)
      throws IOException {
    for (String id : List.of(member.id(), "z", "")) {
      for (int generation = -1; generation <= member.generation() + 1; generation++) {
        RawClassicGroupClient variant = member.withMemberId(id).withGeneration(generation);
        String label =
            phase + ", '" + (id.equals(member.id()) ? "its own id" : id) + "' at " + generation;
        record(label + ", heartbeat", variant.heartbeat());
        record(label + ", commit", variant.commit());
      }
    }
    record(phase + ", heartbeat of an unknown instance", member.withInstanceId("j").heartbeat());
    record(phase + ", commit of an unknown instance", member.withInstanceId("j").commit());
  }

  private void incompatibleJoins(RawClassicGroupClient member) throws IOException {
    RawClassicGroupClient other = newClient(1, "one");
    recordRejectedJoin("of another type", other, other.join(10_000, "connect", "range"));
    recordRejectedJoin("of another protocol", other, other.join(10_000, "consumer", "best"));
    record("single member, heartbeat after newcomers", member.heartbeat());
  }

  /**
   * Records the response to a JoinGroup that is expected to be rejected. If the response is
   * MEMBER_ID_REQUIRED, this method sends LeaveGroup for the assigned member id, because the group
   * would otherwise wait for that member to join.
   */
  private void recordRejectedJoin(
      String label, RawClassicGroupClient other, JoinGroup.Response response) throws IOException {
    record("single member, a newcomer " + label, response);
    if (response.errorCode() == ErrorCode.MEMBER_ID_REQUIRED.code()) {
      record(
          "single member, a newcomer " + label + " gives its id back",
          other.withMemberId(response.memberId()).leave());
    }
  }

  private void invalidLeaves(RawClassicGroupClient member) throws IOException {
    record("single member, an unknown member leaves", member.withMemberId("z").leave());
    record("single member, leave without a member id", member.withMemberId("").leave());
    if (versions.applyAsInt(ApiKey.LEAVE_GROUP) >= 3) {
      record(
          "single member, an unknown instance leaves",
          member.withMemberId("").withInstanceId("j").leave());
      record("single member, it leaves as an instance", member.withInstanceId("j").leave());
      record("single member, none leave", member.leave(new MemberIdentity[0]));
      record(
          "single member, unknown members leave",
          member.leave(new MemberIdentity("z", null, "why"), new MemberIdentity("z", "j", null)));
    }
  }

  private void twoMembers() throws IOException {
    RawClassicGroupClient first = joinGroup("two members, the first", newClient(0, "two"));
    record(
        "two members, the first has all", first.sync("consumer", "range", Map.of(first.id(), 1)));
    RawClassicGroupClient second = newClient(1, "two").withMetadataBytes(2);
    if (versions.applyAsInt(ApiKey.JOIN_GROUP) >= 4) {
      second = second.withMemberId(second.join().memberId());
    }
    second.beginJoin();
    awaitRebalance(first);
    record("two members, preparing, sync", first.sync());
    record("two members, preparing, commit", first.commit());
    record(
        "two members, preparing, commit without a member id",
        first.withMemberId("").withGeneration(-1).commit());
    record("two members, preparing, describe", describeSorted(first));
    record("two members, preparing, delete", first.delete());
    everyMemberIdAndGeneration("two members, preparing", first);
    JoinGroup.Response joined = first.join();
    record("two members, the first joins again", withSortedMembers(joined));
    first = first.withGeneration(joined.generationId());
    joined = second.endJoin();
    record("two members, the second has joined", joined);
    second = second.withMemberId(joined.memberId()).withGeneration(joined.generationId());
    record("two members, completing, describe", describeSorted(first));
    record("two members, completing, the second joins again", second.join());
    everyMemberIdAndGeneration("two members, completing", second);
    second.beginSync();
    record(
        "two members, completing, the first assigns",
        first.sync("consumer", "range", Map.of(first.id(), 1, second.id(), 2)));
    record("two members, completing, the second has its part", second.endSync());
    record("two members, stable, describe", describeSorted(first));
    record("two members, stable, the second joins again", second.join());
    record(
        "two members, stable, the second assigns",
        second.sync("consumer", "range", Map.of("z", 9)));
    record("two members, stable, the second leaves", second.leave());
    record("two members, the second leaves again", second.leave());
    record("two members, the first sees the rebalance", first.heartbeat());
    record("two members, the first leaves", first.leave());
    record("two members, the group is empty", describeSorted(first));
  }

  /** Waits until the group is preparing a rebalance. */
  private static void awaitRebalance(RawClassicGroupClient member) {
    Await.until(
        "a rebalance",
        TIMEOUT,
        () -> member.heartbeat().errorCode() == ErrorCode.REBALANCE_IN_PROGRESS.code());
  }

  /** Makes four members join a group, although {@code group.max.size} is 3. */
  private void groupAtMaxSize() throws IOException {
    RawClassicGroupClient first = joinGroup("full group, the first", newClient(0, "crowd"));
    record("full group, the first has all", first.sync("consumer", "range", Map.of(first.id(), 1)));
    RawClassicGroupClient second = newClient(1, "crowd").withMetadataBytes(2);
    RawClassicGroupClient third = newClient(2, "crowd").withMetadataBytes(3);
    RawClassicGroupClient fourth = newClient(3, "crowd").withMetadataBytes(4);
    second.beginJoin();
    awaitRebalance(first);
    third.beginJoin();
    Await.until(
        "three members", TIMEOUT, () -> first.describe().groups().get(0).members().size() == 3);
    // During a rebalance, only members that await a JoinGroup response count toward group.max.size,
    // which is 3. The first member has not rejoined yet, so the broker accepts a fourth.
    fourth.beginJoin();
    Await.until(
        "four members", TIMEOUT, () -> first.describe().groups().get(0).members().size() == 4);
    record("full group, the first is too late", first.join());
    for (RawClassicGroupClient other : List.of(second, third, fourth)) {
      // Record only the error code and generation, because the rest of the response depends on
      // which member became the group leader.
      JoinGroup.Response joined = other.endJoin();
      record("full group, another", joined.errorCode() + " generation " + joined.generationId());
    }
    record("full group, the first comes back", first.withMemberId("").join());
    record("full group, describe", describeSorted(first));
  }

  private void staticMembers() throws IOException {
    RawClassicGroupClient original =
        joinGroup("static, it", newClient(0, "static").withInstanceId("i"));
    record("static, it has all", original.sync("consumer", "range", Map.of(original.id(), 1)));
    everyMemberIdAndGeneration("static", original);
    JoinGroup.Response joined = original.withMemberId("").join();
    record("static, it comes back", joined);
    RawClassicGroupClient replacement =
        original.withMemberId(joined.memberId()).withGeneration(joined.generationId());
    record("static, it has its part", replacement.sync());
    record("static, fenced member, heartbeat", original.heartbeat());
    record(
        "static, fenced member, heartbeat without a name",
        original.withInstanceId(null).heartbeat());
    record("static, fenced member, sync", original.sync());
    record("static, fenced member, commit", original.commit());
    record("static, fenced member, join", original.join());
    record("static, fenced member, leave", original.leave());
    record("static, another name", replacement.withInstanceId("j").join());
    record("static, describe", describeSorted(replacement));
    joined = replacement.join();
    record("static, it joins again", joined);
    replacement = replacement.withGeneration(joined.generationId());
    record(
        "static, it assigns again",
        replacement.sync("consumer", "range", Map.of(replacement.id(), 2)));
    joined = replacement.withMemberId("").withMetadataBytes(5).join();
    record("static, it comes back with other metadata", joined);
    replacement = replacement.withMemberId(joined.memberId()).withGeneration(joined.generationId());
    record(
        "static, it assigns after the rebalance",
        replacement.sync("consumer", "range", Map.of(replacement.id(), 3)));
    record("static, it leaves without its name", replacement.withInstanceId(null).leave());
    record("static, it is removed by its name", replacement.withMemberId("").leave());
    record("static, it is removed again", replacement.withMemberId("").leave());
    record("static, describe when removed", describeSorted(replacement));
  }

  // The following methods sort response fields whose order is unspecified.

  /**
   * Sorts the members in a JoinGroup response, because the group leader receives them in no
   * particular order.
   */
  private static JoinGroup.Response withSortedMembers(JoinGroup.Response response) {
    return new JoinGroup.Response(
        response.throttleTimeMs(),
        response.errorCode(),
        response.generationId(),
        response.protocolType(),
        response.protocolName(),
        response.leader(),
        response.skipAssignment(),
        response.memberId(),
        response.members().stream()
            .sorted(Comparator.comparingInt(member -> member.metadata().size()))
            .toList());
  }

  private String describeSorted(RawClassicGroupClient client) throws IOException {
    DescribeGroups.Response response = client.describe();
    DescribeGroups.Response.DescribedGroup group = response.groups().get(0);
    // Member ids are random, so sort the members by the aliases that the test gave them. A member
    // without an alias gets the key "~", which sorts last.
    Map<String, String> members = new TreeMap<>();
    group
        .members()
        .forEach(member ->
            members.put(memberAliases.getOrDefault(member.memberId(), "~"), member.toString()));
    return "error="
        + group.errorCode()
        + " "
        + group.errorMessage()
        + " state="
        + group.groupState()
        + " type="
        + group.protocolType()
        + " protocol="
        + group.protocolData()
        + " operations="
        + group.authorizedOperations()
        + " members="
        + members.values();
  }
}
