package io.castellan.server.copy.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.store.BackupCodec;
import io.castellan.server.copy.store.BackupIndex;
import io.castellan.server.copy.store.BackupKeys;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.json.JsonMappers;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checkpoints, damage, encryption and the stored format. */
class BackupStoreTest {
  private final BackupRig rig = new BackupRig();
  private final SimulatedTopic one = rig.create("one", "delete");
  private final SimulatedTopic two = rig.create("two", "delete");

  @BeforeEach
  void fill() {
    one.put(0, 15);
    two.put(0, 15);
  }

  private String firstData() {
    return rig.memory.below("data/000000001/000000001-").firstKey();
  }

  private void expectWhole() throws Exception {
    BackupRig.Restored restored = rig.restore();
    assertEquals(List.of(), restored.differences());
    rig.topics.forEach(
        (name, topic) -> assertEquals(List.copyOf(topic.present.values()), restored.of(name)));
  }

  @Test
  void interruptedBackupResumesAtASmallCheckpoint() throws Exception {
    IntStream.range(0, 500).forEach(i -> rig.create("idle-" + i, "delete"));
    rig.backup();
    one.put(0, 200);
    rig.afterFetch =
        () -> {
          if (rig.memory.below("index/000000002").size() == 6) {
            throw new MemoryObjects.Killed();
          }
        };
    assertThrows(MemoryObjects.Killed.class, rig::backup);
    assertTrue(rig.memory.size("index/000000002") < 6 * 1_200);
    rig.afterFetch = () -> {};
    rig.prune(1, 0);
    long size = rig.memory.size("data/");
    rig.backup();
    assertTrue(rig.memory.size("data/") - size < 25_000);
    expectWhole();
  }

  @Test
  void expiredRecordsAndEarlierManifestsAreNotNeeded() throws Exception {
    rig.backup();
    Set<String> earlier = Set.copyOf(rig.memory.objects.keySet());
    one.put(0, 1);
    one.deleteBefore(15);
    two.deleteBefore(15);
    assertEquals(1, rig.backup().indexes().size());
    rig.memory.objects.keySet().removeAll(earlier);
    expectWhole();
  }

  @Test
  void flippedBitCostsOneExtentAndTheNextBackupHeals() throws Exception {
    rig.backup();
    rig.memory.flip(firstData(), 12_000);
    BackupRig.Restored restored = rig.restore();
    assertEquals(two.history, restored.of("two"));
    assertEquals(
        one.history.stream().filter(each -> each.offset() / 5 != 1).toList(), restored.of("one"));
    assertTrue(
        restored
            .differences()
            .toString()
            .contains("one-0 lacks offsets 5 to 9, because " + firstData()));
    assertEquals("records:one", rig.backup("two").differences().get(0).name());
    assertEquals(List.of(), rig.backup().differences());
    expectWhole();
  }

  @ParameterizedTest
  @ValueSource(strings = {"data/000000001/000000001-", "index/"})
  void archivedObjectsAreNoGoodBackupAndAreCopiedAgain(String prefix) throws Exception {
    rig.backup();
    rig.memory.archived.addAll(rig.memory.below(prefix).keySet());
    assertFalse(
        BackupStatusTool.read(rig.store(), new TopicChoice(), rig.clock.wallClockMs(), 60_000)
            .ok());
    assertFalse(rig.verify());
    assertTrue(rig.output.toString(UTF_8).contains("No data is lost. Retrieve"));
    assertEquals(List.of(), rig.backup().differences());
    expectWhole();
  }

  @Test
  void badSectorCostsItsObject() throws Exception {
    rig.backup();
    rig.memory.unreadable = firstData();
    assertEquals(one.history.subList(10, 15), rig.restore().of("one"));
  }

  @Test
  void truncatedObjectKeepsItsStart() throws Exception {
    rig.backup();
    rig.memory.objects.put(
        firstData(), Arrays.copyOf(rig.memory.get(firstData(), 1 << 20), 17_000));
    assertEquals(one.history, rig.restore().of("one"));
    assertEquals(10, rig.restore().of("two").size());
  }

  @ParameterizedTest
  @ValueSource(strings = {"manifests/", "index/"})
  void metadataSurvivesOneDamagedCopyAndTheNextBackupBoth(String directory) throws Exception {
    rig.backup();
    String key = rig.memory.below(directory).firstKey();
    rig.memory.flip(key, 40);
    expectWhole();
    assertFalse(rig.verify());
    assertTrue(rig.output.toString(UTF_8).contains("replace it with a copy of " + key + ".copy"));
    rig.memory.objects.put(key, rig.memory.get(key + ".copy", 1 << 20));
    assertTrue(rig.verify());
    rig.memory.flip(key, 40);
    rig.memory.flip(key + ".copy", 40);
    assertEquals(List.of(), rig.backup().differences());
    expectWhole();
  }

  @Test
  void gapsAreRecordedExceptThoseOfRepartitionTopics() throws Exception {
    SimulatedTopic shuffled = rig.create("app-counts-repartition", "delete");
    rig.backup();
    long between = rig.clock.wallClockMs();
    shuffled.put(0, 30);
    shuffled.deleteBefore(3);
    one.put(0, 5);
    one.deleteBefore(17);
    rig.clock.advanceMs(1);
    rig.duringBackup(() -> shuffled.deleteBefore(20));
    rig.accepts = difference -> difference.name().equals("gap:one");
    BackupManifest backup = rig.backup();
    assertEquals(List.of(), backup.differences());
    assertEquals(
        "[[gap:one] one-0 has a gap: the source deleted offsets 15 to 16 before they were copied.]",
        backup.accepted().toString());
    expectWhole();
    assertEquals(
        List.of("gap:one"),
        rig.restore(rig.store().manifests().get(0), between).differences().stream()
            .map(Difference::name)
            .toList());
  }

