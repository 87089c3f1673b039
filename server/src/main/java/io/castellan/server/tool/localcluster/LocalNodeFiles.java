package io.castellan.server.tool.localcluster;

import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.tool.localcluster.LocalLayout.Port;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Writes the config files of one server of a local cluster. */
record LocalNodeFiles(LocalLayout layout, int id) {
  void write() throws IOException {
    Files.createDirectories(file(""));
    if (!layout.kraft()) {
      Files.writeString(Files.createDirectories(file("data")).resolve("myid"), id + "\n");
      Files.write(file("zoo.cfg"), zooCfg());
    }
    if (layout.brokers()) {
      Files.write(file("server.properties"), serverProperties());
    }
    Path conf = layout.rabbitmqConf();
    if (conf != null && Files.isRegularFile(conf.resolveSibling("enabled_plugins"))) {
      // A copy would keep the mode, and the node rewrites this file.
      Files.write(
          file("enabled_plugins"), Files.readAllBytes(conf.resolveSibling("enabled_plugins")));
    }
    if (layout.amqp()) {
      Files.write(file("rabbitmq.conf"), rabbitmqConf());
    }
  }

  private List<String> zooCfg() {
    List<String> lines =
        new ArrayList<>(
            List.of(
                "tickTime=2000",
                "initLimit=10",
                "syncLimit=5",
                "standaloneEnabled=false",
                "4lw.commands.whitelist=*",
                "dataDir=" + file("data"),
                "clientPort=" + layout.port(Port.ZOOKEEPER, id),
                "clientPortAddress=127.0.0.1"));
    for (int peer : layout.ids()) {
      String address = layout.address(Port.QUORUM, peer);
      lines.add("server." + peer + "=" + address + ":" + layout.port(Port.ELECTION, peer));
    }
    return lines;
  }

  private List<String> serverProperties() {
    String listeners = "listeners=PLAINTEXT://" + layout.address(Port.BROKER, id);
    List<String> lines =
        new ArrayList<>(
            layout.kraft()
                ? List.of(
                    "process.roles=broker,controller",
                    "node.id=" + id,
                    listeners + ",CONTROLLER://" + layout.address(Port.CONTROLLER, id),
                    "controller.listener.names=CONTROLLER",
                    "controller.quorum.voters=" + layout.quorum())
                : List.of(
                    "broker.id=" + id,
                    listeners,
                    "zookeeper.connect=" + layout.quorum(),
                    "zookeeper.connection.timeout.ms=60000",
                    "zookeeper.session.timeout.ms=6000",
                    "controlled.shutdown.retry.backoff.ms=500"));
    int replicas = Math.min(layout.count(), 3);
    int minIsr = replicas < 3 ? 1 : 2;
    lines.addAll(
        List.of(
            "log.dirs=" + file("logs"),
            "default.replication.factor=" + replicas,
            "min.insync.replicas=" + minIsr,
            "offsets.topic.replication.factor=" + replicas,
            "transaction.state.log.replication.factor=" + replicas,
            "transaction.state.log.min.isr=" + minIsr,
            "share.coordinator.state.topic.replication.factor=" + replicas,
            "share.coordinator.state.topic.min.isr=" + minIsr,
            "group.initial.rebalance.delay.ms=0"));
    if (layout.amqp()) {
      lines.add("castellan.amqp.enable=true");
      lines.add("castellan.amqp.config.file=" + file("rabbitmq.conf"));
      lines.add("castellan.amqp.node.name=" + layout.amqpNode(id));
    }
    if (layout.mqtt()) {
      lines.add("castellan.mqtt.enable=true");
    }
    if (layout.stomp()) {
      lines.add("castellan.stomp.enable=true");
    }
    if (layout.registry()) {
      lines.add("castellan.schema.registry.listener=" + layout.address(Port.REGISTRY, id));
    }
    return lines;
  }

  /** Includes the user's files, and then sets the ports. */
  private List<String> rabbitmqConf() {
    List<String> lines = new ArrayList<>();
    Path conf = layout.rabbitmqConf();
    if (conf != null) {
      lines.add("include '" + conf + "'");
      lines.add("include '" + conf.resolveSibling("conf.d") + "/*.conf'");
      // Erlang terms win over conf.d.
      Path terms =
          conf.toString().endsWith(".config") ? conf : conf.resolveSibling("advanced.config");
      if (Files.exists(terms)) {
        lines.add("include '" + terms + "'");
      }
    }
    lines.add("castellan.default_ip = 127.0.0.1");
    lines.add("listeners.tcp.default = " + layout.port(Port.AMQP, id));
    lines.add("management.tcp.port = " + layout.port(Port.MANAGEMENT, id));
    lines.add("prometheus.tcp.port = " + layout.port(Port.PROMETHEUS, id));
    Set<String> plugins = listedPlugins();
    if (layout.mqtt() || plugins.contains(Plugins.MQTT)) {
      lines.add("mqtt.listeners.tcp.default = " + layout.port(Port.MQTT, id));
    }
    if (layout.mqtt() || plugins.contains(Plugins.WEB_MQTT)) {
      lines.add("web_mqtt.tcp.port = " + layout.port(Port.WEB_MQTT, id));
    }
    if (layout.stomp() || plugins.contains(Plugins.STOMP)) {
      lines.add("stomp.listeners.tcp.default = " + layout.port(Port.STOMP, id));
    }
    if (layout.stomp() || plugins.contains(Plugins.WEB_STOMP)) {
      lines.add("web_stomp.tcp.port = " + layout.port(Port.WEB_STOMP, id));
    }
    // The tools look the port up by the node's name.
    lines.add("distribution.listener.port_range.min = 0");
    return lines;
  }

  /** Reads the user's list, or else the one that {@code rabbitmq-plugins} keeps with the data. */
  private Set<String> listedPlugins() {
    Path given = file("enabled_plugins");
    return Plugins.withDependencies(
        Plugins.read(Files.exists(given) ? given : file("logs/enabled_plugins")));
  }

  private Path file(String name) {
    return layout.file(id, name);
  }
}
