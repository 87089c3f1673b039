package io.castellan.server.kafka.metrics.cruisecontrol;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.CruiseControlSettings;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.config.Settings;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.BrokerException;
import io.castellan.server.kafkaclient.ClientSecurityInitializer;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.KafkaClientSaslLoginFactory;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a sample of the broker's metrics in every interval. A failed write is retried until the
 * next sample replaces it, so an outage takes no memory. Owned by a lane of its own, which blocks.
 */
public final class CruiseControlReporter implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(CruiseControlReporter.class);
  private static final RetryBackoff BACKOFF = new RetryBackoff(200, 10_000);
  private static final int MAX_RESPONSE_BYTES = 16 << 20;
  private static final int LANE_CAPACITY = 16;
  private static final Path CGROUP = Path.of("/sys/fs/cgroup");

  /** Fewer failures in a row are normal while a topic is created or its leader moves. */
  private static final int FAILURES_BEFORE_WARNING = 3;

  private final CruiseControlSettings settings;
  private final MetricsTopic topic;
  private final Lane lane =
      new Lane(
          "cruise-control-reporter",
          LANE_CAPACITY,
          Clock.SYSTEM,
          (stopped, failure) ->
              log.error(
                  "Cruise Control's metrics reporter has stopped; restart the broker", failure));
  private final List<RawMetric> unsent = new ArrayList<>();
  private @Nullable ScheduledTaskHandle retry;
  private int failures;
  private boolean warned;
  private boolean created;
  private int creationFailures;
  private volatile boolean closed;

  /**
   * Loads the key stores, without connecting to a broker or an identity provider.
   *
   * @param firstListener where to connect if the config names no bootstrap servers
   * @throws ConfigException if the config is invalid
   */
  public CruiseControlReporter(
      Settings config, InetSocketAddress firstListener, NettyTransport eventLoops) {
    this.settings = CruiseControlSettings.of(config);
    Codecs codecs = Codecs.interpreted();
    NettyTransport transport;
    try {
      KafkaClientSecurityConfig security = settings.security();
      transport =
          eventLoops.withSecurity(
              new ClientSecurityInitializer(
                  openTls(security), KafkaClientSaslLoginFactory.createLazily(security), codecs));
    } catch (IOException | ConfigException e) {
      throw CruiseControlSettings.inClientKeys(e);
    }
    String host =
        firstListener.getAddress().isAnyLocalAddress()
            ? "localhost"
            : firstListener.getHostString();
    var client =
        new BrokerClientConfig(settings.clientId(), settings.timeouts(), MAX_RESPONSE_BYTES);
    List<HostPort> servers =
        settings.servers().isEmpty()
            ? List.of(new HostPort(host, firstListener.getPort()))
            : settings.servers();
    ClusterClient.Connector connector =
        (broker, id) ->
            new BrokerClient(
                transport.eventLoops().next(),
                transport,
                codecs,
                broker.host(),
                broker.port(),
                client);
    this.topic = new MetricsTopic(settings, new ClusterClient(() -> servers, connector));
  }

  /** Only the cause names the broker that has refused a login, and why. */
  private static String reason(RuntimeException failure) {
    return failure.getCause() instanceof BrokerException cause
        ? "The " + cause.getMessage() + "."
        : String.valueOf(failure.getMessage());
  }

  /** Finds the errors in the config that show without contacting a server. */
  public static void check(Settings config) {
    KafkaClientSecurityConfig security = CruiseControlSettings.of(config).security();
    try {
      openTls(security);
      KafkaClientSaslLoginFactory.check(security);
    } catch (IOException | ConfigException e) {
      throw CruiseControlSettings.inClientKeys(e);
    }
  }

  private static @Nullable TlsContext openTls(KafkaClientSecurityConfig security) {
    return security.tls() == null ? null : TlsContext.open(security.tls());
  }

  /** Starts reporting. The broker must serve clients. */
  public void start(MetricRegistry registry, int brokerId) {
    log.info(
        "Reporting metrics to Cruise Control topic={} intervalMs={}",
        settings.topic(),
        settings.intervalMs());
    lane.start();
    lane.executeOnLaneThread(() -> {
      scheduleReport(new RawMetricSampler(registry, brokerId, lane.clock(), this::cores));
      createTopic();
    });
  }

  private double cores() {
    return settings.kubernetesMode()
        ? CpuQuota.cores(CGROUP)
        : Runtime.getRuntime().availableProcessors();
  }

  private void scheduleReport(RawMetricSampler sampler) {
    lane.schedule(
        settings.intervalMs(),
        () -> {
          scheduleReport(sampler);
          unsent.clear();
          unsent.addAll(sampler.sample());
          warned = false;
          createTopic();
          write();
        });
  }

  private void createTopic() {
    CruiseControlSettings.Creation creation = settings.creation();
    boolean due = topic.wasMissing() || (!created && !leavesCreationToBroker());
    if (creation == null || !due) {
      return;
    }
    try {
      topic.create(creation);
      created = true;
      creationFailures = 0;
    } catch (RuntimeException e) {
      creationFailures++;
      if (!closed) {
        log.warn(
            "Cannot create or update Cruise Control's metrics topic. {} Check {}topic.* topic={}"
                + " failures={}",
            reason(e),
            CruiseControlSettings.PREFIX,
            settings.topic(),
            creationFailures);
      }
    }
  }

  /** Automatic creation would give the topic the broker's partitions, replicas and retention. */
  private boolean leavesCreationToBroker() {
    CruiseControlSettings.Creation creation = settings.creation();
    return creation == null || creationFailures >= Math.max(1, creation.attempts());
  }

  private void write() {
    if (retry != null) {
      retry.cancel();
    }
    try {
      topic.write(unsent, leavesCreationToBroker());
      failures = 0;
    } catch (RuntimeException e) {
      retry = lane.schedule(BACKOFF.delayMs(++failures), this::write);
      if (failures >= FAILURES_BEFORE_WARNING && !warned && !closed) {
        warned = true;
        log.warn(
            "Cannot report metrics to Cruise Control; retrying. {} Check that the topic exists,"
                + " and the address and login in {}* topic={}",
            reason(e),
            CruiseControlSettings.CLIENT_PREFIX,
            settings.topic());
      }
    }
  }

  @Override
  public void close() {
    closed = true;
    topic.close();
    lane.close();
  }
}
