package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.BrokerLayers;
import io.castellan.server.config.CertificateChanges;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.DynamicListeners;
import io.castellan.server.config.Endpoint;
import io.castellan.server.config.ListenerSecurity;
import io.castellan.server.config.ListenerSettings;
import io.castellan.server.config.Settings;
import io.castellan.server.config.StoredPasswords;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.config.TlsStore;
import io.castellan.server.kafka.ListenerGuard;
import io.castellan.server.kafka.controller.EntityAdmin;
import io.castellan.server.net.ChannelSecurity;
import io.castellan.server.tls.KeystoreUpdate;
import io.castellan.server.tls.Tls;
import io.castellan.server.tls.TlsPort;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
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
final class CurrentSecurity {
  private static final Logger log = LoggerFactory.getLogger(CurrentSecurity.class);

  private final Settings file;
  private final StoredPasswords passwords;
  private final Guards guards;
  private final Codecs codecs;
  private final Map<String, ListenerGuard> ofListeners = new ConcurrentHashMap<>();
  private final Map<String, ChannelSecurity> ofLinks = new ConcurrentHashMap<>();
  private volatile ListenerSettings settings;
  private boolean complete;

  /**
   * Configures security from server.properties alone.
   *
   * @throws ConfigException if the config is invalid, unless the missing values may be in
   *     ZooKeeper; the message names the key
   */
  CurrentSecurity(BrokerConfig config, Guards guards, Codecs codecs) throws IOException {
    this.file = config.settings();
    this.passwords = StoredPasswords.of(file);
    this.guards = guards;
    this.codecs = codecs;
    this.settings = config.listeners();
    try {
      secure();
      complete = true;
    } catch (ConfigException e) {
      if (!passwords.areReadable()) {
        throw e;
      }
    }
  }

  private void secure() throws IOException {
    for (Endpoint endpoint : settings.listeners()) {
      String name = endpoint.name();
      ofListeners.put(name, guards.of(name, settings.security(name)));
    }
    for (String name : Set.copyOf(List.of(settings.interBroker(), settings.control()))) {
      ofLinks.put(name, Guards.ofLinks(settings, name, codecs));
    }
  }

  /**
   * Reads this broker's dynamic config from ZooKeeper, re-encrypting any password that still uses
   * the old encoder secret.
   */
  CompletableFuture<Map<String, String>> stored(int brokerId, EntityAdmin entityAdmin) {
    CompletableFuture<Map<String, String>> found = new CompletableFuture<>();
    String entity = "brokers/" + brokerId;
    entityAdmin.read(
        entity,
        (error, stored) -> {
          Map<String, String> renewed = passwords.renewed(stored.settings());
          if (error != ErrorCode.NONE) {
            found.completeExceptionally(
                new IOException(
                    "Failed to read /config/" + entity + " from ZooKeeper (" + error + ")"));
          } else if (renewed.equals(stored.settings())) {
            found.complete(renewed);
          } else {
            // If a concurrent write wins, that writer has already encrypted its values with the new
            // secret.
            entityAdmin.replace(
                entity,
                stored,
                renewed,
                () -> found.complete(renewed),
                written -> found.complete(renewed));
          }
        });
    return found;
  }

  /**
   * Applies this broker's dynamic config at startup, before the first connection is accepted.
   *
   * @return the listeners that the broker should open
   * @throws ConfigException if the config is invalid; the message names the key
   */
  ListenerSettings begin(Map<String, String> stored) throws IOException {
    Map<String, String> own = readable(stored);
    ListenerSettings now;
    try {
      now = DynamicListeners.of(file, own);
    } catch (ConfigException e) {
      // If this throws too, the addresses were not the cause and startup fails.
      now = DynamicListeners.of(file, DynamicListeners.withoutAddresses(own));
      log.error(
          "Ignoring invalid listener addresses in ZooKeeper and using those in server.properties:"
              + " {}",
          BrokerLayers.told(e, file, List.of(own)));
    }
    boolean secured = complete && now.security().equals(settings.security());
    settings = now;
    if (!secured) {
      secure();
      complete = true;
    }
    return now;
  }

