package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.LeaderAndIsr;
import io.castellan.kafka.protocol.message.StopReplica;
import io.castellan.kafka.protocol.message.UpdateMetadata;
import java.util.List;

/**
 * Sample LeaderAndIsr, StopReplica and UpdateMetadata requests, either with a stale epoch or for
 * replicas that the broker does not host.
 */
final class SampleControllerToBrokerRequests {
  private static final int STALE_EPOCH = 0;
  private static final int LATEST_EPOCH = 1_000;
  private static final int CONTROLLER = 5;

  private SampleControllerToBrokerRequests() {}

  static List<LeaderAndIsr.Request> leaderAndIsr(int version) {
    return List.of(leaderAndIsr(version, STALE_EPOCH), leaderAndIsr(version, LATEST_EPOCH));
  }

  private static LeaderAndIsr.Request leaderAndIsr(int version, int epoch) {
    LeaderAndIsr.Request.PartitionState state =
        new LeaderAndIsr.Request.PartitionState(
            version < 2 ? "elsewhere" : "",
            0,
            epoch,
            CONTROLLER,
            1,
            List.of(CONTROLLER),
            0,
            List.of(CONTROLLER),
            List.of(),
            List.of(),
            false,
            (byte) 0);
    return new LeaderAndIsr.Request(
        CONTROLLER,
        false,
        epoch,
        -1,
        (byte) 0,
        version < 2 ? List.of(state) : List.of(),
        version < 2
            ? List.of()
            : List.of(
                new LeaderAndIsr.Request.TopicState(
                    "elsewhere", version < 5 ? Uuid.ZERO : new Uuid(8, 8), List.of(state))),
        List.of(new LeaderAndIsr.Request.LiveLeader(CONTROLLER, "localhost", 1)));
  }

  static List<StopReplica.Request> stopReplica(int version) {
    return List.of(stopReplica(version, STALE_EPOCH), stopReplica(version, LATEST_EPOCH));
  }

  private static StopReplica.Request stopReplica(int version, int epoch) {
    return new StopReplica.Request(
        CONTROLLER,
        false,
        epoch,
        -1,
        false,
        version < 1 ? List.of(new StopReplica.Request.PartitionV0("elsewhere", 0)) : List.of(),
        version == 1 || version == 2
            ? List.of(new StopReplica.Request.TopicV1("elsewhere", List.of(0, 1)))
            : List.of(),
        version < 3
            ? List.of()
            : List.of(
                new StopReplica.Request.TopicState(
                    "elsewhere", List.of(new StopReplica.Request.PartitionState(0, -1, false)))));
  }

  /**
   * Returns UpdateMetadata requests with a stale controller epoch or broker epoch. A request that
   * the broker accepted would change the metadata that other tests see.
   */
  static List<UpdateMetadata.Request> updateMetadata() {
    return List.of(
        new UpdateMetadata.Request(
            CONTROLLER, false, (byte) 0, STALE_EPOCH, -1, List.of(), List.of(), List.of()),
        new UpdateMetadata.Request(
            CONTROLLER, false, (byte) 0, LATEST_EPOCH, 0, List.of(), List.of(), List.of()));
  }
}
