package io.castellan.compat.kafka;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import java.util.List;
import java.util.Map;

/**
 * An immutable builder of Fetch requests for one API version. Each method returns a modified copy.
 */
record FetchBuilder(
    int version,
    Map<String, Uuid> ids,
    Fetch.Request.Partition partition,
    String topic,
    Fetch.Request fields) {
  private static final Uuid NO_ID = new Uuid(1, 2);
  private static final Fetch.Request.ReplicaState NO_REPLICA =
      new Fetch.Request.ReplicaState(-1, -1);

  /** Creates a request with no partitions. */
  FetchBuilder(int version, Map<String, Uuid> ids) {
    this(
        version,
        ids,
        new Fetch.Request.Partition(0, -1, 0, -1, -1, 0, Uuid.ZERO, Long.MAX_VALUE),
        "",
        new Fetch.Request(
            null,
            -1,
            NO_REPLICA,
            0,
            0,
            version < 3 ? Integer.MAX_VALUE : 1 << 20,
            (byte) 0,
            0,
            -1,
            List.of(),
            List.of(),
            ""));
  }

  Fetch.Request request() {
    return fields;
  }

  private FetchBuilder with(Fetch.Request changed) {
    return new FetchBuilder(version, ids, partition, topic, changed);
  }

  private FetchBuilder asking(String name, Fetch.Request.Partition wanted) {
    List<Fetch.Request.Topic> topics =
        List.of(
            new Fetch.Request.Topic(
                version < 13 ? name : "",
                version < 13 ? Uuid.ZERO : ids.getOrDefault(name, NO_ID),
                List.of(wanted)));
    return new FetchBuilder(
        version,
        ids,
        wanted,
        name,
        new Fetch.Request(
            fields.clusterId(),
            fields.replicaId(),
            fields.replicaState(),
            fields.maxWaitMs(),
            fields.minBytes(),
            fields.maxBytes(),
            fields.isolationLevel(),
            fields.sessionId(),
            fields.sessionEpoch(),
            topics,
            fields.forgottenTopicsData(),
            fields.rackId()));
  }

  FetchBuilder from(String name, int number, long offset, int maxBytes) {
    return asking(
        name,
        new Fetch.Request.Partition(
            number, -1, offset, -1, -1, maxBytes, Uuid.ZERO, Long.MAX_VALUE));
  }

  FetchBuilder leaderEpoch(int epoch) {
    return asking(
        topic,
        new Fetch.Request.Partition(
            partition.partition(),
            epoch,
            partition.fetchOffset(),
            -1,
            -1,
            partition.partitionMaxBytes(),
            Uuid.ZERO,
            Long.MAX_VALUE));
  }

  FetchBuilder lastEpoch(int epoch) {
    return asking(
        topic,
        new Fetch.Request.Partition(
            partition.partition(),
            -1,
            partition.fetchOffset(),
            epoch,
            -1,
            partition.partitionMaxBytes(),
            Uuid.ZERO,
            Long.MAX_VALUE));
  }

  FetchBuilder waiting(int maxWaitMs, int minBytes) {
    return with(fields(fields.replicaId(), maxWaitMs, minBytes, fields.maxBytes(), 0, 0, -1, ""));
  }

  FetchBuilder follower(int id) {
    Fetch.Request asked = fields(version < 15 ? id : -1, 0, 0, fields.maxBytes(), 0, 0, -1, "");
    return with(
        version < 15
            ? asked
            : new Fetch.Request(
                null,
                -1,
                new Fetch.Request.ReplicaState(id, 1),
                0,
                0,
                asked.maxBytes(),
                (byte) 0,
                0,
                -1,
                asked.topics(),
                List.of(),
                ""));
  }

  FetchBuilder maxBytes(int bytes) {
    return with(fields(-1, 0, 0, bytes, 0, 0, -1, ""));
  }

  FetchBuilder isolation(int level) {
    return with(fields(-1, 0, 0, fields.maxBytes(), level, 0, -1, ""));
  }

  FetchBuilder session(int id, int epoch) {
    return with(fields(-1, 0, 0, fields.maxBytes(), 0, id, epoch, ""));
  }

  FetchBuilder rack(String rack) {
    return with(fields(-1, 0, 0, fields.maxBytes(), 0, 0, -1, rack));
  }

  FetchBuilder forget(String name, int number) {
    return with(
        new Fetch.Request(
            null,
            -1,
            NO_REPLICA,
            0,
            0,
            fields.maxBytes(),
            (byte) 0,
            fields.sessionId(),
            fields.sessionEpoch(),
            List.of(),
            List.of(
                new Fetch.Request.ForgottenTopic(
                    version < 13 ? name : "",
                    version < 13 ? Uuid.ZERO : ids.getOrDefault(name, NO_ID),
                    List.of(number))),
            ""));
  }

  private Fetch.Request fields(
      int replica,
      int maxWaitMs,
      int minBytes,
      int maxBytes,
      int isolation,
      int sessionId,
      int sessionEpoch,
      String rack) {
    return new Fetch.Request(
        null,
        replica,
        NO_REPLICA,
        maxWaitMs,
        minBytes,
        maxBytes,
        (byte) isolation,
        sessionId,
        sessionEpoch,
        fields.topics(),
        List.of(),
        rack);
  }
}
