package io.castellan.server.kafka.kraft.broker;

import static io.castellan.server.kafka.kraft.image.DirectoryIds.LOST;
import static io.castellan.server.kafka.metadata.PartitionImage.NO_LEADER;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AssignReplicasToDirs;
import io.castellan.kafka.protocol.message.BrokerHeartbeat;
import io.castellan.kafka.protocol.message.BrokerRegistration;
import io.castellan.kafka.protocol.metadata.FeatureLevelRecord;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.kafka.protocol.metadata.PartitionRecord;
import io.castellan.kafka.protocol.metadata.RegisterBrokerRecord;
import io.castellan.kafka.protocol.metadata.TopicRecord;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.firststart.FirstStart;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.kraft.client.ControllerChannel;
import io.castellan.server.kafka.kraft.client.ControllerFinder;
import io.castellan.server.kafka.kraft.image.DirectoryIds;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.partition.DiskFailures;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.raft.RaftClient;
import io.castellan.server.kafka.raft.core.LeaderAndEpoch;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ManualClock;
import io.castellan.testing.FreePorts;
import io.netty.channel.embedded.EmbeddedChannel;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * What broker 1 tells the controller about its directories. The states are given, because only
 * Apache Kafka's controller produces some of them.
 */
class DirectoryReportsTest {
  private static final TopicPartition ID = new TopicPartition("t", 0);
  private static final Uuid TOPIC = new Uuid(7, 7);

  private final ManualClock clock = new ManualClock();
  private final Lane lane = new Lane("broker", 1024, clock, (failed, cause) -> {});
  private final EmbeddedChannel eventLoop = new EmbeddedChannel();
  private final List<Uuid> reports = new ArrayList<>();
  private MetadataVersion version = MetadataVersion.LATEST;
  private MetadataImage image = MetadataImage.empty("cluster");
  private ErrorCode heartbeatError = ErrorCode.NONE;
  private LogDirectories directories;
  private Uuid home;
  private DirectoryReporter reporter;
  private BrokerSession session;

  @TempDir Path root;

  @BeforeEach
  void open() throws Exception {
    String address = "127.0.0.1:" + FreePorts.free();
    KraftConfig node =
        KraftConfig.of(
            Map.of(
                "process.roles",
                "broker,controller",
                "node.id",
                "1",
                "controller.quorum.voters",
                "1@" + address,
                "controller.listener.names",
                "CONTROLLER",
                "listeners",
                "PLAINTEXT://127.0.0.1:0,CONTROLLER://" + address,
                "log.dirs",
                root.resolve("a") + "," + root.resolve("b") + "," + root.resolve("c")));
    BrokerConfig config = requireNonNull(new FirstStart(node).prepare().raft());
    KraftSettings settings = requireNonNull(config.kraft());
    Files.createDirectory(root.resolve("a/t-0"));
    directories = LogDirectories.open(config.logs().dirs());
    home = requireNonNull(settings.directoryIds().get(root.resolve("a")));
    ControllerFinder controllers = controllers();
    ControllerChannel channel = new ControllerChannel(controllers, lane, "test", 1000);
    reporter = new DirectoryReporter(settings, directories, () -> image, channel, () -> 1, lane);
    session =
        new BrokerSession(
            config, directories, channel, new AppliedOffset(controllers, channel, lane), lane);
  }

  @AfterEach
  void close() {
    directories.close();
  }

  @Test
  void aLostReplicaStaysLostWhileItIsFetchedAgainAndCountsAsEligible() {
    assertEquals(List.of(), apply(true, LOST, 2, List.of(2), List.of(1)));
    assertEquals(List.of(), apply(true, LOST, NO_LEADER, List.of(), List.of(1, 2)));
    assertEquals(List.of(home), apply(true, LOST, 2, List.of(2), List.of()));
  }

  @Test
  void aCandidateOfAPartitionWithoutALeaderIsReportedASecondTime() {
    assertEquals(List.of(home), apply(true, LOST, NO_LEADER, List.of(), List.of(1)));
    assertEquals(List.of(home), apply(true, home, NO_LEADER, List.of(), List.of(1)));
    assertEquals(List.of(), apply(true, home, 1, List.of(1), List.of()));
  }

