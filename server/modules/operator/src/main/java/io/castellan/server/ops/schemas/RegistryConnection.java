package io.castellan.server.ops.schemas;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.auth.JaasSection;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.config.SchemaRegistryConfig;
import io.castellan.server.failure.OperationException;
import io.castellan.server.http.AuthorizationHeader;
import io.castellan.server.http.HttpApi;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** A command's way to a schema registry, from the keys of Confluent's clients. */
public final class RegistryConnection {
  public static final String URL_KEY = "schema.registry.url";

  private static final String PREFIX = "schema.registry.";
  private static final int TIMEOUT_MS = 30_000;
  private static final int PROBE_TIMEOUT_MS = 3_000;
  private static final Pattern LISTENER = Pattern.compile("(https?://)?(.*):(\\d+)");

  private static final RetryBackoff BACKOFF = new RetryBackoff(200, 5_000);
  private static final int THROTTLED_ATTEMPTS = 10;

  private final List<RemoteRegistry> nodes;

  /** The index of the node that responded last. */
  private volatile int current;

  private final String authorization;
  private final RegistryClient client;
  private volatile boolean probed;

  /** Creates a connection without sending anything. */
  public RegistryConnection(List<HttpUrl> urls, Map<String, String> properties) {
    Map<String, String> own = new HashMap<>();
    properties.forEach((key, value) -> {
      if (key.startsWith(PREFIX)) {
        own.put(key.substring(PREFIX.length()), value);
      }
    });
    TlsContext tls =
        urls.stream().anyMatch(HttpUrl::secure)
                && own.keySet().stream().anyMatch(key -> key.startsWith("ssl."))
            ? TlsContext.open(KafkaClientSecurityConfig.readTls(own))
            : null;
    properties.forEach(own::putIfAbsent);
    String userInfo = own.getOrDefault("basic.auth.user.info", "");
    if (own.getOrDefault("basic.auth.credentials.source", "").strip().equals("SASL_INHERIT")) {
      userInfo = kafkaLogin(own.get("sasl.jaas.config"));
      if (userInfo == null) {
        throw new ConfigException(
            "basic.auth.credentials.source is SASL_INHERIT, but sasl.jaas.config has no username and password. Add them, or use USER_INFO");
      }
    }
    String token = own.getOrDefault("bearer.auth.token", "");
    authorization =
        !userInfo.isEmpty()
            ? AuthorizationHeader.basic(userInfo)
            : token.isEmpty() ? "" : "Bearer " + token;
    Map<String, String> headers =
        authorization.startsWith("Bearer ") ? bearerHeaders(own) : Map.of();
    nodes = urls.stream().map(url -> new RemoteRegistry(url, tls, TIMEOUT_MS, headers)).toList();
    client = new RegistryClient(this::send);
  }

  /** Confluent Cloud takes a token only with the registry's id and the identity pool. */
  private static Map<String, String> bearerHeaders(Map<String, String> properties) {
    Map<String, String> headers = new HashMap<>();
    Map.of(
            "bearer.auth.logical.cluster", "target-sr-cluster",
            "bearer.auth.identity.pool.id", "Confluent-Identity-Pool-Id")
        .forEach((key, header) -> {
          String value = properties.getOrDefault(key, "").strip();
          if (!value.matches("[ -~]*")) {
            throw new ConfigException(key + " has a character that an HTTP header cannot have");
          } else if (!value.isEmpty()) {
            headers.put(header, value);
          }
        });
    return headers;
  }

  /** Returns the {@code USER:PASSWORD} of a {@code sasl.jaas.config}, or null if it has none. */
  public static @Nullable String kafkaLogin(@Nullable String jaas) {
    try {
      JaasSection login = jaas == null ? null : JaasSection.parse("KafkaClient", jaas);
      return login == null || login.option("username") == null || login.option("password") == null
          ? null
          : login.option("username") + ":" + login.option("password");
    } catch (IllegalArgumentException malformed) {
      return null;
    }
  }

  /** Parses an option's URLs, of which there are none for null. */
  public static List<HttpUrl> parseOption(String option, @Nullable String urls) {
    List<HttpUrl> given = urls == null ? List.of() : parseUrls(option, urls);
    if (given.stream().anyMatch(url -> url.userInfo() != null)) {
      throw new ConfigException(
          option
              + " must not have a password, which other users could see. Set basic.auth.user.info in the profile");
    }
    return given;
  }

  /**
   * Returns the registry of the command line or else of the properties, or null.
   *
   * @param isAmbient whether the command line does not name the profile, whose login then goes only
   *     to its own registry
   */
  public static @Nullable RegistryConnection of(
      List<HttpUrl> given, Map<String, String> properties, boolean isAmbient) {
    String setting = properties.getOrDefault(URL_KEY, "");
    List<HttpUrl> saved = setting.isBlank() ? List.of() : parseUrls(URL_KEY, setting);
    if (!given.isEmpty()) {
      return new RegistryConnection(
          given, !isAmbient || saved.containsAll(given) ? properties : Map.of());
    }
    return saved.isEmpty() ? null : new RegistryConnection(saved, properties);
  }

