package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests followers whose inter.broker.protocol.version is older than 0.11. */
class LegacyFollowerFetchTest {
  private static final int FOLLOWER = 9;

  @TempDir Path dir;

  /** Down-converted records would make the follower's log differ from the leader's. */
  @Test
  void neverDownConvertsForFollowers() throws Exception {
    try (TestBrokerWithoutZooKeeper broker = new TestBrokerWithoutZooKeeper(dir)) {
      broker.createTopic("t", 1, List.of(TestBrokerWithoutZooKeeper.BROKER, FOLLOWER), Map.of());
      try (RawKafkaClient client = new RawKafkaClient(broker.address())) {
        assertEquals(ErrorCode.UNSUPPORTED_VERSION, fetch(client, 3, FOLLOWER));
        assertEquals(ErrorCode.NONE, fetch(client, 4, FOLLOWER));
        assertEquals(ErrorCode.NONE, fetch(client, 3, -1));
      }
    }
  }

  private static ErrorCode fetch(RawKafkaClient client, int version, int replica) throws Exception {
    Fetch.Request.Partition first =
        new Fetch.Request.Partition(0, -1, 0, -1, -1, 1000, Uuid.ZERO, Long.MAX_VALUE);
    Fetch.Request request =
        new Fetch.Request(
            null,
            replica,
            new Fetch.Request.ReplicaState(-1, -1),
            0,
            1,
            1000,
            (byte) 0,
            0,
            -1,
            List.of(new Fetch.Request.Topic("t", Uuid.ZERO, List.of(first))),
            List.of(),
            "");
    Fetch.Response response =
        client.sendAndReceive(Fetch.Response.class, ApiKey.FETCH, version, request);
    return ErrorCode.forCode(response.responses().get(0).partitions().get(0).errorCode());
  }
}
