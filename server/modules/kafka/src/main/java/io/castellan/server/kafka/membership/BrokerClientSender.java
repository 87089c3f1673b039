package io.castellan.server.kafka.membership;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.AlterPartition;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerException;
import io.castellan.server.lane.Lane;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends AlterPartition to a controller on another broker, in the highest version that it supports.
 */
public final class BrokerClientSender implements AlterPartitionManager.Sender {
  private final Supplier<@Nullable BrokerClient> controller;
  private final Lane lane;

  /**
   * Creates the sender. The supplier is called on the lane, and returns null if there is no
   * controller.
   */
  public BrokerClientSender(Supplier<@Nullable BrokerClient> controller, Lane lane) {
    this.controller = controller;
    this.lane = lane;
  }

  @Override
  public void send(
      IntFunction<AlterPartition.Request> request,
      int maxVersion,
      Consumer<AlterPartition.@Nullable Response> done) {
    BrokerClient client = controller.get();
    if (client == null) {
      done.accept(null);
      return;
    }
    Consumer<BrokerException> onFailure = failure -> lane.execute(() -> done.accept(null));
    // The inter-broker protocol version does not determine which versions the controller supports.
    client.negotiate(
        supported ->
            lane.execute(() -> {
              int version =
                  supported.usableVersion(
                      ApiKey.ALTER_PARTITION,
                      Math.min(maxVersion, ApiKey.ALTER_PARTITION.maxVersion()));
              client.send(
                  ApiKey.ALTER_PARTITION,
                  version,
                  request.apply(version),
                  AlterPartition.Response.class,
                  response -> lane.execute(() -> done.accept(response)),
                  onFailure);
            }),
        onFailure);
  }
}
