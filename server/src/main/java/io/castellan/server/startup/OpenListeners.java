package io.castellan.server.startup;

import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.config.MqttConfig;
import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.amqp.config.StompConfig;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.Endpoint;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.ListenerSecurity;
import io.castellan.server.config.ListenerSettings;
import io.castellan.server.config.ServerLine;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.config.ZooAdmin;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooEnsemble;
import io.castellan.server.config.ZooQuorumSasl;
import io.castellan.server.config.ZooTls;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Finds the listeners that other machines can use without authenticating. */
final class OpenListeners {
  private static final String CLIENT_PORT = "The ZooKeeper client port";
  private static final String KAFKA_LISTENER = "The Kafka listener ";

  record Open(String listener, HostPort address, String remedy) {
    String warning() {
      return listener
          + " is open to the network without authentication. "
          + remedy
          + " address="
          + address;
    }
  }

  private final List<Open> found = new ArrayList<>();

  private OpenListeners() {}

  /**
   * Returns the warnings about the listeners, including controller listeners, that other machines
   * can use without authenticating.
   */
  static List<String> warnings(ServerConfig config) {
    OpenListeners open = new OpenListeners();
    if (config.kraft() != null) {
      open.addListeners(
          "The controller listener ", config.kraft().node().listeners().asListenerSettings());
    }
    ZooCfg zooKeeper = config.zooKeeper();
    BrokerConfig broker = config.broker();
    if (zooKeeper != null) {
      open.addClientPorts(zooKeeper);
      open.addAdminServer(zooKeeper.admin());
      open.addQuorumPorts(zooKeeper);
    }
    if (broker != null) {
      open.addListeners(KAFKA_LISTENER, broker.listeners());
    }
    if (config.amqp() != null) {
      open.addAmqp(config.amqp());
    }
    return open.describe();
  }

  /** Everyone knows guest's password. The user exists if the first start had these defaults. */
  private void addAmqp(AmqpConfig config) {
    if (config.defaultUser().equals("guest")
        && config.defaultPassword().equals("guest")
        && !config.loopbackUsers().contains("guest")
        && config.definitions().isEmpty()) {
      String remedy =
          "Anyone can log in as guest, unless that user was changed. Set default_user and default_pass before the first start";
      int before = found.size();
      addAmqpPorts("The AMQP listener", config.listeners(), remedy);
      if (found.size() == before && config.plugins().contains(Plugins.MANAGEMENT)) {
        addAmqpPorts("AMQP's management port", config.managementListeners(), remedy);
      }
      if (found.size() == before) {
        addAmqpPorts(
            "The listener for MQTT or STOMP",
            config.pluginKeys().listeners(config.plugins()),
            remedy);
      }
    }
    String anonymous = config.anonymousUser();
    if (anonymous != null
        && !(anonymous.equals("guest") && config.anonymousPassword().equals("guest"))
        && !config.loopbackUsers().contains(anonymous)
        && config.authMechanisms().contains("ANONYMOUS")) {
      addAmqpPorts(
          "The AMQP listener",
          config.listeners(),
          "Anyone can act as " + anonymous + ". Set anonymous_login_user = none");
    }
    if (config.plugins().contains(Plugins.MQTT) && config.pluginKeys().mqtt().allowAnonymous()) {
      MqttConfig mqtt = config.pluginKeys().mqtt();
      addDefaultUser(
          config,
          "MQTT",
          mqtt.anonymousUser(),
          mqtt.anonymousPassword(),
          "Set mqtt.allow_anonymous = false");
    }
    if (config.plugins().contains(Plugins.STOMP)) {
      StompConfig stomp = config.pluginKeys().stomp();
      addDefaultUser(
          config,
          "STOMP",
          stomp.defaultUser(),
          stomp.defaultPassword(),
          "Remove stomp.default_user and stomp.default_pass");
    }
  }

  private void addDefaultUser(
      AmqpConfig config, String protocol, @Nullable String user, String password, String remedy) {
    if (user != null
        && !user.isEmpty()
        && !(user.equals("guest") && password.equals("guest"))
        && !config.loopbackUsers().contains(user)) {
      String suffix = protocol.toLowerCase(Locale.ROOT);
      addAmqpPorts(
          "The " + protocol + " listener",
          config
              .pluginKeys()
              .listeners(config.plugins().stream().filter(name -> name.endsWith(suffix)).toList()),
          "Anyone can act as " + user + ". " + remedy);
    }
  }

  private void addAmqpPorts(String kind, List<AmqpConfig.Listener> listeners, String remedy) {
    for (AmqpConfig.Listener listener : listeners) {
      if (!needsCertificate(listener.tls())) {
        InetSocketAddress address = listener.address();
        add(kind, address.getAddress().getHostAddress(), address.getPort(), remedy);
      }
    }
  }

