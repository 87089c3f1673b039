package io.castellan.testkit;

import com.github.dockerjava.api.command.InspectContainerResponse;
import java.util.List;
import java.util.Locale;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.images.builder.Transferable;
import org.testcontainers.utility.DockerImageName;

/**
 * Runs the Castellan image, with Kafka and ZooKeeper, through Testcontainers 1.20 or later.
 *
 * <pre>{@code
 * try (CastellanContainer castellan = new CastellanContainer("castellan:0.6.0")) {
 *   castellan.start();
 *   properties.put("bootstrap.servers", castellan.bootstrapServers());
 * }
 * }</pre>
 *
 * <p>Set broker keys with {@code withEnv}, such as {@code KAFKA_NUM_PARTITIONS}. Other containers
 * on the same network reach Kafka at {@code ALIAS:9093} and ZooKeeper at {@code ALIAS:2181}, where
 * {@code ALIAS} is the last name given to {@code withNetworkAliases}.
 */
public class CastellanContainer extends GenericContainer<CastellanContainer> {
  private static final int ZOOKEEPER_PORT = 2181;
  private static final int HOST_LISTENER_PORT = 9092;
  private static final int NETWORK_LISTENER_PORT = 9093;
  private static final int REGISTRY_PORT = 8081;
  private static final int AMQP_PORT = 5672;
  private static final int MANAGEMENT_PORT = 15672;
  private static final int MQTT_PORT = 1883;
  private static final int WEB_MQTT_PORT = 15675;
  private static final int STOMP_PORT = 61613;
  private static final int WEB_STOMP_PORT = 15674;
  private static final String START_SCRIPT = "/tmp/testcontainers_start.sh";
  private static final String LAST_LINE = "exec /etc/kafka/docker/run";

  /**
   * Creates a Testcontainers container that runs the named Docker image, such as {@code
   * castellan:0.6.0}.
   */
  public CastellanContainer(String image) {
    this(DockerImageName.parse(image));
  }

