package io.castellan.testkit;

import static io.castellan.testkit.EmbeddedNodeConfig.HOST;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The addresses of one node's AMQP server.
 *
 * @param pluginUris by the prefix of the plug-in's keys, such as {@code web_mqtt}
 */
record EmbeddedAmqp(String uri, String managementUrl, Map<String, String> pluginUris) {
  /** Writes a node's rabbitmq.conf with free ports, and turns AMQP on in its broker's config. */
  static EmbeddedAmqp configure(
      int id,
      Path directory,
      Map<String, String> overrides,
      FreePorts ports,
      Map<String, String> broker)
      throws IOException {
    int port = ports.take();
    int managementPort = ports.take();
    Map<String, String> keys = new LinkedHashMap<>(overrides);
    keys.put("castellan.default_ip", HOST);
    keys.put("listeners.tcp.default", Integer.toString(port));
    keys.put("management.tcp.port", Integer.toString(managementPort));
    Map<String, String> pluginUris = new HashMap<>();
    for (String protocol : List.of("mqtt", "stomp")) {
      if (Boolean.parseBoolean(broker.get("castellan." + protocol + ".enable"))) {
        String web = "web_" + protocol;
        int tcpPort = ports.take();
        int webPort = ports.take();
        keys.remove(protocol + ".listeners.tcp");
        keys.remove(web + ".tcp.listener");
        keys.put(protocol + ".listeners.tcp.default", Integer.toString(tcpPort));
        keys.put(web + ".tcp.port", Integer.toString(webPort));
        pluginUris.put(protocol, "tcp://" + HOST + ":" + tcpPort);
        pluginUris.put(
            web, "ws://" + HOST + ":" + webPort + keys.getOrDefault(web + ".ws_path", "/ws"));
      }
    }
    Path file = directory.resolve("rabbitmq.conf");
    Files.write(
        file,
        keys.entrySet().stream().map(key -> key.getKey() + " = '" + key.getValue() + "'").toList());
    broker.put("castellan.amqp.enable", "true");
    broker.put("castellan.amqp.config.file", file.toString());
    broker.put("castellan.amqp.node.name", "rabbit" + id + "@localhost");
    return new EmbeddedAmqp(
        "amqp://%s:%s@%s:%d/%s"
            .formatted(
                encode(keys.getOrDefault("default_user", "guest")),
                encode(keys.getOrDefault("default_pass", "guest")),
                HOST,
                port,
                encode(keys.getOrDefault("default_vhost", "/"))),
        "http://" + HOST + ":" + managementPort,
        pluginUris);
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }
}
