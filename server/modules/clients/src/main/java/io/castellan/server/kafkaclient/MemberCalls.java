package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.kafka.protocol.message.Heartbeat;
import io.castellan.kafka.protocol.message.JoinGroup;
import io.castellan.kafka.protocol.message.LeaveGroup;
import io.castellan.kafka.protocol.message.SyncGroup;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.WireReader;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/** The calls of a consumer in the classic group protocol, which go to the group's coordinator. */
public final class MemberCalls {
  private static final String PROTOCOL_TYPE = "consumer";
  private static final Codecs CODECS = Codecs.interpreted();

  /** The first LeaveGroup version for several members (KIP-345). */
  private static final int BATCH_VERSION = 3;

  private MemberCalls() {}

  /** Joins without claiming a partition. The member id is empty at first. */
  public static KafkaCall<?, JoinGroup.Response> join(
      String group,
      String memberId,
      List<String> topics,
      List<String> assignors,
      int sessionMs,
      int rebalanceMs) {
    Bytes subscription =
        write(
            ConsumerProtocol.Subscription.class,
            new ConsumerProtocol.Subscription(topics, null, List.of(), -1, null));
    var protocols =
        assignors.stream().map(name -> new JoinGroup.Request.Protocol(name, subscription)).toList();
    return KafkaCall.of(
        new JoinGroup.Request(
            group, sessionMs, rebalanceMs, memberId, null, PROTOCOL_TYPE, protocols, null),
        JoinGroup.Response.class);
  }

  /** Asks for the member's assignment. The leader also sends everyone's, by member id. */
  public static KafkaCall<?, SyncGroup.Response> sync(
      String group,
      JoinGroup.Response joined,
      Map<String, ? extends Collection<PartitionId>> assignments) {
    List<SyncGroup.Request.Assignment> encoded = new ArrayList<>();
    assignments.forEach((member, ids) -> {
      var topics = PartitionId.byTopic(ids, ConsumerProtocol.TopicPartitions::new);
      encoded.add(
          new SyncGroup.Request.Assignment(
              member,
              write(
                  ConsumerProtocol.Assignment.class,
                  new ConsumerProtocol.Assignment(topics, null))));
    });
    return KafkaCall.of(
        new SyncGroup.Request(
            group,
            joined.generationId(),
            joined.memberId(),
            null,
            PROTOCOL_TYPE,
            joined.protocolName(),
            encoded),
        SyncGroup.Response.class);
  }

  public static KafkaCall<?, ErrorCode> heartbeat(String group, int generation, String memberId) {
    return KafkaCall.of(
            new Heartbeat.Request(group, generation, memberId, null), Heartbeat.Response.class)
        .map(response -> ErrorCode.forCode(response.errorCode()));
  }

  public static KafkaCall<?, ErrorCode> leave(String group, String memberId) {
    var members = List.of(new LeaveGroup.Request.MemberIdentity(memberId, null, null));
    return KafkaCall.byVersion(
            version ->
                version < BATCH_VERSION
                    ? new LeaveGroup.Request(group, memberId, List.of())
                    : new LeaveGroup.Request(group, "", members),
            LeaveGroup.Response.class)
        .map(response -> ErrorCode.forCode(response.errorCode()));
  }

  /** Reads a member's topics and the partitions that it owns. Later versions only add fields. */
  public static ConsumerProtocol.Subscription subscription(JoinGroup.Response.Member member) {
    try {
      WireReader in = new WireReader(member.metadata().asByteBuf());
      return CODECS.of(ConsumerProtocol.Subscription.class, in.readShort() > 0 ? 1 : 0).read(in);
    } catch (DecodeException e) {
      throw new ClusterException(
          ErrorCode.INVALID_REQUEST,
          "The subscription of group member " + member.memberId() + " is malformed.");
    }
  }

  /** Writes version 0, which every client reads. */
  private static <T extends Record> Bytes write(Class<T> type, T message) {
    ByteBuf out = Unpooled.buffer().writeShort(0);
    CODECS.of(type, 0).write(message, out);
    return Bytes.copyOf(out);
  }
}