  /**
   * Applies a change to this broker's dynamic config. Each change was validated before it was
   * written, but two quick changes may arrive here as one, which is applied as far as possible.
   *
   * @return the listeners that the broker should have, or null if the config is invalid, in which
   *     case the error is logged and nothing changes
   */
  @Nullable ListenerSettings update(Map<String, String> stored) {
    Map<String, String> own = readable(stored);
    try {
      ListenerSettings now = DynamicListeners.of(file, own);
      for (Endpoint endpoint : now.listeners()) {
        String name = endpoint.name();
        if (settings.keeps(name, now)) {
          takeUpKeys(name, now);
        } else {
          ofListeners.put(name, guards.of(name, now.security(name)));
        }
      }
      settings = now;
      return now;
    } catch (ConfigException | IOException e) {
      log.error(
          "Invalid dynamic listener config; keeping the previous config: {}",
          BrokerLayers.told(e, file, List.of(own)));
      return null;
    }
  }

  private void takeUpKeys(String name, ListenerSettings now) throws IOException {
    TlsSettings tls = now.security(name).tls();
    if (tls != null && !tls.equals(settings.security(name).tls())) {
      TlsPort port = new TlsPort(Tls.open(tls), false);
      ofListeners.computeIfPresent(name, (same, guard) -> guard.with(port));
      if (ofLinks.containsKey(name)) {
        ofLinks.put(name, Guards.ofLinks(now, name, codecs));
      }
      log.info("Reloaded TLS config listener={} keystore={}", name, tls.keys());
    }
    if (!Objects.equals(now.security(name).sasl(), settings.security(name).sasl())) {
      log.warn(
          "The SASL config of a listener changed; restart the broker to apply it listener={}",
          name);
    }
  }

  /**
   * Checks that the security config of the listeners is usable. Callable from any thread that may
   * block on file I/O.
   *
   * @param open the listeners that are already open, for which only the key stores can change
   * @throws ConfigException if the config is invalid; the message names the key
   * @throws IOException if a file cannot be read or a login fails
   */
  void tryOut(ListenerSettings listeners, Set<String> open) throws IOException {
    for (Map.Entry<String, ListenerSecurity> listener : listeners.security().entrySet()) {
      TlsSettings tls = listener.getValue().tls();
      if (!open.contains(listener.getKey())) {
        guards.of(listener.getKey(), listener.getValue());
      } else if (tls != null) {
        Tls.open(tls);
        checkKeystoreUpdate(listener.getKey(), tls.keys());
      }
    }
  }

  private void checkKeystoreUpdate(String listener, TlsStore next) {
    ListenerSecurity security = settings.security().get(listener);
    TlsSettings current = security == null ? null : security.tls();
    if (current != null && !current.keys().equals(next)) {
      KeystoreUpdate.check(current.keys(), next, CertificateChanges.allowed(file, listener));
    }
  }

  private Map<String, String> readable(Map<String, String> stored) {
    return passwords.decode(
        DynamicListeners.concerning(stored),
        name ->
            log.error(
                "Ignoring dynamic broker config {}: it cannot be decrypted with"
                    + " password.encoder.secret",
                name));
  }

  /** Returns the TLS and SASL requirements for new connections to a listener. */
  ListenerGuard guard(String listener) {
    return Objects.requireNonNull(ofListeners.get(listener), listener);
  }

  /**
   * Returns the security for outgoing connections to the listener of the same name on other
   * brokers.
   */
  ChannelSecurity links(String listener) {
    return new ChannelSecurity() {
      @Override
      public void onAccepted(Channel channel) {}

      @Override
      public void onDialing(Channel channel, InetSocketAddress address) {
        Objects.requireNonNull(ofLinks.get(listener), listener).onDialing(channel, address);
      }
    };
  }
}
