package io.castellan.server.amqp.config;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigNameTypoSuggester;
import io.castellan.server.storage.DurableFileOps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The names of RabbitMQ's plug-ins, and the {@code enabled_plugins} file. */
public final class Plugins {
  public static final String MANAGEMENT = "rabbitmq_management";
  public static final String PROMETHEUS = "rabbitmq_prometheus";

  public static final String SHOVEL = "rabbitmq_shovel";
  public static final String MQTT = "rabbitmq_mqtt";
  public static final String WEB_MQTT = "rabbitmq_web_mqtt";
  public static final String STOMP = "rabbitmq_stomp";
  public static final String WEB_STOMP = "rabbitmq_web_stomp";

  /** The plug-ins that serve further protocols. */
  public static final List<String> PROTOCOLS = List.of(MQTT, WEB_MQTT, STOMP, WEB_STOMP);

  /** Carries the plug-ins that a broker's keys turn on, whatever {@code enabled_plugins} says. */
  public static final String FIXED_VARIABLE = "castellan.fixed.plugins";

  /** The one plug-in that is refused, not ignored. */
  public static final String TRUST_STORE = "rabbitmq_trust_store";

  public static final String TRUST_STORE_REFUSAL =
      "The plug-in "
          + TRUST_STORE
          + " is not supported, and ignoring it would change which certificates are trusted";

  /** Shovels run only while these are enabled. The first is implied by the others. */
  public static final List<String> SHOVELS = prefixed("shovel shovel_management shovel_prometheus");

  /** The plug-ins that open a port when they are enabled. */
  public static final List<String> OPTIONAL = List.of(MANAGEMENT, PROMETHEUS);

  /** The plug-ins whose features work whether or not they are enabled. */
  public static final List<String> BUILT_IN =
      prefixed(
          "auth_mechanism_ssl consistent_hash_exchange delayed_message_exchange management_agent peer_discovery_common peer_discovery_k8s web_dispatch");

  /** The other plug-ins that come with RabbitMQ. */
  public static final List<String> UNSUPPORTED =
      prefixed(
          """
          amqp1_0 auth_backend_cache auth_backend_http auth_backend_internal_loopback auth_backend_ldap
          auth_backend_oauth2 aws event_exchange exchange_federation federation federation_common
          federation_management federation_prometheus jms_topic_exchange peer_discovery_aws
          peer_discovery_consul peer_discovery_etcd queue_federation
          random_exchange recent_history_exchange sharding
          stream stream_management top tracing trust_store web_mqtt_examples web_stomp_examples
          """);

  /** Well-known plug-ins that are installed separately. */
  private static final List<String> COMMUNITY =
      prefixed(
          """
          auth_backend_amqp auth_backend_ip_range email lvc_exchange management_exchange management_themes
          management_visualiser message_deduplication message_timestamp metronome routing_node_stamp rtopic_exchange
          """);

  private Plugins() {}

  /** Returns whether a name is that of a plug-in, supported or not, and so is not a typo. */
  public static boolean exists(String name) {
    return isSupported(name) || UNSUPPORTED.contains(name) || COMMUNITY.contains(name);
  }

  public static boolean isSupported(String name) {
    return OPTIONAL.contains(name)
        || BUILT_IN.contains(name)
        || SHOVELS.contains(name)
        || PROTOCOLS.contains(name);
  }

  /** Returns a sentence that says why a plug-in that is not supported cannot be enabled. */
  public static String whyUnsupported(String name) {
    String nearest =
        exists(name)
            ? null
            : ConfigNameTypoSuggester.nearest(
                name,
                Stream.of(OPTIONAL, BUILT_IN, SHOVELS, PROTOCOLS).flatMap(List::stream).toList());
    return "The plug-in "
        + name
        + " is not supported"
        + (nearest == null ? "" : " (did you mean " + nearest + "?)");
  }

  /** Adds the plug-ins that RabbitMQ enables implicitly with these. */
  public static SortedSet<String> withDependencies(Collection<String> names) {
    SortedSet<String> all = new TreeSet<>(names);
    if (all.stream()
        .anyMatch(
            name -> UNSUPPORTED.contains(name) && name.matches(".*_(management|top|tracing)"))) {
      all.add(MANAGEMENT);
    }
    if (all.contains("rabbitmq_peer_discovery_k8s")) {
      all.add("rabbitmq_peer_discovery_common");
    }
    for (String web : List.of(WEB_MQTT, WEB_STOMP)) {
      if (all.contains(web) || all.contains(web + "_examples")) {
        all.addAll(List.of(web, web.replace("web_", "")));
      }
    }
    for (String name : OPTIONAL) {
      if (all.contains(name.replace("rabbitmq", SHOVEL))) {
        all.addAll(List.of(SHOVEL, name));
      }
    }
    if (!Collections.disjoint(all, OPTIONAL)) {
      all.addAll(prefixed("management_agent web_dispatch"));
    }
    return all;
  }

  /**
   * Returns the names in an {@code enabled_plugins} file, or none if it does not exist.
   *
   * @throws ConfigException if the file is not a list of names
   */
  public static SortedSet<String> read(Path file) {
    if (!Files.exists(file)) {
      return new TreeSet<>();
    }
    String text =
        ConfParser.lines(file).stream()
            .map(line -> line.replaceAll("[%#].*|[\\h'\"]", ""))
            .collect(Collectors.joining());
    if (!text.isEmpty() && !text.matches("\\[[\\w,]*]\\.?")) {
      throw new ConfigException(
          file + " must be one list of names, such as [rabbitmq_management,rabbitmq_prometheus].");
    }
    return split(text);
  }

  /** Returns the plug-ins of {@link #FIXED_VARIABLE}, with their dependencies. */
  public static SortedSet<String> fixed(Map<String, String> variables) {
    return withDependencies(split(variables.getOrDefault(FIXED_VARIABLE, "")));
  }

  /** Writes the file in place, because containers often mount it alone, which forbids a rename. */
  public static void write(Path file, Set<String> names) throws IOException {
    Files.createDirectories(file.toAbsolutePath().getParent());
    Files.writeString(
        file,
        "[" + String.join(",", new TreeSet<>(names)) + "].\n",
        StandardOpenOption.CREATE,
        StandardOpenOption.TRUNCATE_EXISTING,
        StandardOpenOption.SYNC);
    DurableFileOps.fsyncParent(file.toAbsolutePath());
  }

  static SortedSet<String> split(String names) {
    return Stream.of(names.split("\\W+"))
        .filter(name -> !name.isEmpty())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static List<String> prefixed(String names) {
    return split(names).stream().map(name -> "rabbitmq_" + name).toList();
  }
}
