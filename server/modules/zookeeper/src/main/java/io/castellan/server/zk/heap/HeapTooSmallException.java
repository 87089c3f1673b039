package io.castellan.server.zk.heap;

import io.castellan.server.heap.StateBudget;
import io.castellan.server.storage.StorageException;

/** Thrown when ZooKeeper's data is intact but does not fit in the heap. */
public final class HeapTooSmallException extends StorageException {
  private static final long serialVersionUID = 1L;

  HeapTooSmallException(String source, long stateBytes) {
    super(
        "The heap is too small for ZooKeeper's data in %s. The data is not damaged. Start the server with -Xmx%dm or more dataMb=%d heapMb=%d"
            .formatted(
                source,
                StateBudget.heapMibFor(stateBytes),
                stateBytes >> 20,
                Runtime.getRuntime().maxMemory() >> 20),
        null,
        null);
  }
}
