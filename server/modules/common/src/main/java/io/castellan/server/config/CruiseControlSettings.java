package io.castellan.server.config;

import io.castellan.kafka.protocol.record.Compression;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The {@code cruise.control.metrics.*} keys of Cruise Control's metrics reporter.
 *
 * @param creation null if the topic is left to the operator or to automatic creation
 * @param servers the bootstrap servers, or none for the broker's first listener
 * @param batchBytes the most record bytes in a batch, before compression
 * @param kubernetesMode whether CPU use is relative to the container's quota
 */
public record CruiseControlSettings(
    String topic,
    @Nullable Creation creation,
    long intervalMs,
    List<HostPort> servers,
    String clientId,
    KafkaClientSecurityConfig security,
    ConnectionTimeouts timeouts,
    Compression compression,
    int batchBytes,
    boolean kubernetesMode) {

  /** The name that selects the reporter in {@code metric.reporters}. */
  public static final String REPORTER =
      "com.linkedin.kafka.cruisecontrol.metricsreporter.CruiseControlMetricsReporter";

  public static final String PREFIX = "cruise.control.metrics.";

  /** The prefix of the reporter's own keys and of its producer's. */
  public static final String CLIENT_PREFIX = PREFIX + "reporter.";

  private static final String TOPIC = PREFIX + "topic";

  /**
   * How the reporter creates its topic. A count of -1 stands for the broker's default.
   *
   * @param attempts how often it tries, before it leaves the topic to automatic creation
   */
  public record Creation(
      int partitions, short replicas, int minIsr, long retentionMs, int attempts) {}

  /**
   * Reads the keys.
   *
   * @throws ConfigException naming the key
   */
  public static CruiseControlSettings of(Settings settings) {
    Map<String, String> keys = settings.originals();
    String codec = text(keys, CLIENT_PREFIX + "compression.type", "gzip");
    Compression compression = Compression.ofName(codec.toLowerCase(Locale.ROOT));
    if (compression == null) {
      throw ConfigException.invalid(
          CLIENT_PREFIX + "compression.type", codec, "Use none, gzip, snappy, lz4 or zstd");
    }
    String topic = text(keys, TOPIC, "__CruiseControlMetrics");
    if (!topic.matches("[\\w.-]{1,249}")) {
      throw ConfigException.invalid(TOPIC, topic, "Not a valid topic name");
    }
    String serversKey = CLIENT_PREFIX + "bootstrap.servers";
    return new CruiseControlSettings(
        topic,
        flag(keys, TOPIC + ".auto.create") ? creation(keys) : null,
        number(keys, CLIENT_PREFIX + "metrics.reporting.interval.ms", 60_000, 1, Integer.MAX_VALUE),
        ListenerSettings.split(text(keys, serversKey, "")).stream()
            .map(server -> HostPort.parse(serversKey, server.replaceFirst("^[\\w.%-]*://", ""), -1))
            .toList(),
        text(keys, CLIENT_PREFIX + "client.id", "CruiseControlMetricsReporter"),
        readClient(keys, KafkaClientSecurityConfig::of),
        readClient(keys, ConnectionTimeouts.of(10_000, 10_000)::with),
        compression,
        (int) number(keys, CLIENT_PREFIX + "batch.size", 800_000, 0, Integer.MAX_VALUE),
        flag(keys, CLIENT_PREFIX + "kubernetes.mode"));
  }

  private static Creation creation(Map<String, String> keys) {
    return new Creation(
        count(keys, ".num.partitions", Integer.MAX_VALUE),
        (short) count(keys, ".replication.factor", Short.MAX_VALUE),
        count(keys, ".min.insync.replicas", Short.MAX_VALUE),
        number(keys, TOPIC + ".retention.ms", 5 * 3_600_000, -1, Long.MAX_VALUE),
        (int) number(keys, TOPIC + ".auto.create.retries", 5, 0, Integer.MAX_VALUE));
  }

  private static int count(Map<String, String> keys, String suffix, int max) {
    int count = (int) number(keys, TOPIC + suffix, -1, -1, max);
    return count == 0 ? -1 : count;
  }

  private static <T> T readClient(
      Map<String, String> keys, Function<Map<String, String>, T> reader) {
    Map<String, String> client = new TreeMap<>();
    keys.forEach((key, value) -> {
      if (key.startsWith(CLIENT_PREFIX)) {
        client.put(key.substring(CLIENT_PREFIX.length()), value);
      }
    });
    try {
      return reader.apply(client);
    } catch (ConfigException e) {
      throw inClientKeys(e);
    }
  }

  /** Adds the prefix to an error that names a key of the reporter's producer without it. */
  public static ConfigException inClientKeys(Exception error) {
    return new ConfigException("In the keys " + CLIENT_PREFIX + "*: " + error.getMessage());
  }

  private static String text(Map<String, String> keys, String key, String defaultValue) {
    return keys.getOrDefault(key, defaultValue).trim();
  }

  private static boolean flag(Map<String, String> keys, String key) {
    return (Boolean) ValueType.BOOLEAN.parse(key, text(keys, key, "false"));
  }

  private static long number(
      Map<String, String> keys, String key, long defaultValue, long min, long max) {
    String text = text(keys, key, Long.toString(defaultValue));
    long value = (Long) ValueType.LONG.parse(key, text);
    if (value < min || value > max) {
      throw ConfigException.invalid(key, text, "Value must be from " + min + " to " + max);
    }
    return value;
  }
}
