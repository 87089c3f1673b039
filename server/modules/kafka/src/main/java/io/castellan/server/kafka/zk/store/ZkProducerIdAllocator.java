package io.castellan.server.kafka.zk.store;

import io.castellan.server.kafka.txn.core.ProducerIdBlock;
import io.castellan.server.kafka.txn.core.ProducerIdBlockAllocator;
import io.castellan.server.kafka.zk.data.MalformedKafkaZnodeException;
import io.castellan.server.kafka.zk.data.ProducerIdBlockZnode;
import io.castellan.zk.protocol.KeeperError;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Allocates producer ID blocks from ZooKeeper. No block is issued twice in the life of the cluster.
 * Thread-safe.
 */
public final class ZkProducerIdAllocator implements ProducerIdBlockAllocator {
  private static final Logger log = LoggerFactory.getLogger(ZkProducerIdAllocator.class);

  private final RetryingZkClient znodes;
  private final Executor lane;
  private final IntSupplier brokerId;

  public ZkProducerIdAllocator(RetryingZkClient znodes, Executor lane, IntSupplier brokerId) {
    this.znodes = znodes;
    this.lane = lane;
    this.brokerId = brokerId;
  }

  @Override
  public void reserve(Consumer<@Nullable ProducerIdBlock> callback) {
    lane.execute(() -> allocate(callback));
  }

  private void allocate(Consumer<@Nullable ProducerIdBlock> done) {
    znodes.read(
        ProducerIdBlockZnode.PATH,
        false,
        read -> {
          if (!read.isOk()) {
            fail(read.error(), done);
            return;
          }
          ProducerIdBlockZnode block;
          try {
            block =
                ProducerIdBlockZnode.next(
                    ProducerIdBlockZnode.decode(read.get().data()), brokerId.getAsInt());
          } catch (ArithmeticException exhausted) {
            log.error("Cannot allocate producer IDs because all have been used");
            done.accept(null);
            return;
          } catch (MalformedKafkaZnodeException e) {
            log.error(
                "Cannot allocate producer IDs because the block znode cannot be parsed: {}",
                e.getMessage());
            done.accept(null);
            return;
          }
          // If the response is lost, the retry finds a newer version and allocates the next block.
          // That wastes 1,000 IDs but never issues one twice.
          znodes.write(
              ProducerIdBlockZnode.PATH,
              block.encode(),
              read.get().stat().version(),
              written -> {
                if (written.isOk()) {
                  done.accept(new ProducerIdBlock(block.first(), block.last()));
                } else if (written.error() == KeeperError.BAD_VERSION) {
                  allocate(done);
                } else {
                  fail(written.error(), done);
                }
              });
        });
  }

  private static void fail(KeeperError error, Consumer<@Nullable ProducerIdBlock> done) {
    log.warn("Failed to allocate a producer ID block from ZooKeeper error={}", error);
    done.accept(null);
  }
}
