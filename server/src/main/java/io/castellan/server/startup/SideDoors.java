package io.castellan.server.startup;

import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.config.AuthorizerSettings;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.ListenerSecurity;
import io.castellan.server.config.SchemaRegistryConfig;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooMonitoring;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.kafka.metrics.PrometheusAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds the ways around a secured broker's logins and ACLs, besides the ports that {@link
 * OpenListeners} reports on any node. As there, a loopback address counts as closed.
 */
public final class SideDoors {

  private static final String LOOPBACK = "127.0.0.1";

  private final ServerConfig config;
  private final List<String> found = new ArrayList<>();

  private SideDoors(ServerConfig config) {
    this.config = config;
  }

  /** Returns whether the node has an authorizer, or a Kafka listener that requires a login. */
  public static boolean isSecured(ServerConfig config) {
    return authorizer(config) != null
        || listeners(config).values().stream().anyMatch(OpenListeners::authenticates);
  }

  /**
   * Returns the warnings about open listeners, and on a secured node also those about side doors.
   */
  public static List<String> warnings(ServerConfig config, Map<String, String> systemProperties) {
    SideDoors doors = new SideDoors(config);
    doors.found.addAll(OpenListeners.warnings(config));
    if (isSecured(config)) {
      doors.checkZnodes();
      doors.checkRemoteControllers();
      doors.checkPrincipals();
      doors.checkConsole();
      doors.checkRegistry();
      doors.checkMetrics(systemProperties);
      doors.checkJmx(systemProperties);
    }
    return doors.found;
  }

  /**
   * Binds the sample's ZooKeeper server to the loopback address, if anyone could otherwise change
   * its secured broker's znodes. Any other zoo.cfg stays as it is, because brokers elsewhere may
   * need it. So does the sample, if an open Kafka listener allows the same changes.
   */
  static ServerConfig closeSampleZooKeeper(ServerConfig config) {
    ZooCfg zooKeeper = config.zooKeeper();
    BrokerConfig broker = config.broker();
    if (zooKeeper == null
        || broker == null
        || !zooKeeper.closesBesideSecuredBroker()
        || !zooKeeper.servers().isEmpty()
        || !zooKeeper.listener().host().isEmpty()
        || OpenListeners.requiresLogin(zooKeeper)
        || broker.zooKeeper().setsAcls()
        || !isSecured(config)
        || (authorizer(config) == null && OpenListeners.hasOpenListener(broker))) {
      return config;
    }
    int port = zooKeeper.listener().port();
    return List.of(new HostPort("localhost", port), new HostPort(LOOPBACK, port))
            .containsAll(broker.zooKeeper().servers())
        ? new ServerConfig(
            zooKeeper.withClientHost(LOOPBACK), broker, null, config.amqp(), config.warnings())
        : config;
  }

  private void checkZnodes() {
    BrokerConfig broker = config.broker();
    if (broker == null || config.kraft() != null) {
      return;
    }
    ZooCfg local = config.zooKeeper();
    String remedy =
        "Log the brokers in to ZooKeeper and set zookeeper.set.acl=true (docs/guide/secure-zookeeper-mode.md)";
    if (local != null
        && isOnlyZooKeeper(local, broker)
        && !OpenListeners.hasOpenClientPort(local)) {
      if (local.servers().isEmpty()
          && local.listener().host().equals(LOOPBACK)
          && !local.settings().isSet("clientPortAddress")) {
        found.add(
            "ZooKeeper listens only on 127.0.0.1, because its clients can change Kafka's ACLs, users and topics without a login. The users of this machine still can. "
                + remedy
                + ". If other machines need it meanwhile, set clientPortAddress=0.0.0.0");
      }
    } else if (!broker.zooKeeper().setsAcls()) {
      found.add(
          "Kafka's znodes have no ACLs, so any client that ZooKeeper admits can change Kafka's ACLs, users and topics. "
              + remedy);
    } else if (local != null && local.auth().skipAcl()) {
      found.add(
          "ZooKeeper ignores the ACLs of Kafka's znodes, so its clients can change Kafka's ACLs, users and topics. Remove skipACL");
    }
  }

  /**
   * Returns whether the broker uses only this server, or its ensemble, whose members are taken to
   * be alike.
   */
  private static boolean isOnlyZooKeeper(ZooCfg local, BrokerConfig broker) {
    Set<String> hosts = new HashSet<>(Set.of(local.listener().host()));
    local.servers().forEach(line -> line.addresses().forEach(address -> hosts.add(address.host())));
    return !broker.settings().originals().containsKey("authorizer.zookeeper.url")
        && broker.zooKeeper().servers().stream()
            .allMatch(
                server -> OpenListeners.isLoopback(server.host()) || hosts.contains(server.host()))
        && broker.zooKeeper().servers().stream()
            .anyMatch(server ->
                server.port() == local.listener().port() || server.port() == local.tls().port());
  }

  /** An open controller does not know that its brokers are secured. */
  private void checkRemoteControllers() {
    KraftConfig kraft = config.kraft();
    if (kraft != null && !kraft.node().isController()) {
      String name = kraft.node().listeners().names().get(0);
      ListenerSecurity security = kraft.node().listeners().asListenerSettings().security(name);
      if (security.sasl() == null
          && security.tls() == null
          && !kraft.controllers().stream()
              .allMatch(address -> OpenListeners.isLoopback(address.host()))) {
        found.add(
            "The controllers' listener "
                + name
                + " has no authentication, so anyone who reaches it can act as a broker. Use SASL or ssl.client.auth=required on every node (docs/reference/kraft.md#security)");
      }
    }
  }

