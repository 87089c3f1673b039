package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests consumers that fetch from a former leader, which has lost its tail or is cut off. */
class FollowerFetchTest {
  @TempDir Path dir;

  /** The positions are beyond the log, before it, and in an epoch that it lacks. */
  @ParameterizedTest
  @CsvSource({"11, 5, -1", "11, -1, -1", "12, 0, 7"})
  void onlyTheLeaderSaysThatAPositionIsOutOfRange(int version, long offset, int lastEpoch)
      throws Exception {
    try (TestBrokerWithoutZooKeeper broker = new TestBrokerWithoutZooKeeper(dir);
        RawKafkaClient client = new RawKafkaClient(broker.address())) {
      broker.createTopic("t", 1, Map.of());
      assertEquals(ErrorCode.OFFSET_OUT_OF_RANGE, fetch(client, version, offset, lastEpoch));
      broker.becomeFollower("t", 9);
      assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, fetch(client, version, offset, lastEpoch));
      assertEquals(ErrorCode.NONE, fetch(client, version, 0, -1));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "11, 5, -1, NOT_LEADER_OR_FOLLOWER",
    "12, 0, 7, NOT_LEADER_OR_FOLLOWER",
    "11, -1, -1, OFFSET_OUT_OF_RANGE",
    "11, 0, -1, NONE"
  })
  void aLeaderThatIsCutOffLeavesLaterPositionsToItsSuccessor(
      int version, long offset, int lastEpoch, ErrorCode expected) throws Exception {
    try (TestBrokerWithoutZooKeeper broker = new TestBrokerWithoutZooKeeper(dir);
        RawKafkaClient client = new RawKafkaClient(broker.address())) {
      broker.createTopic("t", 1, List.of(TestBrokerWithoutZooKeeper.BROKER, 9), Map.of());
      broker.isCutOff = true;
      assertEquals(expected, fetch(client, version, offset, lastEpoch));
    }
  }

  private static ErrorCode fetch(RawKafkaClient client, int version, long offset, int lastEpoch)
      throws Exception {
    Fetch.Request request = SampleKafkaRequests.fetch("t", Uuid.ZERO, 0, offset, -1, lastEpoch, 0);
    Fetch.Response response =
        client.sendAndReceive(Fetch.Response.class, ApiKey.FETCH, version, request);
    return ErrorCode.forCode(response.responses().get(0).partitions().get(0).errorCode());
  }
}
