package io.castellan.server.tool.migrate;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.Endpoint;
import io.castellan.server.config.ListenerSettings;
import io.castellan.server.config.ServerPropertiesParser;
import io.castellan.server.config.Settings;
import io.castellan.server.config.dynamic.StoredConfigs;
import io.castellan.server.config.kraft.KraftProperties;
import io.castellan.server.config.kraft.QuorumVoter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The changes that turn a node's config into one for KRaft.
 *
 * @param removed the keys to remove, which includes those that get a new value
 */
record KraftKeys(Set<String> removed, Map<String, String> added) {
  /** Keys that can be dynamic in ZooKeeper mode, but that a KRaft node needs at its start. */
  static final List<String> LISTENER_KEYS =
      List.of("listeners", "advertised.listeners", "listener.security.protocol.map");

  private static final String AUTHORIZER = "authorizer.class.name";
  private static final String VOTERS = "controller.quorum.voters";
  private static final Pattern ZOOKEEPER_MODE_KEY =
      Pattern.compile(
          "(authorizer\\.)?zookeeper\\..*|password\\.encoder\\..*|broker\\.id.*|reserved\\.broker\\.max\\.id"
              + "|inter\\.broker\\.protocol\\.version|log\\.message\\.format\\.version"
              + "|control\\.plane\\.listener\\.name|(advertised\\.)?(host\\.name|port)");

  /** Returns the changes for a node. */
  static KraftKeys of(NodeConfig config, int nodeId, ClusterExport export) {
    Map<String, String> added = new LinkedHashMap<>();
    Set<String> removed = new TreeSet<>();
    Settings settings = config.settings();
    export
        .staticKeys()
        .forEach((key, value) -> {
          if (key.startsWith(nodeId + "/")) {
            added.put(key.substring(key.indexOf('/') + 1), value);
          }
        });
    KraftProperties kraft = config.kraft();
    if (kraft == null) {
      settings.originals().keySet().stream()
          .filter(ZOOKEEPER_MODE_KEY.asMatchPredicate())
          .forEach(removed::add);
      addRoles(added, config, nodeId, export);
    } else if (kraft.voters().isEmpty()
        && (!export.dynamicQuorum() || kraft.bootstrapServers().isEmpty())) {
      added.put(
          export.dynamicQuorum() ? "controller.quorum.bootstrap.servers" : VOTERS,
          export.dynamicQuorum()
              ? export.votersText().replaceAll("\\d+@", "")
              : export.votersText());
    }
    if (settings.getText(AUTHORIZER).startsWith("kafka.security.")) {
      added.put(AUTHORIZER, "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    }
    if (settings.getInt("log.segment.bytes") < StoredConfigs.MIN_SEGMENT_BYTES) {
      added.put("log.segment.bytes", Integer.toString(StoredConfigs.MIN_SEGMENT_BYTES));
    }
    removed.addAll(added.keySet());
    removed.retainAll(config.rawValues().keySet());
    return new KraftKeys(removed, added);
  }

  /**
   * Adds the KRaft keys of a broker that comes from ZooKeeper mode. The controller listener is
   * secured as the inter-broker listener is, so that the conversion opens no weaker way in.
   */
  private static void addRoles(
      Map<String, String> added, NodeConfig config, int nodeId, ClusterExport export) {
    Map<String, String> entries = new TreeMap<>(config.settings().originals());
    entries.putAll(added);
    Settings settings = Settings.of(config.settings().table(), entries);
    ListenerSettings listeners = ListenerSettings.addressesOf(settings);
    // The control plane listener of ZooKeeper mode often has the usual name.
    String name = listeners.protocols().containsKey("CONTROLLER") ? "QUORUM" : "CONTROLLER";
    String protocol = requireNonNull(listeners.protocols().get(listeners.interBroker()));
    List<Endpoint> bound = new ArrayList<>(listeners.listeners());
    export.voters().stream()
        .filter(voter -> voter.id() == nodeId)
        .forEach(voter ->
            bound.add(new Endpoint(name, bindHost(voter, listeners), voter.address().port())));
    boolean isVoter = bound.size() > listeners.listeners().size();
    added.put("process.roles", isVoter ? "broker,controller" : "broker");
    added.put("node.id", Integer.toString(nodeId));
    added.put(VOTERS, export.votersText());
    added.put("controller.listener.names", name);
    added.put("listeners", join(bound));
    if (!listeners.advertised().equals(listeners.listeners())
        && !settings.isSet("advertised.listeners")) {
      added.put("advertised.listeners", join(listeners.advertised()));
    }
    added.put(
        "listener.security.protocol.map",
        settings.getText("listener.security.protocol.map") + "," + name + ":" + protocol);
    if (protocol.startsWith("SASL")) {
      added.put(
          "sasl.mechanism.controller.protocol",
          settings.getText("sasl.mechanism.inter.broker.protocol"));
    }
    String from = prefix(listeners.interBroker());
    config
        .rawValues()
        .forEach((key, value) -> {
          if (key.startsWith(from) && !protocol.equals("PLAINTEXT")) {
            added.put(prefix(name) + key.substring(from.length()), value);
          }
        });
  }

  private static String bindHost(QuorumVoter voter, ListenerSettings listeners) {
    if (voter.address().host().matches("localhost|127\\..*|::1")) {
      return voter.address().host();
    }
    return listeners.listeners().stream()
        .filter(endpoint -> endpoint.name().equals(listeners.interBroker()))
        .map(Endpoint::host)
        .filter(host -> !host.equals("0.0.0.0") && !host.equals("::"))
        .findFirst()
        .orElse("");
  }

  private static String prefix(String listener) {
    return Settings.LISTENER_PREFIX + listener.toLowerCase(Locale.ROOT) + ".";
  }

  private static String join(List<Endpoint> endpoints) {
    return endpoints.stream().map(Endpoint::toString).collect(joining(","));
  }

  boolean isEmpty() {
    return removed.isEmpty() && added.isEmpty();
  }

  /**
   * Returns the KRaft keys that result from these changes.
   *
   * @throws ConfigException if a node cannot start with them
   */
  KraftProperties applyTo(NodeConfig config) {
    Map<String, String> entries =
        config.rawValues().entrySet().stream()
            .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    entries.keySet().removeAll(removed);
    entries.putAll(added);
    try {
      return KraftProperties.of(ServerPropertiesParser.of(entries));
    } catch (ConfigException e) {
      throw e.withMessage(
          "The KRaft config for " + config + " would be invalid: " + e.getMessage());
    }
  }

  /** Lists the changes, one to a line, without the values of the copied security settings. */
  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    removed.stream()
        .filter(key -> !added.containsKey(key))
        .forEach(key -> text.append("\n    - ").append(key));
    added.forEach((key, value) ->
        text.append("\n    + ")
            .append(key)
            .append('=')
            .append(
                key.startsWith(Settings.LISTENER_PREFIX)
                    ? "(as on the inter-broker listener)"
                    : value));
    return text.toString();
  }
}