  /** The ports for clients share one line, because one decision opens or closes them all. */
  private List<String> describe() {
    List<Open> forClients =
        found.stream()
            .filter(open ->
                open.listener().equals(CLIENT_PORT) || open.listener().startsWith(KAFKA_LISTENER))
            .toList();
    List<String> warnings = new ArrayList<>();
    if (forClients.size() > 1) {
      found.removeAll(forClients);
      StringJoiner names = new StringJoiner(" and t", "T", "");
      forClients.forEach(
          open -> names.add(open.listener().substring(1) + " (" + open.address() + ")"));
      warnings.add(
          names
              + " are open to the network without authentication. Require SASL or client"
              + " certificates (docs/guide/security.md), or bind them to 127.0.0.1 in "
              + (forClients.get(0).listener().equals(CLIENT_PORT) ? "clientPortAddress and " : "")
              + "listeners");
    }
    found.forEach(open -> warnings.add(open.warning()));
    return warnings;
  }

  static boolean hasOpenClientPort(ZooCfg config) {
    OpenListeners open = new OpenListeners();
    open.addClientPorts(config);
    return !open.found.isEmpty();
  }

  static boolean hasOpenListener(BrokerConfig broker) {
    OpenListeners open = new OpenListeners();
    open.addListeners(KAFKA_LISTENER, broker.listeners());
    return !open.found.isEmpty();
  }

  static boolean requiresLogin(ZooCfg config) {
    return config.auth().required().enabled() && !acceptsAnyPassword(config);
  }

  private void addClientPorts(ZooCfg config) {
    if (requiresLogin(config)) {
      return;
    }
    String remedy = "Require SASL with sessionRequireClientSASLAuth, or ";
    if (config.listener().port() >= 0) {
      add(
          CLIENT_PORT,
          config.listener().host(),
          config.listener().port(),
          remedy + "set clientPortAddress=127.0.0.1");
    }
    ZooTls tls = config.tls();
    if (tls.port() >= 0 && !needsCertificate(tls.clients())) {
      add(
          "The ZooKeeper TLS client port",
          tls.host(),
          tls.port(),
          remedy + "set ssl.clientAuth=need");
    }
  }

  /**
   * Returns whether the required auth schemes include digest or ip, with which any client can
   * authenticate.
   */
  private static boolean acceptsAnyPassword(ZooCfg config) {
    List<String> schemes = config.auth().required().schemes();
    return schemes.contains("digest") || schemes.contains("ip");
  }

  private void addAdminServer(ZooAdmin admin) {
    ZooAdmin.Https https = admin.https();
    if (admin.enabled() && !(https != null && https.only() && needsCertificate(https.tls()))) {
      add(
          "The ZooKeeper AdminServer",
          admin.host(),
          admin.port(),
          "Set admin.forceHttps and admin.needClientAuth, or admin.serverAddress=127.0.0.1");
    }
  }

  private void addQuorumPorts(ZooCfg config) {
    ZooEnsemble ensemble = config.ensemble();
    ZooQuorumSasl sasl = config.auth().betweenServers();
    ZooTls.Quorum tls = config.tls().quorum();
    if (ensemble == null
        || (sasl != null && sasl.requires())
        || (tls.speaksTls() && !tls.acceptsPlain() && needsCertificate(tls.tls()))) {
      return;
    }
    for (ServerLine.Address address : ensemble.own().addresses()) {
      add(
          "The ZooKeeper quorum port, with election port " + address.electionPort() + ",",
          ensemble.listenOnAllInterfaces() ? "" : address.host(),
          address.quorumPort(),
          "Set sslQuorum or quorum.auth.serverRequireSasl, or restrict the network");
    }
  }

  private void addListeners(String kind, ListenerSettings settings) {
    for (Endpoint listener : settings.listeners()) {
      ListenerSecurity security = settings.security(listener.name());
      if (!authenticates(security)) {
        add(
            kind + listener.name(),
            listener.host(),
            listener.port(),
            "Use SASL or ssl.client.auth=required, or bind it to 127.0.0.1");
      }
    }
  }

  static boolean authenticates(ListenerSecurity security) {
    return security.sasl() != null || needsCertificate(security.tls());
  }

  static boolean needsCertificate(@Nullable TlsSettings tls) {
    return tls != null && tls.clientCertificates() == TlsSettings.ClientCertificates.NEEDED;
  }

  private void add(String listener, String host, int port, String remedy) {
    if (!isLoopback(host)) {
      found.add(new Open(listener, new HostPort(host.isEmpty() ? "0.0.0.0" : host, port), remedy));
    }
  }

  /**
   * Returns whether a host is a loopback address. It checks only the string, because a DNS lookup
   * could delay startup.
   */
  static boolean isLoopback(String host) {
    return host.equalsIgnoreCase("localhost")
        || host.startsWith("127.")
        || host.equals("::1")
        || host.equals("0:0:0:0:0:0:0:1");
  }
}
