package io.castellan.server.amqp.shovel;

import static java.util.Objects.requireNonNullElse;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.Method;
import io.castellan.amqp.protocol.QueueMethod;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.client.AmqpEndpoint;
import io.castellan.server.amqp.client.AmqpLink;
import io.castellan.server.amqp.client.RefusedException;
import io.castellan.server.amqp.config.AmqpUri;
import io.castellan.server.amqp.config.ShovelConfig;
import io.castellan.server.amqp.connection.AmqpConnection;
import io.castellan.server.amqp.connection.DirectLogin;
import io.castellan.server.amqp.definition.Definition.User;
import io.castellan.server.amqp.definition.Passwords;
import io.castellan.server.amqp.frontend.ClientKind;
import io.castellan.server.amqp.frontend.Connections;
import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.config.TlsStore;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.ServerSocketListener;
import io.castellan.server.tls.TlsContext;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Opens the links of a node's shovels. A shovel that has an owner gets nothing from running inside
 * the node: not the server's rights, its certificates, or its loopback address. Thread-safe.
 *
 * @param memory bounds the messages that all shovels hold
 * @param tlsDefaults the options of {@code amqp_client}
 */
record ShovelConnector(
    AmqpBroker broker,
    Connections connections,
    NettyTransport transport,
    MemoryPool memory,
    Map<String, String> tlsDefaults) {
  private static final int TIMEOUT_MS = 60_000;
  private static final int HEARTBEAT_SECONDS = 10;

  /** Every attempt of every shovel reads its files, outside the memory that they share. */
  private static final int MAX_PEM_BYTES = 1 << 20;

  /** A link, and the URI that it was made with. */
  record Connected(AmqpLink link, AmqpUri uri) {}

  /** Tries a side's URIs in random order, and makes its declarations. */
  Connected open(ShovelConfig shovel, ShovelConfig.Side side, String role) throws IOException {
    List<AmqpUri> uris = new ArrayList<>(side.uris());
    Collections.shuffle(uris);
    for (int i = 0; ; i++) {
      AmqpUri uri = uris.get(i);
      try {
        HostPort address = side.local() ? null : uri.address();
        AmqpLink link =
            address == null ? direct(shovel, side, uri, role) : remote(shovel, uri, address, role);
        declare(link, shovel, side);
        return new Connected(link, uri);
      } catch (IOException e) {
        if (i == uris.size() - 1 || Thread.currentThread().isInterrupted()) {
          throw e;
        }
      }
    }
  }

  /** Makes a side's declarations. The link is closed if that fails. */
  static void declare(AmqpLink link, ShovelConfig shovel, ShovelConfig.Side side)
      throws IOException {
    try {
      for (Method method : side.declarations()) {
        if (shovel.isStatic() || !isDeclared(link, method)) {
          link.call(method, Method.class);
        }
      }
    } catch (IOException | RuntimeException e) {
      link.close();
      throw e;
    }
  }

  private static boolean isDeclared(AmqpLink link, Method method) throws IOException {
    if (!(method instanceof QueueMethod.Declare declare) || declare.queue().isEmpty()) {
      return false;
    }
    try {
      link.inspect(declare.queue());
      return true;
    } catch (RefusedException e) {
      if (!e.is(ReplyCode.NOT_FOUND)) {
        throw e;
      }
      link.openChannel();
      return false;
    }
  }

  private AmqpLink remote(ShovelConfig shovel, AmqpUri uri, HostPort address, String role)
      throws IOException {
    Map<String, String> options = new HashMap<>(tlsDefaults);
    options.putAll(uri.options());
    if (shovel.owner() != null) {
      options.keySet().removeAll(List.of("certfile", "keyfile"));
    }
    String serverName = options.getOrDefault("server_name_indication", address.host());
    boolean checksHost = !serverName.equals("disable");
    int timeoutMs = uri.number("connection_timeout", 0);
    AmqpLink link =
        connect(
            new AmqpEndpoint(
                role,
                address,
                uri.tls() ? tls(shovel, options, checksHost) : null,
                checksHost ? serverName : address.host(),
                uri.number("heartbeat", HEARTBEAT_SECONDS),
                timeoutMs == 0 ? TIMEOUT_MS : timeoutMs));
    String user = requireNonNullElse(uri.user(), "guest");
    if (link.isLoopback() && isLoopbackOnly(shovel, user)) {
      link.close();
      throw loopbackRefusal(user);
    }
    String password = requireNonNullElse(uri.password(), "guest");
    return link.logIn(uri.mechanisms(), user, password, uri.vhost(), properties(shovel));
  }

  private boolean isLoopbackOnly(ShovelConfig shovel, String user) {
    return shovel.owner() != null
        && !user.equals(shovel.owner())
        && broker.loopbackUsers().contains(user);
  }

  private static RefusedException loopbackRefusal(String user) {
    return new RefusedException(
        "only an administrator's shovel can log in as '" + user + "', who is in loopback_users");
  }

  private static TlsContext tls(
      ShovelConfig shovel, Map<String, String> options, boolean checksHost)
      throws RefusedException {
    for (String name : List.of("cacertfile", "certfile", "keyfile")) {
      File file = options.containsKey(name) ? new File(options.get(name)) : null;
      if (file != null && (!file.isFile() || file.length() > MAX_PEM_BYTES)) {
        throw notPem(name, options);
      }
    }
    boolean verifies = !"verify_none".equals(options.get("verify"));
    // As in Erlang, the intermediate certificates may be among the authorities.
    String keyFiles =
        !options.containsKey("certfile")
            ? ""
            : Stream.of("certfile", "keyfile", "cacertfile")
                .flatMap(name -> Stream.ofNullable(options.get(name)))
                .distinct()
                .collect(Collectors.joining("\n"));
    String authorities = verifies ? options.getOrDefault("cacertfile", "") : "";
    TlsSettings settings =
        new TlsSettings(
            new TlsStore(
                "certfile", keyFiles, "PEM", "", "", options.getOrDefault("password", ""), ""),
            new TlsStore("cacertfile", authorities, "PEM", "", "", "", ""),
            List.of(),
            List.of(),
            TlsSettings.ClientCertificates.NONE,
            new TlsSettings.Names(verifies && checksHost, false, false),
            new TlsSettings.Revocation(false, false),
            false);
    try {
      return verifies ? TlsContext.open(settings) : TlsContext.openUnverified(settings);
    } catch (ConfigException e) {
      // The cause would tell an owner which of the node's files exist.
      throw shovel.owner() != null && !authorities.isEmpty()
          ? notPem("cacertfile", options)
          : new RefusedException(String.valueOf(e.getMessage()));
    }
  }

  private static RefusedException notPem(String name, Map<String, String> options) {
    return new RefusedException(
        name + " names " + options.get(name) + ", which is not a PEM file that this node can read");
  }

  /**
   * Connects to this node through a loopback port that is open only for that. The public ports may
   * be off or need a certificate, and Netty's in-memory channels have no flow control.
   */
  private AmqpLink direct(ShovelConfig shovel, ShovelConfig.Side side, AmqpUri uri, String role)
      throws IOException {
    DirectLogin login =
        new DirectLogin(
            UUID.randomUUID().toString(), side.local() ? shovel.owner() : directUser(shovel, uri));
    ServerSocketListener listener =
        ServerSocketListener.bind(
            transport,
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            ServerSocketListener.SocketOptions.DEFAULT,
            new ChannelInitializer<>() {
              @Override
              protected void initChannel(Channel socket) {
                connections.accept(
                    ClientKind.AMQP,
                    socket,
                    (InetSocketAddress) socket.remoteAddress(),
                    (InetSocketAddress) socket.localAddress(),
                    client -> AmqpConnection.accept(client, login));
              }
            });
    AmqpLink link;
    try {
      String host = listener.address().getAddress().getHostAddress();
      HostPort address = new HostPort(host, listener.address().getPort());
      link = connect(new AmqpEndpoint(role, address, null, host, 0, TIMEOUT_MS));
    } finally {
      listener.stopListening();
    }
    return link.logIn(List.of("PLAIN"), "", login.secret(), uri.vhost(), properties(shovel));
  }

  private @Nullable String directUser(ShovelConfig shovel, AmqpUri uri) throws RefusedException {
    String name = uri.user();
    if (name == null) {
      return shovel.owner();
    } else if (isLoopbackOnly(shovel, name)) {
      throw loopbackRefusal(name);
    }
    User user = broker.definitions().user(name);
    String password = uri.password();
    boolean proven =
        password == null
            ? shovel.owner() == null || name.equals(shovel.owner())
            : user != null && Passwords.matches(user, password);
    if (!proven) {
      throw new RefusedException("the password of user '" + name + "' is wrong or missing");
    }
    return name;
  }

  private AmqpLink connect(AmqpEndpoint server) throws IOException {
    return AmqpLink.connect(transport, server, broker.memory().maxPublishBytes(), memory);
  }

  private static FieldTable properties(ShovelConfig shovel) {
    return FieldTable.EMPTY.with("connection_name", FieldValue.of("Shovel " + shovel.name()));
  }
}
