package io.castellan.server.copy.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.copy.BatchSink;
import io.castellan.server.copy.Copier;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.objectstore.DirectoryStore;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Copies from one store to another, which takes no cluster. */
class BackupStoreTest {
  private static final PartitionId ID = new PartitionId("t", 0);
  @TempDir Path root;

  private BackupStore store(String prefix) {
    return new BackupStore(new DirectoryStore(root), prefix);
  }

  private BackupWriter writer(String prefix) throws IOException {
    BackupWriter writer = new BackupWriter(store(prefix), "c");
    assertTrue(writer.define("t", new TopicSpec("c/t", 1, 1, Map.of())));
    return writer;
  }

  private static void append(BackupWriter writer, String value) throws IOException {
    long end = requireNonNull(writer.open(List.of(ID), (id, e) -> {}).get(ID)).end();
    ByteBuf batch =
        new RecordBatchBuilder(Unpooled.buffer())
            .baseOffset(end)
            .append(0, null, value.getBytes(UTF_8))
            .finish()
            .buffer();
    writer.write(Map.of(ID, new BatchSink.Append(end, new Chunk(end, end + 1, 0, batch))));
  }

  private static BackupManifest finish(BackupWriter writer) throws IOException {
    return writer.finish(BackupExtras.NONE, List.of());
  }

  private String restore(String key) throws Exception {
    String prefix = UUID.randomUUID() + "/";
    BackupWriter target = writer(prefix);
    Copier copier =
        new Copier(
            new BackupReader(
                store(""), key, store("").manifest(key), Map.of("t", "t"), Long.MAX_VALUE),
            target,
            new Copier.Policy(false, false, Long.MAX_VALUE, ""),
            new CopyReport(System.out));
    copier.assign(List.of(ID));
    assertEquals(List.of(), copier.finish(60_000));
    StringBuilder values = new StringBuilder();
    try (EntryReader reader = new EntryReader(100)) {
      for (BackupManifest.Extent extent : finish(target).extents()) {
        for (Records entries = new Records().wrap(store(prefix).read(extent.blob()));
            entries.next() && reader.open(entries).next(); ) {
          values
              .append(reader.record().offset())
              .append(requireNonNull(reader.record().value()).toString(UTF_8));
        }
      }
    }
    return values.toString();
  }

  @Test
  void interruptedBackupResumesAtItsCheckpoint() throws Exception {
    BackupWriter interrupted = writer("");
    append(interrupted, "a");
    interrupted.checkpoint();
    append(interrupted, "lost");
    BackupWriter next = writer("");
    append(next, "b");
    append(next, "c");
    finish(next);
    assertEquals("0a1b2c", restore(store("").manifests().get(0)));
  }

  @Test
  void twoBackupsAtOnceAreEachWhole() throws Exception {
    BackupWriter first = writer("");
    append(first, "a");
    finish(first);
    BackupWriter one = writer("");
    BackupWriter other = writer("");
    append(one, "b");
    append(other, "b");
    append(other, "c");
    finish(other);
    finish(one);
    Set<String> restored = new HashSet<>();
    for (String key : store("").manifests()) {
      restored.add(restore(key));
    }
    assertEquals(Set.of("0a", "0a1b", "0a1b2c"), restored);
  }

  @Test
  void expiredRecordsAndTheirObjectsAreNotNeeded() throws Exception {
    BackupWriter first = writer("");
    append(first, "a");
    Files.delete(root.resolve(finish(first).extents().get(0).blob().key()));
    BackupWriter second = writer("");
    append(second, "b");
    second.setStart(ID, 1);
    finish(second);
    Files.writeString(root.resolve(store("").manifests().get(1)), "{}");
    assertEquals("1b", restore(store("").manifests().get(0)));
  }

  @Test
  void formatIsStableAndSkipsUnknownFields() throws Exception {
    String json =
        """
  {"format":1,"number":2,"parent":"p","timeMs":3,"finished":true,"clusterId":"c","topics":{"t":{
  "spec":{"origin":"c/t","partitions":1,"replicas":3,"config":{"k":"v"}},"since":1,"logs":{"0":{"start":4,"end":5,"fingerprint":6}}}},
  "extents":[{"topic":"t","partition":0,"from":4,"to":5,"maxTimestamp":7,"blob":{"key":"d","position":8,"length":9,"crc":10}}],
  "extras":{"groups":{"g":[{"topic":"t","partition":0,"offset":5,"metadata":"m"}]},"acls":[{"resourceType":2,"resourceName":"t",
  "resourcePatternType":3,"principal":"User:u","host":"*","operation":3,"permissionType":3}],"amqp":null,"znodes":[]},"problems":[]}
  """
            .replace("\n", "");
    BackupManifest manifest =
        BackupStore.parse(
            json.replace("\"since", "\"later\":1,\"since").getBytes(UTF_8), BackupManifest.class);
    assertEquals(json, Files.readString(root.resolve(store("").put(manifest))));
    String newer =
        store("")
            .put(
                BackupStore.parse(
                    json.replace("format\":1", "format\":2").getBytes(UTF_8),
                    BackupManifest.class));
    assertTrue(
        assertThrows(IOException.class, () -> store("").manifest(newer))
            .toString()
            .contains("needs a later release"));
  }
}
