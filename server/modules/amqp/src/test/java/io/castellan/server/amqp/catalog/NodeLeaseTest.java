package io.castellan.server.amqp.catalog;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.amqp.MemoryCluster;
import io.castellan.testing.Await;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeLeaseTest {
  @Test
  void aWatchFailsFromALapseOnAlthoughTheLeaseIsRenewed(@TempDir Path root) throws Exception {
    try (MemoryCluster cluster = new MemoryCluster(root)) {
      cluster.start(0, Map.of());
      NodeLease lease = cluster.start(1, Map.of()).broker().lease();
      Await.until("the node has a lease", lease::isValid);
      BooleanSupplier before = lease.watch();
      assertTrue(before.getAsBoolean());

      cluster.pause(1);
      cluster.skip(WriterTerm.FOLLOWER_TIMEOUT_MS);
      Await.until("the lease lapses", () -> !lease.isValid());
      assertFalse(before.getAsBoolean());
      assertTrue(lease.watch().getAsBoolean(), "nothing is decided under a lapsed lease");

      cluster.resume(1);
      Await.until("the lease is renewed", lease::isValid);
      assertFalse(before.getAsBoolean());
      assertTrue(lease.watch().getAsBoolean());
    }
  }
}
