package io.castellan.server.kafka.quota;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of all client quotas, which resolves the quota that applies to a client.
 */
public final class QuotaRules {
  /** The snapshot without quotas. */
  public static final QuotaRules NONE = new QuotaRules(Map.of());

  /**
   * The quota that applies to a client.
   *
   * @param entity the entity that shares it; for example, all of a user's clients share a user
   *     quota
   * @param limit the allowed amount per second
   */
  public record Limit(QuotaEntity whose, double limit) {}

  private final Map<QuotaEntity, Map<QuotaKey, Double>> limits;
  private final Set<QuotaKey> limited = EnumSet.noneOf(QuotaKey.class);

  /** Connection rate quotas by canonical address or host name. */
  private final Map<String, Double> byAddress = new HashMap<>();

  private QuotaRules(Map<QuotaEntity, Map<QuotaKey, Double>> limits) {
    this.limits = limits;
    limits.forEach(
        (entity, each) -> {
          limited.addAll(each.keySet());
          Double connections = each.get(QuotaKey.CONNECTION_CREATION_RATE);
          if (connections != null) {
            byAddress.put(plain(entity.address()), connections);
          }
        });
  }

  /** Extracts the quotas from entity configs. */
  public static QuotaRules of(Map<QuotaEntity, Map<String, String>> configs) {
    Map<QuotaEntity, Map<QuotaKey, Double>> limits = new HashMap<>();
    configs.forEach(
        (entity, config) -> {
          Map<QuotaKey, Double> found = read(entity, config);
          if (!found.isEmpty()) {
            limits.put(entity, found);
          }
        });
    return limits.isEmpty() ? NONE : new QuotaRules(Map.copyOf(limits));
  }

  private static Map<QuotaKey, Double> read(QuotaEntity entity, Map<String, String> config) {
    Map<QuotaKey, Double> found = new EnumMap<>(QuotaKey.class);
    config.forEach(
        (name, text) -> {
          QuotaKey key = QuotaKey.of(name);
          if (key != null && key.isOfAddresses() == (entity.address() != null)) {
            try {
              found.put(key, Double.valueOf(text.strip()));
            } catch (NumberFormatException somebodyElsesValue) {
              // Ignore a value that is not a number.
            }
          }
        });
    return found;
  }

  /** Returns a snapshot with default quotas for client IDs that have no other. */
  QuotaRules above(Map<QuotaKey, Double> fallback) {
    if (fallback.isEmpty()) {
      return this;
    }
    QuotaEntity anyClient = QuotaEntity.of(null, QuotaEntity.DEFAULT);
    Map<QuotaKey, Double> merged = new EnumMap<>(fallback);
    merged.putAll(limits.getOrDefault(anyClient, Map.of()));
    Map<QuotaEntity, Map<QuotaKey, Double>> all = new HashMap<>(limits);
    all.put(anyClient, merged);
    return new QuotaRules(Map.copyOf(all));
  }

  /** Returns whether any entity has a quota of this type. */
  public boolean limit(QuotaKey key) {
    return limited.contains(key);
  }

  /** Returns all quotas by entity. */
  public Map<QuotaEntity, Map<QuotaKey, Double>> all() {
    return limits;
  }

  /**
   * Returns the most specific quota for a client, in Apache Kafka's order of precedence, or null.
   *
   * @param user the authenticated principal's name
   * @param client the client ID
   */
  public @Nullable Limit find(QuotaKey key, String user, String client) {
    String any = QuotaEntity.DEFAULT;
    QuotaEntity both = QuotaEntity.of(user, client);
    Limit found = at(key, both, both);
    found = found != null ? found : at(key, QuotaEntity.of(user, any), both);
    found = found != null ? found : at(key, QuotaEntity.of(user, null), QuotaEntity.of(user, null));
    found = found != null ? found : at(key, QuotaEntity.of(any, client), both);
    found = found != null ? found : at(key, QuotaEntity.of(any, any), both);
    found = found != null ? found : at(key, QuotaEntity.of(any, null), QuotaEntity.of(user, null));
    QuotaEntity byName = QuotaEntity.of(null, client);
    found = found != null ? found : at(key, byName, byName);
    return found != null ? found : at(key, QuotaEntity.of(null, any), byName);
  }

  /** Returns the host names that have quotas and must be resolved through DNS. */
  public Set<String> hosts() {
    Set<String> hosts = new HashSet<>(byAddress.keySet());
    hosts.removeIf(name -> name.equals(QuotaEntity.DEFAULT) || isAddress(name));
    return hosts;
  }

  /** Returns whether the text is an IP address rather than a host name. */
  public static boolean isAddress(String text) {
    return NetUtil.createByteArrayFromIpAddressString(text) != null;
  }

  /**
   * Returns the connection rate quota of an address, or null.
   *
   * @param host the name in {@link #hosts()} that resolves to this address, if any
   */
  public @Nullable Limit ofAddress(InetAddress address, @Nullable String host) {
    String own = address.getHostAddress();
    Double found = byAddress.get(own);
    found = found != null || host == null ? found : byAddress.get(host);
    found = found != null ? found : byAddress.get(QuotaEntity.DEFAULT);
    return found == null ? null : new Limit(QuotaEntity.ofAddress(own), found);
  }

  /** Normalizes an address, so that {@code ::1} and {@code 0:0:0:0:0:0:0:1} are equal. */
  private static String plain(@Nullable String address) {
    byte[] bytes = address == null ? null : NetUtil.createByteArrayFromIpAddressString(address);
    try {
      return bytes == null
          ? String.valueOf(address)
          : InetAddress.getByAddress(bytes).getHostAddress();
    } catch (UnknownHostException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  private @Nullable Limit at(QuotaKey key, QuotaEntity where, QuotaEntity whose) {
    Double limit = limits.getOrDefault(where, Map.of()).get(key);
    return limit == null ? null : new Limit(whose, limit);
  }
}