  private void checkPrincipals() {
    AuthorizerSettings authorizer = authorizer(config);
    if (authorizer != null && authorizer.superUsers().contains("User:ANONYMOUS")) {
      found.add(
          "User:ANONYMOUS is a super user, so no ACL applies to a client without a login. Give the nodes a login on every listener, and remove it from super.users");
    }
    listeners(config)
        .forEach((name, security) -> {
          ListenerSecurity.Sasl sasl = security.sasl();
          if (sasl != null
              && sasl.mechanisms().contains("OAUTHBEARER")
              && sasl.jwtValidation() == null
              && !sasl.strimzi().bearer()) {
            found.add(
                "The listener "
                    + name
                    + " accepts unsigned OAUTHBEARER tokens, so its clients can claim any name. Set sasl.oauthbearer.jwks.endpoint.url, or remove the mechanism");
          }
        });
  }

  private void checkConsole() {
    ConsoleConfig console = config.console(null);
    if (console == null) {
      return;
    }
    if (console.isOpenToNetworkWithoutLogin()) {
      open(
          "The console",
          console.address(),
          "Remove castellan.console.allow.anonymous, or bind it to 127.0.0.1");
    } else if (!console.isUiEnabled()) {
      open(
          "The listener for /metrics and /health",
          console.address(),
          "Bind castellan.console.listener to 127.0.0.1, or restrict the network");
    } else {
      if (console.hasPublicMetrics()) {
        open(
            "The console's /metrics, which names topics and groups,",
            console.address(),
            "Remove castellan.console.public.metrics");
      }
      if (console.hasPublicHealthReasons()) {
        open(
            "The reason for a failed health check, which may name a topic,",
            console.address(),
            "Set castellan.console.public.health.reasons=false");
      }
    }
  }

  private void checkRegistry() {
    SchemaRegistryConfig registry = config.schemaRegistry();
    if (registry != null && registry.allowsAnonymous()) {
      for (SchemaRegistryConfig.Listener listener : registry.listeners()) {
        if (!OpenListeners.needsCertificate(listener.tls())) {
          open(
              "The schema registry",
              listener.address(),
              "Give Kafka a SASL listener and remove castellan.schema.registry.allow.anonymous, or bind it to 127.0.0.1");
        }
      }
    }
  }

  private void checkMetrics(Map<String, String> systemProperties) {
    String remedy = "Scrape the console's /metrics, which takes a login, or set ";
    InetSocketAddress kafka = PrometheusAddress.parse(systemProperties::get);
    if (kafka != null) {
      open("Kafka's metrics port", kafka, remedy + "-Dcastellan.metrics.host=127.0.0.1");
    }
    ZooMonitoring zooKeeper = config.zooKeeper() == null ? null : config.zooKeeper().monitoring();
    if (zooKeeper != null && zooKeeper.prometheus()) {
      open(
          "ZooKeeper's metrics port",
          zooKeeper.prometheusHost(),
          zooKeeper.prometheusPort(),
          remedy + "metricsProvider.httpHost=127.0.0.1");
    }
    AmqpConfig amqp = config.amqp();
    if (amqp != null && amqp.plugins().contains(Plugins.PROMETHEUS)) {
      for (AmqpConfig.Listener listener : amqp.prometheusListeners()) {
        if (!OpenListeners.needsCertificate(listener.tls())) {
          open(
              "AMQP's metrics port",
              listener.address(),
              remedy
                  + (listener.tls() == null ? "prometheus.tcp.ip" : "prometheus.ssl.ip")
                  + " = 127.0.0.1");
        }
      }
    }
  }

  private void checkJmx(Map<String, String> systemProperties) {
    String prefix = "com.sun.management.jmxremote.";
    Function<String, String> jmx = name -> systemProperties.getOrDefault(prefix + name, "").strip();
    boolean needsCertificate =
        !jmx.apply("ssl").equalsIgnoreCase("false")
            && Boolean.parseBoolean(jmx.apply("ssl.need.client.auth"));
    if (jmx.apply("port").matches("\\d{1,5}")
        && jmx.apply("authenticate").equalsIgnoreCase("false")
        && !needsCertificate) {
      open(
          "JMX, which gives control of the process,",
          jmx.apply("host"),
          Integer.parseInt(jmx.apply("port")),
          "Set -D" + prefix + "authenticate=true, or -D" + prefix + "host=127.0.0.1");
    }
  }

  private void open(String what, InetSocketAddress address, String remedy) {
    open(what, address.getHostString(), address.getPort(), remedy);
  }

  private void open(String what, String host, int port, String remedy) {
    if (!OpenListeners.isLoopback(host)) {
      found.add(
          new OpenListeners.Open(
                  what, new HostPort(host.isEmpty() ? "0.0.0.0" : host, port), remedy)
              .warning());
    }
  }

  private static @Nullable AuthorizerSettings authorizer(ServerConfig config) {
    if (config.broker() != null) {
      return config.broker().authorizer();
    }
    return config.kraft() == null ? null : config.kraft().authorizer();
  }

  private static Map<String, ListenerSecurity> listeners(ServerConfig config) {
    Map<String, ListenerSecurity> listeners = new TreeMap<>();
    if (config.kraft() != null) {
      listeners.putAll(config.kraft().node().listeners().security());
    }
    if (config.broker() != null) {
      listeners.putAll(config.broker().listeners().security());
    }
    return listeners;
  }
}
