package io.castellan.server.kafka.log;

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
  void appendAllocationDoesNotGrowWithIndexSize() {
    AbortedTxnIndex index = new AbortedTxnIndex(root.resolve("txnindex"));
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    for (int i = 0; i < 5000; i++) {
      assertEquals(i == 0, index.append(at(i)));
    }
    long bytesEach = (threads.getCurrentThreadAllocatedBytes() - before) / 5000;
    assertTrue(bytesEach < 5000, "bytes allocated per append: " + bytesEach);
  }

  @Test
  void returnedListIsUnaffectedByLaterChanges() {
    AbortedTxnIndex index = new AbortedTxnIndex(root.resolve("txnindex"));
    index.append(at(1));
    index.append(at(2));
    List<AbortedTxn> seen = index.all();
    index.append(at(3));
    index.truncateTo(2);
    index.append(at(4));
    assertEquals(List.of(at(1), at(4)), index.all());
    assertTrue(index.load());
    index.append(at(5));
    assertEquals(List.of(at(1), at(4), at(5)), index.all());
    assertEquals(List.of(at(1), at(2)), seen);
  }

  private static AbortedTxn at(long offset) {
    return new AbortedTxn(7, offset, offset, offset + 1);
  }
}