  /** Creates a Testcontainers container that runs the given Castellan Docker image. */
  @SuppressWarnings("this-escape")
  public CastellanContainer(DockerImageName image) {
    super(image);
    addExposedPorts(HOST_LISTENER_PORT, ZOOKEEPER_PORT);
    addEnv("ZOOKEEPER_CLIENT_PORT", Integer.toString(ZOOKEEPER_PORT));
    addEnv("KAFKA_BROKER_ID", "1");
    addEnv("KAFKA_ZOOKEEPER_CONNECT", "localhost:" + ZOOKEEPER_PORT);
    addEnv(
        "KAFKA_LISTENERS",
        "PLAINTEXT://0.0.0.0:" + HOST_LISTENER_PORT + ",BROKER://0.0.0.0:" + NETWORK_LISTENER_PORT);
    addEnv("KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "PLAINTEXT:PLAINTEXT,BROKER:PLAINTEXT");
    addEnv("KAFKA_INTER_BROKER_LISTENER_NAME", "BROKER");
    TestClusterSpec.coordinatorDefaults(1)
        .forEach((key, value) ->
            addEnv("KAFKA_" + key.replace('.', '_').toUpperCase(Locale.ROOT), value));
    // The broker must advertise its mapped host port, which is known only once the container is
    // running. The container therefore waits until a start script with that port has been copied
    // into it.
    setCommand(
        "sh",
        "-c",
        "until grep -qs '^%s$' %s; do sleep 0.1; done; exec sh %2$s"
            .formatted(LAST_LINE, START_SCRIPT));
    setWaitStrategy(Wait.forLogMessage(".*Castellan is ready.*", 1));
  }

  /** Also serves AMQP 0-9-1 and its management API, to the user guest with the password guest. */
  public CastellanContainer withAmqp() {
    addExposedPorts(AMQP_PORT, MANAGEMENT_PORT);
    return withEnv("CASTELLAN_AMQP_ENABLE", "true");
  }

  /** Returns the URI for an AMQP client in the test's JVM. It needs {@link #withAmqp}. */
  public String amqpUri() {
    return "amqp://guest:guest@" + getHost() + ":" + getMappedPort(AMQP_PORT) + "/%2F";
  }

  /** Returns the URL of the management API, without {@code /api}. It needs {@link #withAmqp}. */
  public String managementUrl() {
    return "http://" + getHost() + ":" + getMappedPort(MANAGEMENT_PORT);
  }

  /** Also serves MQTT, over TCP and WebSocket. It implies {@link #withAmqp}. */
  public CastellanContainer withMqtt() {
    addExposedPorts(MQTT_PORT, WEB_MQTT_PORT);
    return withAmqp().withEnv("CASTELLAN_MQTT_ENABLE", "true");
  }

  /** Returns {@code tcp://host:port} for MQTT. It needs {@link #withMqtt}. */
  public String mqttUri() {
    return "tcp://" + getHost() + ":" + getMappedPort(MQTT_PORT);
  }

  /** Returns {@code ws://host:port/ws} for MQTT. It needs {@link #withMqtt}. */
  public String webMqttUri() {
    return "ws://" + getHost() + ":" + getMappedPort(WEB_MQTT_PORT) + "/ws";
  }

  /** Also serves STOMP, over TCP and WebSocket. It implies {@link #withAmqp}. */
  public CastellanContainer withStomp() {
    addExposedPorts(STOMP_PORT, WEB_STOMP_PORT);
    return withAmqp().withEnv("CASTELLAN_STOMP_ENABLE", "true");
  }

  /** Returns {@code tcp://host:port} for STOMP. It needs {@link #withStomp}. */
  public String stompUri() {
    return "tcp://" + getHost() + ":" + getMappedPort(STOMP_PORT);
  }

  /** Returns {@code ws://host:port/ws} for STOMP. It needs {@link #withStomp}. */
  public String webStompUri() {
    return "ws://" + getHost() + ":" + getMappedPort(WEB_STOMP_PORT) + "/ws";
  }

  /** Also serves a schema registry with Confluent's REST API. */
  public CastellanContainer withSchemaRegistry() {
    addExposedPort(REGISTRY_PORT);
    return withEnv("CASTELLAN_SCHEMA_REGISTRY_LISTENER", ":" + REGISTRY_PORT);
  }

  /** Returns the value for {@code schema.registry.url}. It needs {@link #withSchemaRegistry}. */
  public String schemaRegistryUrl() {
    return "http://" + getHost() + ":" + getMappedPort(REGISTRY_PORT);
  }

  /** Returns the value for {@code bootstrap.servers} of a Kafka client in the test's JVM. */
  public String bootstrapServers() {
    return getHost() + ":" + getMappedPort(HOST_LISTENER_PORT);
  }

  /** Returns the connect string for a ZooKeeper client in the test's JVM. */
  public String zooKeeperConnect() {
    return getHost() + ":" + getMappedPort(ZOOKEEPER_PORT);
  }

  @Override
  protected void containerIsStarting(InspectContainerResponse container) {
    // Ignore the container's first network alias, because Testcontainers generates it. Only the
    // later aliases were set by the user.
    List<String> aliases = getNetworkAliases();
    String networkHost =
        aliases.size() > 1 ? aliases.get(aliases.size() - 1) : container.getConfig().getHostName();
    copyFileToContainer(
        Transferable.of(startScript(bootstrapServers(), networkHost)), START_SCRIPT);
  }

  static String startScript(String hostAddress, String networkHost) {
    String listeners =
        "PLAINTEXT://" + hostAddress + ",BROKER://" + networkHost + ":" + NETWORK_LISTENER_PORT;
    return "export KAFKA_ADVERTISED_LISTENERS='"
        + listeners.replace("'", "'\\''")
        + "'\n"
        + LAST_LINE
        + "\n";
  }
}
