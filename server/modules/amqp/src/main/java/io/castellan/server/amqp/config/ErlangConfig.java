package io.castellan.server.amqp.config;

import io.castellan.server.amqp.config.ErlangTerm.Kind;
import io.castellan.server.config.ConfigException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Translates the parameters of Erlang applications into the keys of rabbitmq.conf, so that both
 * formats get the same checks. As in RabbitMQ, a parameter replaces all the keys that make it up.
 */
final class ErlangConfig {
  private static final Map<String, String> PREFIXES =
      Map.of(
          "rabbit",
          "",
          "rabbitmq_management",
          "management.",
          "rabbitmq_prometheus",
          "prometheus.",
          "rabbitmq_web_dispatch",
          "http_dispatch.",
          "rabbitmq_shovel",
          "shovel.");

  private static final Map<String, String> RENAMED =
      Map.ofEntries(
          Map.entry("tcp_listeners", "listeners.tcp"),
          Map.entry("ssl_listeners", "listeners.ssl"),
          Map.entry("cluster_nodes", "cluster_formation.classic_config.nodes"),
          Map.entry("cluster_formation.peer_discovery_k8s", "cluster_formation.k8s"),
          Map.entry(
              "quorum_relaxed_checks_on_redeclaration",
              "quorum_queue.property_equivalence.relaxed_checks_on_redeclaration"),
          Map.entry(
              "message_interceptors.rabbit_msg_interceptor_timestamp",
              "message_interceptors.incoming.set_header_timestamp"),
          Map.entry(
              "message_interceptors.rabbit_msg_interceptor_routing_node",
              "message_interceptors.incoming.set_header_routing_node"),
          Map.entry("permit_deprecated_features", "deprecated_features.permit"),
          Map.entry("definitions.local_path", "definitions.local.path"),
          Map.entry("definitions.url", "definitions.https.url"),
          Map.entry("management.tcp_config", "management.tcp"),
          Map.entry("management.ssl_config", "management.ssl"),
          Map.entry("management.ssl.ssl_opts", "management.ssl"),
          Map.entry("management.max_http_body_size", "management.http.max_body_size"),
          Map.entry("prometheus.tcp_config", "prometheus.tcp"),
          Map.entry("prometheus.ssl_config", "prometheus.ssl"),
          Map.entry("prometheus.ssl.ssl_opts", "prometheus.ssl"),
          Map.entry("kernel.inet_dist_use_interface", "distribution.listener.interface"),
          Map.entry("kernel.inet_dist_listen_min", "distribution.listener.port_range.min"),
          Map.entry("kernel.inet_dist_listen_max", "distribution.listener.port_range.max"),
          Map.entry("stomp.default_user.login", "stomp.default_user"),
          Map.entry("stomp.default_user.passcode", "stomp.default_pass"),
          Map.entry("ssl.protocol_version", "ssl.versions"),
          // These name groups of keys, and mean nothing to RabbitMQ as parameters.
          Map.entry("listeners", "rabbit.listeners"),
          Map.entry("management", "rabbit.management"));

  /** The parameters of {@link Plugins#PROTOCOLS}. */
  private static final Map<String, String> PLUGIN_RENAMED =
      Map.of(
          "tcp_listeners",
          "listeners.tcp",
          "ssl_listeners",
          "listeners.ssl",
          "tcp_config",
          "tcp",
          "ssl_config",
          "ssl",
          "cowboy_ws_opts",
          "ws_opts");

  private final AmqpSettings settings;

  private ErlangConfig(AmqpSettings settings) {
    this.settings = settings;
  }

  /** Reads rabbitmq.config or advanced.config. */
  static void read(Path file, AmqpSettings settings) {
    settings.addFile(file);
    Map<String, ErlangTerm> applications = new LinkedHashMap<>();
    for (var section : ErlangParser.read(file).pairs("the file")) {
      ErlangTerm earlier = applications.put(section.getKey(), section.getValue());
      if (earlier != null) {
        settings.warn(
            earlier.origin()
                + ": this section is ignored, as in RabbitMQ, because "
                + section.getKey()
                + " has a later one. Merge them");
      }
    }
    applications.forEach((name, parameters) ->
        parameters
            .pairs(name)
            .forEach(pair -> set(name, pair.getKey(), pair.getValue(), settings)));
  }

  static void set(String application, String name, ErlangTerm value, AmqpSettings settings) {
    String key = rename(PREFIXES.getOrDefault(application, application + ".") + name);
    String parameter = application + ":" + name;
    if (parameter.equals(ShovelSettings.SHOVELS) || parameter.equals(ShovelSettings.TLS_OPTIONS)) {
      settings.terms().put(parameter, value);
      return;
    } else if (Plugins.PROTOCOLS.contains(application)) {
      try {
        new ErlangConfig(settings).translatePlugin(application, name, value);
      } catch (ConfigException e) {
        settings.pluginErrors().putIfAbsent(application, e);
      }
      return;
    } else if (!PREFIXES.containsKey(application) && !application.matches("kernel|ssl")) {
      settings.putTranslated(new Setting(parameter, "", value.origin()));
      return;
    }
    // The peers' keys are below this one, but belong to the parameter cluster_nodes.
    settings.remove(key.equals("cluster_formation") ? key + ".peer_discovery_backend" : key);
    new ErlangConfig(settings).translate(key, name, value);
  }

  private static String rename(String key) {
    return RENAMED.getOrDefault(key, key);
  }

