package io.castellan.server.console.client;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.kafkaclient.KafkaCall;
import java.util.List;

/** Builds the console's Fetch requests, which never wait and use no fetch session. */
public final class FetchCall {
  /** The first Fetch version that has an isolation level. */
  private static final int MIN_VERSION = 4;

  /** Later Fetch versions identify topics by id, and older clusters have no topic ids. */
  private static final int LAST_VERSION_WITH_TOPIC_NAMES = 12;

  private FetchCall() {}

  public static Fetch.Request.Partition partition(int index, long offset, int maxBytes) {
    return new Fetch.Request.Partition(
        index, -1, offset, -1, -1, maxBytes, Uuid.ZERO, Long.MAX_VALUE);
  }

  public static KafkaCall<Fetch.Response, Fetch.Response> of(
      List<Fetch.Request.Topic> topics, int maxBytes, boolean readCommitted) {
    var request =
        new Fetch.Request(
            null,
            -1,
            new Fetch.Request.ReplicaState(-1, -1),
            /* maxWaitMs= */ 0,
            /* minBytes= */ 0,
            maxBytes,
            (byte) (readCommitted ? 1 : 0),
            /* sessionId= */ 0,
            /* sessionEpoch= */ -1,
            topics,
            List.of(),
            "");
    return KafkaCall.of(request, Fetch.Response.class)
        .versions(MIN_VERSION, LAST_VERSION_WITH_TOPIC_NAMES);
  }
}
