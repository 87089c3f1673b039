package io.castellan.server.zk.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.fuzz.FuzzTarget;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.metrics.ZooKeeperMetrics;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Fuzzes ZooKeeper transaction logs by replaying them into a data tree. The only permitted failure
 * is a {@link StorageException}, and a second recovery of the same log must give the same tree.
 *
 * <p>The fuzz input is the contents of one log file.
 */
class TxnLogFuzzTest implements FuzzTarget {
  @Override
  public List<byte[]> seeds(Path directory) throws IOException {
    ZkDataDirLayout layout = new ZkDataDirLayout(directory, directory);
    List<LoggedTxn> history = SampleZkTxns.history();
    List<byte[]> seeds = new ArrayList<>();
    for (int count : new int[] {3, history.size()}) {
      ZkTxnLogConfig config = new ZkTxnLogConfig(0, 0, true, 1000);
      try (TxnLog log = new TxnLog(layout, config, () -> 0, new ZooKeeperMetrics().txnLog())) {
        history.subList(0, count).forEach(log::append);
      }
      seeds.add(Files.readAllBytes(layout.log(1)));
      Files.delete(layout.log(1));
    }
    return seeds;
  }

  @Override
  public int mutations() {
    return 300;
  }

  @Override
  public boolean fuzz(byte[] input, Path directory) throws IOException {
    repairChecksums(Unpooled.wrappedBuffer(input));
    ZkDataDirLayout layout = new ZkDataDirLayout(directory, directory);
    Files.write(layout.log(1), input);
    ZnodeTree tree;
    try {
      tree = recover(layout);
    } catch (StorageException rejected) {
      return false;
    }
    ZnodeTree again = recover(layout);
    assertEquals(tree.lastZxid(), again.lastZxid());
    assertEquals(tree.image().digest(), again.image().digest());
    return true;
  }

  private static void repairChecksums(ByteBuf log) {
    int at = TxnLogFormat.HEADER_BYTES;
    while (at + TxnLogFormat.OVERHEAD_BYTES <= log.capacity()) {
      int length = log.getInt(at + Long.BYTES);
      if (length < 0 || length > log.capacity() - at - TxnLogFormat.OVERHEAD_BYTES) {
        return;
      }
      // Repair the entry's checksum so that the fuzzed entry gets past validation. Skip the repair
      // if the fuzzer changed the upper 4 bytes of the 8-byte checksum field, which are always 0
      // for an Adler-32. That way bad checksums are tested too.
      if (length > 0 && log.getInt(at) == 0) {
        log.setLong(at, TxnLogFormat.checksum(log.slice(at + TxnLogFormat.PREFIX_BYTES, length)));
      }
      at += TxnLogFormat.OVERHEAD_BYTES + length;
    }
  }

  private static ZnodeTree recover(ZkDataDirLayout layout) {
    ZnodeTree tree = new ZnodeTree(SampleZkTxns.RULES);
    new ZkDataRecovery(layout, new ZkRecoveryConfig(TxnLogFixtures.MAX_LENGTH_BYTES, true), () -> 0)
        .recover(new DataTreeLoader(tree));
    return tree;
  }
}
