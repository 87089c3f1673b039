package io.castellan.compat.kafka;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import java.util.List;
import java.util.Map;

/**
 * An immutable builder of Fetch requests for one API version. Each method returns a modified copy.
 */
record FetchRequestBuilder(
    int version,
    Map<String, Uuid> ids,
    Fetch.Request.Partition partition,
    String topic,
    Fetch.Request fields) {
  private static final Uuid UNKNOWN_TOPIC_ID = new Uuid(1, 2);
  private static final Fetch.Request.ReplicaState NO_REPLICA =
      new Fetch.Request.ReplicaState(-1, -1);

  /** Creates a request with no partitions. */
  FetchRequestBuilder(int version, Map<String, Uuid> ids) {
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

  private FetchRequestBuilder with(Fetch.Request changed) {
    return new FetchRequestBuilder(version, ids, partition, topic, changed);
  }

  private FetchRequestBuilder withPartition(String name, Fetch.Request.Partition fetchPartition) {
    List<Fetch.Request.Topic> topics =
        List.of(
            new Fetch.Request.Topic(
                version < 13 ? name : "",
                version < 13 ? Uuid.ZERO : ids.getOrDefault(name, UNKNOWN_TOPIC_ID),
                List.of(fetchPartition)));
    return new FetchRequestBuilder(
        version,
        ids,
        fetchPartition,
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

  FetchRequestBuilder from(String name, int partitionIndex, long offset, int maxBytes) {
    return withPartition(
        name,
        new Fetch.Request.Partition(
            partitionIndex, -1, offset, -1, -1, maxBytes, Uuid.ZERO, Long.MAX_VALUE));
  }

  FetchRequestBuilder leaderEpoch(int epoch) {
    return withPartition(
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

  FetchRequestBuilder lastEpoch(int epoch) {
    return withPartition(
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

  FetchRequestBuilder waiting(int maxWaitMs, int minBytes) {
    return with(fields(fields.replicaId(), maxWaitMs, minBytes, fields.maxBytes(), 0, 0, -1, ""));
  }

  FetchRequestBuilder follower(int id) {
    Fetch.Request request = fields(version < 15 ? id : -1, 0, 0, fields.maxBytes(), 0, 0, -1, "");
    return with(
        version < 15
            ? request
            : new Fetch.Request(
                null,
                -1,
                new Fetch.Request.ReplicaState(id, 1),
                0,
                0,
                request.maxBytes(),
                (byte) 0,
                0,
                -1,
                request.topics(),
                List.of(),
                ""));
  }

  FetchRequestBuilder maxBytes(int bytes) {
    return with(fields(-1, 0, 0, bytes, 0, 0, -1, ""));
  }

  FetchRequestBuilder isolation(int level) {
    return with(fields(-1, 0, 0, fields.maxBytes(), level, 0, -1, ""));
  }

  FetchRequestBuilder session(int id, int epoch) {
    return with(fields(-1, 0, 0, fields.maxBytes(), 0, id, epoch, ""));
  }

  FetchRequestBuilder rack(String rack) {
    return with(fields(-1, 0, 0, fields.maxBytes(), 0, 0, -1, rack));
  }

  FetchRequestBuilder forget(String name, int partitionIndex) {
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
                    version < 13 ? Uuid.ZERO : ids.getOrDefault(name, UNKNOWN_TOPIC_ID),
                    List.of(partitionIndex))),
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
