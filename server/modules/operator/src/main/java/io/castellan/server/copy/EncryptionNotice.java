package io.castellan.server.copy;

import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.copy.core.Chunk;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.ops.schemas.EncryptedSubjects;
import io.castellan.server.ops.schemas.RegistrySnapshot;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Names the subjects whose records cannot be decrypted with a copy alone. It is no difference,
 * because no command can copy those keys, and every backup would be incomplete.
 */
public final class EncryptionNotice {
  private static final PartitionId SCHEMAS = new PartitionId(TopicChoice.SCHEMAS, 0);
  private static final int MAX_RECORD_BYTES = 64 << 20;

  private EncryptionNotice() {}

  /** Looks at the schemas from a registry's API, or without them at a cluster's topic. */
  public static void print(
      @Nullable RegistrySnapshot registry, ClusterClient client, CopyReport report) {
    try {
      Set<String> subjects = registry == null ? inTopic(client) : EncryptedSubjects.of(registry);
      if (!subjects.isEmpty()) {
        report.line(
            "The keys of Confluent's client-side encryption are not copied. Clients need its DEK registry and their key service to read the records of %s: %s."
                .formatted(count(subjects.size(), "subject"), String.join(", ", subjects)));
      }
    } catch (ClusterException | InvalidRecordException e) {
      report.line(
          "Cannot tell whether a schema needs keys of Confluent's client-side encryption, which are not copied. "
              + e.getMessage());
    }
  }

  private static Set<String> inTopic(ClusterClient client) throws InvalidRecordException {
    ClusterLogs logs = new ClusterLogs(client, "topic " + TopicChoice.SCHEMAS);
    PartitionFailures thrown =
        (id, e) -> {
          throw e;
        };
    if (client.metadata(List.of(TopicChoice.SCHEMAS)).topics().stream()
        .allMatch(topic -> topic.partitions().isEmpty())) {
      return Set.of();
    }
    Set<PartitionId> ids = logs.locate(List.of(SCHEMAS), thrown);
    long next = logs.offsets(ids, TopicCalls.EARLIEST, false, thrown).getOrDefault(SCHEMAS, 0L);
    long end = logs.offsets(ids, TopicCalls.LATEST, true, thrown).getOrDefault(SCHEMAS, 0L);
    var found = new EncryptedSubjects();
    while (next < end) {
      Chunk chunk = logs.page(SCHEMAS, next).chunk();
      read(chunk, found);
      next = chunk.to();
    }
    return found.subjects();
  }

  private static void read(Chunk chunk, EncryptedSubjects found) throws InvalidRecordException {
    try (EntryReader reader = new EntryReader(MAX_RECORD_BYTES)) {
      for (Records entries = new Records().wrap(chunk.batches()); entries.next(); ) {
        for (reader.open(entries); reader.next(); ) {
          String key = text(reader.record().key());
          if (key != null) {
            found.onRecord(key, text(reader.record().value()));
          }
        }
      }
    }
  }

  private static @Nullable String text(@Nullable ByteBuf bytes) {
    return bytes == null ? null : bytes.toString(UTF_8);
  }
}
