package io.castellan.server.kafka.handler;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.LeaderAndIsr;
import io.castellan.kafka.protocol.message.StopReplica;
import io.castellan.kafka.protocol.message.UpdateMetadata;
import io.castellan.server.kafka.controller.JoinedMember;
import io.castellan.server.kafka.partition.PartitionTable;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the epoch checks of LeaderAndIsr, StopReplica and UpdateMetadata. */
final class ControllerOrdersTest {
  private static final long ANY = -1;

  private final ClusterCalls calls = new ClusterCalls();

  @Test
  void rejectsStaleControllerAndBrokerEpochs(@TempDir Path dir) throws Exception {
    try (calls;
        JoinedMember joined = new JoinedMember(dir, Map.of())) {
      ControllerOrders orders =
          new ControllerOrders(
              joined.member().metadataCache(),
              joined.member().zkStores(),
              joined.member().controllerClient(),
              joined.host(),
              new PartitionTable());
      calls.table.serve(LeaderAndIsr.Request.class, new LeaderAndIsrHandler(orders));
      calls.table.serve(StopReplica.Request.class, new StopReplicaHandler(orders));
      calls.table.serve(UpdateMetadata.Request.class, new UpdateMetadataHandler(orders));
      long epoch = joined.member().controllerClient().brokerEpoch();
      // This broker was elected controller with epoch 1.
      assertAnswers(ErrorCode.STALE_CONTROLLER_EPOCH, 0, epoch);
      assertAnswers(ErrorCode.STALE_BROKER_EPOCH, 5, epoch - 1);
      assertAnswers(ErrorCode.NONE, 5, epoch);
      assertAnswers(ErrorCode.NONE, 5, ANY);
      assertAnswers(ErrorCode.STALE_CONTROLLER_EPOCH, 4, epoch);
    }
  }

  private void assertAnswers(ErrorCode expected, int controllerEpoch, long brokerEpoch)
      throws Exception {
    LeaderAndIsr.Response roles =
        calls.call(
            ApiKey.LEADER_AND_ISR,
            7,
            new LeaderAndIsr.Request(
                9, false, controllerEpoch, brokerEpoch, (byte) 0, List.of(), List.of(), List.of()));
    assertEquals(expected.code(), roles.errorCode());
    StopReplica.Response stops =
        calls.call(
            ApiKey.STOP_REPLICA,
            4,
            new StopReplica.Request(
                9, false, controllerEpoch, brokerEpoch, false, List.of(), List.of(), List.of()));
    assertEquals(expected.code(), stops.errorCode());
    UpdateMetadata.Response news =
        calls.call(
            ApiKey.UPDATE_METADATA,
            8,
            new UpdateMetadata.Request(
                9, false, (byte) 0, controllerEpoch, brokerEpoch, List.of(), List.of(), List.of()));
    assertEquals(expected.code(), news.errorCode());
  }
}
