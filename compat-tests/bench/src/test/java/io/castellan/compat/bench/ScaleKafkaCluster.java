package io.castellan.compat.bench;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.kafka.RawKafkaConnection;
import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkSession;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.CreateTopics;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A ZooKeeper server and two brokers that each have a replica of every partition: the smallest
 * cluster in which a failover leaves one broker with all of the work.
 */
final class ScaleKafkaCluster implements ScaleStepMeter.Servers, AutoCloseable {
  static final int BROKERS = 2;
  static final int METADATA_VERSION = 7;

  private static final int CREATE_TOPICS_VERSION = 4;
  private static final int CREATE_TIMEOUT_MS = 50_000;
  private static final int BROKER_HEAP_GIB = 3;
  private static final int ZOOKEEPER_HEAP_GIB = 1;

  /** The pause between polls, which keeps their cost small beside the work that they wait for. */
  private static final Duration POLL_PAUSE = Duration.ofMillis(100);

  private final TempServerDirectories workspace = new TempServerDirectories("bench-scale");
  private final int zooKeeperPort = FreePorts.free();
  private final List<Integer> ports = new ArrayList<>();
  private final List<Path> directories = new ArrayList<>();
  private final TestServer[] brokers = new TestServer[BROKERS];
  private final TestServer zooKeeper;

  ScaleKafkaCluster() {
    zooKeeper =
        CastellanLauncher.zooKeeper(
            workspace.directory("zookeeper"),
            zooKeeperPort,
            List.of(),
            ScaleBenchmark.jvmOptions(ZOOKEEPER_HEAP_GIB));
    for (int id = 0; id < BROKERS; id++) {
      ports.add(FreePorts.free());
      directories.add(workspace.directory("broker-" + id));
      start(id);
    }
  }

  /** Starts a broker on its existing data. */
  void start(int id) {
    brokers[id] =
        CastellanLauncher.kafka(
            directories.get(id),
            ports.get(id),
            "127.0.0.1:" + zooKeeperPort,
            List.of(
                "broker.id=" + id,
                "offsets.topic.replication.factor=" + BROKERS,
                "offsets.topic.num.partitions=50",
                "auto.leader.rebalance.enable=false"),
            ScaleBenchmark.jvmOptions(BROKER_HEAP_GIB));
  }

  TestServer broker(int id) {
    return brokers[id];
  }

  /** Deletes a znode. One that does not exist is ignored. */
  void deleteZnode(String path) {
    try (RawZkSession session = RawZkSession.open(zooKeeperPort)) {
      session.exchange(RawZkRequestFactory.delete(path, -1), RawZkRequestFactory.closeSession());
    }
  }

  /**
   * Removes a killed broker's registration, as the expiry of its session would do later. Until
   * then, the other broker's controlled shutdown would retry for ten seconds.
   */
  void expireRegistration(int id) {
    deleteZnode("/brokers/ids/" + id);
    await("broker " + id + " to leave", () -> describeCluster().brokers().size() == BROKERS - 1);
  }

  RawKafkaConnection connect(int id) throws IOException {
    return new RawKafkaConnection(ports.get(id));
  }

  /** Returns the controller's id according to a running broker, or -1. */
  int controllerId() throws IOException {
    return describeCluster().controllerId();
  }

  private Metadata.Response describeCluster() throws IOException {
    try (RawKafkaConnection connection = connect(brokers[0].isAlive() ? 0 : 1)) {
      Metadata.Request noTopics = new Metadata.Request(List.of(), false, false, false);
      return call(connection, ApiKey.METADATA, METADATA_VERSION, noTopics, Metadata.Response.class);
    }
  }

  /**
   * Creates topics in one request, with a replica of each partition on both brokers.
   *
   * @return false if the request did not reach the controller
   */
  boolean createTopics(List<String> names, int partitions) throws IOException {
    List<CreateTopics.Request.CreatableTopic> topics =
        names.stream()
            .map(name ->
                new CreateTopics.Request.CreatableTopic(
                    name, partitions, (short) BROKERS, List.of(), List.of()))
            .toList();
    try (RawKafkaConnection controller = connect(Math.max(0, controllerId()))) {
      CreateTopics.Response response =
          call(
              controller,
              ApiKey.CREATE_TOPICS,
              CREATE_TOPICS_VERSION,
              new CreateTopics.Request(topics, CREATE_TIMEOUT_MS, false),
              CreateTopics.Response.class);
      for (CreateTopics.Response.CreatableTopicResult topic : response.topics()) {
        if (topic.errorCode() == ErrorCode.NOT_CONTROLLER.code()) {
          return false;
        }
        // REQUEST_TIMED_OUT is not a failure, because the controller continues to create the topic.
        if (topic.errorCode() != ErrorCode.REQUEST_TIMED_OUT.code()) {
          requireNoError(topic.errorCode());
        }
      }
      return true;
    }
  }

  /** Polls until the condition holds. */
  static void await(String description, Await.Condition condition) {
    Await.until(
        description,
        ScaleStepMeter.TIMEOUT,
        () -> {
          boolean holds = condition.holds();
          if (!holds) {
            BenchmarkMain.sleep(POLL_PAUSE);
          }
          return holds;
        });
  }

  static <R extends Record> R call(
      RawKafkaConnection connection, ApiKey api, int version, Record request, Class<R> responseType)
      throws IOException {
    R response = connection.sendAndReceive(api, version, request, responseType);
    if (response == null) {
      throw new IOException("The broker closed the connection after a " + api + " request");
    }
    return response;
  }

  /** Sends all requests before it reads the responses, so that the round trips overlap. */
  static <R extends Record> List<R> pipeline(
      RawKafkaConnection connection,
      ApiKey api,
      int version,
      Stream<Record> requests,
      Class<R> responseType)
      throws IOException {
    List<Record> sent = requests.toList();
    for (Record request : sent) {
      connection.write(RawKafkaConnection.encode(api, version, request));
    }
    List<R> responses = new ArrayList<>();
    while (responses.size() < sent.size()) {
      responses.add(RawKafkaConnection.decode(api, version, responseType, connection.read()));
    }
    return responses;
  }

  static void requireNoError(short errorCode) {
    if (errorCode != 0) {
      throw new IllegalStateException("The broker responded with " + ErrorCode.forCode(errorCode));
    }
  }

  @Override
  public List<TestServer> processes() {
    return Stream.concat(Stream.of(zooKeeper), Stream.of(brokers)).toList();
  }

  /**
   * Returns the broker that is the controller. Its memory is the one to report, because it needs
   * more than the other broker.
   */
  @Override
  public TestServer measuredServer() throws IOException {
    await("a controller", () -> controllerId() >= 0);
    return brokers[controllerId()];
  }

  @Override
  public void close() {
    try (workspace) {
      processes().stream().filter(TestServer::isAlive).forEach(TestServer::kill);
    }
  }
}
