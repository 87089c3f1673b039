package io.castellan.server.kafka.security.runtime;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ControllerListenerSettings;
import io.castellan.server.config.Endpoint;
import io.castellan.server.config.ListenerSecurity;
import io.castellan.server.config.ListenerSettings;
import io.castellan.server.config.Settings;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.config.TlsStore;
import io.castellan.server.config.dynamic.AllowedCertificateChanges;
import io.castellan.server.config.dynamic.BrokerConfigLayers;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.config.dynamic.DynamicConfigPasswordCipher;
import io.castellan.server.config.dynamic.DynamicListenerConfig;
import io.castellan.server.config.dynamic.ListenerFallbacks;
import io.castellan.server.kafka.network.ListenerAuthConfig;
import io.castellan.server.kafka.store.ConfigStore;
import io.castellan.server.net.ChannelSecurityInitializer;
import io.castellan.server.tls.KeystoreUpdateValidator;
import io.castellan.server.tls.ListenerTlsMode;
import io.castellan.server.tls.TlsContext;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the current TLS and SASL configuration of the broker's listeners and inter-broker
 * connections. Per-broker dynamic config in ZooKeeper overrides server.properties; as in Apache
 * Kafka, operators store passwords and change key stores there (KIP-226).
 *
 * <p>Written by the startup thread, then by one lane that may block on disk I/O. Read by the event
 * loops.
 */