  @Test
  @Tag("slow")
  void encryptionCoversEverythingAndNeedsItsKey(@TempDir Path root) throws Exception {
    Path key = newKey(root.resolve("key"));
    one.append(0, ByteBuffer.wrap("secret!!".getBytes(UTF_8)).getLong());
    for (int night = 0; night < 2; night++) {
      rig.codec = BackupCodec.encrypting(key);
      rig.backup();
      two.deleteBefore(15);
    }
    rig.prune(1, 0);
    expectWhole();
    // A gzip stream starts with H4sI in Base64.
    rig.memory.objects.forEach((name, content) ->
        assertFalse(new String(content, UTF_8).matches("(?s).*(secret!!|\"H4sI).*"), name));
    expectRefusal(BackupCodec.PLAIN, "Give that key with --encryption-key");
    expectRefusal(
        BackupCodec.encrypting(newKey(root.resolve("other"))), "but --encryption-key has key");
    rig.memory.objects.clear();
    rig.codec = BackupCodec.PLAIN;
    rig.backup();
    expectRefusal(BackupCodec.encrypting(key), "is not encrypted");
    assertThrows(
        ConfigException.class, () -> BackupCodec.encrypting(Files.writeString(key, "hunter2")));
  }

  private static Path newKey(Path file) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(2048);
    return Files.writeString(
        file,
        "-----BEGIN PRIVATE KEY-----\n"
            + Base64.getMimeEncoder()
                .encodeToString(generator.generateKeyPair().getPrivate().getEncoded())
            + "\n-----END PRIVATE KEY-----\n");
  }

  private void expectRefusal(BackupCodec codec, String text) {
    rig.codec = codec;
    Map<String, byte[]> before = Map.copyOf(rig.memory.objects);
    for (Callable<?> command :
        List.<Callable<?>>of(rig::backup, rig::restore, rig::verify, () -> rig.prune(1, 0))) {
      assertTrue(assertThrows(IOException.class, command::call).toString().contains(text));
    }
    assertEquals(before, rig.memory.objects);
  }

  @Test
  void formatIsStableAndSkipsUnknownFields() throws Exception {
    String log =
        "{'start':4,'end':5,'fingerprint':6,'base':{'generation':7,'timeMs':8,'bytes':9,'exactFrom':10,'verified':true}}";
    expectStable(
        BackupManifest.class,
        """
        {'format':2,'number':2,'timeMs':3,'finished':true,'clusterId':'c','topics':{'t':{
        'spec':{'origin':'c/t','partitions':1,'replicas':3,'config':{'k':'v'}},'since':1,'timeMs':2,'carried':true,'logs':{'0':%s},'lacks':[]}},
        'indexes':['i'],'extras':null,'differences':[{'name':'n','text':'t'}],'accepted':[],'retired':['r'],'endedRuns':['e']}
        """
            .formatted(log));
    expectStable(
        BackupIndex.class,
        """
        {'extents':[{'topic':'t','partition':0,'generation':1,'from':2,'to':3,'minTimestamp':4,'maxTimestamp':5,'records':6,'firstHole':7,
        'blob':{'key':'d','position':8,'length':9,'crc':10}}],
        'checkpoint':{'parent':'p','previous':'q','logs':[{'id':{'topic':'t','partition':0},'origin':'o','since':1,'log':%s}],'gaps':[]}}
        """
            .formatted(log));
    byte[] later = "{\"format\":3}".getBytes(UTF_8);
    rig.memory.objects.put(
        "manifests/000000001" + BackupKeys.suffix(BackupStore.crc(later, 0, later.length)), later);
    expectRefusal(BackupCodec.PLAIN, "needs a later release");
  }

  private static void expectStable(Class<?> type, String text) throws IOException {
    String json = text.replace("\n", "").replace('\'', '"');
    Object value =
        BackupStore.parse(json.replace("\"since", "\"later\":1,\"since").getBytes(UTF_8), type);
    var envelope = JsonMappers.DEFAULT.readTree(BackupCodec.PLAIN.seal(value));
    assertEquals(2, envelope.path("format").intValue());
    assertEquals(
        json,
        new String(
            new GZIPInputStream(new ByteArrayInputStream(envelope.path("body").binaryValue()))
                .readAllBytes(),
            UTF_8));
  }

  @Test
  void verifyListsOnlySomeOfATopicsManyLosses() throws Exception {
    SimulatedTopic topic = rig.create("trickle", "delete");
    for (int night = 0; night < 25; night++) {
      topic.put(0, 1);
      rig.backup("trickle");
    }
    rig.store().delete(List.copyOf(rig.memory.below("data/").keySet()));
    assertFalse(rig.verify());
    List<String> lines = rig.output.toString(UTF_8).lines().toList();
    assertEquals(20, lines.stream().filter(line -> line.contains("trickle-0 lacks")).count());
    assertTrue(lines.toString().contains("Topic trickle lacks "), lines::toString);
  }
}
