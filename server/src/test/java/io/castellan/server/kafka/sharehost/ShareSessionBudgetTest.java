package io.castellan.server.kafka.sharehost;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.share.ShareKey;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ShareSessionBudgetTest {
  private static List<ShareKey> partitions(int from, int until) {
    return IntStream.range(from, until)
        .mapToObj(index -> new ShareKey("g", new Uuid(1, 1), index))
        .toList();
  }

  @Test
  void allSessionsShareOneMemoryBudget() {
    ShareSessions sessions = new ShareSessions(100, 6500);
    assertEquals(ErrorCode.NONE, sessions.begin("g", "a", partitions(0, 60), () -> {}).error());
    assertEquals(
        ErrorCode.SHARE_SESSION_LIMIT_REACHED,
        sessions.begin("g", "b", partitions(0, 60), () -> {}).error());
    assertEquals(ErrorCode.NONE, sessions.begin("g", "b", partitions(0, 40), () -> {}).error());
    assertEquals(
        ErrorCode.SHARE_SESSION_LIMIT_REACHED,
        sessions.go("g", "b", 1, partitions(40, 60), List.of()).error());
    sessions.end("g", "a");
    assertEquals(ErrorCode.NONE, sessions.go("g", "b", 1, partitions(40, 60), List.of()).error());
  }
}
