package io.castellan.server.ops.health;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.config.Settings;
import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.http.AuthorizationHeader;
import io.castellan.server.http.BlockingHttpClient;
import io.castellan.server.http.HttpApi;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.ops.client.ManagementClient;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The servers that a check without history asks. Each of the three may be absent.
 *
 * @param kafka each check uses a copy, since a frozen broker holds up its connections
 * @param client the profile's entries, with the logins for ZooKeeper and AMQP
 * @param skipped what the user has excluded
 */
public record HealthTarget(
    NettyTransport transport,
    @Nullable ClusterClient kafka,
    Map<String, String> client,
    Set<Part> skipped) {
  public static final String ZOOKEEPER = "zookeeper.connect";
  public static final String AMQP = "amqp.url";

  /** A frozen broker costs one request timeout, which must exceed that of the probes. */
  public static final BrokerClientConfig CLIENT =
      new BrokerClientConfig("castellan", 3_000, 6_000, 128 << 20);

  private static final int AMQP_TIMEOUT_MS = 10_000;
  private static final int MAX_AMQP_BYTES = 16 << 20;

  /** What can be excluded. */
  public enum Part {
    ZOOKEEPER,
    AMQP
  }

  /** Returns the ensemble that the user has named, or null. */
  @Nullable ZooKeeperConnect zooKeeper() {
    if (!client.containsKey(ZOOKEEPER) || skipped.contains(Part.ZOOKEEPER)) {
      return null;
    }
    Map<String, String> keys = new HashMap<>(client);
    keys.keySet().removeIf(key -> !key.startsWith("zookeeper."));
    return ZooKeeperConnect.of(Settings.of(ConfigTable.broker(), keys));
  }

  /** Returns the management APIs of one cluster's nodes. */
  List<HttpUrl> amqpUrls() {
    String list = client.get(AMQP);
    return list == null || skipped.contains(Part.AMQP)
        ? List.of()
        : Stream.of(list.split(",", -1)).map(HealthTarget::amqpUrl).toList();
  }

  private static HttpUrl amqpUrl(String text) {
    try {
      HttpUrl url = HttpUrl.of(new URI(text.strip()));
      if (url != null && url.userInfo() == null) {
        return url;
      }
    } catch (URISyntaxException e) {
      // Its message has the value, which may hold a password.
    }
    throw new ConfigException(
        "--amqp and "
            + AMQP
            + " take http[s]://HOST:PORT. Put amqp.user and amqp.password into the profile");
  }

  ManagementClient amqp(HttpUrl url) {
    TlsContext tls =
        url.secure() ? TlsContext.open(KafkaClientSecurityConfig.readTls(client)) : null;
    HttpApi api =
        request -> {
          try (var http = new BlockingHttpClient(tls, AMQP_TIMEOUT_MS, MAX_AMQP_BYTES)) {
            var response =
                http.send(
                    request.method(),
                    url,
                    url.target().replaceFirst("(/api)?/?$", "") + request.target(),
                    Map.of("Authorization", request.authorization()),
                    null);
            if (response.body() == null) {
              throw new IOException("the response is too large");
            }
            return new HttpApi.Response(response.status(), response.body());
          }
        };
    return new ManagementClient(
        api,
        AuthorizationHeader.basic(
            client.getOrDefault("amqp.user", "guest")
                + ":"
                + client.getOrDefault("amqp.password", "guest")),
        null);
  }

  /** Leaves out the logins. */
  @Override
  public String toString() {
    return "HealthTarget";
  }
}
