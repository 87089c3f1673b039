package io.castellan.server.config.dynamic;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigKey;
import io.castellan.server.config.ControllerListenerSettings;
import io.castellan.server.config.CordonSettings;
import io.castellan.server.config.Endpoint;
import io.castellan.server.config.Kafka4Keys;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.config.ListenerSettings;
import io.castellan.server.config.Settings;
import io.castellan.server.config.ValueType;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The form in which a dynamic broker config is stored. One value that Apache Kafka rejects can make
 * it drop the whole config, and then delete records under the retention in server.properties. Such
 * a value is rewritten or, if it has no equivalent, stored under a prefix that Apache Kafka
 * ignores.
 */
public final class StoredBrokerConfig {
  /** The prefix of the keys that only Castellan applies. A key without it takes precedence. */
  public static final String PREFIX = "castellan.dynamic.";

  private static final String LISTENERS = "listeners";
  private static final String ADVERTISED = "advertised.listeners";
  private static final String PROTOCOLS = "listener.security.protocol.map";
  private static final String MAX_LAG = "log.cleaner.max.compaction.lag.ms";
  private static final String HOST_LIMITS = "max.connections.per.ip.overrides";
  private static final Pattern HOST_LIMIT = Pattern.compile("|[\\w\\-%.:]*\\s*:[^:]*");

  private final BrokerConfig broker;
  private final Settings file;
  private final boolean kafka4;
  private final Map<String, String> before;
  private final Map<String, String> stored;

  private StoredBrokerConfig(
      BrokerConfig broker, boolean kafka4, Map<String, String> before, Map<String, String> after) {
    this.broker = broker;
    this.file = broker.settings();
    this.kafka4 = kafka4;
    this.before = before;
    this.stored = new TreeMap<>(after);
  }

  /**
   * Returns the form to store for this broker's config or the cluster's default. Idempotent.
   *
   * @param kafka4 whether the cluster's {@code metadata.version} rules out Apache Kafka 3
   * @param before what is stored now
   */
  public static Map<String, String> stored(
      BrokerConfig broker, boolean kafka4, Map<String, String> before, Map<String, String> after) {
    StoredBrokerConfig form = new StoredBrokerConfig(broker, kafka4, before, after);
    after.forEach(form::convert);
    if (DynamicListenerConfig.ADDRESS_KEYS.stream().anyMatch(after::containsKey)) {
      form.convertAddresses();
    }
    return form.stored;
  }

  /** Returns a stored config under the keys that its clients have set. */
  public static Map<String, String> requested(Map<String, String> stored) {
    Map<String, String> requested = new TreeMap<>(stored);
    stored.forEach((name, value) -> {
      if (name.startsWith(PREFIX)) {
        requested.remove(name);
        requested.putIfAbsent(name.substring(PREFIX.length()), value);
      }
    });
    return requested;
  }

  private void convert(String name, String value) {
    ConfigKey key = file.table().find(Settings.withoutListener(name));
    if (key == null || value.contains("${")) {
      return;
    }
    try {
      key.parse(value);
      if (!isLoadable(name, value.trim()) || (key.type() == ValueType.CLASS && value.isBlank())) {
        hide(name);
      } else if (name.equals(CordonSettings.KEY)) {
        stored.put(name, StoredConfigs.mapElements(value, this::asInLogDirs));
      } else if (key.parse(value) instanceof List<?> list
          && Set.copyOf(list).size() < list.size()) {
        stored.put(
            name,
            StoredConfigs.withoutBlanks(
                list.stream().distinct().map(String::valueOf).collect(Collectors.joining(","))));
      } else if (key.type() == ValueType.LIST
          || name.equals(HOST_LIMITS)
          || DynamicListenerConfig.ADDRESS_KEYS.contains(name)) {
        stored.put(name, StoredConfigs.withoutBlanks(value));
      }
    } catch (ConfigException | InvalidPathException invalid) {
      // The broker skips this value and reports it.
    }
  }

  private boolean isLoadable(String name, String value) {
    return switch (name) {
      case "log.segment.bytes" -> !kafka4 || !StoredConfigs.isSmallSegment(value);
      case "log.flush.interval.ms" -> number(name) >= 0;
      case MAX_LAG -> number("log.cleaner.min.compaction.lag.ms") <= number(name);
      case HOST_LIMITS ->
          Stream.of(value.split(",")).allMatch(limit -> HOST_LIMIT.matcher(limit.trim()).matches());
      // Apache Kafka may lack the class, unless it has stored the name itself.
      case "metric.reporters" ->
          value.isEmpty()
              || value.equals("org.apache.kafka.common.metrics.JmxReporter")
              || Objects.equals(stored.get(name), before.get(name));
      case "remote.log.manager.copier.thread.pool.size",
          "remote.log.manager.expiration.thread.pool.size" ->
          broker.kraft() != null && isOneStep(name, value);
      case "group.consumer.assignment.interval.ms",
          "group.share.assignment.interval.ms",
          "group.streams.assignment.interval.ms" ->
          number(name) >= file.getInt(name.replace("assignment", "min.assignment"))
              && number(name) <= file.getInt(name.replace("assignment", "max.assignment"));
      case "remote.log.reader.threads" -> broker.kraft() != null && isReplayable(name, value);
      case "log.index.size.max.bytes" -> number(name) >= StoredConfigs.MIN_INDEX_BYTES;
      default -> broker.kraft() == null || isReplayable(name, value);
    };
  }

