package io.castellan.server.copy;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.server.copy.core.CopyTail;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.CopyAppend;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** Writes to the marked topics of a cluster with {@link CopyAppend}. */
public final class ClusterSink implements BatchSink {
  private final ClusterClient client;
  private final ClusterLogs logs;
  private final Function<String, String> marks;

  /** Takes each topic's {@code castellan.copy.of}. */
  public ClusterSink(ClusterClient client, Function<String, String> marks) {
    this.client = client;
    this.logs = new ClusterLogs(client, "target");
    this.marks = marks;
  }

  /** Fails unless a broker has the extension. */
  public static void requireSupport(ClusterClient client, int broker) {
    var call = ConfigCalls.describe(ConfigTarget.broker(broker), List.of(CopyAppend.VERSION_KEY));
    var config =
        client.send(broker, call).orThrow("describe the config of the target's broker " + broker);
    if (config.value(CopyAppend.VERSION_KEY).isEmpty()) {
      throw new ClusterException(
          ErrorCode.UNSUPPORTED_VERSION,
          "Broker "
              + broker
              + " of the target cannot keep offsets. All its brokers must be Castellan 0.4 or later.");
    }
  }

  @Override
  public Map<PartitionId, CopyTail> open(Collection<PartitionId> ids, PartitionFailures failures) {
    List<PartitionId> supported = new ArrayList<>();
    logs.byLeader(logs.locate(ids, failures))
        .forEach((broker, led) -> {
          try {
            requireSupport(client, broker);
            supported.addAll(led);
          } catch (ClusterException e) {
            led.forEach(id -> failures.onFailure(id, e));
          }
        });
    Map<PartitionId, CopyTail> tails = new HashMap<>();
    Map<PartitionId, Long> ends = new HashMap<>();
    logs.ends(supported, failures)
        .forEach((id, end) -> {
          if (end == 0) {
            tails.put(id, CopyTail.NEW);
          } else {
            ends.put(id, end);
          }
        });
    logs.fingerprints(ends, failures)
        .forEach((id, fingerprint) ->
            tails.put(id, new CopyTail(requireNonNull(ends.get(id)), fingerprint, false)));
    return tails;
  }

  @Override
  public CompletableFuture<Map<PartitionId, ClusterException>> write(
      Map<PartitionId, Append> appends) {
    Map<PartitionId, ClusterException> failures = new ConcurrentHashMap<>();
    List<CompletableFuture<?>> responses = new ArrayList<>();
    logs.byLeader(appends.keySet())
        .forEach((broker, led) -> {
          Map<PartitionId, ByteBuf> records = new HashMap<>();
          for (PartitionId id : led) {
            Append append = requireNonNull(appends.get(id));
            records.put(
                id,
                CopyAppend.of(
                    marks.apply(id.topic()),
                    append.chunk().from(),
                    append.expectedEnd() == 0,
                    append.chunk().batches()));
          }
          responses.add(
              logs.send(broker, TopicCalls.produce(records, ClusterClient.ADMIN_TIMEOUT_MS))
                  .thenAccept(response -> collect(response, failures))
                  .exceptionally(e -> {
                    if (!(e.getCause() instanceof ClusterException failure)) {
                      throw new IllegalStateException(e);
                    }
                    led.forEach(id -> failures.put(id, failure));
                    return null;
                  }));
        });
    return CompletableFuture.allOf(responses.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> failures);
  }

  private void collect(Produce.Response response, Map<PartitionId, ClusterException> failures) {
    for (var topic : response.responses()) {
      for (var result : topic.partitionResponses()) {
        if (result.errorCode() != ErrorCode.NONE.code()) {
          String attempt =
              result.errorCode() == ErrorCode.TOPIC_AUTHORIZATION_FAILED.code()
                  ? "append, which needs Write and Alter on the topic, in"
                  : "append in";
          failures.put(
              new PartitionId(topic.name(), result.index()),
              logs.failure(result.errorCode(), result.errorMessage(), attempt));
        }
      }
    }
  }
}
