package io.castellan.server.zk.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.fuzz.FuzzTarget;
import io.castellan.server.zk.store.SampleZkTxns;
import io.castellan.server.zk.txn.ZkWriteRequest;
import io.castellan.server.zk.zab.ZabMessage;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.jute.JuteLimits;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.Multi;
import io.castellan.zk.protocol.quorum.ElectionHello;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import io.castellan.zk.protocol.quorum.PeerState;
import io.castellan.zk.protocol.quorum.QuorumAuthPacket;
import io.castellan.zk.protocol.quorum.QuorumPacket;
import io.castellan.zk.protocol.quorum.QuorumPacketBoundary;
import io.castellan.zk.protocol.txn.CloseSessionTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Fuzzes the quorum and election wire formats. The only permitted failure is a {@link
 * JuteException}, framing and decoding must agree on where a packet ends, and a decoded message
 * must survive a round trip.
 *
 * <p>Input: a byte that selects the {@link Kind}, and the packet.
 */
class QuorumWireFuzzTest implements FuzzTarget {
  private static final int MAX_BYTES = JuteLimits.DEFAULT_MAX_LENGTH_BYTES;
  private static final List<Kind> KINDS = List.of(Kind.values());

  private enum Kind {
    FROM_LEADER,
    FROM_LEARNER,
    HELLO,
    VOTE,
    AUTH
  }

  @Override
  public List<byte[]> seeds(Path directory) {
    List<byte[]> seeds = new ArrayList<>();
    String config = "server.1=127.0.0.1:2888:3888:participant;2181\nversion=100000000";
    List<LoggedTxn> history = SampleZkTxns.history();
    history.forEach(txn -> add(seeds, Kind.FROM_LEADER, new ZabMessage.Proposal(txn)));
    add(
        seeds,
        Kind.FROM_LEADER,
        new ZabMessage.InformAndActivate(history.get(1), 2),
        new ZabMessage.CommitAndActivate(1, 2),
        new ZabMessage.RevalidateResponse(7, true),
        new ZabMessage.LeaderInfo(2),
        new ZabMessage.NewLeader(2, config));
    Create.Request create = new Create.Request("/a", new byte[2], Acl.OPEN, 0);
    Multi.Request multi = new Multi.Request(List.of(new Multi.Part(OpCode.CREATE, create)));
    List<Id> identities = List.of(new Id("ip", "127.0.0.1"));
    add(
        seeds,
        Kind.FROM_LEARNER,
        new ZabMessage.LearnerInfo(1, false, 2, 3),
        new ZabMessage.AckEpoch(1, 2),
        new ZabMessage.PingResponse(1, Map.of(7L, 4000)),
        new ZabMessage.Revalidate(7, 4000),
        new ZabMessage.Request(new ZkWriteRequest(7, 1, OpCode.CREATE, create, identities)),
        new ZabMessage.Request(new ZkWriteRequest(7, 2, OpCode.MULTI, multi, identities)));
    List<String> addresses = List.of("127.0.0.1:3888", "[::1]:3888");
    seeds.add(seed(Kind.HELLO, new ElectionHello(ElectionHello.Version.V2, 1, addresses)::write));
    seeds.add(
        seed(Kind.VOTE, new ElectionMessage(PeerState.LOOKING, 1, 2, 3, 4, 2, config)::write));
    seeds.add(seed(Kind.AUTH, new QuorumAuthPacket(0, new byte[3])::write));
    return seeds;
  }

  private static void add(List<byte[]> seeds, Kind kind, ZabMessage... messages) {
    for (ZabMessage message : messages) {
      seeds.add(seed(kind, writer -> ZabMessageEncoder.write(message, writer.buffer())));
    }
  }

  private static byte[] seed(Kind kind, Consumer<JuteWriter> packet) {
    ByteBuf seed = Unpooled.buffer().writeByte(KINDS.indexOf(kind));
    packet.accept(new JuteWriter(seed));
    return ByteBufUtil.getBytes(seed);
  }