public final class ListenerSecurityManager implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ListenerSecurityManager.class);

  private static final String REMEDY = "Correct or delete the value with castellan config";

  private final Settings staticConfig;
  private final DynamicConfigPasswordCipher passwords;
  private final ListenerSecurityFactory securityFactory;
  private final Codecs codecs;
  private final Map<String, ListenerAuthConfig> authConfigs = new ConcurrentHashMap<>();
  private final Map<String, ChannelSecurityInitializer> interBrokerSecurity =
      new ConcurrentHashMap<>();

  /** Null if these are a broker's listeners. */
  private final @Nullable ControllerListenerSettings controller;

  private final boolean connects;
  private volatile ListenerSettings settings;
  private boolean initialized;

  /** The listeners that do not follow their dynamic config, because it is unusable. */
  private final Set<String> degraded = ConcurrentHashMap.newKeySet();

  /**
   * Configures security from server.properties alone.
   *
   * @throws ConfigException if the config is invalid on a new broker without a password encoder
   *     secret; the message names the key. Otherwise validation waits for the dynamic config in
   *     ZooKeeper, which may supply passwords or name other files
   */
  public ListenerSecurityManager(
      BrokerConfig config, ListenerSecurityFactory securityFactory, Codecs codecs)
      throws IOException {
    this.staticConfig = config.settings();
    this.passwords = DynamicConfigPasswordCipher.of(config);
    this.securityFactory = securityFactory;
    this.codecs = codecs;
    this.controller = null;
    this.connects = true;
    this.settings = config.listeners();
    try {
      for (Endpoint endpoint : settings.listeners()) {
        open(endpoint.name(), settings.security(endpoint.name()), settings);
      }
      initialized = true;
    } catch (ConfigException e) {
      if (!passwords.hasSecret()) {
        if (config.logs().dirs().stream()
            .noneMatch(dir -> Files.exists(dir.resolve("meta.properties")))) {
          close();
          throw e;
        }
        log.warn(
            "{}. Startup will fail unless a dynamic broker config replaces this value",
            e.getMessage());
      }
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  /**
   * Creates the manager of a node's controller listeners, whose addresses are fixed. Nothing is
   * loaded before {@link #initialize}.
   *
   * @param connects whether the node needs credentials for other controllers
   */
  public ListenerSecurityManager(
      ControllerListenerSettings controller,
      boolean connects,
      ListenerSecurityFactory securityFactory,
      Codecs codecs) {
    this.staticConfig = controller.config();
    this.passwords = new DynamicConfigPasswordCipher(null, null, true);
    this.securityFactory = securityFactory;
    this.codecs = codecs;
    this.controller = controller;
    this.connects = connects;
    this.settings = listenersOf(controller);
  }

  /** Includes the listener to which a node only connects. */
  private static ListenerSettings listenersOf(ControllerListenerSettings controller) {
    Map<String, String> protocols = new HashMap<>();
    controller
        .security()
        .forEach((name, security) ->
            protocols.put(
                name,
                (security.sasl() == null ? "" : "SASL_")
                    + (security.tls() == null ? "PLAINTEXT" : "SSL")));
    List<Endpoint> all =
        protocols.keySet().stream().map(name -> new Endpoint(name, "", 0)).toList();
    String first = controller.names().get(0);
    return new ListenerSettings(all, all, protocols, controller.security(), first, first);
  }

  private boolean accepts(String name) {
    return controller == null
        || controller.bound().stream().anyMatch(endpoint -> endpoint.name().equals(name));
  }

  private ListenerSecurity securityOf(
      Map<String, String> entries, ListenerSettings addresses, String name) {
    return controller == null
        ? DynamicListenerConfig.securityOf(staticConfig, entries, addresses, name)
        : DynamicListenerConfig.controllerSecurityOf(staticConfig, entries, name);
  }

  /** Sets up a listener from scratch. Nothing changes if that fails. */
  private void open(String name, ListenerSecurity security, ListenerSettings addresses)
      throws IOException {
    ListenerAuthConfig authConfig =
        accepts(name)
            ? securityFactory.forListener(name, security, addresses.isInternal(name))
            : null;
    try {
      if (addresses.isInternal(name)) {
        interBrokerSecurity.put(name, outgoing(name, security, addresses, /* logInNow= */ true));
      }
    } catch (IOException | RuntimeException e) {
      closeSasl(authConfig);
      throw e;
    }
    if (authConfig != null) {
      closeSasl(authConfigs.put(name, authConfig));
    }
  }

  private ChannelSecurityInitializer outgoing(
      String name, ListenerSecurity security, ListenerSettings addresses, boolean logInNow)
      throws IOException {
    if (!connects) {
      return ChannelSecurityInitializer.NONE;
    }
    return ListenerSecurityFactory.forInterBrokerConnections(
        staticConfig, addresses.withSecurity(Map.of(name, security)), name, codecs, logInNow);
  }

  /**
   * Reads this broker's dynamic config from ZooKeeper, re-encrypting any password that still uses
   * the old encoder secret.
   */
  public CompletableFuture<Map<String, String>> readDynamicConfig(
      int brokerId, ConfigStore configStore) {
    CompletableFuture<Map<String, String>> result = new CompletableFuture<>();
    ConfigEntity entity = ConfigEntity.broker(Integer.toString(brokerId));
    configStore.read(
        entity,
        (error, stored) -> {
          Map<String, String> reencrypted = passwords.reencrypt(stored.config());
          if (error != ErrorCode.NONE) {
            result.completeExceptionally(
                new IOException(
                    "Failed to read /config/brokers/"
                        + brokerId
                        + " from ZooKeeper ("
                        + error
                        + ")"));
          } else if (reencrypted.equals(stored.config())) {
            result.complete(reencrypted);
          } else {
            // A version conflict needs no retry, because the concurrent writer has already
            // encrypted the passwords with the new secret.
            configStore.replace(
                entity,
                stored,
                reencrypted,
                () -> result.complete(reencrypted),
                written -> result.complete(reencrypted));
          }
        });
    return result;
  }

  /**
   * Applies this broker's dynamic config at startup, before the first connection is accepted.
   *
   * @return the listeners that the broker should open
   * @throws ConfigException if server.properties is invalid, or the inter-broker listener has no
   *     usable config; the message names the key
   */
  public ListenerSettings initialize(Map<String, String> stored) throws IOException {
    Map<String, String> dynamicConfig = decrypt(stored);
    ListenerSettings addresses =
        addresses(
            dynamicConfig,
            () -> DynamicListenerConfig.usableAddresses(staticConfig, dynamicConfig));
    Map<String, ListenerSecurity> usable = new HashMap<>();
    for (Endpoint endpoint : addresses.listeners()) {
      String name = endpoint.name();
      Map<String, String> entries =
          DynamicListenerConfig.securityEntries(dynamicConfig, addresses, name);
      boolean isStatic = settings.keeps(name, addresses);
      try {
        ListenerSecurity security = securityOf(entries, addresses, name);
        if (!(initialized && isStatic && security.equals(settings.security(name)))) {
          open(name, security, addresses);
        }
        usable.put(name, security);
      } catch (IOException | RuntimeException e) {
        if (isStatic && entries.isEmpty()) {
          throw e;
        }
        openFallback(name, entries, addresses, e).ifPresent(security -> usable.put(name, security));
      }
    }
    return adopt(addresses.withSecurity(usable));
  }

  private ListenerSettings addresses(
      Map<String, String> dynamicConfig, Supplier<ListenerSettings> fallback) {
    if (controller != null) {
      return listenersOf(controller);
    }
    try {
      return DynamicListenerConfig.addressesOf(staticConfig, dynamicConfig);
    } catch (ConfigException e) {
      ListenerSettings addresses = fallback.get();
      log.error(
          "Ignoring invalid listener addresses in the dynamic broker config: {}. {} listeners={}",
          describe(e, dynamicConfig),
          REMEDY,
          addresses.listeners());
      return addresses;
    }
  }

  /**
   * Opens a listener whose dynamic config is unusable with values from server.properties, if that
   * admits nobody else.
   *
   * @return empty if the listener must stay closed, which an inter-broker listener cannot
   */
  private Optional<ListenerSecurity> openFallback(
      String name, Map<String, String> entries, ListenerSettings addresses, Exception problem)
      throws IOException {
    degraded.add(name);
    // An I/O failure means that a service such as an identity provider is down, not a bad value.
    IOException outage = problem instanceof IOException e ? e : null;
    for (Iterator<Map<String, String>> fallbacks = ListenerFallbacks.of(entries).iterator();
        outage == null && fallbacks.hasNext(); ) {
      Map<String, String> fallback = fallbacks.next();
      Set<String> ignored = new TreeSet<>(entries.keySet());
      ignored.removeIf(key -> Objects.equals(entries.get(key), fallback.get(key)));
      try {
        ListenerSecurity security = securityOf(fallback, addresses, name);
        if (ignored.stream().anyMatch(ListenerFallbacks::isTrustKey)) {
          security = withNarrowTrust(security, addresses.isInternal(name));
        }
        open(name, security, addresses);
        log.error(
            "Listener {} runs without its dynamic configs {}, because they are unusable: {}. {}",
            name,
            ignored,
            describe(problem, entries),
            REMEDY);
        return Optional.of(security);
      } catch (IOException e) {
        outage = e;
      } catch (RuntimeException e) {
        log.debug("A fallback is unusable too listener={} without={}", name, ignored);
      }
    }
    if (controller == null && !addresses.isInternal(name)) {
      log.error(
          "Listener {} stays closed, because its dynamic config is unusable and server.properties"
              + " has no safe substitute: {}. {}",
          name,
          describe(problem, entries),
          REMEDY);
      return Optional.empty();
    }
    if (outage != null) {
      throw outage;
    }
    throw new ConfigException(
        "The dynamic config of the %s listener %s is unusable, and server.properties has no safe substitute: %s"
            .formatted(
                controller == null ? "inter-broker" : "controller",
                name,
                describe(problem, entries)));
  }

  /**
   * Makes the static trust store safe to use in place of a dynamic one, which may have dropped an
   * issuer on purpose. Brokers had to trust the issuer of their own certificate in any case.
   *
   * @throws ConfigException if no issuer is known to be trusted
   */
  private static ListenerSecurity withNarrowTrust(ListenerSecurity security, boolean internal) {
    TlsSettings tls = Objects.requireNonNull(security.tls());
    if (!internal && tls.clientCertificates() == TlsSettings.ClientCertificates.NONE) {
      return security;
    }
    String issuers = internal ? TlsContext.open(tls).ownIssuers() : "";
    if (issuers.isEmpty()) {
      throw new ConfigException("The static trust store may admit other clients");
    }
    TlsStore trust = new TlsStore(tls.trust().key(), "", "PEM", "", "", "", issuers);
    return new ListenerSecurity(
        new TlsSettings(
            tls.keys(),
            trust,
            tls.protocols(),
            tls.cipherSuites(),
            tls.clientCertificates(),
            tls.names(),
            tls.revocation(),
            tls.reloads(),
            tls.algorithms()),
        security.subjectNames(),
        security.sasl());
  }

  private ListenerSettings adopt(ListenerSettings updated) {
    settings = updated;
    closeRemovedListeners();

    return updated;
  }

  private String describe(Exception problem, Map<String, String> dynamicConfig) {
    return BrokerConfigLayers.redactedMessage(problem, staticConfig, List.of(dynamicConfig));
  }

  /** Returns whether a listener does not follow its dynamic config, so that a retry may help. */
  public boolean isDegraded() {
    return !degraded.isEmpty();
  }

  /**
   * Applies a change to this broker's dynamic config.
   *
   * <p>Two changes made in quick succession may arrive as one. Each was validated separately before
   * it was written to ZooKeeper, so the parts of the combined change that can take effect are
   * applied.
   *
   * @return the listeners that the broker should have. An open listener whose new config is
   *     unusable keeps its current one
   */
  public ListenerSettings update(Map<String, String> stored) {
    Map<String, String> dynamicConfig = decrypt(stored);
    ListenerSettings addresses = addresses(dynamicConfig, () -> settings);
    degraded.removeIf(
        name -> addresses.listeners().stream().noneMatch(endpoint -> endpoint.name().equals(name)));
    Map<String, ListenerSecurity> usable = new HashMap<>();
    for (Endpoint endpoint : addresses.listeners()) {
      String name = endpoint.name();
      Map<String, String> entries =
          DynamicListenerConfig.securityEntries(dynamicConfig, addresses, name);
      boolean isOpen = settings.keeps(name, addresses);
      try {
        ListenerSecurity security = securityOf(entries, addresses, name);
        if (isOpen) {
          reloadKeyStore(name, security, addresses);
        } else {
          open(name, security, addresses);
        }
        usable.put(name, security);
        degraded.remove(name);
      } catch (IOException | RuntimeException e) {
        degraded.add(name);
        log.error(
            "Listener {} {}, because its dynamic config is unusable: {}. {}",
            name,
            isOpen ? "keeps its previous config" : "stays closed",
            describe(e, entries),
            REMEDY);
        if (isOpen) {
          usable.put(name, settings.security(name));
        } else if (addresses.isInternal(name)) {
          return settings;
        }
      }
    }
    return adopt(addresses.withSecurity(usable));
  }

  private void reloadKeyStore(String name, ListenerSecurity security, ListenerSettings addresses)
      throws IOException {
    TlsSettings tls = security.tls();
    if (tls != null && !tls.equals(settings.security(name).tls())) {
      ListenerTlsMode tlsMode =
          accepts(name)
              ? ListenerSecurityFactory.tlsMode(name, tls, addresses.isInternal(name))
              : null;
      if (addresses.isInternal(name)) {
        interBrokerSecurity.put(name, outgoing(name, security, addresses, /* logInNow= */ false));
      }
      if (tlsMode != null) {
        authConfigs.computeIfPresent(
            name, (listenerName, authConfig) -> authConfig.withTls(tlsMode));
      }
      log.info("Reloaded TLS config listener={} keystore={}", name, tls.keys());
    }
    if (!security.subjectNames().equals(settings.security(name).subjectNames())) {
      log.warn(
          "ssl.principal.mapping.rules of a listener changed; restart the node to apply it listener={}",
          name);
    }
    if (!Objects.equals(security.sasl(), settings.security(name).sasl())) {
      log.warn(
          "The SASL config of a listener changed; restart the broker to apply it listener={}",
          name);
    }
  }

  /**
   * Checks that the security config of the listeners is usable. Callable from any thread that may
   * block on file I/O.
   *
   * @param open the listeners that are already open. Their SASL config is checked too, because the
   *     next start applies it
   * @throws ConfigException if the config is invalid; the message names the key
   * @throws IOException if a file cannot be read or a login fails
   */
  public void validate(ListenerSettings listeners, Set<String> open) throws IOException {
    for (Map.Entry<String, ListenerSecurity> listener : listeners.security().entrySet()) {
      String name = listener.getKey();
      ListenerSecurity next = listener.getValue();
      ListenerSecurity current = open.contains(name) ? settings.security().get(name) : null;
      if (current == null
          || !Objects.equals(current.sasl(), next.sasl())
          || !current.subjectNames().equals(next.subjectNames())) {
        if (accepts(name)) {
          closeSasl(securityFactory.forListener(name, next, listeners.isInternal(name)));
        }
        if (listeners.isInternal(name)) {
          var _ = outgoing(name, next, listeners, /* logInNow= */ false);
        }
      }
      if (current != null && current.tls() != null && next.tls() != null) {
        checkTlsChange(name, current.tls(), next.tls());
      }
    }
  }

  /** Like {@link #validate}, for the open listeners under another dynamic config. */
  public void validateEntries(Map<String, String> dynamicConfig) throws IOException {
    ListenerSettings current = settings;
    Map<String, ListenerSecurity> next = new HashMap<>();
    for (String name : current.security().keySet()) {
      next.put(
          name,
          securityOf(
              DynamicListenerConfig.securityEntries(dynamicConfig, current, name), current, name));
    }
    validate(current.withSecurity(next), next.keySet());
  }

  private void checkTlsChange(String listener, TlsSettings current, TlsSettings next) {
    if (!accepts(listener)) {
      var _ = TlsContext.open(next);
      return;
    }
    // A degraded listener has a stand-in certificate, whose names the right one need not keep.
    if (!current.keys().equals(next.keys()) && !degraded.contains(listener)) {
      KeystoreUpdateValidator.check(
          current.keys(), next.keys(), AllowedCertificateChanges.allowed(staticConfig, listener));
    }
    Objects.requireNonNull(authConfig(listener).tls()).context().checkChange(next);
  }

  /**
   * Closes the SASL mechanisms of removed listeners. Their auth configs stay in the map, because a
   * removed listener still accepts connections until its port is closed.
   */
  private void closeRemovedListeners() {
    authConfigs.forEach((name, authConfig) -> {
      if (!settings.security().containsKey(name)) {
        closeSasl(authConfig);
      }
    });
  }

  private static void closeSasl(@Nullable ListenerAuthConfig authConfig) {
    if (authConfig != null && authConfig.sasl() != null) {
      authConfig.sasl().close();
    }
  }

  /** Stops the background work of all SASL mechanisms. */
  @Override
  public void close() {
    authConfigs.values().forEach(ListenerSecurityManager::closeSasl);
  }

  private Map<String, String> decrypt(Map<String, String> stored) {
    return passwords.decode(
        DynamicListenerConfig.listenerEntries(stored),
        name ->
            log.error(
                "Ignoring dynamic broker config {}: it cannot be decrypted with"
                    + " password.encoder.secret",
                name));
  }

  /** Returns the TLS and SASL requirements for new connections to a listener. */
  public ListenerAuthConfig authConfig(String listener) {
    return Objects.requireNonNull(authConfigs.get(listener), listener);
  }

  /**
   * Returns the TLS and SASL setup for connections from this broker to the given listener on other
   * brokers.
   */
  public ChannelSecurityInitializer interBrokerSecurity(String listener) {
    return new ChannelSecurityInitializer() {
      @Override
      public void onAccepted(Channel channel) {}

      @Override
      public void onConnecting(Channel channel, InetSocketAddress address) {
        Objects.requireNonNull(interBrokerSecurity.get(listener), listener)
            .onConnecting(channel, address);
      }
    };
  }
}