  /**
   * Apache Kafka replays the log after its last snapshot as one update, in which a thread count may
   * at most halve or double. A count that is beyond that already stays, because running Apache
   * brokers would refuse the step back.
   */
  private boolean isReplayable(String name, String value) {
    String key = Settings.withoutListener(name);
    String previous = before.get(name);
    return !(DynamicConfigUpdateValidator.THREAD_COUNTS.contains(key)
            || key.equals("log.cleaner.threads"))
        || isOneStep(name, value)
        || (previous != null && !isOneStep(name, previous));
  }

  private boolean isOneStep(String name, String value) {
    ConfigKey key = Kafka4Keys.of(file.table().get(Settings.withoutListener(name)));
    String inFile =
        file.originals()
            .getOrDefault(name, file.originals().getOrDefault(key.name(), key.defaultText()));
    long from = (long) ValueType.LONG.parse(name, Objects.requireNonNull(inFile));
    long to = (long) ValueType.LONG.parse(name, value);
    return to >= Math.max(1, from / 2) && to <= from * 2;
  }

  private long number(String name) {
    String text = stored.get(name);
    return text == null ? file.getLong(name) : (long) ValueType.LONG.parse(name, text);
  }

  /** Apache Kafka compares directories as text. */
  private String asInLogDirs(String directory) {
    Path path = Path.of(directory.trim()).toAbsolutePath().normalize();
    return Stream.of(file.getText(file.isSet("log.dirs") ? "log.dirs" : "log.dir").split(","))
        .map(String::trim)
        .filter(listed ->
            !directory.isBlank() && Path.of(listed).toAbsolutePath().normalize().equals(path))
        .findFirst()
        .orElse(directory);
  }

  private void convertAddresses() {
    ListenerSettings addresses;
    try {
      addresses = DynamicListenerConfig.addressesOf(file, requested(stored));
    } catch (ConfigException invalid) {
      return;
    }
    KraftSettings kraft = broker.kraft();
    if (kraft != null) {
      hide(ADVERTISED);
      addControllerListeners(kraft.listeners(), addresses);
    }
    if (!file.isSet(ADVERTISED) && !stored.containsKey(ADVERTISED)) {
      // Apache Kafka would advertise this address, which it refuses to do. Both mean all
      // interfaces.
      stored.computeIfPresent(LISTENERS, (key, list) -> list.replace("://0.0.0.0:", "://:"));
    }
    if (kraft != null && !appliesInKraft(addresses)) {
      DynamicListenerConfig.ADDRESS_KEYS.forEach(this::hide);
    }
  }

  /** In Apache Kafka the keys describe the whole node, and not only its broker. */
  private void addControllerListeners(
      ControllerListenerSettings controller, ListenerSettings addresses) {
    stored.computeIfPresent(
        LISTENERS,
        (key, list) -> {
          if (list.contains("${")) {
            return list;
          }
          List<String> listed =
              Stream.of(list.split(","))
                  .map(DynamicListenerConfig::nameOf)
                  .filter(controller.names()::contains)
                  .sorted()
                  .toList();
          return listed.equals(controller.bound().stream().map(Endpoint::name).sorted().toList())
              ? list
              : Stream.concat(addresses.listeners().stream(), controller.bound().stream())
                  .map(Endpoint::toString)
                  .collect(Collectors.joining(","));
        });
    // Without a map, controller listeners are PLAINTEXT only as long as all others are.
    if (!file.isSet(PROTOCOLS)
        && stored.containsKey(LISTENERS)
        && addresses.listeners().stream()
            .anyMatch(endpoint -> !endpoint.name().equals("PLAINTEXT"))) {
      stored.putIfAbsent(PROTOCOLS, file.getText(PROTOCOLS));
    }
    for (String name : controller.names()) {
      if (!addresses.protocols().containsKey(name)) {
        stored.computeIfPresent(
            PROTOCOLS, (key, map) -> map + "," + name + ":" + staticProtocol(name));
      }
    }
  }

  /**
   * Apache Kafka 4 keeps the listeners of server.properties, and Apache Kafka 3 adds none either.
   */
  private boolean appliesInKraft(ListenerSettings addresses) {
    List<String> names = addresses.listeners().stream().map(Endpoint::name).toList();
    return (kafka4 || Objects.equals(stored.get(LISTENERS), before.get(LISTENERS)))
        && broker.listeners().advertised().stream().map(Endpoint::name).allMatch(names::contains)
        && Stream.concat(
                broker.listeners().listeners().stream().map(Endpoint::name),
                Objects.requireNonNull(broker.kraft()).listeners().names().stream())
            .filter(addresses.protocols()::containsKey)
            .allMatch(name -> staticProtocol(name).equals(addresses.protocols().get(name)));
  }

  private String staticProtocol(String listener) {
    return broker.listeners().protocols().getOrDefault(listener, "PLAINTEXT");
  }

  private void hide(String name) {
    String value = stored.remove(name);
    if (value != null) {
      stored.put(PREFIX + name, value);
    }
  }
}
