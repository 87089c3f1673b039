package io.castellan.server.zk.request;

import io.castellan.server.config.LocalSessions;
import io.castellan.server.config.ZkRequestLimits;
import io.castellan.server.config.ZooFlush;
import io.castellan.server.config.ZooThrottle;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ManualClock;
import io.castellan.server.net.ResponseSlot;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.auth.ZkAclChecker;
import io.castellan.server.zk.auth.ZkAuthSchemeRegistry;
import io.castellan.server.zk.heap.StateMeter;
import io.castellan.server.zk.metrics.ZooKeeperMetrics;
import io.castellan.server.zk.pipeline.DefaultLeaderSessionTracker;
import io.castellan.server.zk.pipeline.TxnLogAppender;
import io.castellan.server.zk.pipeline.TxnLogFsyncDelayPolicy;
import io.castellan.server.zk.pipeline.ZkSnapshotPersister;
import io.castellan.server.zk.pipeline.ZkSnapshotScheduler;
import io.castellan.server.zk.pipeline.ZkSnapshotThresholdPolicy;
import io.castellan.server.zk.pipeline.ZkTxnLogWriter;
import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.request.handler.ZkRequestHandlerRegistry;
import io.castellan.server.zk.session.SessionIdGenerator;
import io.castellan.server.zk.session.SessionTracker;
import io.castellan.server.zk.store.ZkDataDirectories;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.WatchManager;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.ZkTxnPreparer;
import io.castellan.server.zk.txn.ZkTxnPreparerConfig;
import io.castellan.server.zk.zab.ZkStandaloneRole;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.message.Connect;
import io.castellan.zk.protocol.message.ReplyHeader;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A complete ZooKeeper server without sockets, driven by the test's thread and a manual clock. No
 * task, fsync or timeout runs unless the test triggers it.
 */
final class DeterministicZkServer {
  static final int TICK_MS = 2000;

  final ManualClock clock;
  final List<LoggedTxn> log;
  final ZkWritePipeline ensemble;
  final ZkConnectionRegistry clients;
  private final Lane lane;
  private final Lane logLane;
  private final Lane snapshotLane;
  private final MemoryLog memoryLog;
  private final ZkRequestHandlerRegistry requests = new ZkRequestHandlerRegistry();

  DeterministicZkServer() {
    this(ZooThrottle.NONE);
  }

  DeterministicZkServer(ZooThrottle throttle) {
    this(
        new ManualClock(),
        throttle,
        new ZnodeTree(new DataTreeOptions(true, false, false)),
        new MemoryLog(),
        image -> Path.of("nowhere"),
        1_000_000);
  }

  /**
   * Creates a server that stores its state in real data directories.
   *
   * @param tree the data tree recovered from those directories
   * @param snapCount ZooKeeper's snapCount; this server takes a snapshot after half that many
   *     transactions
   */
  DeterministicZkServer(ManualClock clock, ZkDataDirectories disk, ZnodeTree tree, int snapCount) {
    this(clock, ZooThrottle.NONE, tree, disk.log(), disk::writeSnapshot, snapCount);
  }

  private DeterministicZkServer(
      ManualClock clock,
      ZooThrottle throttle,
      ZnodeTree tree,
      ZkTxnLogWriter writer,
      ZkSnapshotPersister snapshotWriter,
      int snapCount) {
    this.clock = clock;
    this.lane = new Lane("ensemble", 1, clock, (failedLane, cause) -> {});
    this.logLane = new Lane("txnlog", 1, clock, (failedLane, cause) -> {});
    this.snapshotLane = new Lane("snapshot", 1, clock, (failedLane, cause) -> {});
    this.memoryLog = writer instanceof MemoryLog memoryWriter ? memoryWriter : new MemoryLog();
    this.log = memoryLog.txns;
    ZooKeeperMetrics metrics = new ZooKeeperMetrics();
    SessionTracker sessions = new SessionTracker(TICK_MS);
    ZkAclChecker acls = new ZkAclChecker(false, ZkAuthSchemeRegistry.DEFAULT);
    ZkTxnPreparer preparer =
        new ZkTxnPreparer(
            acls, session -> ZkWritePipeline.check(sessions, session), ZkTxnPreparerConfig.DEFAULT);
    ZkSnapshotScheduler snapshots =
        new ZkSnapshotScheduler(snapshotLane, snapshotWriter, metrics.snapshots());
    WatchManager watches = new WatchManager();
    ensemble =
        new ZkWritePipeline(
            lane,
            tree,
            sessions,
            watches,
            new StateMeter(new StateBudget(1L << 40), tree, sessions, watches),
            new ZkStandaloneRole(preparer, tree, new DefaultLeaderSessionTracker(sessions, clock)),
            new TxnLogAppender(
                logLane,
                writer,
                new ZkSnapshotThresholdPolicy(snapCount, 0, limit -> 0),
                new TxnLogFsyncDelayPolicy(ZooFlush.STOCK),
                metrics.txnLog()),
            snapshots,
            metrics);
    clients =
        new ZkConnectionRegistry(
            ensemble,
            new ZkSessionConfig(
                2 * TICK_MS,
                20 * TICK_MS,
                10_000,
                acls,
                List.of(),
                throttle,
                LocalSessions.OFF,
                ZkRequestLimits.DEFAULT),
            new SessionIdGenerator(1, clock.wallClockMs()));
    ensemble.setClients(clients);
    ensemble.start();
  }

