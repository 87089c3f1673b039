package io.castellan.server.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;

/**
 * Finds the keys that are set but lose to another key. The messages name no values, which may be
 * secrets.
 */
final class OverriddenKeys {
  private static final String NETWORK_THREADS = "castellan.network.threads";

  private final Settings settings;
  private final List<String> lines = new ArrayList<>();

  private OverriddenKeys(Settings settings) {
    this.settings = settings;
  }

  /** Returns one message for each overridden key of server.properties. */
  static List<String> ofBroker(Settings settings, ListenerSettings listeners) {
    OverriddenKeys keys = new OverriddenKeys(settings);
    keys.check("host.name", "listeners");
    keys.check("port", "listeners");
    keys.check("advertised.host.name", "advertised.listeners");
    keys.check("advertised.port", "advertised.listeners");
    keys.check("log.dir", "log.dirs");
    keys.check("log.retention.minutes", "log.retention.ms");
    keys.check("log.retention.hours", "log.retention.ms", "log.retention.minutes");
    keys.check("log.roll.hours", "log.roll.ms");
    keys.check("log.roll.jitter.hours", "log.roll.jitter.ms");
    keys.check("delegation.token.master.key", "delegation.token.secret.key");
    keys.check("num.io.threads", "castellan.storage.threads.per.data.dir");
    keys.check("zookeeper.ssl.protocol", "zookeeper.ssl.enabled.protocols");
    if (System.getProperty(NETWORK_THREADS) == null) {
      keys.check("num.network.threads", NETWORK_THREADS);
    } else {
      keys.add("num.network.threads", "-D" + NETWORK_THREADS);
      keys.add(NETWORK_THREADS, "-D" + NETWORK_THREADS);
    }
    String before = "log.message.timestamp.before.max.ms";
    String after = "log.message.timestamp.after.max.ms";
    if (settings.getLong(before) != Long.MAX_VALUE && settings.getLong(after) != Long.MAX_VALUE) {
      keys.add("log.message.timestamp.difference.max.ms", before + " and " + after);
    }
    if (ServerPropertiesParser.isKraftStyle(settings)) {
      keys.check("controller.quorum.bootstrap.servers", "controller.quorum.voters");
    }
    keys.checkListenerKeys(listeners.security());
    keys.checkPemStores(listeners.security());
    return keys.lines.stream().distinct().toList();
  }

  /**
   * Returns one message for each overridden key of zoo.cfg.
   *
   * @param servers this server's line first, or none
   */
  static List<String> ofZooKeeper(Settings settings, List<ServerLine> servers) {
    OverriddenKeys keys = new OverriddenKeys(settings);
    for (String prefix : List.of(ZooTls.CLIENTS, ZooTls.QUORUM)) {
      keys.check(prefix + "protocol", prefix + "enabledProtocols");
      keys.check(prefix + "keyStore.password", prefix + "keyStore.passwordPath");
      keys.check(prefix + "trustStore.password", prefix + "trustStore.passwordPath");
      keys.checkSwitch(
          prefix + "clientHostnameVerification", prefix + "hostnameVerification", false);
    }
    for (String key : List.of("multiAddress.enabled", "multiAddress.reachabilityCheckTimeoutMs")) {
      if (!Objects.equals(settings.text(key), settings.text("zookeeper." + key))) {
        keys.check("zookeeper." + key, key);
      }
    }
    keys.checkSwitch("syncEnabled", "zookeeper.observer.syncEnabled", false);
    keys.checkSwitch("zookeeper.observer.syncEnabled", "syncEnabled", false);
    keys.checkSwitch("zookeeper.admin.portUnification", "zookeeper.admin.forceHttps", true);
    if (keys.is("zookeeper.admin.enableServer", false)) {
      keys.add("zookeeper.admin.serverPort", "admin.enableServer=false");
    }
    if (keys.is("zookeeper.sessionRequireClientSASLAuth", true)) {
      if (keys.is("zookeeper.enforce.auth.enabled", false)) {
        keys.add("zookeeper.enforce.auth.enabled", "sessionRequireClientSASLAuth=true");
      }
      if (!"sasl".equals(settings.text("zookeeper.enforce.auth.schemes"))) {
        keys.add("zookeeper.enforce.auth.schemes", "sessionRequireClientSASLAuth=true");
      }
    }
    ServerLine.Client client = servers.isEmpty() ? null : servers.get(0).client();
    String address = settings.getString("clientPortAddress");
    if (client != null
        && address != null
        && !List.of("", "0.0.0.0", address).contains(client.host())) {
      keys.lines.add(
          message("the client address in server." + servers.get(0).id(), "clientPortAddress"));
    }
    // In zoo.cfg, these keys are written without the prefix of their system properties.
    return keys.lines.stream()
        .map(line -> line.replaceAll("\\bzookeeper\\.(?!multi)", ""))
        .toList();
  }

