package io.castellan.server.zk.request;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.fuzz.FuzzTarget;
import io.castellan.server.zk.request.handler.ZkRequestHandlerRegistry;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.message.AddWatch;
import io.castellan.zk.protocol.message.Auth;
import io.castellan.zk.protocol.message.Check;
import io.castellan.zk.protocol.message.CheckWatches;
import io.castellan.zk.protocol.message.Connect;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.Create2;
import io.castellan.zk.protocol.message.CreateTtl;
import io.castellan.zk.protocol.message.Delete;
import io.castellan.zk.protocol.message.Exists;
import io.castellan.zk.protocol.message.GetAcl;
import io.castellan.zk.protocol.message.GetAllChildrenNumber;
import io.castellan.zk.protocol.message.GetChildren;
import io.castellan.zk.protocol.message.GetChildren2;
import io.castellan.zk.protocol.message.GetData;
import io.castellan.zk.protocol.message.GetEphemerals;
import io.castellan.zk.protocol.message.Multi;
import io.castellan.zk.protocol.message.MultiRead;
import io.castellan.zk.protocol.message.Reconfig;
import io.castellan.zk.protocol.message.RemoveWatches;
import io.castellan.zk.protocol.message.ReplyHeader;
import io.castellan.zk.protocol.message.RequestHeader;
import io.castellan.zk.protocol.message.Sasl;
import io.castellan.zk.protocol.message.SetAcl;
import io.castellan.zk.protocol.message.SetData;
import io.castellan.zk.protocol.message.SetWatches;
import io.castellan.zk.protocol.message.SetWatches2;
import io.castellan.zk.protocol.message.Sync;
import io.castellan.zk.protocol.message.WatcherEvent;
import io.castellan.zk.protocol.message.WhoAmI;
import io.castellan.zk.protocol.net.ZkFrameDecoder;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.CorruptedFrameException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Fuzzes ZooKeeper's client protocol from framing to the data tree. Decoding may fail only with a
 * {@link JuteException}, every decoded request must get a response, and the resulting transactions
 * must replay to the same tree.
 *
 * <p>The input is a stream of request frames, sent in an open session.
 */
class ZkClientProtocolFuzzTest implements FuzzTarget {
  private static final ZkRequestHandlerRegistry REQUESTS = new ZkRequestHandlerRegistry();

  /**
   * Additional Jute decoders to fuzz, besides the request handlers' own. Most of them decode the
   * responses that the broker's ZooKeeper client receives.
   */
  private static final List<Consumer<JuteReader>> OTHER_DECODERS =
      List.of(
          Connect.Request::read,
          Connect.Response::read,
          Sasl.Request::read,
          Sasl.Response::read,
          ReplyHeader::read,
          WatcherEvent::read,
          Create2.Response::read,
          GetData.Response::read,
          GetAcl.Response::read,
          GetChildren2.Response::read,
          GetEphemerals.Response::read,
          Reconfig.Response::read,
          WhoAmI.Response::read,
          Multi.Response::read,
          MultiRead.Response::read);