  /** Runs the ensemble lane's queued and due tasks without letting the log fsync. */
  void runEnsembleLane() {
    while (lane.runOnce() > 0) {
      // This loop needs no body: each call to runOnce() in its condition runs the queued tasks.
    }
  }

  /** Runs all lanes, including fsyncs, until they are idle. */
  void runUntilIdle() {
    while (step()) {
      // This loop needs no body: each call to step() in its condition runs the queued tasks.
    }
  }

  /** Runs the queued tasks of each lane once. Returns false if no lane had a task to run. */
  boolean step() {
    return lane.runOnce() + logLane.runOnce() + snapshotLane.runOnce() > 0;
  }

  /** Advances the clock in steps of half a tick, running all due tasks after each step. */
  void advanceTime(long ms) {
    long left = ms;
    while (left > 0) {
      long step = Math.min(left, TICK_MS / 2);
      clock.advanceMs(step);
      left -= step;
      runUntilIdle();
    }
  }

  /** Makes the next fsync and all later ones fail. */
  void failDisk(StorageException failure) {
    memoryLog.failure = failure;
  }

  /** Opens a connection without a session. */
  TestClient connect() {
    return new TestClient();
  }

  /** A test connection that records all responses and watch events. */
  final class TestClient implements ZkServerConnectionHandle {
    final List<ReplyHeader> replies = new ArrayList<>();
    final List<ZkOutgoingFrame> events = new ArrayList<>();
    Connect.@Nullable Response session;
    boolean closed;
    private final ZkServerCnxn client = new ZkServerCnxn(this, "/1.2.3.4:5", "1.2.3.4", clients);

    private TestClient() {
      lane.execute(client::onConnected);
    }

    TestClient open(int timeoutMs) {
      return open(new Connect.Request(0, 0, timeoutMs, 0, new byte[16], false));
    }

    TestClient resume(Connect.Response old) {
      return open(
          new Connect.Request(0, 0, old.timeoutMs(), old.sessionId(), old.password(), false));
    }

    TestClient open(Connect.Request request) {
      lane.execute(() -> client.connect(request, new TestReply(true)));
      return this;
    }

    /** Returns the connect response, failing the test if none has arrived. */
    Connect.Response session() {
      if (session == null) {
        throw new AssertionError("No connect response has been received");
      }
      return session;
    }

    void send(int xid, OpCode op, Consumer<JuteWriter> body) {
      ZkRequestHandler<?> handler = requests.find(op);
      if (handler == null) {
        throw new AssertionError("No handler for " + op);
      }
      send(xid, op, handler, body);
    }

    /** Sends a request with an unknown opcode. */
    void sendUnknownOpcode(int xid) {
      send(xid, OpCode.ERROR, ZkRejectedRequestHandler.UNKNOWN_OPCODE, writer -> {});
    }

    void send(int xid, OpCode op, ZkRequestHandler<?> handler, Consumer<JuteWriter> body) {
      ByteBuf bytes = Unpooled.buffer();
      body.accept(new JuteWriter(bytes));
      ZkClientRequest request =
          new ZkClientRequest(
              xid,
              op,
              handler,
              handler.decode(new JuteReader(bytes)),
              new TestReply(false),
              bytes.writerIndex(),
              clock.nanoTime());
      lane.execute(() -> client.process(request));
    }

    void ping() {
      send(-2, OpCode.PING, writer -> {});
    }

    void disconnect() {
      lane.execute(client::onDisconnected);
    }

    List<Integer> errors() {
      return replies.stream().map(ReplyHeader::err).toList();
    }

    @Override
    public void push(ZkOutgoingFrame event) {
      events.add(event);
    }

    @Override
    public void close() {
      closed = true;
    }

    private final class TestReply implements ResponseSlot {
      private final boolean isConnectResponse;

      TestReply(boolean isConnectResponse) {
        this.isConnectResponse = isConnectResponse;
      }

      @Override
      public void send(Object message) {
        ByteBuf bytes = Unpooled.buffer();
        ((ZkOutgoingFrame) message).write(new JuteWriter(bytes));
        JuteReader reader = new JuteReader(bytes);
        if (isConnectResponse) {
          session = Connect.Response.read(reader);
        } else {
          replies.add(ReplyHeader.read(reader));
        }
      }

      @Override
      public void skip() {}

      @Override
      public void sendAndClose(Object message) {
        send(message);
        closed = true;
      }

      @Override
      public void close() {
        closed = true;
      }
    }
  }

  /** An in-memory transaction log whose fsync returns immediately. */
  private static final class MemoryLog implements ZkTxnLogWriter {
    final List<LoggedTxn> txns = new ArrayList<>();
    @Nullable StorageException failure;

    @Override
    public int append(LoggedTxn txn) {
      txns.add(txn);
      return 1;
    }

    @Override
    public void fsync() {
      if (failure != null) {
        throw failure;
      }
    }

    @Override
    public void roll() {}

    @Override
    public void close() {}
  }
}