  private void translate(String key, String name, ErlangTerm value) {
    switch (key) {
      case "listeners.tcp", "listeners.ssl" -> listeners(key, name, value);
      case "loopback_users", "default_user_tags" ->
          listOrNone(key, name, value)
              .forEach(item -> put(key + "." + item.scalar("each of " + name), "true", item));
      case "auth_mechanisms", "auth_backends", "http_dispatch.auth_backends" -> {
        if (value.list(name).isEmpty()) {
          throw value.error(name + " is empty, so nobody could log in");
        }
        numbered(key, value);
      }
      case "default_permissions" -> {
        List<String> rights = List.of("configure", "write", "read");
        if (value.list(name).size() != rights.size()) {
          throw value.error(name + " must have three patterns: " + rights);
        }
        for (int i = 0; i < rights.size(); i++) {
          put(key + "." + rights.get(i), value.item(i).scalar("each of " + name), value);
        }
      }
      case "default_queue_type" ->
          put(key, value.scalar(name).replaceFirst("^rabbit_(\\w+)_queue$", "$1"), value);
      case "vm_memory_high_watermark" -> limit(key, "relative", value);
      case "disk_free_limit" -> limit(key, "absolute", value);
      case "cluster_formation.classic_config.nodes" ->
          numbered(key, value.isPair() ? value.item(0) : value);
      case "default_consumer_prefetch" -> {
        if (!value.isPair()) {
          throw value.error(name + " must be {false, COUNT}");
        }
        put(
            key + (value.item(0).text().equals("true") ? ".global" : ".count"),
            value.item(1).scalar(name),
            value);
      }
      default -> flatten(key, value);
    }
  }

  private void translatePlugin(String plugin, String name, ErlangTerm value) {
    String key = PluginKeys.prefix(plugin) + "." + PLUGIN_RENAMED.getOrDefault(name, name);
    settings.remove(key);
    boolean empty = !value.isScalar() && value.items().isEmpty();
    if (name.endsWith("_listeners")) {
      listeners(key, name, value);
    } else if (empty && name.equals("tcp_config")) {
      put(key + ".listener", "none", value);
    } else if (empty && name.equals("default_user")) {
      put(key, "", value); // Nobody, instead of guest.
    } else if (name.equals("message_interceptors")
        && value.properties(name).containsKey("rabbit_mqtt_msg_interceptor_client_id")) {
      put(key + ".incoming.set_client_id_annotation.enabled", "true", value);
    } else {
      flatten(key, value);
    }
  }

  private void listeners(String key, String name, ErlangTerm value) {
    List<ErlangTerm> listeners = listOrNone(key, name, value);
    for (int i = 0; i < listeners.size(); i++) {
      put(key + "." + (i == 0 ? "default" : i + 1), address(listeners.get(i)), listeners.get(i));
    }
  }

  private void flatten(String key, ErlangTerm value) {
    if (key.endsWith(".ciphers")) {
      settings.remove(key);
      TlsOptions.cipherKeys(key, value).forEach(settings::putTranslated);
    } else if (key.endsWith(".versions")) {
      numbered(key, value);
    } else if (value.isScalar()) {
      put(key, value.text(), value);
    } else if (key.matches(".*\\.(ip|interface)")) {
      put(key, host(value), value);
    } else if (value.isPair() && value.item(0).text().equals("encrypted")) {
      put(key, "encrypted:", value);
    } else if (value.kind() == Kind.TUPLE) {
      numbered(key, value);
    } else {
      // Backwards, because the first value of an option wins.
      for (int i = value.items().size() - 1; i >= 0; i--) {
        ErlangTerm item = value.item(i);
        if (item.isPair() && item.item(0).isScalar()) {
          flatten(rename(key + "." + item.item(0).text()), item.item(1));
        } else {
          flatten(key + "." + (i + 1), item);
        }
      }
    }
  }

  private void numbered(String key, ErlangTerm value) {
    settings.remove(key);
    List<ErlangTerm> items = value.isScalar() ? List.of(value) : value.items();
    for (int i = 0; i < items.size(); i++) {
      flatten(key + "." + (i + 1), items.get(i));
    }
  }

  private List<ErlangTerm> listOrNone(String key, String name, ErlangTerm value) {
    if (value.text().equals("none") || value.list(name).isEmpty()) {
      put(key, "none", value);
    }
    return value.items();
  }

  private void limit(String key, String plainKind, ErlangTerm value) {
    String kind = value.isPair() ? value.item(0).text().replace("mem_", "") : plainKind;
    put(key + "." + kind, (value.isPair() ? value.item(1) : value).scalar(key), value);
  }

  private static String address(ErlangTerm listener) {
    if (listener.isScalar()) {
      return listener.text();
    } else if (listener.kind() != Kind.TUPLE || listener.items().size() < 2) {
      throw listener.error("a listener must be PORT or {\"ADDRESS\", PORT}");
    }
    String host = host(listener.item(0));
    return (host.equals("auto") ? "" : host + ":") + listener.item(1).scalar("a port");
  }

  /** Reads a name, or a tuple of an address's numbers. */
  private static String host(ErlangTerm host) {
    List<String> parts = host.items().stream().map(ErlangTerm::text).toList();
    if (host.isScalar()) {
      return host.text();
    } else if ((parts.size() != 4 && parts.size() != 8)
        || !parts.stream().allMatch(part -> part.matches("\\d{1,5}"))) {
      throw host.error("an address must be like \"127.0.0.1\" or {127,0,0,1}");
    }
    return parts.size() == 4
        ? String.join(".", parts)
        : parts.stream()
            .map(Integer::valueOf)
            .map(Integer::toHexString)
            .collect(Collectors.joining(":"));
  }

  private void put(String key, String value, ErlangTerm from) {
    settings.putTranslated(new Setting(key, value, from.origin()));
  }
}