  @Override
  public List<byte[]> seeds(Path directory) {
    byte[] data = "count=1,bytes=9".getBytes(UTF_8);
    List<Acl> acl =
        List.of(
            new Acl(31, new Id("world", "anyone")),
            new Acl(1, new Id("ip", "10.0.0.0/8")),
            new Acl(1, new Id("digest", "user:hash")));
    List<String> paths = List.of("/a", "/b");
    Multi.Request multi =
        new Multi.Request(
            List.of(
                new Multi.Part(OpCode.CHECK, new Check.Request("/a", 0)),
                new Multi.Part(OpCode.CREATE2, new Create.Request("/a/b", data, acl, 3)),
                new Multi.Part(OpCode.SET_DATA, new SetData.Request("/a", data, -1)),
                new Multi.Part(OpCode.DELETE, new Delete.Request("/a/b0000000000", -1))));
    MultiRead.Request multiRead =
        new MultiRead.Request(
            List.of(new GetData.Request("/a", true), new GetChildren.Request("/", true)));
    List<ByteBuf> requests =
        List.of(
            frame(OpCode.CREATE2, new Create.Request("/a/e", data, acl, 1)::write),
            frame(OpCode.CREATE_CONTAINER, new Create.Request("/c", null, acl, 4)::write),
            frame(OpCode.CREATE_TTL, new CreateTtl.Request("/t", data, acl, 5, 100)::write),
            frame(OpCode.CREATE, new Create.Request("/zookeeper/quota/a", data, acl, 0)::write),
            frame(OpCode.DELETE, new Delete.Request("/a", 0)::write),
            frame(OpCode.EXISTS, new Exists.Request("/b", true)::write),
            frame(OpCode.GET_DATA, new GetData.Request("/a", true)::write),
            frame(OpCode.GET_ACL, new GetAcl.Request("/a")::write),
            frame(OpCode.SET_ACL, new SetAcl.Request("/a", acl, 0)::write),
            frame(OpCode.GET_CHILDREN, new GetChildren.Request("/", true)::write),
            frame(OpCode.GET_CHILDREN2, new GetChildren2.Request("/", true)::write),
            frame(OpCode.SYNC, new Sync.Request("/a")::write),
            frame(OpCode.MULTI, multi::write),
            frame(OpCode.MULTI_READ, multiRead::write),
            frame(OpCode.RECONFIG, new Reconfig.Request(null, "1", null, -1)::write),
            frame(OpCode.CHECK_WATCHES, new CheckWatches.Request("/a", 3)::write),
            frame(OpCode.REMOVE_WATCHES, new RemoveWatches.Request("/a", 3)::write),
            frame(OpCode.AUTH, new Auth.Request(0, "digest", "u:p".getBytes(UTF_8))::write),
            frame(OpCode.SET_WATCHES, new SetWatches.Request(1, paths, paths, paths)::write),
            frame(
                OpCode.SET_WATCHES2,
                new SetWatches2.Request(1, paths, paths, paths, paths, paths)::write),
            frame(OpCode.GET_EPHEMERALS, new GetEphemerals.Request("/a")::write),
            frame(OpCode.GET_ALL_CHILDREN_NUMBER, new GetAllChildrenNumber.Request("/")::write),
            frame(OpCode.ADD_WATCH, new AddWatch.Request("/", 1)::write),
            frame(OpCode.WHO_AM_I, writer -> {}),
            frame(OpCode.PING, writer -> {}),
            frame(OpCode.CLOSE_SESSION, writer -> {}));
    List<byte[]> seeds = new ArrayList<>();
    for (ByteBuf request : requests) {
      ByteBuf set = frame(OpCode.SET_DATA, new SetData.Request("/a", null, -1)::write);
      seeds.add(ByteBufUtil.getBytes(request.writeBytes(set)));
    }
    return seeds;
  }

  private static ByteBuf frame(OpCode op, Consumer<JuteWriter> body) {
    JuteWriter writer = new JuteWriter(Unpooled.buffer());
    int mark = writer.beginLength();
    new RequestHeader(1, op.code()).write(writer);
    body.accept(writer);
    writer.endLength(mark);
    return writer.buffer();
  }

  @Override
  public int mutations() {
    return 1500;
  }

  @Override
  public boolean fuzz(byte[] input, Path directory) {
    DeterministicZkServer server = new DeterministicZkServer();
    DeterministicZkServer.TestClient client = server.connect().open(10_000);
    server.runUntilIdle();
    client.send(1, OpCode.CREATE, new Create.Request("/a", null, Acl.OPEN, 0)::write);
    server.runUntilIdle();

    boolean accepted = true;
    EmbeddedChannel channel = new EmbeddedChannel(ZkFrameDecoder.forServer(1 << 20));
    try {
      channel.writeInbound(Unpooled.wrappedBuffer(input));
    } catch (CorruptedFrameException rejected) {
      accepted = false;
    }
    for (Object message : channel.inboundMessages()) {
      if (message instanceof ByteBuf frame && !client.closed) {
        decodeOthers(frame);
        accepted &= send(frame, client, server);
      }
    }
    channel.finishAndReleaseAll();

    ZnodeTree replica = new ZnodeTree(DataTreeOptions.DEFAULT);
    for (LoggedTxn txn : server.log) {
      ByteBuf bytes = Unpooled.buffer();
      txn.write(new JuteWriter(bytes));
      replica.apply(LoggedTxn.read(new JuteReader(bytes)));
    }
    assertEquals(0, replica.digestMismatchCount());
    return accepted;
  }

  private static void decodeOthers(ByteBuf frame) {
    try {
      JuteReader reader = new JuteReader(frame.duplicate());
      int selector = reader.readByte("decoder");
      OTHER_DECODERS.get(Math.floorMod(selector, OTHER_DECODERS.size())).accept(reader);
    } catch (JuteException rejected) {
      // A JuteException is the expected result for malformed input. Any other exception is a bug
      // and fails the test.
    }
  }

  private static boolean send(
      ByteBuf frame, DeterministicZkServer.TestClient client, DeterministicZkServer server) {
    int responses = client.replies.size();
    try {
      RequestHeader header = RequestHeader.read(new JuteReader(frame));
      OpCode op = OpCode.fromCode(header.type());
      if (op == null || REQUESTS.find(op) == null) {
        return false;
      }
      client.send(header.xid(), op, writer -> writer.buffer().writeBytes(frame));
    } catch (JuteException rejected) {
      return false;
    }
    server.runUntilIdle();
    assertEquals(responses + 1, client.replies.size(), "responses");
    return true;
  }
}
