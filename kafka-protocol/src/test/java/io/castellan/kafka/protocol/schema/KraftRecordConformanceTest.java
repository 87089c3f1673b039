package io.castellan.kafka.protocol.schema;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.MetadataRecordType;
import io.castellan.kafka.protocol.metadata.VersionedRecord;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.KRaftVersionRecord;
import io.castellan.kafka.protocol.record.LeaderChangeMessage;
import io.castellan.kafka.protocol.record.RaftControlRecord;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.SnapshotFooterRecord;
import io.castellan.kafka.protocol.record.SnapshotHeaderRecord;
import io.castellan.kafka.protocol.record.VotersRecord;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares the metadata records and Raft's control records with Apache Kafka's, byte for byte. */
class KraftRecordConformanceTest {
  @Test
  void everyApacheRecordTypeIsKnown() {
    for (var apache : org.apache.kafka.common.metadata.MetadataRecordType.values()) {
      MetadataRecordType type = requireNonNull(MetadataRecordType.forId(apache.id()));
      assertEquals(
          apache.newMetadataRecord().getClass().getSimpleName(),
          type.recordClass().getSimpleName());
      assertEquals(apache.highestSupportedVersion(), type.maxVersion());
    }
  }

  @ParameterizedTest
  @EnumSource
  void metadataRecordHasApachesFieldsAndBytesInEveryVersion(MetadataRecordType type) {
    String name = type.recordClass().getSimpleName();
    String file = name.replace("ZkMigrationState", "ZkMigration");
    Map<String, Object> schema =
        requireNonNull(
            ApacheMessageSchemaLoader.LATEST.schemaAt("common/metadata/" + file + ".json"));
    assertEquals(
        type.maxVersion() + 1,
        KafkaApiSchemaConformanceTest.compare(
            name, schema, type.recordClass(), version -> true, true));

    RandomKafkaMessageGenerator random = new RandomKafkaMessageGenerator(type.id());
    for (int version = 0; version <= type.maxVersion(); version++) {
      for (int i = 0; i < ApacheMessageRoundTripTest.MESSAGES_PER_VERSION; i++) {
        var record = (MetadataRecord) random.message(MessageSchema.of(type.recordClass(), version));
        VersionedRecord versioned = new VersionedRecord(record, version);
        byte[] bytes = versioned.encode();

        ApiMessageAndVersion apache =
            MetadataRecordSerde.INSTANCE.read(
                new ByteBufferAccessor(ByteBuffer.wrap(bytes)), bytes.length);
        ObjectSerializationCache cache = new ObjectSerializationCache();
        ByteBuffer written =
            ByteBuffer.allocate(MetadataRecordSerde.INSTANCE.recordSize(apache, cache));
        MetadataRecordSerde.INSTANCE.write(apache, cache, new ByteBufferAccessor(written));

        assertEquals(List.of(), apache.message().unknownTaggedFields());
        assertArrayEquals(written.array(), bytes, versioned::toString);
        assertEquals(versioned, VersionedRecord.decode(Unpooled.wrappedBuffer(written.array())));
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "02140000, frame version: 2",
    "01060000, type: 6",
    "01140100, unknown version: 1",
    "0114000107012a, unknown tagged field: 7",
    "010e00020100010700, unknown tagged field: 7",
    "0114000000, trailing bytes: 1",
    "011d000000, controllerId"
  })
  void unknownMetadataIsNamedAndNeverSkipped(String hex, String expected) {
    ByteBuf value = Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(hex));
    String message =
        String.valueOf(
            assertThrows(DecodeException.class, () -> VersionedRecord.decode(value)).getMessage());
    assertTrue(message.contains(expected), message);
  }

  @Test
  void controlRecordsHaveApachesFieldsAndBytesInEveryVersion() {
    for (Class<?> permitted : RaftControlRecord.class.getPermittedSubclasses()) {
      Class<? extends Record> type = permitted.asSubclass(Record.class);
      String name = type.getSimpleName();
      int versions = type.getAnnotation(Versions.class).last() + 1;
      Map<String, Object> schema = requireNonNull(ApacheMessageSchemaLoader.LATEST.schema(name));
      assertEquals(
          versions,
          KafkaApiSchemaConformanceTest.compare(name, schema, type, version -> true, true));
      for (short version = 0; version < versions; version++) {
        ApacheMessageRoundTripTest.assertRoundTrips(
            ApacheMessageSchemaLoader.LATEST, name, version, type);
      }
    }
  }

  @Test
  void controlBatchEqualsApaches() throws InvalidRecordException {
    short zero = 0;
    List<RaftControlRecord> records =
        List.of(
            new LeaderChangeMessage(
                zero, 3, List.of(new LeaderChangeMessage.Voter(3, Uuid.ZERO)), List.of()),
            new SnapshotHeaderRecord(zero, 99),
            new KRaftVersionRecord(zero, (short) 1),
            new VotersRecord(zero, List.of()),
            new SnapshotFooterRecord(zero));
    ByteBuf expected;
    try (MemoryRecordsBuilder apache =
        new MemoryRecordsBuilder(
            ByteBuffer.allocate(512),
            (byte) 2,
            Compression.NONE,
            TimestampType.CREATE_TIME,
            40,
            1000,
            -1,
            (short) -1,
            -1,
            false,
            /* isControlBatch= */ true,
            7,
            512)) {
      apache.appendLeaderChangeMessage(
          1000,
          new org.apache.kafka.common.message.LeaderChangeMessage()
              .setLeaderId(3)
              .setVoters(
                  List.of(
                      new org.apache.kafka.common.message.LeaderChangeMessage.Voter()
                          .setVoterId(3))));
      apache.appendSnapshotHeaderMessage(
          1000,
          new org.apache.kafka.common.message.SnapshotHeaderRecord()
              .setLastContainedLogTimestamp(99));
      apache.appendKRaftVersionMessage(
          1000,
          new org.apache.kafka.common.message.KRaftVersionRecord().setKRaftVersion((short) 1));
      apache.appendVotersMessage(1000, new org.apache.kafka.common.message.VotersRecord());
      apache.appendSnapshotFooterMessage(
          1000, new org.apache.kafka.common.message.SnapshotFooterRecord());
      expected = Unpooled.wrappedBuffer(apache.build().buffer());
    }

    ByteBuf actual = Unpooled.buffer();
    RecordBatch batch = RaftControlRecord.writeBatch(actual, 40, 7, 1000, records);

    assertEquals(ByteBufUtil.hexDump(expected), ByteBufUtil.hexDump(actual));
    assertEquals(records, RaftControlRecord.readBatch(batch));
  }

  @ParameterizedTest
  @CsvSource({
    "00000007, 000000, unknown type: 7",
    "00000004, 000100, unknown version: 1",
    "0000, 000000, too short"
  })
  void unknownControlRecordIsNamed(String key, String value, String expected) {
    RecordBatch batch =
        new RecordBatchBuilder(Unpooled.buffer())
            .control()
            .append(0, ByteBufUtil.decodeHexDump(key), ByteBufUtil.decodeHexDump(value))
            .finish();
    String message =
        String.valueOf(
            assertThrows(InvalidRecordException.class, () -> RaftControlRecord.readBatch(batch))
                .getMessage());
    assertTrue(message.contains(expected), message);
  }
}
