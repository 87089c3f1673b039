package io.castellan.server.tool.bundle;

import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.http.AuthorizationHeader;
import io.castellan.server.http.BlockingHttpClient;
import io.castellan.server.kafka.metrics.PrometheusAddress;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;
import java.net.URI;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads Prometheus endpoints.
 *
 * @param client the profile's entries, with its trust store and the console's login
 */
record MetricsCollector(BundleArchive archive, Map<String, String> client) {
  private static final String CONSOLE_URL = "castellan.console.url";
  private static final String CONSOLE_LOGIN = "castellan.console.user.info";
  private static final int TIMEOUT_MS = 10_000;
  private static final int MAX_MIB = 24;

  /** Adds the metrics of the console that the profile names, if any. */
  void addConsole() throws IOException, InterruptedException {
    String url = client.get(CONSOLE_URL);
    if (url != null) {
      archive.add("cluster/metrics-console.txt", () -> scrape(url, true));
    }
  }

  void addNode(NodeSettings settings) throws IOException, InterruptedException {
    Map<String, String> urls = endpoints(settings);
    if (urls.isEmpty()) {
      archive.note(
          settings.node() + " serves no metrics. Set " + ConsoleConfig.LISTENER + " to get them");
    }
    for (Map.Entry<String, String> endpoint : urls.entrySet()) {
      String url = endpoint.getValue();
      // The login goes only to a server that the profile names, or whose certificate it trusts.
      boolean logsIn =
          endpoint.getKey().equals("console")
              && ((url.startsWith("https")
                      && client.keySet().stream()
                          .anyMatch(key -> key.startsWith("ssl.truststore.")))
                  || (client.get(CONSOLE_URL) + "/").startsWith(url + "/"));
      archive.add(
          settings.node() + "/metrics-" + endpoint.getKey() + ".txt", () -> scrape(url, logsIn));
    }
  }

  private static Map<String, String> endpoints(NodeSettings settings) {
    Map<String, String> urls = new TreeMap<>();
    String console =
        settings.get(ConsoleConfig.LISTENER, settings.get("castellan.console.default.listener"));
    if (!console.isEmpty()) {
      urls.put(
          "console",
          url(
              settings,
              !settings.get("castellan.console.ssl.keystore.location").isEmpty(),
              console));
    }
    if (!settings.get(PrometheusAddress.PORT_PROPERTY).isEmpty()) {
      urls.put(
          "kafka",
          url(
              settings,
              false,
              settings.get(PrometheusAddress.HOST_PROPERTY)
                  + ":"
                  + settings.get(PrometheusAddress.PORT_PROPERTY)));
    }
    if (settings.get("metricsProvider.className").endsWith("PrometheusMetricsProvider")) {
      urls.put(
          "zookeeper",
          url(
              settings,
              false,
              settings.get("metricsProvider.httpHost")
                  + ":"
                  + settings.get("metricsProvider.httpPort", "7000")));
    }
    AmqpConfig amqp = settings.amqp();
    if (amqp != null && amqp.plugins().contains("rabbitmq_prometheus")) {
      for (AmqpConfig.Listener listener : amqp.prometheusListeners()) {
        urls.putIfAbsent(
            "amqp",
            url(
                settings,
                listener.tls() != null,
                new HostPort(listener.address().getHostString(), listener.address().getPort())
                    .toString()));
      }
    }
    return urls;
  }

  /** A certificate is for the name that the node advertises. */
  private static String url(NodeSettings settings, boolean secure, String bound) {
    Matcher advertised =
        Pattern.compile("://([^,]+):\\d+").matcher(settings.get("advertised.listeners"));
    return (secure ? "https://" : "http://")
        + connectable(bound, secure && advertised.find() ? advertised.group(1) : "127.0.0.1");
  }

  /** Replaces the wildcard in a bound {@code HOST:PORT}. */
  static String connectable(String bound, String host) {
    return bound.replaceFirst(
        "^(0\\.0\\.0\\.0|\\[[0:]+])?(?=:\\d+$)", Matcher.quoteReplacement(host));
  }

  private String scrape(String base, boolean logsIn) throws IOException {
    HttpUrl url = HttpUrl.of(URI.create(base.replaceFirst("/*$", "/metrics")));
    if (url == null) {
      throw new IOException("the address is not an HTTP URL");
    }
    String login = logsIn ? client.get(CONSOLE_LOGIN) : null;
    try (var http =
        new BlockingHttpClient(
            url.secure() ? TlsContext.open(KafkaClientSecurityConfig.readTls(client)) : null,
            TIMEOUT_MS,
            MAX_MIB << 20)) {
      var response =
          http.send(
              "GET",
              url,
              url.target(),
              login == null ? Map.of() : Map.of("Authorization", AuthorizationHeader.basic(login)),
              null);
      if (!response.isSuccess()) {
        throw new IOException(
            "status "
                + response.status()
                + (response.status() == 401
                    ? ". Set " + CONSOLE_URL + " and " + CONSOLE_LOGIN + " in the profile"
                    : ""));
      } else if (response.body() == null) {
        throw new IOException("the metrics are larger than " + MAX_MIB + " MiB");
      }
      return response.body();
    } catch (IOException e) {
      throw new IOException(url + ": " + e.getMessage(), e);
    }
  }
}
