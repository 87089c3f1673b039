package io.castellan.server.accident;

import static io.castellan.server.accident.BalanceSite.CRAWL;
import static io.castellan.server.accident.BalanceSite.TOPIC;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments;
import io.castellan.kafka.protocol.message.DescribeLogDirs;
import io.castellan.kafka.protocol.message.DescribeQuorum;
import io.castellan.kafka.protocol.message.ElectLeaders;
import io.castellan.server.balance.AutoBalancer;
import io.castellan.server.balance.BalanceGoal;
import io.castellan.server.balance.BalancePlan;
import io.castellan.server.balance.BalanceRun;
import io.castellan.server.balance.BalanceState;
import io.castellan.server.balance.LoadSnapshot;
import io.castellan.server.balance.MoveThrottle;
import io.castellan.server.balance.QuorumProbe;
import io.castellan.server.balance.ReassignmentCalls;
import io.castellan.server.balance.RunCanceller;
import io.castellan.server.balance.RunProgress;
import io.castellan.server.balance.core.ClusterLoad;
import io.castellan.server.balance.core.DiskChange;
import io.castellan.server.balance.core.Move;
import io.castellan.server.balance.core.PlanException;
import io.castellan.server.balance.core.PlanLimits;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.Settings;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.admin.AdminError;
import io.castellan.server.kafkaclient.admin.AdminResult;
import io.castellan.server.kafkaclient.admin.ConfigAdmin;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.kafkaclient.admin.DescribedConfig;
import io.castellan.server.kafkaclient.admin.PartitionCalls;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.logs.LogCluster;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The accidents of {@code castellan rebalance} and {@code drain}, and automatic balancing. */
@Tag("slow")
class BalanceAccidentsTest {

  private static final String COMPLETE = "is complete";

  private Path root;
  private final Closer closer = new Closer();

  @BeforeEach
  void name(@TempDir Path directory, TestInfo test) {
    root = directory.resolve(test.getTestMethod().orElseThrow().getName());
  }

  @AfterEach
  void stop() {
    closer.close();
  }

  /** Returns three brokers with data, and an empty fourth. */
  private BalanceSite grown(boolean kraft) throws Exception {
    BalanceSite cluster = closer.add(new BalanceSite(root, kraft, 1));
    cluster.fill(24);
    cluster.start(cluster.spares);
    return cluster;
  }

