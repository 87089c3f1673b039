package io.castellan.server.zk.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ZooFlush;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ManualClock;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.zk.metrics.ZooKeeperMetrics;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.txn.ErrorTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.TxnHeader;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.local.LocalIoHandler;
import java.nio.file.Path;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that an event loop never waits for the transaction log. */
class AsyncZkTxnLogAppenderTest {
  private static final int WRITES = 500;
  private static final long TIMEOUT_SECONDS = 60;

  private final ManualClock clock = new ManualClock();
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private final Lane ensemble = new Lane("ensemble", 8, clock, (lane, error) -> failure.set(error));
  private final Lane txnlog = new Lane("txnlog", 8, clock, (lane, error) -> failure.set(error));
  private final BlockingQueue<Thread> fsyncThreads = new LinkedBlockingQueue<>();

  private final AsyncZkTxnLogAppender appender =
      new AsyncZkTxnLogAppender(
          ensemble,
          new TxnLogAppender(
              txnlog,
              new InstantTxnLog(),
              new ZkSnapshotThresholdPolicy(Integer.MAX_VALUE, 0, limit -> 0),
              new TxnLogFsyncDelayPolicy(ZooFlush.STOCK),
              new ZooKeeperMetrics().txnLog()),
          zxid -> {},
          () -> {});

  private final Semaphore disk = new Semaphore(WRITES);
  private final EventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(1, LocalIoHandler.newFactory());
  private long zxid;

  @BeforeEach
  void start() {
    ensemble.onDrained(appender::handOff);
    txnlog.start();
    ensemble.start();
  }

  @AfterEach
  void tearDown() {
    disk.release();
    loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
    ensemble.close();
    txnlog.close();
    assertNull(failure.get());
  }

  /**
   * Submits a write the way a client connection's event loop would, and returns the thread that
   * performed the fsync.
   */
  private @Nullable Thread write() throws InterruptedException {
    ErrorTxn txn = ErrorTxn.of(KeeperError.NO_NODE);
    TxnHeader header = new TxnHeader(1, 1, ++zxid, 0, OpCode.ERROR.code());
    loop.execute(
        () -> ensemble.executeInline(() -> appender.append(new LoggedTxn(header, txn, null))));
    return fsyncThreads.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  @Test
  void eventLoopServesReadsWhileFsyncHangsOnFormerlyFastDisk() throws Exception {
    for (int i = 0; i <= WRITES; i++) {
      Thread fsyncThread = write();
      assertEquals("txnlog", fsyncThread == null ? "nobody" : fsyncThread.getName());
    }
    CountDownLatch read = new CountDownLatch(1);
    loop.execute(() -> ensemble.executeInline(read::countDown));
    assertTrue(read.await(TIMEOUT_SECONDS, TimeUnit.SECONDS));
  }

  @Test
  void fsyncOnEventLoopFailsAnAssertion(@TempDir Path directory) {
    assertInstanceOf(
        AssertionError.class,
        loop.submit(() -> DurableFileOps.fsyncDirectory(directory)).awaitUninterruptibly().cause());
  }

  /** Fsyncs at once for {@link #WRITES} times, and then hangs. */
  private final class InstantTxnLog implements ZkTxnLogWriter {
    @Override
    public int append(LoggedTxn txn) {
      return 1;
    }

    @Override
    public void fsync() {
      fsyncThreads.add(Thread.currentThread());
      disk.acquireUninterruptibly();
    }

    @Override
    public void roll() {}

    @Override
    public void close() {}
  }
}
