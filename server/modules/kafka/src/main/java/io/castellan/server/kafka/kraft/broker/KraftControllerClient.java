package io.castellan.server.kafka.kraft.broker;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AllocateProducerIds;
import io.castellan.kafka.protocol.message.AlterPartition;
import io.castellan.server.kafka.controller.ActiveController;
import io.castellan.server.kafka.kraft.client.ControllerChannel;
import io.castellan.server.kafka.membership.AlterPartitionManager;
import io.castellan.server.kafka.membership.ControllerClient;
import io.castellan.server.kafka.partition.IsrChangeSubmitter;
import io.castellan.server.kafka.txn.core.ProducerIdBlock;
import io.castellan.server.kafka.txn.core.ProducerIdBlockAllocator;
import io.castellan.server.lane.Lane;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Sends a KRaft broker's ISR changes and requests for producer IDs to the controller. */
record KraftControllerClient(int brokerId, LongSupplier epoch, ControllerChannel channel, Lane lane)
    implements ControllerClient {
  private static final int TIMEOUT_MS = 5_000;

  @Override
  public long brokerEpoch() {
    return epoch.getAsLong();
  }

  /** Passes null, because even a controller in this process is reached by requests. */
  @Override
  public void withController(Consumer<@Nullable ActiveController> action) {
    lane.execute(() -> action.accept(null));
  }

  @Override
  public ProducerIdBlockAllocator producerIdBlocks() {
    return done ->
        channel.send(
            AllocateProducerIds.Response.class,
            (version, versions) -> new AllocateProducerIds.Request(brokerId, brokerEpoch()),
            AllocateProducerIds.Response::errorCode,
            TIMEOUT_MS,
            block ->
                done.accept(
                    block.errorCode() != ErrorCode.NONE.code()
                            || block.producerIdStart() < 0
                            || block.producerIdLen() < 1
                        ? null
                        : new ProducerIdBlock(
                            block.producerIdStart(),
                            block.producerIdStart() + block.producerIdLen() - 1)),
            failure -> done.accept(null));
  }

  @Override
  public IsrChangeSubmitter isrChangeSubmitter() {
    // A leader must learn of every attempt without a response, which may still be committed, so
    // the channel gets no time to repeat a request.
    return new AlterPartitionManager(
        this,
        () -> brokerId,
        (request, maxVersion, done) ->
            channel.send(
                AlterPartition.Response.class,
                (version, versions) -> request.apply(version),
                AlterPartition.Response::errorCode,
                0,
                done,
                failure -> done.accept(null)),
        lane);
  }
}