  @Test
  void aReplicaThatWithdrawsIsOfflineOnlyWhileItSharesTheIsr() {
    Uuid away = DirectoryReporter.WITHDRAWN;
    reporter.withdraw(Set.of(ID));
    assertEquals(List.of(), apply(true, home, 1, List.of(1), List.of()));
    assertEquals(List.of(away), apply(true, home, 1, List.of(1, 2), List.of()));
    assertEquals(List.of(home), apply(true, away, 2, List.of(2), List.of(1)));
    assertEquals(List.of(home), apply(true, away, NO_LEADER, List.of(1), List.of()));
  }

  @Test
  void aReplicaOfAnUnknownDirectoryIsLostUnlessThatMayBeOffline() {
    Uuid gone = new Uuid(9, 9);
    assertEquals(List.of(LOST), apply(false, gone, 2, List.of(2), List.of()));
    DiskFailures.takeOffline(directories, root.resolve("b"));
    assertEquals(List.of(), apply(false, gone, 2, List.of(2), List.of()));
  }

  @Test
  void before37ALeaderThatCannotServeStopsIfAnotherReplicaCan() {
    version = MetadataVersion.V3_5_IV2;
    assertEquals(List.of(), apply(false, home, 1, List.of(1), List.of()));
    assertEquals(List.of(), apply(false, home, 2, List.of(1, 2), List.of()));
    assertStops("but cannot serve it", () -> apply(false, home, 1, List.of(1, 2), List.of()));
  }

  @Test
  void aBrokerStopsOnlyIfAFailedDirectoryStaysUnreported() {
    session.register(List.of(), -1, refusal -> {});
    DiskFailures.takeOffline(directories, root.resolve("b"));
    runFor(5);
    heartbeatError = ErrorCode.NOT_CONTROLLER;
    runFor(60);

    DiskFailures.takeOffline(directories, root.resolve("c"));
    runFor(25);
    assertStops("log.dir.failure.timeout.ms", () -> runFor(20));
  }

  private static void assertStops(String reason, Executable step) {
    String message = String.valueOf(assertThrows(IllegalStateException.class, step).getMessage());
    assertTrue(message.contains(reason), message);
  }

  /** Gives the replica a role, and returns the directories in which it is then reported. */
  private List<Uuid> apply(
      boolean isServed, Uuid assigned, int leader, List<Integer> isr, List<Integer> eligible) {
    image =
        MetadataImage.empty("cluster")
            .with(
                List.of(
                    new FeatureLevelRecord("metadata.version", version.level()),
                    new RegisterBrokerRecord(
                        1,
                        false,
                        new Uuid(8, 8),
                        1,
                        List.of(),
                        List.of(),
                        null,
                        false,
                        false,
                        List.of(home),
                        null),
                    new TopicRecord("t", TOPIC),
                    new PartitionRecord(
                        0,
                        TOPIC,
                        List.of(1, 2),
                        isr,
                        List.of(),
                        List.of(),
                        leader,
                        (byte) 0,
                        0,
                        0,
                        List.of(assigned, DirectoryIds.UNASSIGNED),
                        eligible,
                        null)),
                3);
    reports.clear();
    reporter.onApplied(ID, isServed);
    runFor(2);
    return reports;
  }

  private void runFor(int seconds) {
    for (int step = 0; step < 10 * seconds; step++) {
      clock.advanceMs(100);
      lane.runOnce();
      eventLoop.runPendingTasks();
    }
  }

  private ControllerFinder controllers() {
    KafkaApiHandlerRegistry handlers = new KafkaApiHandlerRegistry();
    handlers.register(
        BrokerRegistration.Request.class,
        (context, request, responder) ->
            responder.send(new BrokerRegistration.Response(0, (short) 0, 1)));
    handlers.register(
        BrokerHeartbeat.Request.class,
        (context, request, responder) ->
            responder.send(
                new BrokerHeartbeat.Response(0, heartbeatError.code(), true, false, false)));
    handlers.register(
        AssignReplicasToDirs.Request.class,
        (context, request, responder) -> {
          request.directories().forEach(directory -> reports.add(directory.id()));
          responder.send(new AssignReplicasToDirs.Response(0, (short) 0, List.of()));
        });
    RaftClient leader =
        (RaftClient)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {RaftClient.class},
                (proxy, method, arguments) -> new LeaderAndEpoch(1, 1));
    return new ControllerFinder(
        1,
        leader,
        (address, client) -> fail("the controller is local"),
        handlers,
        eventLoop.eventLoop());
  }
}
