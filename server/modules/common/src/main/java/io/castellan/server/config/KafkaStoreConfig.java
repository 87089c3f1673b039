package io.castellan.server.config;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@code kafkastore.} keys of Confluent's registry, by which it reaches its brokers.
 *
 * @param servers empty if only ZooKeeper is given, as it was before Confluent Platform 7
 * @param zooKeeper null if the brokers are given
 * @param replicationFactor of a new topic, if that many brokers are running
 */
public record KafkaStoreConfig(
    List<HostPort> servers,
    @Nullable ZooKeeperConnect zooKeeper,
    String protocol,
    KafkaClientSecurityConfig security,
    ConnectionTimeouts timeouts,
    int replicationFactor) {

  static final String PREFIX = "kafkastore.";
  static final String REPLICAS = "topic.replication.factor";
  private static final String SERVERS = "bootstrap.servers";
  private static final String PROTOCOL = "security.protocol";
  private static final String PROTOCOLS = "(SASL_)?(PLAINTEXT|SSL)";

  /**
   * Reads the keys without their prefix, which are mostly those of a Kafka client.
   *
   * @param sourceOf returns the line or the variable that has set a key
   * @throws ConfigException naming that source
   */
  public static KafkaStoreConfig of(Map<String, String> keys, UnaryOperator<String> sourceOf) {
    Map<String, String> client = new TreeMap<>(keys);
    // Only this empty value means something: it turns host name verification off.
    client
        .entrySet()
        .removeIf(key ->
            key.getValue().isBlank()
                && !key.getKey().equals("ssl.endpoint.identification.algorithm"));
    client.remove("ssl.client.auth"); // A server's key, which clients ignore.
    List<String> urls =
        Stream.of(client.getOrDefault(SERVERS, "").split("[,\\s]+"))
            .filter(url -> !url.isEmpty())
            .toList();
    String protocol =
        client.getOrDefault(PROTOCOL, impliedProtocol(urls)).strip().toUpperCase(Locale.ROOT);
    client.put(PROTOCOL, protocol);
    KafkaClientSecurityConfig security;
    ConnectionTimeouts timeouts;
    try {
      security = KafkaClientSecurityConfig.of(client);
      timeouts = ConnectionTimeouts.of(10_000, 10_000).with(client);
    } catch (ConfigException e) {
      String message = String.valueOf(e.getMessage());
      String key = client.keySet().stream().filter(message::contains).findFirst().orElse(PROTOCOL);
      throw e.withMessage(sourceOf.apply(key) + ": " + message);
    }
    String replicas = client.getOrDefault(REPLICAS, "3").strip();
    if (!replicas.matches("[1-9]\\d{0,3}")) {
      throw new ConfigException(
          sourceOf.apply(REPLICAS) + ": " + replicas + " is not a number of replicas");
    }
    String connect = client.get("connection.url");
    if (urls.isEmpty() && connect == null) {
      throw new ConfigException(
          sourceOf.apply(SERVERS) + " is not set. Set it to the brokers, as HOST:PORT,…");
    }
    return new KafkaStoreConfig(
        servers(urls, protocol, sourceOf),
        connect != null && urls.isEmpty()
            ? zooKeeper(sourceOf.apply("connection.url"), connect)
            : null,
        protocol,
        security,
        timeouts,
        Integer.parseInt(replicas));
  }

  /** Parses a ZooKeeper connect string that comes from a key or an argument. */
  public static ZooKeeperConnect zooKeeper(String source, String connect) {
    try {
      return ZooKeeperConnect.of(
          Settings.of(ConfigTable.broker(), Map.of("zookeeper.connect", connect)));
    } catch (ConfigException e) {
      throw e.withMessage(String.valueOf(e.getMessage()).replace("zookeeper.connect", source));
    }
  }

  private static String impliedProtocol(List<String> urls) {
    List<String> schemes = urls.stream().map(KafkaStoreConfig::scheme).distinct().toList();
    return schemes.size() == 1 && schemes.get(0).matches(PROTOCOLS) ? schemes.get(0) : "PLAINTEXT";
  }

  /** The list is often a copy of {@code advertised.listeners}, with listeners for other clients. */
  private static List<HostPort> servers(
      List<String> urls, String protocol, UnaryOperator<String> sourceOf) {
    List<String> usable =
        urls.stream().filter(url -> List.of("", protocol).contains(scheme(url))).toList();
    if (usable.isEmpty()) {
      usable = urls.stream().filter(url -> !scheme(url).matches(PROTOCOLS)).toList();
    }
    if (usable.isEmpty() && !urls.isEmpty()) {
      throw new ConfigException(
          "%s: no address is for the security protocol %s. Correct the addresses or the protocol"
              .formatted(sourceOf.apply(SERVERS), protocol));
    }
    return usable.stream()
        .map(url -> HostPort.parse(sourceOf.apply(SERVERS), url.replaceFirst("^.*?://", ""), 9092))
        .toList();
  }

  private static String scheme(String url) {
    return url.substring(0, Math.max(0, url.indexOf("://"))).toUpperCase(Locale.ROOT);
  }

  /** Names the cluster for a person, without secrets. */
  @Override
  public String toString() {
    String addresses =
        (zooKeeper == null ? servers : zooKeeper.servers())
            .stream().map(HostPort::toString).collect(Collectors.joining(","));
    return (zooKeeper == null
            ? addresses
            : "the brokers of ZooKeeper " + addresses + zooKeeper.chroot())
        + " ("
        + protocol
        + ")";
  }
}