  /**
   * Parses URLs with commas between them. An error does not quote them, as they may have a
   * password.
   */
  public static List<HttpUrl> parseUrls(String setting, String list) {
    List<HttpUrl> urls = new ArrayList<>();
    for (String text : list.split(",", -1)) {
      HttpUrl url;
      try {
        url = HttpUrl.of(new URI(text.strip()));
      } catch (URISyntaxException e) {
        url = null;
      }
      if (url == null) {
        throw new ConfigException(
            setting + " must be one or more URLs, such as https://registry.example.com:8081");
      }
      urls.add(url);
    }
    return urls;
  }

  /**
   * Returns the registry that a broker on this machine says it runs, or null. A loopback address
   * may be a tunnel, with another cluster's registry on the port that the broker names, so the
   * cluster ids must agree.
   */
  public static @Nullable RegistryConnection findLocal(
      ClusterClient cluster, Map<String, String> properties) {
    Metadata.Response metadata = cluster.metadata(List.of());
    for (var broker : metadata.brokers()) {
      var call =
          ConfigCalls.describe(
              ConfigTarget.broker(broker.nodeId()), List.of(SchemaRegistryConfig.LISTENER));
      String listeners;
      try {
        listeners =
            cluster.send(broker.nodeId(), call).value(SchemaRegistryConfig.LISTENER).orElse("");
      } catch (ClusterException down) {
        continue;
      }
      for (String listener : listeners.split(",", -1)) {
        Matcher parts = LISTENER.matcher(listener.strip());
        if (!parts.matches()) {
          continue;
        }
        String host =
            parts.group(2).matches("|0\\.0\\.0\\.0|\\[::]") ? "localhost" : parts.group(2);
        if (isLoopback(host)) {
          String url =
              Objects.requireNonNullElse(parts.group(1), "http://") + host + ":" + parts.group(3);
          var registry =
              new RegistryConnection(parseUrls(SchemaRegistryConfig.LISTENER, url), properties);
          return registry.client.clusterId().equals(metadata.clusterId()) ? registry : null;
        }
      }
    }
    return null;
  }

  /** Returns whether a host is this machine, without asking DNS. */
  public static boolean isLoopback(String host) {
    return host.equalsIgnoreCase("localhost") || HttpApi.clientAddress(host).isLoopbackAddress();
  }

  /** Returns a client for another thread. */
  RegistryClient newClient() {
    return new RegistryClient(this::send);
  }

  /** Returns the same client each time, which is not thread-safe. */
  public RegistryClient client() {
    return client;
  }

  /** Skips silent nodes, so that a frozen one does not cost each command a timeout. */
  private int firstResponsiveNode() {
    int index = 0;
    while (index < nodes.size() - 1) {
      RemoteRegistry node = nodes.get(index);
      try {
        new RemoteRegistry(node.url(), node.tls(), PROBE_TIMEOUT_MS, node.loginHeaders())
            .call(new HttpApi.Request("GET", "/", authorization, null, ""));
        break;
      } catch (IOException e) {
        index++;
      }
    }
    return index;
  }

  /** Waits and repeats a request that exceeds a rate limit, such as Confluent Cloud's. */
  private HttpApi.Response send(String method, String path, String body) {
    for (int attempts = 1; !Thread.currentThread().isInterrupted(); attempts++) {
      HttpApi.Response response = sendToAnyNode(method, path, body);
      if (response.status() != 429 || attempts == THROTTLED_ATTEMPTS) {
        return response;
      }
      try {
        TimeUnit.MILLISECONDS.sleep(BACKOFF.delayMs(attempts));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    throw OperationException.unavailable("Castellan is shutting down.");
  }

  private HttpApi.Response sendToAnyNode(String method, String path, String body) {
    if (!probed) {
      current = firstResponsiveNode();
      probed = true;
    }
    int node = current;
    for (int left = nodes.size() - 1; ; left--) {
      try {
        HttpApi.Response response =
            nodes.get(node).call(new HttpApi.Request(method, path, authorization, null, body));
        if (response.status() == 401) {
          throw OperationException.unauthenticated(
              "The schema registry at "
                  + this
                  + (authorization.isEmpty() ? " needs a login" : " rejected the login")
                  + ". Set basic.auth.user.info or bearer.auth.token beside "
                  + URL_KEY
                  + " in the profile."
                  + (authorization.startsWith("Bearer ")
                      ? " Confluent Cloud also needs bearer.auth.logical.cluster and bearer.auth.identity.pool.id."
                      : ""));
        } else if (response.status() < 500 || left == 0) {
          return response;
        }
      } catch (IOException e) {
        if (left == 0) {
          throw OperationException.unavailable(
              "The schema registry did not respond ("
                  + e.getMessage()
                  + "). "
                  + (e.getCause() instanceof SSLException
                      ? "Check the schema.registry.ssl keys of the profile."
                      : "Check its address, and whether it uses http or https."));
        }
      }
      node = (node + 1) % nodes.size();
      current = node;
    }
  }

  /** Names the registry, without secrets. */
  @Override
  public String toString() {
    return nodes.get(current).url().toString();
  }
}