  @Override
  public int mutations() {
    return 5000;
  }

  @Override
  public boolean fuzz(byte[] input, Path directory) {
    if (input.length == 0) {
      return false;
    }
    ByteBuf in = Unpooled.wrappedBuffer(input);
    Kind kind = KINDS.get(in.readUnsignedByte() % KINDS.size());
    ByteBuf reencoded;
    try {
      reencoded = reencode(kind, in);
    } catch (JuteException rejected) {
      return false;
    }
    if (reencoded != null && !mayHaveLossyText(reencoded)) {
      assertEquals(reencoded, reencode(kind, reencoded.duplicate()));
    }
    return reencoded != null;
  }

  /**
   * Returns whether the packet may contain text that would not survive decoding and re-encoding. As
   * in Apache ZooKeeper, Jute corrupts characters outside the Basic Multilingual Plane, and invalid
   * UTF-8 becomes longer when it is re-encoded. The check looks for the bytes 0xed and 0xef, which
   * start an encoded surrogate and the replacement character.
   */
  private static boolean mayHaveLossyText(ByteBuf packet) {
    return packet.bytesBefore((byte) 0xed) >= 0 || packet.bytesBefore((byte) 0xef) >= 0;
  }

  /**
   * Returns whether the message contains a closeSession transaction that lists a znode path shorter
   * than two characters. Such a transaction is ambiguous, because the decoder can mistake its list
   * of paths for a transaction digest; see {@link CloseSessionTxn}.
   */
  private static boolean isAmbiguous(ZabMessage message) {
    LoggedTxn logged = null;
    if (message instanceof ZabMessage.Proposal proposal) {
      logged = proposal.txn();
    } else if (message instanceof ZabMessage.Inform inform) {
      logged = inform.txn();
    } else if (message instanceof ZabMessage.InformAndActivate inform) {
      logged = inform.txn();
    }
    return logged != null
        && logged.txn() instanceof CloseSessionTxn close
        && close.pathsToDelete() != null
        && close.pathsToDelete().stream().anyMatch(path -> path.length() < 2);
  }

  /**
   * Decodes a packet and encodes it again. Returns null if the packet is incomplete, or if its
   * encoding is not expected to match the original bytes.
   */
  private static @Nullable ByteBuf reencode(Kind kind, ByteBuf in) {
    ByteBuf out = Unpooled.buffer();
    JuteWriter writer = new JuteWriter(out);
    switch (kind) {
      case FROM_LEADER, FROM_LEARNER -> {
        int size = QuorumPacketBoundary.find(in, MAX_BYTES);
        if (size == QuorumPacketBoundary.INCOMPLETE) {
          return null;
        }
        JuteReader reader = new JuteReader(in.readSlice(size));
        QuorumPacket packet = QuorumPacket.read(reader);
        assertEquals(0, reader.remaining());
        ZabMessage message =
            kind == Kind.FROM_LEADER
                ? ZabMessageDecoder.fromLeader(packet, MAX_BYTES)
                : ZabMessageDecoder.fromLearner(packet, MAX_BYTES);
        if (message == null || isAmbiguous(message)) {
          return null;
        }
        if (message instanceof ZabMessage.PingResponse pong) {
          // sort the sessions, whose order is undefined
          message = new ZabMessage.PingResponse(pong.zxid(), new TreeMap<>(pong.sessions()));
        }
        ZabMessageEncoder.write(message, out);
      }
      case HELLO -> {
        int size = ElectionHello.neededBytes(in);
        if (size > in.readableBytes()) {
          return null;
        }
        JuteReader reader = new JuteReader(in.readSlice(size));
        ElectionHello.read(reader).write(writer);
        assertEquals(0, reader.remaining());
      }
      case VOTE -> ElectionMessage.read(new JuteReader(in)).write(writer);
      case AUTH -> QuorumAuthPacket.read(new JuteReader(in)).write(writer);
    }
    return out;
  }
}
