package io.castellan.server.kafka.zk.data;

import io.castellan.server.json.JsonFactories;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.FeatureRange;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The ephemeral znode {@code /brokers/ids/<id>}, which registers a live broker. Its czxid is the
 * broker epoch (KIP-380).
 *
 * @param rack null if the broker has none
 * @param jmxPort the JMX port, or -1 for none
 * @param timestampMs the registration time
 * @param features the supported level range of each feature (KIP-584)
 * @param possibleDataLoss whether the broker's host crashed, or a disk failed or was replaced,
 *     before this start; a Castellan field that Apache Kafka ignores
 * @param minIsr the broker's static {@code min.insync.replicas}; 1 if absent, as for Apache Kafka
 *     brokers
 */
public record BrokerZnode(
    List<BrokerEndpoint> endpoints,
    @Nullable String rack,
    int jmxPort,
    long timestampMs,
    Map<String, FeatureRange> features,
    boolean possibleDataLoss,
    int minIsr) {
  public static final String PARENT = "/brokers/ids";

  private static final String PLAINTEXT = "PLAINTEXT";
  private static final String POSSIBLE_DATA_LOSS_KEY = "may_lack_records";
  private static final String MIN_ISR_KEY = "min_insync_replicas";

  public BrokerZnode {
    endpoints = List.copyOf(endpoints);
    features = Map.copyOf(features);
  }

  public static String path(int brokerId) {
    return PARENT + "/" + brokerId;
  }

  /** Parses the broker ID from the name of a registration znode. */
  public static int parseId(String name) {
    try {
      return Integer.parseInt(name);
    } catch (NumberFormatException e) {
      throw new MalformedKafkaZnodeException(PARENT + "/" + name, "the name is not a broker ID");
    }
  }

  /**
   * Encodes the broker registration in the JSON version that {@code inter.broker.protocol.version}
   * implies.
   */
  public byte[] encode(KafkaZnodeSchemaVersions format) {
    BrokerEndpoint plaintext =
        endpoints.stream()
            .filter(endpoint -> endpoint.securityProtocol().equals(PLAINTEXT))
            .findFirst()
            .orElse(null);
    return JsonFactories.writeObject(json -> {
      if (format.brokerVersion() >= 5) {
        json.writeObjectFieldStart("features");
        for (Map.Entry<String, FeatureRange> feature : features.entrySet()) {
          json.writeObjectFieldStart(feature.getKey());
          json.writeNumberField("min_version", feature.getValue().min());
          json.writeNumberField("max_version", feature.getValue().max());
          json.writeEndObject();
        }
        json.writeEndObject();
      }
      json.writeObjectFieldStart("listener_security_protocol_map");
      for (BrokerEndpoint endpoint : endpoints) {
        json.writeStringField(endpoint.listener(), endpoint.securityProtocol());
      }
      json.writeEndObject();
      json.writeArrayFieldStart("endpoints");
      for (BrokerEndpoint endpoint : endpoints) {
        json.writeString(uri(endpoint));
      }
      json.writeEndArray();
      if (rack != null) {
        json.writeStringField("rack", rack);
      }
      json.writeNumberField("jmx_port", jmxPort);
      json.writeNumberField("port", plaintext == null ? -1 : plaintext.port());
      json.writeStringField("host", plaintext == null ? null : plaintext.host());
      json.writeNumberField("version", format.brokerVersion());
      json.writeStringField("timestamp", Long.toString(timestampMs));
      if (possibleDataLoss) {
        json.writeNumberField(POSSIBLE_DATA_LOSS_KEY, 1);
      }
      if (minIsr > 1) {
        json.writeNumberField(MIN_ISR_KEY, minIsr);
      }
    });
  }

  /** Parses a broker registration znode in JSON format version 1 or later. */
  public static BrokerZnode decode(int brokerId, byte @Nullable [] data) {
    String path = path(brokerId);
    ZnodeJsonObject json = ZnodeJsonObject.parse(path, data);
    int version = json.intValue("version");
    if (version < 1) {
      throw new MalformedKafkaZnodeException(path, "version: " + version + "; expected: >= 1");
    }
    List<BrokerEndpoint> endpoints = new ArrayList<>();
    if (version == 1) {
      endpoints.add(
          new BrokerEndpoint(PLAINTEXT, PLAINTEXT, json.text("host"), json.intValue("port")));
    } else {
      ZnodeJsonObject protocols = json.objectOrEmpty("listener_security_protocol_map");
      for (String uri : json.texts("endpoints")) {
        endpoints.add(endpoint(path, uri, protocols));
      }
    }
    Map<String, FeatureRange> features = new LinkedHashMap<>();
    ZnodeJsonObject supported = json.objectOrEmpty("features");
    for (String feature : supported.keys()) {
      ZnodeJsonObject levels = supported.object(feature);
      features.put(
          feature,
          new FeatureRange(levels.intOr("min_version", 0), levels.intOr("max_version", 0)));
    }
    return new BrokerZnode(
        endpoints,
        json.textOrNull("rack"),
        json.intOr("jmx_port", -1),
        json.has("timestamp") ? json.longValue("timestamp") : -1,
        features,
        json.intOr(POSSIBLE_DATA_LOSS_KEY, 0) == 1,
        json.intOr(MIN_ISR_KEY, 1));
  }

  /** Returns {@code LISTENER://host:port}, with an IPv6 address in brackets. */
  private static String uri(BrokerEndpoint endpoint) {
    String host = endpoint.host();
    String formattedHost = host.indexOf(':') >= 0 ? "[" + host + "]" : host;
    return endpoint.listener() + "://" + formattedHost + ":" + endpoint.port();
  }

  private static BrokerEndpoint endpoint(String path, String uri, ZnodeJsonObject protocols) {
    int scheme = uri.indexOf("://");
    int colon = uri.lastIndexOf(':');
    if (scheme < 1 || colon <= scheme + 2) {
      throw malformed(path, uri);
    }
    String listener = uri.substring(0, scheme);
    String host = uri.substring(scheme + 3, colon);
    if (host.startsWith("[") && host.endsWith("]")) {
      host = host.substring(1, host.length() - 1);
    }
    // Before KIP-103, a listener's name was its security protocol.
    String protocol = protocols.textOrNull(listener);
    try {
      int port = Integer.parseInt(uri.substring(colon + 1));
      return new BrokerEndpoint(listener, protocol == null ? listener : protocol, host, port);
    } catch (NumberFormatException e) {
      throw malformed(path, uri);
    }
  }

  private static MalformedKafkaZnodeException malformed(String path, String uri) {
    return new MalformedKafkaZnodeException(
        path, "endpoint: " + uri + "; expected: NAME://host:port");
  }
}
