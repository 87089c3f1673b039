package io.castellan.server.kafka.handler.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.LeaderAndIsr;
import io.castellan.kafka.protocol.message.StopReplica;
import io.castellan.kafka.protocol.message.UpdateMetadata;
import io.castellan.server.kafka.handler.KafkaHandlerTestHarness;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.zk.controller.RegisteredBrokerFixture;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the epoch checks of LeaderAndIsr, StopReplica and UpdateMetadata. */
final class ControllerRequestContextTest {
  private static final long ANY = -1;

  private final KafkaHandlerTestHarness harness = new KafkaHandlerTestHarness();

  @Test
  void rejectsStaleControllerAndBrokerEpochs(@TempDir Path dir) throws Exception {
    try (harness;
        RegisteredBrokerFixture fixture = new RegisteredBrokerFixture(dir, Map.of())) {
      fixture
          .lifecycle()
          .serveControlPlane(
              harness.table, fixture.stateChangeApplier(), new HostedPartitionRegistry());
      long epoch = fixture.lifecycle().controllerClient().brokerEpoch();
      // The broker under test is itself the controller, with controller epoch 1, so epoch 0 is
      // stale.
      assertAllReturn(ErrorCode.STALE_CONTROLLER_EPOCH, 0, epoch);
      assertAllReturn(ErrorCode.STALE_BROKER_EPOCH, 5, epoch - 1);
      assertAllReturn(ErrorCode.NONE, 5, epoch);
      assertAllReturn(ErrorCode.NONE, 5, ANY);
      assertAllReturn(ErrorCode.STALE_CONTROLLER_EPOCH, 4, epoch);
    }
  }

  private void assertAllReturn(ErrorCode expected, int controllerEpoch, long brokerEpoch)
      throws Exception {
    LeaderAndIsr.Response leaderAndIsr =
        harness.call(
            ApiKey.LEADER_AND_ISR,
            7,
            new LeaderAndIsr.Request(
                9, false, controllerEpoch, brokerEpoch, (byte) 0, List.of(), List.of(), List.of()));
    assertEquals(expected.code(), leaderAndIsr.errorCode());
    StopReplica.Response stopReplica =
        harness.call(
            ApiKey.STOP_REPLICA,
            4,
            new StopReplica.Request(
                9, false, controllerEpoch, brokerEpoch, false, List.of(), List.of(), List.of()));
    assertEquals(expected.code(), stopReplica.errorCode());
    UpdateMetadata.Response updateMetadata =
        harness.call(
            ApiKey.UPDATE_METADATA,
            8,
            new UpdateMetadata.Request(
                9, false, (byte) 0, controllerEpoch, brokerEpoch, List.of(), List.of(), List.of()));
    assertEquals(expected.code(), updateMetadata.errorCode());
  }
}
