package io.castellan.server.kafka.kraft;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigProviderResolver;
import io.castellan.server.config.DynamicBrokerConfigKeys;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.config.Settings;
import io.castellan.server.config.dynamic.BrokerConfigLayers;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.broker.DynamicConnectionQuotas;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.ConnectionQuotas;
import io.castellan.server.kafka.network.ListenerAuthConfig;
import io.castellan.server.kafka.security.runtime.ListenerSecurityFactory;
import io.castellan.server.kafka.security.runtime.ListenerSecurityManager;
import io.castellan.server.kafka.store.ConfigStore;
import io.castellan.server.net.BlockingTaskThreadPools;
import io.castellan.server.net.ChannelSecurityInitializer;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the dynamic config (KIP-226) to a node's controller listeners and to its connections to
 * the controllers. A start takes it from the node's own copy of the log, because the quorum may be
 * unreachable without it.
 *
 * <p>A value that cuts the nodes off from the quorum cannot be changed back. Keys that may be meant
 * for a broker's clients therefore apply only with the prefix of a controller listener.
 * Thread-safe.
 */
final class ControllerListenerConfig implements ConfigStore.NodeCheck, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ControllerListenerConfig.class);
  private static final String STATIC_PROPERTY = "castellan.controller.listener.static";
  private static final int RETRY_SECONDS = 60;

  private final boolean isStatic = Boolean.getBoolean(STATIC_PROPERTY);
  private final KraftSettings node;
  private final ScheduledExecutorService timer;
  private final ListenerSecurityManager security;
  private final DynamicConnectionQuotas quotas;

  /** Loads files and resolves names, for one change at a time. */
  private final Executor worker = BlockingTaskThreadPools.pool("controller-listener", 1);

  private volatile Map<String, String> wanted;
  private volatile boolean isRejected;
  private boolean isCaughtUp;

  /**
   * Loads the key stores and credentials.
   *
   * @param isAlone whether the node is the only voter, and so can do without credentials
   */
  ControllerListenerConfig(
      BrokerConfig config,
      ClusterImage local,
      boolean isAlone,
      ListenerSecurityFactory factory,
      Codecs codecs,
      ScheduledExecutorService timer)
      throws IOException {
    this.node = requireNonNull(config.kraft());
    this.timer = timer;
    this.wanted = entriesOf(local);
    this.quotas = new DynamicConnectionQuotas(config, timer);
    applyLimits(wanted);
    ListenerSecurityManager opened;
    try {
      opened = open(true, factory, codecs);
    } catch (ConfigException e) {
      if (!isAlone) {
        throw e;
      }
      opened = open(false, factory, codecs);
      log.warn(
          "This node cannot connect to other controllers, so it must stay the only one: {}",
          e.getMessage());
    }
    this.security = opened;
  }

  private ListenerSecurityManager open(
      boolean connects, ListenerSecurityFactory factory, Codecs codecs) throws IOException {
    var manager = new ListenerSecurityManager(node.listeners(), connects, factory, codecs);
    try {
      manager.initialize(wanted);
      return manager;
    } catch (IOException | RuntimeException e) {
      manager.close();
      if (e instanceof ConfigException && !wanted.isEmpty()) {
        throw new ConfigException(e.getMessage() + remedy());
      }
      throw e;
    }
  }

  ListenerAuthConfig accepting(String listener) {
    return security.authConfig(listener);
  }

  ChannelSecurityInitializer connecting() {
    return security.interBrokerSecurity(node.controllerListener());
  }

  ConnectionQuotas quotas() {
    return quotas.quotas();
  }

  /** Returns a sentence to append to a failure that the dynamic config may have caused, or "". */
  String remedy() {
    return wanted.isEmpty()
        ? ""
        : ". To use only server.properties for the controller listener, start with -D"
            + STATIC_PROPERTY
            + "=true";
  }

  @Override
  public void check(
      Map<String, String> before, Map<String, String> after, Collection<String> names) {
    Map<String, String> old = select(before, !node.isBroker());
    Map<String, String> next = select(after, !node.isBroker());
    if (next.equals(old) && Collections.disjoint(names, next.keySet())) {
      return;
    }
    // A new key store is often valid only with the trust store of the previous request.
    CompletableFuture.runAsync(() -> {}, worker).join();
    // The values of an unusable config may be deleted one at a time.
    boolean onlyDeletes = next.size() < old.size() && old.entrySet().containsAll(next.entrySet());
    if (onlyDeletes && (isStatic || isRejected || security.isDegraded())) {
      return;
    }
    for (String name : names) {
      if (shutsOut(name, next.getOrDefault(name, ""))) {
        throw new ConfigException(name + ": 0 would keep every node off the controller listener");
      }
    }
    validate(next);
  }

  private void validate(Map<String, String> entries) {
    try {
      security.validateEntries(entries);
    } catch (IOException | RuntimeException e) {
      throw new ConfigException(
          BrokerConfigLayers.redactedMessage(e, node.listeners().config(), List.of(entries)));
    }
  }

  /** Follows a new image. Called on the node's lane. */
  void onImage(ClusterImage image) {
    Map<String, String> entries = entriesOf(image);
    // The first image may be many changes ahead, which need not be valid as one.
    boolean validates = isCaughtUp;
    isCaughtUp = true;
    if (!entries.equals(wanted) || (!validates && security.isDegraded())) {
      wanted = entries;
      worker.execute(() -> apply(entries, validates));
    }
  }

  private void apply(Map<String, String> entries, boolean validates) {
    applyLimits(entries);
    try {
      if (validates) {
        validate(entries); // Only the active controller sees a request of --bootstrap-controller.
      }
      security.update(entries);
      isRejected = false;
    } catch (ConfigException e) {
      isRejected = true;
      log.error(
          "The controller listener keeps its previous config, because its dynamic config is unusable: {}. Correct or delete the value with castellan config before the next restart",
          e.getMessage());
    }
    if ((isRejected || security.isDegraded()) && !timer.isShutdown()) {
      Runnable retry =
          () -> {
            if (entries.equals(wanted)) {
              apply(entries, validates);
            }
          };
      var _ = timer.schedule(() -> worker.execute(retry), RETRY_SECONDS, TimeUnit.SECONDS);
    }
  }

  private void applyLimits(Map<String, String> entries) {
    Settings file = node.listeners().config();
    Map<String, String> limits = select(file.originals(), !node.isBroker());
    limits.putAll(
        BrokerConfigLayers.withoutInvalid(file, Map.of(), entries, problem -> {}).dynamicBroker());
    limits
        .entrySet()
        .removeIf(entry -> !isLimit(entry.getKey()) || shutsOut(entry.getKey(), entry.getValue()));
    try {
      quotas.update(Settings.of(file.table(), limits));
    } catch (ConfigException e) {
      log.error("The controller listener keeps its connection limits: {}", e.getMessage());
    }
  }

  private Map<String, String> entriesOf(ClusterImage image) {
    if (isStatic) {
      return Map.of();
    }
    Map<String, String> entries = select(image.config(ConfigEntity.ALL_BROKERS), false);
    entries.keySet().removeIf(name -> !isLimit(name));
    entries.putAll(select(image.brokerConfig(Integer.toString(node.nodeId())), !node.isBroker()));
    return entries;
  }

  private Map<String, String> select(Map<String, String> config, boolean withUnprefixed) {
    Map<String, String> entries = new TreeMap<>();
    config.forEach((name, value) -> {
      String listener = Settings.listenerOf(name);
      boolean applies =
          listener == null
              ? withUnprefixed && (isLimit(name) || DynamicBrokerConfigKeys.isListenerKey(name))
              : node.listeners().names().contains(listener.toUpperCase(Locale.ROOT));
      if (applies || ConfigProviderResolver.isProviderKey(name)) {
        entries.put(name, value);
      }
    });
    return entries;
  }

  private static boolean isLimit(String name) {
    return Settings.withoutListener(name).startsWith("max.connection");
  }

  private static boolean shutsOut(String name, String value) {
    return Settings.withoutListener(name).equals("max.connections") && value.strip().equals("0");
  }

  @Override
  public void close() {
    security.close();
  }
}
