package io.castellan.server.ops.records;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.kafka.protocol.message.GroupMetadataRecord;
import io.castellan.kafka.protocol.message.ShareStateRecord;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.schemas.InvalidDataException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InternalRecordsTest {
  private static final String OFFSETS = "__consumer_offsets";
  private static final String SHARE_STATE = "__share_group_state";

  @Test
  void shareStateIsASnapshotOrAnUpdateByItsKey() {
    ByteBuf key = bytes(1, 0, new ShareStateRecord.Key("jobs", new Uuid(0, 1), 2));
    var batch = new ShareStateRecord.StateBatch(5, 6, (byte) 2, (short) 1);
    ByteBuf value = bytes(0, 0, new ShareStateRecord.Update(3, 4, 5, -1, List.of(batch)));

    assertEquals(
        "{\"type\":\"ShareUpdate\",\"groupId\":\"jobs\",\"topicId\":\"AAAAAAAAAAAAAAAAAAAAAQ\",\"partition\":2}",
        InternalRecords.key(SHARE_STATE, key).toString());
    assertEquals(
        6, InternalRecords.value(SHARE_STATE, key, value).at("/stateBatches/0/lastOffset").asInt());
  }

  @Test
  void classicGroupShowsValidSubscriptionsAndKeepsOtherBytes() {
    var subscription =
        new ConsumerProtocol.Subscription(List.of("orders"), null, List.of(), -1, null);
    var member =
        new GroupMetadataRecord.Value.Member(
            "m",
            null,
            "c",
            "/h",
            1,
            1,
            Bytes.copyOf(bytes(1, 1, subscription)),
            Bytes.wrap(new byte[] {1}));
    ByteBuf value =
        bytes(3, 3, new GroupMetadataRecord.Value("consumer", 1, "range", "m", 0, List.of(member)));

    JsonNode json =
        InternalRecords.value(OFFSETS, bytes(2, 2, new GroupMetadataRecord.Key("g")), value);
    assertEquals("orders", json.at("/members/0/subscription/topics/0").asText());
    assertEquals("AQ==", json.at("/members/0/assignment").asText());
  }

  /** The types are those of Apache Kafka 4.x; 9 and 18 are unused. */
  @Test
  void everyGroupRecordTypeHasAKey() {
    for (int type = 0; type <= 23; type++) {
      ByteBuf key = Unpooled.buffer().writeShort(type).writeZero(8);
      if (type != 9 && type != 18) {
        assertTrue(InternalRecords.key(OFFSETS, key).size() >= 2);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "00, 0000",
    "0063, 0000",
    "ffff, 0000",
    "0001, 0063",
    "0001, ffff",
    "0001, 0003",
    "0002, 0000000000000001ffffffff7fffffff"
  })
  void malformedRecordHasAReason(String key, String value) {
    assertThrows(
        InvalidDataException.class, () -> InternalRecords.value(OFFSETS, hex(key), hex(value)));
  }

  private static ByteBuf hex(String text) {
    return Unpooled.wrappedBuffer(HexFormat.of().parseHex(text));
  }

  // A record class is final, so the message's class is exactly T.
  @SuppressWarnings("unchecked")
  private static <T extends Record> ByteBuf bytes(int prefix, int version, T message) {
    ByteBuf out = Unpooled.buffer().writeShort(prefix);
    Codecs.interpreted().of((Class<T>) message.getClass(), version).write(message, out);
    return out;
  }
}
