package io.castellan.compat.mqtt;

import static java.util.Objects.requireNonNull;

import io.castellan.compat.amqp.ProtocolPlugin;
import io.castellan.compat.amqp.Vhost;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.ThirdParty;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** An empty broker for one test: a vhost of Castellan or RabbitMQ, or a Mosquitto process. */
final class MqttTarget implements AutoCloseable {
  static final String PASSWORD = "guest";

  private static final Path MOSQUITTO = Path.of("/usr/sbin/mosquitto");

  private final int port;
  private final @Nullable Vhost vhost;
  private final @Nullable TestServer mosquitto;
  private final List<PacketClient> clients = new ArrayList<>();

  private MqttTarget(int port, @Nullable Vhost vhost, @Nullable TestServer mosquitto) {
    this.port = port;
    this.vhost = vhost;
    this.mosquitto = mosquitto;
  }

  /** The caller closes the vhost. */
  static MqttTarget of(Vhost vhost) {
    return new MqttTarget(vhost.node().port(ProtocolPlugin.MQTT), vhost, null);
  }

  /** The default vhost of a running server. */
  static MqttTarget onPort(int port) {
    return new MqttTarget(port, null, null);
  }

  static MqttTarget mosquitto(Path directory, String... moreLines) throws IOException {
    ThirdParty.require(
        Files.isExecutable(MOSQUITTO), "Mosquitto is not installed (Debian: mosquitto)");
    int port = FreePorts.free();
    Path config =
        Files.write(
            directory.resolve("mosquitto.conf"),
            List.of(
                "listener " + port + " 127.0.0.1",
                "allow_anonymous true",
                "set_tcp_nodelay true",
                // The standard makes this optional, and RabbitMQ does it.
                "queue_qos0_messages true",
                String.join("\n", moreLines)));
    TestServer process =
        TestServer.start(
            "mosquitto",
            List.of(MOSQUITTO.toString(), "-c", config.toString()),
            directory,
            Map.of(),
            () -> {
              new Socket(InetAddress.getLoopbackAddress(), port).close();
              return true;
            },
            Await.scaledTimeout(30));
    return new MqttTarget(port, null, process);
  }

  int port() {
    return port;
  }

  Vhost vhost() {
    return requireNonNull(vhost, "Mosquitto has no vhosts");
  }

  String user() {
    return vhost == null ? "guest" : vhost.name() + ":guest";
  }

  /** Opens a connection that has sent nothing yet, and that ends with this target. */
  PacketClient open(int level) throws IOException {
    return open(new Socket(InetAddress.getLoopbackAddress(), port), level);
  }

  PacketClient open(Socket socket, int level) throws IOException {
    PacketClient client = new PacketClient(socket, level);
    clients.add(client);
    return client;
  }

  /** Adds the credentials that a CONNECT lacks. */
  String withLogin(String connect) {
    return PacketText.of(connect)
        .withDefault("user", user())
        .withDefault("password", PASSWORD)
        .toString();
  }

  PacketClient connect(String clientId, int level) throws IOException {
    PacketClient client = open(level);
    client.call(withLogin("connect client=" + clientId));
    return client;
  }

  @Override
  public void close() throws IOException {
    for (PacketClient client : clients) {
      client.close();
    }
    if (mosquitto != null) {
      mosquitto.kill();
    }
  }

  @Override
  public String toString() {
    return vhost == null ? "mosquitto" : vhost.node().toString();
  }
}