  private static void set(
      BalanceSite cluster, ConfigResource.Type type, Object name, String key, String value)
      throws Exception {
    var change = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
    cluster
        .admin
        .incrementalAlterConfigs(Map.of(new ConfigResource(type, name.toString()), List.of(change)))
        .all()
        .get();
    Await.eventually(
        () -> assertTrue(cluster.leftovers().contains(name + " " + key + "=" + value)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void killedCommandIsCancelledOrResumedAndOtherThrottlesStay(boolean kraft) throws Exception {
    CompatibilityMatrix.sample(!kraft);
    BalanceSite cluster = grown(kraft);
    int first = cluster.brokers.get(0).id;
    String list =
        IntStream.range(0, 24).mapToObj(i -> i + ":" + first).collect(Collectors.joining(","));
    set(cluster, ConfigResource.Type.TOPIC, TOPIC, "leader.replication.throttled.replicas", list);
    set(
        cluster,
        ConfigResource.Type.BROKER,
        first,
        "leader.replication.throttled.rate",
        "99000000");
    String[] theirs = {
      TOPIC + " leader.replication.throttled.replicas=" + list,
      first + " leader.replication.throttled.rate=99000000"
    };
    cluster.run("rebalance").expect(0, "Nothing was changed");
    cluster.expectAtRest(theirs);

    cluster.run("rebalance --execute " + CRAWL).awaitMoves().kill();
    assertFalse(cluster.moving().isEmpty());
    cluster.run("rebalance --cancel").expect(0, "Cancelled the rebalance");
    cluster.expectAtRest(theirs);
    assertEquals(0, cluster.replicasOn(cluster.spares.get(0)));

    cluster.run("rebalance --execute " + CRAWL).awaitMoves().kill();
    cluster.run("rebalance --execute").expect(0, "An earlier run is still moving");
    cluster.expectAtRest(theirs);
    cluster.expectEven();
    cluster.run("rebalance").expect(0, "Nothing to move");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void secondCommandIsRefusedOrTakesOver(boolean kraft) throws Exception {
    CompatibilityMatrix.sample(!kraft);
    BalanceSite cluster = grown(kraft);
    BalanceSite.Command first = cluster.run("rebalance --execute " + CRAWL).awaitMoves();
    cluster.run("drain 3 --execute").expect(1, "The rebalance is running or was interrupted");
    BalanceSite.Command second = cluster.run("rebalance --execute " + CRAWL).awaitMoves();
    first.expect(1, "taken it over");
    assertFalse(cluster.moving().isEmpty());
    cluster.run("rebalance --cancel").expect(0, "Cancelled");
    second.expect(1, "cancelled the rebalance");
    cluster.expectAtRest();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void movesToADeadTargetAreCancelled(boolean kraft) throws Exception {
    CompatibilityMatrix.sample(kraft);
    BalanceSite cluster = grown(kraft);
    Machine target = cluster.spares.get(0);
    BalanceSite.Command run = cluster.run("rebalance --execute --wait=3 " + CRAWL).awaitMoves();
    target.kill();
    run.expect(1, "Gave up after 3 s: broker " + target.id + " is down");
    cluster.expectAtRest();

    cluster.start(cluster.spares);
    cluster.run("rebalance --execute").expect(0, COMPLETE);
    cluster.expectAtRest();

    target.kill();
    cluster.awaitLiveBrokers();
    cluster.run("rebalance --execute").expect(1, "Start it, or drain it");
    cluster.run("drain --execute " + target.id).expect(0, "can be switched off");
    cluster.run("drain --check " + target.id).expect(0, "can be switched off");
    cluster.expectAtRest();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void runOutlastsAControllerFailover(boolean kraft) throws Exception {
    BalanceSite cluster = grown(kraft);
    int id =
        kraft
            ? cluster.admin.describeMetadataQuorum().quorumInfo().get().leaderId()
            : cluster.admin.describeCluster().controller().get().id();
    Machine controller = cluster.site.machines.get(id - 1);
    BalanceSite.Command run = cluster.run("rebalance --execute " + CRAWL).awaitMoves();
    controller.kill();
    run.awaitOutput("Waiting: broker " + id + " is down");
    cluster.start(List.of(controller));
    new MoveThrottle(client(cluster)).setRate(50 << 20);
    run.expect(0, COMPLETE);
    cluster.expectAtRest();
    cluster.expectEven();
  }

  /** Sees a call before it is sent to a broker, and returns the one to send. */
  private interface Interceptor {
    KafkaCall<?, ?> apply(int broker, KafkaCall<?, ?> call) throws Exception;
  }

  private ClusterClient client(BalanceSite cluster) {
    return client(cluster, (broker, call) -> call);
  }

  /** Returns a client that works while the first broker runs. */
  private ClusterClient client(BalanceSite cluster, Interceptor interceptor) {
    Machine first = cluster.brokers.get(0);
    return closer.add(
        new ClusterClient(
            () -> List.of(new HostPort("localhost", 0)),
            (address, id) ->
                new KafkaSender() {
                  private final KafkaSender real =
                      first.broker().logCluster().client(id < 0 ? first.id : id, "operator");

                  @Override
                  @SuppressWarnings("unchecked") // The result keeps its type.
                  public <T> CompletableFuture<T> send(KafkaCall<?, T> call) {
                    return real.send(
                        (KafkaCall<?, T>) assertDoesNotThrow(() -> interceptor.apply(id, call)));
                  }

                  @Override
                  public void close() {
                    real.close();
                  }
                }));
  }

  private static DescribeQuorum.Response onlyCaughtUp(int current) {
    var nodes =
        Stream.of(1, 2, 3, 4)
            .map(id ->
                new DescribeQuorum.Response.ReplicaState(
                    id, Uuid.ZERO, 0, 60_000, id == current ? 60_000 : 0))
            .toList();
    var quorum =
        new DescribeQuorum.Response.Partition(0, (short) 0, null, current, 1, 0, nodes, List.of());
    return new DescribeQuorum.Response(
        (short) 0,
        null,
        List.of(new DescribeQuorum.Response.Topic("", List.of(quorum))),
        List.of());
  }

  private static long logBytes(DescribeLogDirs.Response.Result dir) {
    return dir.topics().stream()
        .flatMap(topic -> topic.partitions().stream())
        .mapToLong(log -> log.partitionSize())
        .sum();
  }

  private static KafkaCall<?, ?> withFreeSpace(KafkaCall<?, ?> call, long bytes) {
    return withDisks(call, dir -> Math.max(1, logBytes(dir) + bytes));
  }

  /** Shows each log directory as a disk of its own, which has nothing but logs. */
  private static KafkaCall<?, ?> withDisks(
      KafkaCall<?, ?> call, Function<DescribeLogDirs.Response.Result, Long> size) {
    UnaryOperator<DescribeLogDirs.Response.Result> change =
        dir ->
            new DescribeLogDirs.Response.Result(
                dir.errorCode(),
                dir.logDir(),
                dir.topics(),
                size.apply(dir),
                size.apply(dir) - logBytes(dir),
                false);
    return call.map(result ->
        result instanceof DescribeLogDirs.Response dirs
            ? new DescribeLogDirs.Response(
                0, dirs.errorCode(), dirs.results().stream().map(change).toList())
            : result);
  }

  private static BalancePlan plan(ClusterClient client, BalanceGoal goal) {
    return BalancePlan.propose(client, BalanceState.fetch(client), goal, PlanLimits.DEFAULT);
  }

  private static void expectFailure(Future<?> run, String text) {
    String failure =
        assertThrows(ExecutionException.class, () -> run.get(1, TimeUnit.MINUTES)).toString();
    assertTrue(failure.contains(text), failure);
  }

  @Test
  void drainGivesUpWhenAmqpCannotMoveOrItsBrokerFails() throws Exception {
    BalanceSite cluster = closer.add(new BalanceSite(root, false, 1));
    Layouts.withAmqp(cluster.brokers);
    cluster.fill(1);
    cluster.start(cluster.spares);
    for (Machine broker : cluster.brokers) {
      Await.eventually(() -> assertTrue(cluster.logs(broker).toString().contains("__amqp_quorum")));
    }
    Machine spare = cluster.spares.get(0);
    ClusterClient client = client(cluster);
    BalancePlan plan = plan(client, BalanceGoal.drain(List.of(spare.id)));
    assertTrue(plan.warnings().toString().contains("without the throttle"));

    BalanceRun stalled = new BalanceRun(client, plan, 1024, 1000, notice -> {});
    cluster.brokers.get(2).kill();
    cluster.awaitLiveBrokers();
    expectFailure(cluster.threads.submit(stalled::finish), "has yet to move its replicas");

    BalanceRun resumed = new BalanceRun(client, plan, 1024, 1000, notice -> {});
    spare.kill();
    cluster.awaitLiveBrokers();
    expectFailure(cluster.threads.submit(resumed::finish), "is down, and may have AMQP's");
    cluster.run("drain --check " + spare.id).expect(1, "may have AMQP's replicas");
  }

  @Test
  void movesToATargetThatFillsAreCancelled() throws Exception {
    BalanceSite cluster = grown(true);
    AtomicLong free = new AtomicLong(1 << 20);
    ClusterClient client =
        client(cluster, (broker, call) -> broker == 4 ? withFreeSpace(call, free.get()) : call);
    Supplier<BalancePlan> plan = () -> plan(client, BalanceGoal.drain(List.of(1)));
    assertTrue(
        assertThrows(PlanException.class, plan::get).getMessage().contains("more than 85% full"));

    free.set(1 << 30);
    // All records are from the last quarter of an hour.
    plan.get()
        .cluster()
        .partitions()
        .values()
        .forEach(partition -> assertEquals(partition.bytes() / 900, partition.bytesPerSecond()));
    Future<?> run =
        cluster.threads.submit(
            new BalanceRun(client, plan.get(), 1024, 60_000, notice -> {})::finish);
    Await.eventually(() -> assertFalse(cluster.moving().isEmpty()));
    free.set(0);

    expectFailure(run, "the disk of broker 4");
    Await.eventually(() -> assertEquals(Set.of(), cluster.moving()));
    cluster.run("rebalance").expect(1, "The drain of broker 1 is running or was interrupted");
    // Older releases of kafka-configs.sh refuse any change while a key's value is hidden.
    assertTrue(
        cluster.leftovers().toString().matches(".*run.drain.brokers.1.epoch.1.owner.\\w+=true.*"));
    cluster.run("drain 1 --cancel").expect(0, "Cancelled the drain");
    cluster.expectAtRest();
    assertEquals(24, cluster.replicasOn(cluster.brokers.get(0)));
  }

  /** Returns the size of the logs in each directory, by broker. */
  private static List<Long> diskUse(BalanceSite cluster) throws Exception {
    List<Integer> ids = cluster.brokers.stream().map(broker -> broker.id).toList();
    return new TreeMap<>(cluster.admin.describeLogDirs(ids).allDescriptions().get())
        .values().stream()
            .flatMap(dirs -> new TreeMap<>(dirs).values().stream())
            .map(dir -> dir.replicaInfos().values().stream().mapToLong(log -> log.size()).sum())
            .toList();
  }

  private static boolean hasArrived(Move move, ClusterLoad load) {
    var locations = requireNonNull(load.partitions().get(move.partition())).locations();
    return move.directories().entrySet().stream()
        .allMatch(target ->
            new ClusterLoad.Location(target.getValue(), target.getValue())
                .equals(locations.get(target.getKey())));
  }

  /** Starts a slow run, and kills it while replicas move between disks. */
  private static void interruptDiskMoves(ClusterClient client) {
    BalanceRun run =
        new BalanceRun(
            client,
            plan(client, BalanceGoal.REBALANCE),
            1024,
            60_000,
            new BalanceRun.Listener() {
              @Override
              public void onProgress(RunProgress progress) {
                if (!new LoadSnapshot(client).load().diskMoves().isEmpty()) {
                  Thread.currentThread().interrupt();
                }
              }

              @Override
              public void onNotice(String sentence) {}
            });
    assertThrows(InterruptedException.class, run::finish);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void movesBetweenDisksAreThrottledCancelledAndResumed(boolean kraft) throws Exception {
    CompatibilityMatrix.sample(kraft);
    BalanceSite cluster = closer.add(new BalanceSite(root, kraft, 1, "small", "large"));
    cluster.fill(24);
    cluster.start(cluster.spares);
    ClusterClient client =
        client(
            cluster,
            (broker, call) ->
                withDisks(call, dir -> dir.logDir().contains("small") ? 5L << 20 : 40L << 20));

    interruptDiskMoves(client);
    assertTrue(
        cluster
            .leftovers()
            .toString()
            .contains("replica.alter.log.dirs.io.max.bytes.per.second=1024"));
    List<Move> started = new LoadSnapshot(client).load().diskMoves();
    cluster.run("rebalance --cancel").expect(0, "Undid");
    cluster.expectAtRest();
    ClusterLoad cancelled = new LoadSnapshot(client).load();
    assertEquals(List.of(), cancelled.diskMoves());
    assertFalse(started.stream().allMatch(move -> hasArrived(move, cancelled)), "none was undone");

    interruptDiskMoves(client);
    BalancePlan rest = plan(client, BalanceGoal.REBALANCE);
    assertTrue(rest.resumed().stream().anyMatch(move -> !move.reassigns()));
    new BalanceRun(client, rest, 50 << 20, 60_000, notice -> {}).finish();

    cluster.expectAtRest();
    List<Long> planned =
        DiskChange.of(rest.cluster(), rest.moves()).stream().map(DiskChange::bytesAfter).toList();
    Await.eventually(() -> assertEquals(planned, diskUse(cluster)));
  }

  @Test
  void drainedMarkHasTheFormThatTheBrokersNeed() throws Exception {
    BalanceSite cluster = closer.add(new BalanceSite(root, true, 1));
    cluster.fill(1);
    cluster.start(cluster.spares);
    ClusterClient apache = withOtherBroker(cluster, true);
    new BalanceRun(apache, plan(apache, BalanceGoal.drain(List.of(4))), 1024, 60_000, notice -> {})
        .finish();
    var defaults = new ConfigResource(ConfigResource.Type.BROKER, "");
    assertFalse(
        cluster
            .admin
            .describeConfigs(List.of(defaults))
            .all()
            .get()
            .toString()
            .contains("castellan.balance."));
    Await.strictly(() -> cluster.brokers.get(0).broker().logCluster().registration(4).cordoned());

    ClusterClient upgrading = withOtherBroker(cluster, false);
    BalanceRun run =
        new BalanceRun(
            upgrading, plan(upgrading, BalanceGoal.drain(List.of(4))), 1024, 60_000, notice -> {});
    assertTrue(cluster.leftovers().contains(" castellan.balance.run.1.drain.4=true"));
    run.finish();
    String mark = " listener.name.castellan_drained_4.max.connections=2147483647";
    cluster.run("drain 4").expect(0, "Nothing was changed");
    assertTrue(cluster.leftovers().contains(mark));

    cluster.run("drain 4 --execute").expect(0, COMPLETE);
    cluster.expectAtRest();
    LogCluster spare = cluster.spares.get(0).broker().logCluster();
    assertTrue(spare.registration(4).cordoned());

    spare.setEmptied(true).get();
    Await.strictly(spare::isEmptied);
    cluster.run("drain 4 --cancel").expect(0, "may get replicas again");
    Await.strictly(() -> !spare.isEmptied() && !spare.registration(4).cordoned());
  }

  /**
   * Broker 2 has no documentation for the keys, like 0.4, and may hide their values, like Apache.
   */
  private ClusterClient withOtherBroker(BalanceSite cluster, boolean hides) {
    return client(
        cluster,
        (broker, call) ->
            broker == 2
                ? call.map(result ->
                    result instanceof DescribedConfig config
                            && config.target().equals(ConfigTarget.ALL_BROKERS)
                        ? undocumented(config, hides)
                        : result)
                : call);
  }

  private static DescribedConfig undocumented(DescribedConfig config, boolean hides) {
    return new DescribedConfig(
        config.target(),
        config.entries().stream()
            .map(e ->
                new DescribedConfig.Entry(
                    e.name(), hides ? null : e.value(), e.source(), hides, hides, ""))
            .toList(),
        config.error());
  }

  @Test
  void cancellationKeepsANewReplicaThatStandsInForADeadOne() throws Exception {
    BalanceSite cluster = grown(false);
    Machine spare = cluster.spares.get(0);
    cluster.run("drain 2 --execute " + CRAWL).awaitMoves().kill();
    Set<TopicPartition> moving = cluster.moving();
    cluster.brokers.get(2).kill();
    cluster.awaitLiveBrokers();
    new MoveThrottle(client(cluster)).setRate(MoveThrottle.NONE);
    for (TopicPartition partition : moving) {
      Await.eventually(() ->
          assertEquals(
              Set.of(2, 3, spare.id),
              Set.copyOf(cluster.placements().get(partition.partition()).isr())));
    }

    cluster.run("drain 2 --cancel").expect(0, "goes on, because its new replica is in sync");

    assertEquals(moving, cluster.moving());
    cluster.start(cluster.brokers.subList(2, 3));
    // The broker's throttle rate could not be removed while it was down.
    cluster.run("drain 2 --cancel").expect(0, "nothing to cancel");
    cluster.expectAtRest();
  }

  @Test
  void automaticBalancingObeysItsKeysAndUndoesMovesToADeadTarget() throws Exception {
    BalanceSite cluster = grown(false);
    Machine spare = cluster.spares.get(0);
    int self = cluster.brokers.get(0).id;
    // The brokers that have data are half full.
    ClusterClient client = client(cluster, (broker, call) -> withDisks(call, dir -> 18L << 20));
    Settings settings =
        BrokerConfig.of(
                Map.of(
                    "zookeeper.connect",
                    "localhost",
                    "castellan.auto.balance.throttle.bytes",
                    "1024",
                    "castellan.auto.balance.max.disk.percent",
                    "45"))
            .settings();
    AutoBalancer balancer = new AutoBalancer(settings);
    cluster.expectAtRest();
    balancer.check(client, self);
    ExecutorService thread = Executors.newSingleThreadExecutor();
    closer.<AutoCloseable>add(thread::shutdownNow);
    Future<?> run =
        thread.submit(() -> {
          cluster.site.log.capture("balancer");
          balancer.check(client, self);
          return balancer;
        });
    Await.eventually(() ->
        assertFalse(cluster.site.log.linesWith("is more than 45% full partition=").isEmpty()));
    String rate = spare.id + " follower.replication.throttled.rate=1024";
    Await.eventually(() -> assertTrue(cluster.leftovers().contains(rate)));

    // The next batch restores a rate that kafka-reassign-partitions.sh --verify has deleted.
    for (Machine broker : cluster.brokers) {
      new ConfigAdmin(client)
          .alterBroker(broker.id, Map.of(MoveThrottle.RATE_KEYS.get(broker == spare ? 1 : 0), ""));
    }
    Await.eventually(() -> {
      assertTrue(cluster.leftovers().contains(rate));
      assertFalse(cluster.moving().isEmpty());
    });

    run.cancel(true);
    thread.shutdown();
    assertTrue(thread.awaitTermination(1, TimeUnit.MINUTES));
    spare.kill();
    cluster.awaitLiveBrokers();
    new AutoBalancer(settings).check(client, self);

    Await.eventually(() -> assertEquals(Set.of(), cluster.moving()));
    Await.eventually(() -> assertEquals(Set.of(), cluster.leftovers()));
  }

  /** Returns a client for which the requests of an API fail in each partition. */
  private ClusterClient refusing(BalanceSite cluster, ApiKey api) {
    return client(
        cluster,
        (broker, call) -> {
          if (call.api() != api) {
            return call;
          }
          // The broker gets a request that changes nothing.
          Object request = call.request().apply(call.maxVersion());
          Map<PartitionId, AdminError> errors = new TreeMap<>();
          AdminError error = AdminError.of(ErrorCode.POLICY_VIOLATION.code(), null);
          if (request instanceof ElectLeaders.Request election) {
            requireNonNull(election.topicPartitions())
                .forEach(topic ->
                    topic
                        .partitions()
                        .forEach(i -> errors.put(new PartitionId(topic.topic(), i), error)));
          } else if (request instanceof AlterPartitionReassignments.Request change) {
            change
                .topics()
                .forEach(topic ->
                    topic
                        .partitions()
                        .forEach(each ->
                            errors.put(
                                new PartitionId(topic.name(), each.partitionIndex()), error)));
          }
          return PartitionCalls.reassignments(1_000)
              .map(any -> new AdminResult<>(errors, AdminError.NONE));
        });
  }

  @Test
  void refusedCancellationSkippedMoveAndFailedElectionAreNoSuccess() throws Exception {
    BalanceSite cluster = grown(true);
    cluster.run("rebalance --execute " + CRAWL).awaitMoves().kill();
    ClusterClient denied = refusing(cluster, ApiKey.ALTER_PARTITION_REASSIGNMENTS);
    expectFailure(
        cluster.threads.submit(() -> RunCanceller.cancel(denied, notice -> {})),
        "is not cancelled");
    assertFalse(cluster.moving().isEmpty());
    cluster.run("rebalance --cancel").expect(0, "Undid");
    cluster.expectAtRest();

    ClusterClient client = refusing(cluster, ApiKey.ELECT_LEADERS);
    BalancePlan plan = plan(client, BalanceGoal.REBALANCE);
    Move taken = plan.moves().get(0);
    PartitionId id = taken.partition();
    List<Integer> reordered =
        List.of(taken.from().get(0), taken.from().get(2), taken.from().get(1));
    ReassignmentCalls.start(client, List.of(new Move(id, taken.from(), reordered)));
    Await.eventually(
        () -> assertEquals(reordered, new LoadSnapshot(client).load().partition(id).replicas()));
    cluster.expectAtRest();
    Future<?> run =
        cluster.threads.submit(new BalanceRun(client, plan, 50 << 20, 1_000, notice -> {})::finish);
    expectFailure(run, "is incomplete. It skipped " + id);
    cluster.expectAtRest();

    ClusterLoad.Partition led = new LoadSnapshot(client).load().partition(id);
    List<Integer> rotated = new ArrayList<>(led.replicas());
    Collections.rotate(rotated, rotated.get(2) == led.leader() ? 2 : 1);
    BalancePlan last = plan(client, BalanceGoal.REBALANCE);
    BalancePlan reorder =
        new BalancePlan(
            last.goal(),
            last.limits(),
            last.cluster(),
            List.of(new Move(id, led.replicas(), rotated)),
            List.of(),
            List.of(),
            null);
    expectFailure(
        cluster.threads.submit(
            new BalanceRun(client, reorder, 50 << 20, 1_000, notice -> {})::finish),
        "is incomplete. The preferred leader does not lead");
    cluster.run("rebalance --execute").expect(0, COMPLETE);
  }

  @Test
  void batchThatStartsDuringACancellationIsUndone() throws Exception {
    BalanceSite cluster = grown(true);
    AtomicBoolean holding = new AtomicBoolean();
    CompletableFuture<Void> held = new CompletableFuture<>();
    CompletableFuture<Void> listed = new CompletableFuture<>();
    ClusterClient client =
        client(
            cluster,
            (broker, call) -> {
              if (holding.get() && call.api() == ApiKey.ALTER_PARTITION_REASSIGNMENTS) {
                held.complete(null);
                listed.get(1, TimeUnit.MINUTES);
              }
              return call;
            });
    BalanceRun run =
        new BalanceRun(client, plan(client, BalanceGoal.REBALANCE), 1024, 60_000, notice -> {});
    holding.set(true);
    Future<?> finished = cluster.threads.submit(run::finish);
    held.get(1, TimeUnit.MINUTES);

    // The cancellation finds no move, and goes on only when the run has started some and ended.
    Interceptor slow =
        (broker, call) -> {
          if (listed.isDone()) {
            expectFailure(finished, "has cancelled");
          }
          return call.map(result -> {
            if (call.api() == ApiKey.LIST_PARTITION_REASSIGNMENTS) {
              listed.complete(null);
            }
            return result;
          });
        };
    RunCanceller.cancel(client(cluster, slow), notice -> {});

    cluster.expectAtRest();
    assertEquals(0, cluster.replicasOn(cluster.spares.get(0)));
  }

  @Test
  void planIsRefusedWithADrainedTargetOrOutdatedMetadata() throws Exception {
    BalanceSite cluster = grown(true);
    ClusterClient client = client(cluster);
    BalancePlan plan = plan(client, BalanceGoal.REBALANCE);
    cluster.run("drain 4 --execute").expect(0, "can be switched off");
    assertThrows(PlanException.class, () -> new BalanceRun(client, plan, 1024, 1, notice -> {}));

    AtomicReference<Object> frozen = new AtomicReference<>();
    ClusterClient outdated =
        client(
            cluster,
            (broker, call) ->
                call.map(result ->
                    result instanceof DescribedConfig
                        ? frozen.updateAndGet(first -> first == null ? result : first)
                        : result));
    BalancePlan later = plan(client, BalanceGoal.REBALANCE);
    expectFailure(
        cluster.threads.submit(() -> new BalanceRun(outdated, later, 1024, 1, notice -> {})),
        "outdated metadata");

    AtomicLong asked = new AtomicLong();
    ClusterClient wary =
        client(
            cluster,
            (broker, call) -> {
              asked.set(broker);
              return call.map(
                  result -> result instanceof DescribeQuorum.Response ? onlyCaughtUp(3) : result);
            });
    QuorumProbe.avoidStaleBrokers(wary);
    BalanceState.fetch(wary);
    assertEquals(3, asked.get());
    cluster.expectAtRest();
  }

  @Test
  void drainedVoterMustKeepRunningAndStaysEmptyUntilTheDrainIsCancelled() throws Exception {
    BalanceSite cluster = grown(true);
    cluster.run("drain 9").expect(1, "Broker 9 is not running and has no replicas");
    cluster.run("drain 9 --check").expect(1, "If the id is right, add --if-exists");
    cluster.run("drain 9 --check --if-exists").expect(0, "can be switched off");
    cluster.run("drain 1,2 --execute").expect(1, "the drain would leave 2 brokers");
    cluster.run("drain 1 --check").expect(1, "Broker 1 still has 24 replicas");
    cluster.run("drain 1 --execute").expect(0, "do not switch it off: it is a voter");

    cluster.admin.createTopics(List.of(new NewTopic("later", 6, (short) 3))).all().get();
    cluster.run("rebalance --execute").expect(0, "Broker 1 was drained");
    cluster.run("drain 1 --check").expect(1, "Broker 1 has no replicas");

    cluster.run("drain 1 --cancel").expect(0, "may get replicas again");
    cluster.run("rebalance --execute").expect(0, COMPLETE);
    cluster.expectEven();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void automaticBalancingWaitsForOthersAndThenFillsANewBroker(boolean kraft) throws Exception {
    CompatibilityMatrix.sample(kraft);
    BalanceSite cluster = closer.add(new BalanceSite(root, kraft, 1));
    cluster.configure("castellan.auto.balance.enable", "true");
    cluster.configure("castellan.auto.balance.interval.ms", "300");
    cluster.fill(24);
    TrialLog log = cluster.site.log;
    Machine third = cluster.brokers.get(2);
    Machine spare = cluster.spares.get(0);
    third.kill();
    cluster.start(cluster.spares);
    Await.eventually(
        () -> assertFalse(log.linesWith("is waiting. Broker " + third.id + " is down").isEmpty()));

    set(
        cluster,
        ConfigResource.Type.TOPIC,
        TOPIC,
        "follower.replication.throttled.replicas",
        "0:" + spare.id);
    set(cluster, ConfigResource.Type.BROKER, spare.id, "follower.replication.throttled.rate", "1");
    var target = new NewPartitionReassignment(List.of(third.id - 1, third.id, spare.id));
    cluster
        .admin
        .alterPartitionReassignments(Map.of(new TopicPartition(TOPIC, 0), Optional.of(target)))
        .all()
        .get();
    cluster.start(List.of(third));
    Await.eventually(() -> assertFalse(log.linesWith("is waiting. Another tool").isEmpty()));
    cluster.run("rebalance --execute").expect(1, "Another tool is reassigning 1 partition");
    cluster.run("rebalance --cancel").expect(0, "nothing to cancel");
    assertEquals(1, cluster.moving().size());
    assertEquals(List.of(), log.linesWith("Moving a partition"));

    set(
        cluster,
        ConfigResource.Type.BROKER,
        spare.id,
        "follower.replication.throttled.rate",
        "99000000");
    Await.eventually(() ->
        assertEquals(1, log.linesWith("balancing of broker " + spare.id + " is complete").size()));
    cluster.expectEven();
    assertEquals(
        cluster.replicasOn(spare) - 1,
        log.linesWith("because broker " + spare.id + " has less than half").size());
  }
}
