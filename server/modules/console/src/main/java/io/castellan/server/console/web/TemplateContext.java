package io.castellan.server.console.web;

import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.metrics.CastellanVersion;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.UrlBuilder;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The context that is passed to every HTML template of the console, such as the logged-in user,
 * whether the console is read-only, and the current URL.
 */
public final class TemplateContext {
  private final ConsoleConfig config;
  private final ClusterConnectionConfig cluster;
  private final WebRequest request;
  private final UserSession session;
  private final @Nullable String notice;

  TemplateContext(
      ClusterConnectionConfig cluster,
      WebRequest request,
      UserSession session,
      @Nullable String notice) {
    this.config = cluster.config();
    this.cluster = cluster;
    this.request = request;
    this.session = session;
    this.notice = notice;
  }

  /** Returns the name of the user who logged in, or null. */
  public @Nullable String user() {
    return session.user();
  }

  /**
   * Returns whether the visitor has logged in or the console requires no login. Only then is the
   * navigation shown.
   */
  public boolean isAuthenticated() {
    return isAmqpOnly() ? amqpUser() != null : session.user() != null || !config.requiresLogin();
  }

  /** Returns what is known about the servers in this process. */
  public LocalServerStatusProvider servers() {
    return cluster.servers();
  }

  /** Returns whether the console refuses changes, so that a page should not offer any. */
  public boolean isReadOnly() {
    return config.isReadOnly();
  }

  /** Returns whether the console shows a Kafka cluster. */
  public boolean hasKafka() {
    return config.kafka() != null;
  }

  /** Returns whether the console knows a schema registry. */
  public boolean hasRegistry() {
    return cluster.hasRegistry();
  }

  /** Returns whether the console knows a Kafka Connect worker. */
  public boolean hasConnect() {
    return config.connectUrl() != null;
  }

  /** Returns the name that the operator gave the cluster, or null. */
  public @Nullable String clusterName() {
    return config.clusterName();
  }

  /** Returns the names of all clusters; none if the console shows only one. */
  public Set<String> clusters() {
    return request.mount().clusters().keySet();
  }

  /** Returns the address at which the browser reaches the overview of one of those. */
  public String clusterLink(String name) {
    String prefix = request.prefix();
    Mount mount = request.mount();
    return prefix.substring(0, prefix.length() - mount.path().length())
        + mount.clusters().get(name)
        + "/";
  }

  /** Returns whether the console knows a ZooKeeper address. */
  public boolean hasZooKeeper() {
    return config.zooKeeper() != null;
  }

  /** Returns whether the console shows the sessions, watches and ephemerals of a controller. */
  public boolean isController() {
    return cluster.isController();
  }

  /** Returns whether the console has an AMQP section. */
  public boolean hasAmqp() {
    return cluster.hasAmqp();
  }

  /** Returns whether the console shows neither Kafka nor ZooKeeper. */
  public boolean isAmqpOnly() {
    return cluster.isAmqpOnly();
  }

  /** Returns the name of the user who logged in to the AMQP section, or null. */
  public @Nullable String amqpUser() {
    return session.amqpUser();
  }

  /** Returns whether a script will put the response into the page that it runs on. */
  public boolean isPartial() {
    return request.isFromHtmx();
  }

  /** Returns the CSRF token that each form must send. */
  public String csrfToken() {
    return session.csrfToken();
  }

  /**
   * Returns the message that reports the result of the user's last action, or null if there is
   * none.
   */
  public @Nullable String notice() {
    return notice;
  }

  /** Returns the version of Castellan. */
  public String version() {
    return CastellanVersion.TEXT;
  }

  /** Returns whether this page is at the given path or below it. */
  public boolean isUnder(String path) {
    return path().equals(path) || path().startsWith(path + "/");
  }

  /** Returns the path of this page, without the query. */
  public String path() {
    return "/" + request.rawPath().replaceAll("/+", "/").replaceAll("^/|/$", "");
  }

  /** Returns the URL of this page. */
  public String url() {
    return urlWith("", null);
  }

  /**
   * Returns the URL of this page with one query parameter replaced, or removed if it is null. A
   * change of any parameter other than {@code page} leads to the first page.
   */
  public String urlWith(String name, @Nullable Object value) {
    String url = path();
    for (Map.Entry<String, List<String>> parameter : request.http().parameters().entrySet()) {
      String key = parameter.getKey();
      if (!key.equals(name) && (name.isEmpty() || !key.equals("page"))) {
        for (String text : parameter.getValue()) {
          url = UrlBuilder.withParameter(url, key, text);
        }
      }
    }
    return UrlBuilder.withParameter(url, name, value);
  }

  /**
   * Returns the address at which the browser reaches a path of the console. Every URL attribute of
   * a template goes through this method; all other paths are without the proxy's prefix.
   */
  public String link(String path) {
    return request.prefix() + path;
  }

  /** Returns the address of a path of the JSON API. */
  public String apiLink(String path) {
    return link(request.apiPath() + path);
  }

  /** Returns the address of a file in the console's {@code static} directory. */
  public String asset(String name) {
    return link(StaticAssets.PREFIX + name);
  }
}
