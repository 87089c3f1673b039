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
 * Fuzzes ZooKeeper transaction logs by replaying them into a tree. The only permitted failure is a
 * {@link StorageException}, and a second recovery of the same log must give the same tree.
 *
 * <p>Input: the file.
 */
class TxnLogFuzzTest implements FuzzTarget {
  @Override
  public List<byte[]> seeds(Path directory) throws IOException {
    StoreLayout layout = new StoreLayout(directory, directory);
    List<LoggedTxn> history = SampleTxns.history();
    List<byte[]> seeds = new ArrayList<>();
    for (int count : new int[] {3, history.size()}) {
      TxnLogSettings settings = new TxnLogSettings(0, 0, true, 1000);
      try (TxnLog log = new TxnLog(layout, settings, () -> 0, new ZooKeeperMetrics().log())) {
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
    StoreLayout layout = new StoreLayout(directory, directory);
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
    int at = LogFormat.HEADER_BYTES;
    while (at + LogFormat.OVERHEAD_BYTES <= log.capacity()) {
      int length = log.getInt(at + Long.BYTES);
      if (length < 0 || length > log.capacity() - at - LogFormat.OVERHEAD_BYTES) {
        return;
      }
      // An Adler-32 has 32 bits, so a mutation in the upper half of the field is left as a bad
      // checksum.
      if (length > 0 && log.getInt(at) == 0) {
        log.setLong(at, LogFormat.checksum(log.slice(at + LogFormat.PREFIX_BYTES, length)));
      }
      at += LogFormat.OVERHEAD_BYTES + length;
    }
  }

  private static ZnodeTree recover(StoreLayout layout) {
    ZnodeTree tree = new ZnodeTree(SampleTxns.RULES);
    new Recovery(layout, new StoreSettings(LogFiles.MAX, true), () -> 0)
        .recover(new TreeLoading(tree));
    return tree;
  }
}
