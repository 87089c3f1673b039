package io.castellan.server.kafka.tier;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.log.BrokerLoggingCapture;
import io.castellan.server.kafka.tier.metadata.RemotePartition;
import io.castellan.server.lane.Clock;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class TierFailuresTest {
  @Test
  void failingUploadsDoNotHideAFailingRead() {
    TierFailures problems = new TierFailures(Clock.SYSTEM);
    RemotePartition partition = new RemotePartition("t", new Uuid(1, 2), 0);
    try (BrokerLoggingCapture lines = new BrokerLoggingCapture()) {
      for (int i = 0; i < 2; i++) {
        problems.onFailure(TierFailures.Action.UPLOAD, partition, new IOException("down"));
        problems.onFailure(TierFailures.Action.READ, partition, new IOException("down"));
      }
      lines.assertOne("WARN Cannot upload a segment of t-0");
      lines.assertOne("WARN Cannot read the remote segments of t-0");
    }
  }
}
