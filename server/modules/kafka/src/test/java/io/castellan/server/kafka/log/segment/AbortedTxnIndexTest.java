package io.castellan.server.kafka.log.segment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AbortedTxnIndexTest {
  @TempDir Path root;

  @Test
  void memoryAllocatedPerAppendDoesNotGrowWithIndexSize() {
    AbortedTxnIndex index = new AbortedTxnIndex(root.resolve("txnindex"));
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    for (int i = 0; i < 5000; i++) {
      assertEquals(i == 0, index.append(abortAt(i)));
    }
    long bytesPerAppend = (threads.getCurrentThreadAllocatedBytes() - before) / 5000;
    assertTrue(bytesPerAppend < 5000, "bytes allocated per append: " + bytesPerAppend);
  }

  @Test
  void snapshotOfAbortedTransactionsIsUnaffectedByLaterIndexChanges() {
    AbortedTxnIndex index = new AbortedTxnIndex(root.resolve("txnindex"));
    index.append(abortAt(1));
    index.append(abortAt(2));
    List<AbortedTxn> snapshot = index.all();
    index.append(abortAt(3));
    index.truncateTo(2);
    index.append(abortAt(4));
    assertEquals(List.of(abortAt(1), abortAt(4)), index.all());
    assertTrue(index.load());
    index.append(abortAt(5));
    assertEquals(List.of(abortAt(1), abortAt(4), abortAt(5)), index.all());
    assertEquals(List.of(abortAt(1), abortAt(2)), snapshot);
  }

  private static AbortedTxn abortAt(long offset) {
    return new AbortedTxn(7, offset, offset, offset + 1);
  }
}
