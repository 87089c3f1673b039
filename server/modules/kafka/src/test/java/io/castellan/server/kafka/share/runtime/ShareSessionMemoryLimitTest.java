package io.castellan.server.kafka.share.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ShareSessionMemoryLimitTest {
  private static List<SharePartitionKey> partitions(int from, int until) {
    return IntStream.range(from, until)
        .mapToObj(index -> new SharePartitionKey("g", new Uuid(1, 1), index))
        .toList();
  }

  @Test
  void rejectsNewShareSessionWhenTotalMemoryLimitIsReached() {
    ShareSessionCache sessions = new ShareSessionCache(100, 6500);
    assertEquals(ErrorCode.NONE, sessions.open("g", "a", partitions(0, 60), () -> {}).error());
    assertEquals(
        ErrorCode.SHARE_SESSION_LIMIT_REACHED,
        sessions.open("g", "b", partitions(0, 60), () -> {}).error());
    assertEquals(ErrorCode.NONE, sessions.open("g", "b", partitions(0, 40), () -> {}).error());
    assertEquals(
        ErrorCode.SHARE_SESSION_LIMIT_REACHED,
        sessions.update("g", "b", 1, partitions(40, 60), List.of()).error());
    sessions.close("g", "a");
    assertEquals(
        ErrorCode.NONE, sessions.update("g", "b", 1, partitions(40, 60), List.of()).error());
  }
}
