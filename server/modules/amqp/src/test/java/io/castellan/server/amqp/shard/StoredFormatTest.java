package io.castellan.server.amqp.shard;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Limit;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Parameter;
import io.castellan.server.amqp.definition.Definition.Permission;
import io.castellan.server.amqp.definition.Definition.Policy;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.TopicLink;
import io.castellan.server.amqp.definition.Definition.TopicPermission;
import io.castellan.server.amqp.definition.Definition.User;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.message.DeathReason;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.message.Origin;
import io.castellan.server.amqp.queue.MessageIndex.Entry;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.amqp.wire.RecordCodec;
import io.castellan.server.logs.Fragments;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;

/**
 * Users' logs hold these bytes. If this fails, the change needs a migration, not a new checksum.
 */
class StoredFormatTest {
  private static long checksum(ByteBuf bytes) {
    CRC32 crc = new CRC32();
    crc.update(bytes.nioBuffer());
    return crc.getValue();
  }

  @Test
  void definitions() {
    FieldTable table = FieldTable.EMPTY.with("k", FieldValue.of(1));
    List<Definition> all =
        List.of(
            new Vhost("v\u20ac\udc80", "d", List.of("t"), "quorum", true),
            new User("u", "hash", "sha", List.of("t")),
            new Permission("v", "u", "c", "w", "r"),
            new TopicPermission("v", "u", "x", "w", "r"),
            new Exchange("v", "x", "topic", true, false, true, table),
            new Queue(
                "v", "q", 7, QueueType.QUORUM, true, false, "o", table, new ShardId("t", 1, 2, 3)),
            new Binding("v", "x", "q", true, "k", table),
            new Policy("v", "p", true, "^a", "all", 3, table),
            new Parameter("v", "c", "n", "{}"),
            new Limit("v", "u", "n", 5),
            new Member(1, "n", 2, FormatLevel.BASE, 0),
            new TopicLink(7, "t", "id", true, "u", "7f000001", List.of(3L), false));
    assertEquals(
        Definition.class.getPermittedSubclasses().length, all.size() + 1); // See clientState.
    RecordCodec<Definition> values = new RecordCodec<>(Definition.class);
    ByteBuf out = Unpooled.buffer();
    for (Definition definition : all) {
      assertEquals(definition, values.fromBytes(values.toBytes(definition)));
      new RecordCodec<>(Definition.Key.class).write(out, definition.key());
      values.write(out, definition);
    }
    assertEquals(182565373L, checksum(out));
  }

  @Test
  void aBlockOfAReleaseWithoutTimesVoidsTheStoredTime() {
    ShardStore store = new ShardStore(0, ShardSnapshotTest.account());
    store.add(1, new Entry(1, 1, 1, 1, 9, true, false, 0));
    Block.Writer writer = new Block.Writer(0);
    writer.time(7);
    var block = writer.seal();
    assertTrue(
        ByteBufUtil.hexDump(block.value())
            .endsWith("01fffffffa0000000000000000000000080000000000000007"));
    store.replay(block, 1);
    assertEquals(7, store.timeMs());
    writer.begin();
    store.replay(writer.seal(), 2);
    assertEquals(0, store.timeMs());
  }

  @Test
  void clientState() {
    byte[] stored =
        new RecordCodec<>(Definition.class)
            .toBytes(new ClientState("v", "t", "n", 2, new byte[] {3}));
    assertEquals(
        "0000000b436c69656e7453746174650500000001760000000174000000016e00000000000000020000000103",
        ByteBufUtil.hexDump(stored));
  }

  @Test
  void originAndALongKeyFollowWhatOlderReleasesRead() {
    String key = "k".repeat(300);
    Origin origin = new Origin("topic", new byte[] {1}, 7);
    Message message =
        new Message(
            "x", key, List.of(), new byte[2], new byte[1], true, 0, 5, false, false, origin);
    ByteBuf out = Unpooled.buffer();
    message.write(out);
    Message read = Message.read(out.duplicate());
    assertEquals(key, read.routingKey());
    assertEquals("topic", requireNonNull(read.origin()).topic());
    assertEquals(message.shortKey(), Message.read(out.setByte(0, 1)).routingKey());

    Message dead = DeathReason.EXPIRED.deadLetter(message, "q", "dlx", null, 0);
    assertEquals(0, requireNonNull(dead.origin()).publishId());
    assertNull(DeathReason.EXPIRED.deadLetter(message, "q", "dlx", "other", 0).origin());
  }

  @Test
  void olderReleasesFindAShortKeyAlsoWithoutAnOrigin() {
    String key = "€".repeat(86);
    ByteBuf out = Unpooled.buffer();
    new Message("x", key, List.of(), new byte[2], new byte[1], true, 0, 5).write(out);
    assertEquals(key, Message.read(out.duplicate()).routingKey());
    assertEquals("€".repeat(85), Message.read(out.setByte(0, 1)).routingKey());
  }

  @Test
  void queueEnd() {
    QueueEnd end = new QueueEnd(3, "v", "q", "", null, true);
    ByteBuf out = Unpooled.buffer();
    end.write(out);
    assertEquals("000000030000000176000000017101000000000001", ByteBufUtil.hexDump(out));
    assertEquals(end, QueueEnd.read(out));
  }

  @Test
  void block() {
    Block.Writer writer = new Block.Writer(5);
    long location = writer.nextLocation();
    Message message =
        new Message("x", "k", List.of("cc"), new byte[] {1}, new byte[] {2, 3}, true, 4, 5);
    Entry entry = new Entry(65, location, 2, message.size(), 9, true, false, 1);
    writer.enqueue(List.of(new Block.Target(7, entry)), message);
    writer.delivered(7, 65);
    writer.returned(7, 65, 2);
    writer.removed(7, 65);
    writer.mark(new Block.Mark(1, 2, 3));
    byte[] block = requireNonNull(writer.seal().value());

    List<Entry> read = new ArrayList<>();
    Block.read(5, block, (queue, stored) -> read.add(stored));
    assertEquals(List.of(entry), read);
    assertArrayEquals(message.body(), Block.message(block, location).body());

    // Release 0.3 stored these entries without the two headers of their fragments.
    int changes = block.length - 96;
    ByteBuf plain =
        Unpooled.buffer()
            .writeByte(block[0])
            .writeBytes(block, 1 + Fragments.HEADER_BYTES, changes - 1 - 2 * Fragments.HEADER_BYTES)
            .writeBytes(block, changes, 96);
    assertEquals(3584519572L, checksum(plain));
    byte[] third = ByteBufUtil.getBytes(plain);
    Block.read(5, third, (queue, stored) -> read.add(stored));
    assertArrayEquals(message.body(), Block.message(third, read.get(1).location()).body());
    assertEquals(3312165334L, checksum(Unpooled.wrappedBuffer(block)));
  }
}