  static String message(String loser, String winner) {
    return loser + " is ignored, because it is overridden by " + winner + ". Keep only one of them";
  }

  /** A key without a prefix misleads only if no listener that it applies to is left to use it. */
  private void checkListenerKeys(Map<String, ListenerSecurity> listeners) {
    for (String key : settings.originals().keySet()) {
      ConfigKey known = settings.table().find(key);
      if (known == null
          || known.effect() != KeyEffect.OBEYED
          || !PerListenerConfigResolver.isPerListenerKey(key)
          || PerListenerConfigResolver.isJaasWithoutMechanism(key)) {
        continue;
      }
      TreeSet<String> winners = new TreeSet<>();
      listeners.forEach((name, security) -> {
        if (key.startsWith("ssl.") ? security.tls() != null : security.sasl() != null) {
          PerListenerConfigResolver keys = new PerListenerConfigResolver(settings, name);
          boolean differs = !Objects.equals(keys.text(key), settings.text(key));
          winners.add(differs ? keys.effectiveKey(key) : key);
        }
      });
      if (!winners.isEmpty() && !winners.contains(key)) {
        add(key, String.join(" and ", winners));
      }
    }
  }

  /** PEM text wins over a file, even if only the file is set for the listener. */
  private void checkPemStores(Map<String, ListenerSecurity> listeners) {
    for (String pem : List.of("ssl.keystore.key", "ssl.truststore.certificates")) {
      String location = pem.substring(0, pem.lastIndexOf('.')) + ".location";
      for (String name : new TreeSet<>(listeners.keySet())) {
        PerListenerConfigResolver keys = new PerListenerConfigResolver(settings, name);
        // A listener's own PEM text leaves the common file to the other listeners.
        boolean fileIsShared =
            keys.listenerOverride(pem) != null && keys.listenerOverride(location) == null;
        if (!fileIsShared && !keys.textOrEmpty(pem).isEmpty()) {
          add(keys.effectiveKey(location), keys.effectiveKey(pem));
        }
      }
    }
  }

  /** Reports {@code loser} if one of the winners, listed by precedence, is set. */
  private void check(String loser, String... winners) {
    for (String winner : winners) {
      if (hasValue(winner)) {
        add(loser, winner);
        return;
      }
    }
  }

  private void checkSwitch(String loser, String winner, boolean winningValue) {
    if (is(loser, true) && is(winner, winningValue)) {
      add(loser, winner + "=" + winningValue);
    }
  }

  private boolean is(String key, boolean value) {
    return settings.isSet(key) && settings.getBoolean(key) == value;
  }

  private boolean hasValue(String key) {
    return !settings.originals().getOrDefault(key, "").isBlank();
  }

  private void add(String loser, String winner) {
    if (hasValue(loser)) {
      Integer line = settings.diagnostics().lines().get(loser);
      lines.add((line == null ? "" : "line " + line + ": ") + message(loser, winner));
    }
  }
}
