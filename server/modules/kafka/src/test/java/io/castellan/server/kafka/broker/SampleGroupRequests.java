package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AlterShareGroupOffsets;
import io.castellan.kafka.protocol.message.ConsumerGroupDescribe;
import io.castellan.kafka.protocol.message.ConsumerGroupHeartbeat;
import io.castellan.kafka.protocol.message.DeleteShareGroupOffsets;
import io.castellan.kafka.protocol.message.DeleteShareGroupState;
import io.castellan.kafka.protocol.message.DescribeShareGroupOffsets;
import io.castellan.kafka.protocol.message.InitializeShareGroupState;
import io.castellan.kafka.protocol.message.ReadShareGroupState;
import io.castellan.kafka.protocol.message.ReadShareGroupStateSummary;
import io.castellan.kafka.protocol.message.ShareAcknowledge;
import io.castellan.kafka.protocol.message.ShareFetch;
import io.castellan.kafka.protocol.message.ShareGroupDescribe;
import io.castellan.kafka.protocol.message.ShareGroupHeartbeat;
import io.castellan.kafka.protocol.message.WriteShareGroupState;
import java.util.List;

/**
 * Sample requests of consumer groups (KIP-848) and share groups for {@link SampleKafkaRequests}.
 */
final class SampleGroupRequests {
  private static final String GROUP = "modern";
  private static final String MEMBER = "AAAAAAAAAAAAAAAAAAAAAQ";

  private SampleGroupRequests() {}

  static List<? extends Record> of(ApiKey api, Uuid topic) {
    return switch (api) {
      case CONSUMER_GROUP_HEARTBEAT ->
          List.of(
              new ConsumerGroupHeartbeat.Request(
                  GROUP,
                  MEMBER,
                  0,
                  null,
                  null,
                  60_000,
                  List.of(SampleKafkaRequests.TOPIC),
                  null,
                  null,
                  List.of()),
              new ConsumerGroupHeartbeat.Request(
                  GROUP, MEMBER, 77, null, null, -1, null, null, null, null));
      case CONSUMER_GROUP_DESCRIBE ->
          List.of(new ConsumerGroupDescribe.Request(List.of(GROUP, "nobody"), true));
      case SHARE_GROUP_HEARTBEAT ->
          List.of(
              new ShareGroupHeartbeat.Request(
                  "shared", MEMBER, 0, null, List.of(SampleKafkaRequests.TOPIC)));
      case SHARE_GROUP_DESCRIBE ->
          List.of(new ShareGroupDescribe.Request(List.of("shared", "nobody"), true));
      default -> shareRequests(api, topic);
    };
  }

  private static List<? extends Record> shareRequests(ApiKey api, Uuid topic) {
    return switch (api) {
      case SHARE_FETCH ->
          List.of(
              new ShareFetch.Request(
                  "shared",
                  MEMBER,
                  0,
                  10,
                  1,
                  1000,
                  10,
                  10,
                  (byte) 0,
                  false,
                  List.of(
                      new ShareFetch.Request.FetchTopic(
                          topic, List.of(new ShareFetch.Request.FetchPartition(0, List.of())))),
                  List.of()));
      case SHARE_ACKNOWLEDGE ->
          List.of(new ShareAcknowledge.Request("shared", MEMBER, 77, false, List.of()));
      case DESCRIBE_SHARE_GROUP_OFFSETS ->
          List.of(
              new DescribeShareGroupOffsets.Request(
                  List.of(new DescribeShareGroupOffsets.Request.Group("nobody", null))));
      case ALTER_SHARE_GROUP_OFFSETS ->
          List.of(new AlterShareGroupOffsets.Request("nobody", List.of()));
      case DELETE_SHARE_GROUP_OFFSETS ->
          List.of(new DeleteShareGroupOffsets.Request("nobody", List.of()));
      default -> shareStateRequests(api, topic);
    };
  }

  private static List<? extends Record> shareStateRequests(ApiKey api, Uuid topic) {
    return switch (api) {
      case INITIALIZE_SHARE_GROUP_STATE ->
          List.of(
              new InitializeShareGroupState.Request(
                  "state",
                  List.of(
                      new InitializeShareGroupState.Request.InitializeStateData(
                          topic,
                          List.of(new InitializeShareGroupState.Request.PartitionData(0, 0, 0))))));
      case READ_SHARE_GROUP_STATE ->
          List.of(
              new ReadShareGroupState.Request(
                  "state",
                  List.of(
                      new ReadShareGroupState.Request.ReadStateData(
                          topic, List.of(new ReadShareGroupState.Request.PartitionData(0, 0))))));
      case WRITE_SHARE_GROUP_STATE ->
          List.of(
              new WriteShareGroupState.Request(
                  "state",
                  List.of(
                      new WriteShareGroupState.Request.WriteStateData(
                          topic,
                          List.of(
                              new WriteShareGroupState.Request.PartitionData(
                                  0, 0, 0, 0, -1, List.of()))))));
      case READ_SHARE_GROUP_STATE_SUMMARY ->
          List.of(
              new ReadShareGroupStateSummary.Request(
                  "state",
                  List.of(
                      new ReadShareGroupStateSummary.Request.ReadStateSummaryData(
                          topic,
                          List.of(new ReadShareGroupStateSummary.Request.PartitionData(0, 0))))));
      case DELETE_SHARE_GROUP_STATE ->
          List.of(
              new DeleteShareGroupState.Request(
                  "state",
                  List.of(
                      new DeleteShareGroupState.Request.DeleteStateData(
                          topic, List.of(new DeleteShareGroupState.Request.PartitionData(0))))));
      default -> List.of();
    };
  }
}
