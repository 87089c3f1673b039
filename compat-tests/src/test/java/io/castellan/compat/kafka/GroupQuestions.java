package io.castellan.compat.kafka;

import io.castellan.compat.harness.Waiting;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DescribeGroups;
import io.castellan.kafka.protocol.message.JoinGroup;
import io.castellan.kafka.protocol.message.LeaveGroup.Request.MemberIdentity;
import io.castellan.kafka.protocol.message.OffsetFetch;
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
 * Sends every classic group request to a broker, both valid and invalid: with unknown member ids,
 * stale or future generations, unsupported protocols and empty group ids. It runs in rounds, each
 * with its own groups. Round n sends each request in version n, or in the nearest supported
 * version.
 */
@SuppressWarnings("NullAway") // the broker is expected to respond
final class GroupQuestions implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final Pattern MEMBER_ID =
      Pattern.compile("(tests|i)-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
  private static final int STATIC_SINCE = 5;

  private final List<MessageSession> sessions = new ArrayList<>();
  private final Map<String, Uuid> topics = new HashMap<>();
  private final AnswerTable table = new AnswerTable();

  /** Stable aliases for the generated member ids, in order of first appearance in a round. */
  private final Map<String, String> names = new HashMap<>();

  private final boolean threeAtMost;
  private int round;
  private ToIntFunction<ApiKey> versions = api -> 0;

  /**
   * Connects to the broker and creates the test topic.
   *
   * @param threeAtMost whether the broker has {@code group.max.size=3}
   */
  GroupQuestions(int port, boolean threeAtMost) throws IOException {
    this.threeAtMost = threeAtMost;
    for (int i = 0; i < 4; i++) {
      sessions.add(new MessageSession(port));
    }
    topics.put("t", HeartbeatsSideBySideTest.create(sessions.get(0), "t", 2));
    Waiting.until(
        "a coordinator", LIMIT, () -> HeartbeatsSideBySideTest.hasCoordinator(sessions.get(0)));
  }

  /** Returns the formatted table of responses. */
  String told() {
    return table.toString();
  }

  @Override
  public void close() throws IOException {
    for (MessageSession session : sessions) {
      session.close();
    }
  }

  /**
   * Runs all scenarios once.
   *
   * @param number the round number
   * @param speaking the version to use for each API
   */
  void ask(int number, ToIntFunction<ApiKey> speaking) throws IOException {
    round = number;
    versions = speaking;
    names.clear();
    strangers(speaker(0, "unknown"));
    offsetsWithoutMembers(speaker(0, "simple"));
    noGroup(speaker(0, "").as(""));
    wrongJoins(speaker(0, "refusing"));
    oneMember();
    twoMembers();
    if (threeAtMost && versions.applyAsInt(ApiKey.JOIN_GROUP) < 4) {
      crowd(); // later versions add pending members, which delay the rebalance
    }
    if (versions.applyAsInt(ApiKey.JOIN_GROUP) >= STATIC_SINCE) {
      staticMembers();
    }
  }

  /** Returns a client for the group once its coordinator has finished loading. */
  private GroupSpeaker speaker(int session, String group) {
    String name = group.isEmpty() ? "" : group + "-r" + round;
    GroupSpeaker speaker = new GroupSpeaker(sessions.get(session), versions, topics, name);
    GroupSpeaker probe = new GroupSpeaker(sessions.get(session), api -> 7, topics, name);
    Waiting.until("the coordinator of " + name, LIMIT, () -> probe.fetch("t", 0).errorCode() == 0);
    return speaker;
  }

  private void tell(String question, Object answer) {
    Matcher ids = MEMBER_ID.matcher(String.valueOf(answer));
    String text =
        ids.replaceAll(
            id -> names.computeIfAbsent(id.group(), any -> id.group(1) + "-" + names.size()));
    table.say(question, round, text.replace("-r" + round, "").replace(idOfTopic(), "TOPIC_ID"));
  }

  private String idOfTopic() {
    return topics.get("t").toString();
  }

  // ---- groups without members ----

  private void strangers(GroupSpeaker nobody) throws IOException {
    GroupSpeaker stranger = nobody.as("m").at(1);
    tell("unknown group, join with an id", stranger.join());
    tell("unknown group, sync", stranger.sync());
    tell("unknown group, heartbeat", stranger.heartbeat());
    tell("unknown group, leave", stranger.leave());
    tell("unknown group, commit of a member", stranger.commit());
    tell("unknown group, fetch", stranger.fetch("t", 0, 7));
    tell("unknown group, describe", stranger.describe());
    tell("unknown group, delete", stranger.delete());
  }

  private void offsetsWithoutMembers(GroupSpeaker nobody) throws IOException {
    tell("simple, commit", nobody.commit());
    tell("simple, commit without metadata", nobody.commit("t", 1, null));
    tell("simple, commit with oversized metadata", nobody.commit("t", 1, "x".repeat(5000)));
    tell("simple, commit for no such partition", nobody.commit("t", 7, ""));
    tell("simple, commit for no such topic", nobody.commit("unknown", 0, ""));
    tell("simple, commit under an id", nobody.as("m").commit("t", 1, "m"));
    tell("simple, commit of a generation", nobody.at(0).commit("t", 1, "g"));
    tell("simple, commit of a member", nobody.as("m").at(1).commit("t", 1, "both"));
    tell("simple, fetch", nobody.fetch("t", 0, 1, 7));
    tell("simple, fetch for no such topic", nobody.fetch("unknown", 0));
    if (versions.applyAsInt(ApiKey.OFFSET_FETCH) >= 2) {
      tell("simple, fetch all", sorted(nobody.fetch(null)));
    }
    tell("simple, heartbeat", nobody.as("m").at(0).heartbeat());
    tell("simple, sync", nobody.as("m").at(0).sync());
    tell("simple, leave", nobody.as("m").leave());
    tell("simple, join with an id", nobody.as("m").join());
    tell("simple, describe", nobody.describe());
    tell("simple, delete", nobody.delete());
    tell("simple, fetch when deleted", nobody.fetch("t", 0));
    tell("simple, describe when deleted", nobody.describe());
  }

  private static String sorted(OffsetFetch.Response answer) {
    List<String> found = new ArrayList<>();
    answer
        .topics()
        .forEach(topic -> topic.partitions().forEach(one -> found.add(topic.name() + one)));
    for (OffsetFetch.Response.Group group : answer.groups()) {
      group
          .topics()
          .forEach(
              topic ->
                  topic
                      .partitions()
                      .forEach(one -> found.add(topic.name() + topic.topicId() + one)));
      found.add(" error " + group.errorCode());
    }
    found.sort(Comparator.naturalOrder());
    return answer.errorCode() + " " + found;
  }

  private void noGroup(GroupSpeaker nobody) throws IOException {
    tell("no group, join", nobody.join());
    tell("no group, sync", nobody.as("m").at(1).sync());
    tell("no group, heartbeat", nobody.as("m").at(1).heartbeat());
    tell("no group, leave", nobody.as("m").leave());
    tell("no group, delete before it has offsets", nobody.delete());
    if (versions.applyAsInt(ApiKey.OFFSET_COMMIT) == 0) {
      return; // would be a znode with an empty name
    }
    tell("no group, commit", nobody.commit());
    tell("no group, commit of a member", nobody.as("m").at(1).commit());
    tell("no group, fetch", nobody.fetch("t", 0));
    tell("no group, describe", nobody.describe());
    tell("no group, delete", nobody.delete());
    tell("no group, fetch when deleted", nobody.fetch("t", 0));
  }

  private void wrongJoins(GroupSpeaker nobody) throws IOException {
    String type = GroupSpeaker.TYPE;
    String protocol = GroupSpeaker.PROTOCOL;
    tell("join, with too short a session", nobody.join(1, type, protocol));
    tell("join, with too long a session", nobody.join(100_000_000, type, protocol));
    tell("join, without a protocol", nobody.join(10_000, type));
    tell("join, without a type", nobody.join(10_000, "", protocol));
    tell("join, with an id", nobody.as("m").join());
  }

  // ---- groups with members ----

  /** Joins as a real client does, retrying with the assigned id after MEMBER_ID_REQUIRED. */
  private GroupSpeaker enter(String who, GroupSpeaker member) throws IOException {
    JoinGroup.Response answer = member.join();
    tell(who + " joins", answer);
    if (answer.errorCode() == ErrorCode.MEMBER_ID_REQUIRED.code()) {
      answer = member.as(answer.memberId()).join();
      tell(who + " joins with its id", answer);
    }
    return member.as(answer.memberId()).at(answer.generationId());
  }

  private void oneMember() throws IOException {
    GroupSpeaker one = enter("single member,", speaker(0, "one"));
    tell("single member, before SyncGroup, heartbeat", one.heartbeat());
    tell("single member, before SyncGroup, commit", one.commit());
    tell("single member, before SyncGroup, commit without a member id", one.as("").at(-1).commit());
    tell("single member, before SyncGroup, joins again", one.join());
    tell("single member, before SyncGroup, describe", described(one));
    oddSyncs("single member, before SyncGroup", one);
    tell("single member, is in sync", one.sync("consumer", "range", Map.of(one.id(), 3, "z", 4)));
    tell("single member, repeats SyncGroup", one.sync());
    tell("single member, assigns again", one.sync("consumer", "range", Map.of(one.id(), 5)));
    oddSyncs("single member, after SyncGroup", one);
    oddMembers("single member, after SyncGroup", one);
    tell("single member, describe", described(one));
    tell("single member, delete", one.delete());
    refusedNewcomers(one);
    JoinGroup.Response again = one.join();
    tell("single member, joins again", again);
    one = one.at(again.generationId());
    tell("single member, in sync again", one.sync("consumer", "range", Map.of(one.id(), 6)));
    one = one.weighing(8);
    again = one.join();
    tell("single member, joins with other metadata", again);
    tell("single member, joins with no session", one.join(1, "consumer", "range"));
    tell("single member, joins with another type", one.join(10_000, "connect", "range"));
    tell("single member, joins without a protocol", one.join(10_000, "consumer"));
    tell("single member, the generation before", one.sync());
    one = one.at(again.generationId());
    oddLeaves(one);
    tell("single member, leaves", one.leave());
    tell("single member, leaves again", one.leave());
    tell("single member, heartbeat after that", one.heartbeat());
    tell("single member, join after that", one.join());
    tell("single member, sync after that", one.sync());
    tell("single member, commit after that", one.commit());
    tell("single member, commit without a member id after that", one.as("").at(-1).commit());
    tell("single member, describe after that", described(one));
    tell("single member, delete after that", one.delete());
    tell("single member, heartbeat when deleted", one.heartbeat());
    tell("single member, describe when deleted", described(one));
  }

  private void oddSyncs(String when, GroupSpeaker one) throws IOException {
    tell(when + ", sync of an unknown member", one.as("z").sync());
    tell(when + ", sync without a member id", one.as("").sync());
    tell(when + ", sync of a later generation", one.at(one.generation() + 1).sync());
    tell(when + ", sync of no generation", one.at(-1).sync());
    tell(when + ", sync of an unknown instance", one.named("j").sync());
    if (versions.applyAsInt(ApiKey.SYNC_GROUP) >= 5) {
      tell(when + ", sync of another type", one.sync("connect", "range", Map.of()));
      tell(when + ", sync of another protocol", one.sync("consumer", "best", Map.of()));
    }
  }

  /** Sends heartbeats and commits with every combination of member id and generation. */
  private void oddMembers(String when, GroupSpeaker one) throws IOException {
    for (String id : List.of(one.id(), "z", "")) {
      for (int generation = -1; generation <= one.generation() + 1; generation++) {
        GroupSpeaker odd = one.as(id).at(generation);
        String who =
            when + ", '" + (id.equals(one.id()) ? "its own id" : id) + "' at " + generation;
        tell(who + ", heartbeat", odd.heartbeat());
        tell(who + ", commit", odd.commit());
      }
    }
    tell(when + ", heartbeat of an unknown instance", one.named("j").heartbeat());
    tell(when + ", commit of an unknown instance", one.named("j").commit());
  }

  private void refusedNewcomers(GroupSpeaker one) throws IOException {
    GroupSpeaker other = speaker(1, "one");
    refused("of another type", other, other.join(10_000, "connect", "range"));
    refused("of another protocol", other, other.join(10_000, "consumer", "best"));
    tell("single member, heartbeat after newcomers", one.heartbeat());
  }

  /**
   * Records a rejected join. A pending member id is released, because the group would otherwise
   * wait for it.
   */
  private void refused(String who, GroupSpeaker other, JoinGroup.Response answer)
      throws IOException {
    tell("single member, a newcomer " + who, answer);
    if (answer.errorCode() == ErrorCode.MEMBER_ID_REQUIRED.code()) {
      tell(
          "single member, a newcomer " + who + " gives its id back",
          other.as(answer.memberId()).leave());
    }
  }

  private void oddLeaves(GroupSpeaker one) throws IOException {
    tell("single member, an unknown member leaves", one.as("z").leave());
    tell("single member, leave without a member id", one.as("").leave());
    if (versions.applyAsInt(ApiKey.LEAVE_GROUP) >= 3) {
      tell("single member, an unknown instance leaves", one.as("").named("j").leave());
      tell("single member, it leaves as an instance", one.named("j").leave());
      tell("single member, none leave", one.leave(new MemberIdentity[0]));
      tell(
          "single member, unknown members leave",
          one.leave(new MemberIdentity("z", null, "why"), new MemberIdentity("z", "j", null)));
    }
  }

  private void twoMembers() throws IOException {
    GroupSpeaker first = enter("two members, the first", speaker(0, "two"));
    tell("two members, the first has all", first.sync("consumer", "range", Map.of(first.id(), 1)));
    GroupSpeaker second = speaker(1, "two").weighing(2);
    if (versions.applyAsInt(ApiKey.JOIN_GROUP) >= 4) {
      second = second.as(second.join().memberId());
    }
    second.beginJoin();
    awaitRebalance(first);
    tell("two members, preparing, sync", first.sync());
    tell("two members, preparing, commit", first.commit());
    tell("two members, preparing, commit without a member id", first.as("").at(-1).commit());
    tell("two members, preparing, describe", described(first));
    tell("two members, preparing, delete", first.delete());
    oddMembers("two members, preparing", first);
    JoinGroup.Response joined = first.join();
    tell("two members, the first joins again", joined(joined));
    first = first.at(joined.generationId());
    joined = second.endJoin();
    tell("two members, the second has joined", joined);
    second = second.as(joined.memberId()).at(joined.generationId());
    tell("two members, completing, describe", described(first));
    tell("two members, completing, the second joins again", second.join());
    oddMembers("two members, completing", second);
    second.beginSync();
    tell(
        "two members, completing, the first assigns",
        first.sync("consumer", "range", Map.of(first.id(), 1, second.id(), 2)));
    tell("two members, completing, the second has its part", second.endSync());
    tell("two members, stable, describe", described(first));
    tell("two members, stable, the second joins again", second.join());
    tell(
        "two members, stable, the second assigns",
        second.sync("consumer", "range", Map.of("z", 9)));
    tell("two members, stable, the second leaves", second.leave());
    tell("two members, the second leaves again", second.leave());
    tell("two members, the first sees the rebalance", first.heartbeat());
    tell("two members, the first leaves", first.leave());
    tell("two members, the group is empty", described(first));
  }

  /** Waits until the group is preparing a rebalance. */
  private static void awaitRebalance(GroupSpeaker member) {
    Waiting.until(
        "a rebalance",
        LIMIT,
        () -> member.heartbeat().errorCode() == ErrorCode.REBALANCE_IN_PROGRESS.code());
  }

  /** Joins one member more than {@code group.max.size} allows. */
  private void crowd() throws IOException {
    GroupSpeaker first = enter("full group, the first", speaker(0, "crowd"));
    tell("full group, the first has all", first.sync("consumer", "range", Map.of(first.id(), 1)));
    GroupSpeaker second = speaker(1, "crowd").weighing(2);
    GroupSpeaker third = speaker(2, "crowd").weighing(3);
    GroupSpeaker fourth = speaker(3, "crowd").weighing(4);
    second.beginJoin();
    awaitRebalance(first);
    third.beginJoin();
    Waiting.until(
        "three members", LIMIT, () -> first.describe().groups().get(0).members().size() == 3);
    // Only members that await a JoinGroup response count toward the limit, so a fourth fits until
    // the first rejoins.
    fourth.beginJoin();
    Waiting.until(
        "four members", LIMIT, () -> first.describe().groups().get(0).members().size() == 4);
    tell("full group, the first is too late", first.join());
    for (GroupSpeaker other : List.of(second, third, fourth)) {
      JoinGroup.Response joined = other.endJoin(); // any of them may be the leader
      tell("full group, another", joined.errorCode() + " generation " + joined.generationId());
    }
    tell("full group, the first comes back", first.as("").join());
    tell("full group, describe", described(first));
  }

  private void staticMembers() throws IOException {
    GroupSpeaker one = enter("static, it", speaker(0, "static").named("i"));
    tell("static, it has all", one.sync("consumer", "range", Map.of(one.id(), 1)));
    oddMembers("static", one);
    JoinGroup.Response joined = one.as("").join();
    tell("static, it comes back", joined);
    GroupSpeaker next = one.as(joined.memberId()).at(joined.generationId());
    tell("static, it has its part", next.sync());
    tell("static, fenced member, heartbeat", one.heartbeat());
    tell("static, fenced member, heartbeat without a name", one.named(null).heartbeat());
    tell("static, fenced member, sync", one.sync());
    tell("static, fenced member, commit", one.commit());
    tell("static, fenced member, join", one.join());
    tell("static, fenced member, leave", one.leave());
    tell("static, another name", next.named("j").join());
    tell("static, describe", described(next));
    joined = next.join();
    tell("static, it joins again", joined);
    next = next.at(joined.generationId());
    tell("static, it assigns again", next.sync("consumer", "range", Map.of(next.id(), 2)));
    joined = next.as("").weighing(5).join();
    tell("static, it comes back with other metadata", joined);
    next = next.as(joined.memberId()).at(joined.generationId());
    tell(
        "static, it assigns after the rebalance",
        next.sync("consumer", "range", Map.of(next.id(), 3)));
    tell("static, it leaves without its name", next.named(null).leave());
    tell("static, it is removed by its name", next.as("").leave());
    tell("static, it is removed again", next.as("").leave());
    tell("static, describe when removed", described(next));
  }

  // ---- normalizing unordered fields ----

  /** Sorts the members, which the leader receives in no particular order. */
  private static JoinGroup.Response joined(JoinGroup.Response answer) {
    return new JoinGroup.Response(
        answer.throttleTimeMs(),
        answer.errorCode(),
        answer.generationId(),
        answer.protocolType(),
        answer.protocolName(),
        answer.leader(),
        answer.skipAssignment(),
        answer.memberId(),
        answer.members().stream()
            .sorted(Comparator.comparingInt(member -> member.metadata().size()))
            .toList());
  }

  private String described(GroupSpeaker speaker) throws IOException {
    DescribeGroups.Response answer = speaker.describe();
    DescribeGroups.Response.DescribedGroup group = answer.groups().get(0);
    // Members without an alias yet sort last.
    Map<String, String> members = new TreeMap<>();
    group
        .members()
        .forEach(one -> members.put(names.getOrDefault(one.memberId(), "~"), one.toString()));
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
