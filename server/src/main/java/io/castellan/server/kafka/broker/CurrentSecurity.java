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
import io.castellan.server.kafka.controller.ClusterMember;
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
 * How the broker's listeners, and its connections to other brokers, are secured: as its file says,
 * and above it what ZooKeeper keeps for this broker, which is where stock has operators put their
 * passwords and change key stores (KIP-226).
 *
 * <p>Written by the thread that starts the broker, then by one lane that may wait for disks; read
 * by the event loops.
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
   * As far as the file alone says it.
   *
   * @throws ConfigException in one line that names the key, unless the rest may be in ZooKeeper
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
   * What ZooKeeper keeps for this broker, by now with no password encrypted by the secret of
   * before.
   */
  CompletableFuture<Map<String, String>> stored(ClusterMember member) {
    CompletableFuture<Map<String, String>> found = new CompletableFuture<>();
    String entity = "brokers/" + member.brokerId();
    member
        .entityAdmin()
        .read(
            entity,
            (error, stored) -> {
              Map<String, String> renewed = passwords.renewed(stored.settings());
              if (error != ErrorCode.NONE) {
                found.completeExceptionally(
                    new IOException("zookeeper: /config/" + entity + " not read (" + error + ")"));
              } else if (renewed.equals(stored.settings())) {
                found.complete(renewed);
              } else {
                // Whoever has overtaken us has encrypted what he wrote by the new secret.
                member
                    .entityAdmin()
                    .replace(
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
   * Before the first connection: this is what ZooKeeper keeps for this broker.
   *
   * @return the listeners that it is to have
   * @throws ConfigException in one line that names the key
   */
  ListenerSettings begin(Map<String, String> stored) throws IOException {
    Map<String, String> own = readable(stored);
    ListenerSettings now;
    try {
      now = DynamicListeners.of(file, own);
    } catch (ConfigException e) {
      // Else it is not the addresses' fault.
      now = DynamicListeners.of(file, DynamicListeners.withoutAddresses(own));
      log.error(
          "listeners in ZooKeeper not usable, as in server.properties: {}",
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
   * The same has changed. What may change at once was checked before it was written; of two changes
   * that follow each other quickly only the sum may be seen here, which is taken up as far as it
   * can be.
   *
   * @return the listeners that the broker is to have; null where that cannot be used, which is in
   *     the log, and changes nothing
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
          "settings of listeners not usable, those of before stay: {}",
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
      log.info("tls taken up listener={} keys={}", name, tls.keys());
    }
    if (!Objects.equals(now.security(name).sasl(), settings.security(name).sasl())) {
      log.warn("sasl of a listener has changed, from the next start on listener={}", name);
    }
  }

  /**
   * Whether these listeners could be secured. From any thread that may wait for files.
   *
   * @param open those that are there already, of which only the key stores can change
   * @throws ConfigException in one line that names the key
   * @throws IOException when a file cannot be read, or a login fails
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
        name -> log.error("{}: cannot be decrypted by password.encoder.secret, ignored", name));
  }

  /** What a listener asks of a client that has just come. */
  ListenerGuard guard(String listener) {
    return Objects.requireNonNull(ofListeners.get(listener), listener);
  }

  /** How to come to the listeners of other brokers that have the name of one of ours. */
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
