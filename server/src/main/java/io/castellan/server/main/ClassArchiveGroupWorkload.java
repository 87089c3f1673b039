package io.castellan.server.main;

import static io.castellan.server.main.ClassArchive.TIMEOUT_MS;
import static io.castellan.server.main.ClassArchive.check;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.FindCoordinator;
import io.castellan.kafka.protocol.message.Heartbeat;
import io.castellan.kafka.protocol.message.JoinGroup;
import io.castellan.kafka.protocol.message.LeaveGroup;
import io.castellan.kafka.protocol.message.OffsetCommit;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.kafka.protocol.message.SyncGroup;
import io.castellan.server.kafkaclient.BlockingKafkaClient;
import io.castellan.server.kafkaclient.KafkaCall;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The consumer group requests of the {@link ClassArchive} training run: one member joins a classic
 * group, commits and fetches an offset, and leaves.
 */
final class ClassArchiveGroupWorkload {
  private static final String GROUP = "training";
  private static final String PROTOCOL_TYPE = "consumer";
  private static final String ASSIGNOR = "range";
  private static final int RETRY_BACKOFF_MS = 10;

  /** A subscription or assignment of version 0, with no topics and no user data. */
  private static final Bytes NO_TOPICS = Bytes.wrap(new byte[Short.BYTES + 2 * Integer.BYTES]);

  private final BlockingKafkaClient client;

  ClassArchiveGroupWorkload(BlockingKafkaClient client) {
    this.client = client;
  }

  void run(Uuid topicId) throws Exception {
    JoinGroup.Response member = join(awaitMemberId());
    check(ApiKey.JOIN_GROUP, member.errorCode());
    sync(member);
    heartbeat(member);
    commitOffset(member, topicId);
    fetchOffset(topicId);
    leave(member);
  }

  /** FindCoordinator creates the offsets topic. JoinGroup fails until that topic is loaded. */
  private String awaitMemberId() throws Exception {
    long startNanos = System.nanoTime();
    while (true) {
      var find = new FindCoordinator.Request("", (byte) 0, List.of(GROUP));
      client.send(KafkaCall.of(find, FindCoordinator.Response.class));
      JoinGroup.Response response = join("");
      if (response.errorCode() == ErrorCode.MEMBER_ID_REQUIRED.code()) {
        return response.memberId();
      }
      if (System.nanoTime() - startNanos > TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS)) {
        throw new IllegalStateException(
            "The group coordinator is not ready: " + ErrorCode.forCode(response.errorCode()));
      }
      TimeUnit.MILLISECONDS.sleep(RETRY_BACKOFF_MS);
    }
  }

  private JoinGroup.Response join(String memberId) throws Exception {
    var protocols = List.of(new JoinGroup.Request.Protocol(ASSIGNOR, NO_TOPICS));
    var request =
        new JoinGroup.Request(
            GROUP, TIMEOUT_MS, TIMEOUT_MS, memberId, null, PROTOCOL_TYPE, protocols, null);
    return client.send(KafkaCall.of(request, JoinGroup.Response.class));
  }

  private void sync(JoinGroup.Response member) throws Exception {
    var assignments = List.of(new SyncGroup.Request.Assignment(member.memberId(), NO_TOPICS));
    var request =
        new SyncGroup.Request(
            GROUP,
            member.generationId(),
            member.memberId(),
            null,
            PROTOCOL_TYPE,
            ASSIGNOR,
            assignments);
    var response = client.send(KafkaCall.of(request, SyncGroup.Response.class));
    check(ApiKey.SYNC_GROUP, response.errorCode());
  }

  private void heartbeat(JoinGroup.Response member) throws Exception {
    var request = new Heartbeat.Request(GROUP, member.generationId(), member.memberId(), null);
    var response = client.send(KafkaCall.of(request, Heartbeat.Response.class));
    check(ApiKey.HEARTBEAT, response.errorCode());
  }

  private void commitOffset(JoinGroup.Response member, Uuid topicId) throws Exception {
    var partition = new OffsetCommit.Request.Partition(0, 1, -1, -1, "");
    var topics = List.of(new OffsetCommit.Request.Topic("", topicId, List.of(partition)));
    var request =
        new OffsetCommit.Request(GROUP, member.generationId(), member.memberId(), null, -1, topics);
    var response = client.send(KafkaCall.of(request, OffsetCommit.Response.class));
    check(ApiKey.OFFSET_COMMIT, response.topics().get(0).partitions().get(0).errorCode());
  }

  private void fetchOffset(Uuid topicId) throws Exception {
    var topics = List.of(new OffsetFetch.Request.Topics("", topicId, List.of(0)));
    var groups = List.of(new OffsetFetch.Request.Group(GROUP, null, -1, topics));
    var request = new OffsetFetch.Request("", List.of(), groups, /* requireStable= */ true);
    var response = client.send(KafkaCall.of(request, OffsetFetch.Response.class));
    check(ApiKey.OFFSET_FETCH, response.groups().get(0).errorCode());
  }

  private void leave(JoinGroup.Response member) throws Exception {
    var members = List.of(new LeaveGroup.Request.MemberIdentity(member.memberId(), null, null));
    var request = new LeaveGroup.Request(GROUP, "", members);
    var response = client.send(KafkaCall.of(request, LeaveGroup.Response.class));
    check(ApiKey.LEAVE_GROUP, response.errorCode());
  }
}
