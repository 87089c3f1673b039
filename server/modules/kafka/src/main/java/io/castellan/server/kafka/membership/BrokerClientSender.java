package io.castellan.server.kafka.membership;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.AlterPartition;
import io.castellan.server.kafka.interbroker.BrokerApiVersions;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerResponseCallback;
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
  private @Nullable BrokerClient negotiatedClient;
  private int version;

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
    } else if (client != negotiatedClient) {
      // The inter-broker protocol version does not determine which versions the controller
      // supports.
      BrokerApiVersions.fetch(
          client,
          supported ->
              lane.execute(
                  () -> {
                    negotiatedClient = client;
                    version =
                        supported.usableVersion(
                            ApiKey.ALTER_PARTITION, ApiKey.ALTER_PARTITION.maxVersion());
                    send(request, maxVersion, done);
                  }),
          reason -> lane.execute(() -> done.accept(null)));
    } else {
      int usable = Math.min(version, maxVersion);
      client.send(
          ApiKey.ALTER_PARTITION,
          usable,
          request.apply(usable),
          AlterPartition.Response.class,
          new BrokerResponseCallback<AlterPartition.Response>() {
            @Override
            public void onResponse(AlterPartition.Response response) {
              lane.execute(() -> done.accept(response));
            }

            @Override
            public void onFailure(String reason) {
              lane.execute(() -> done.accept(null));
            }
          });
    }
  }
}
