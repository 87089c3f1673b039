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
public final class ClientQuotaSnapshot {
  /** The quota snapshot in which no client has a quota. */
  public static final ClientQuotaSnapshot NONE = new ClientQuotaSnapshot(Map.of());

  /**
   * The quota that applies to a client.
   *
   * @param entity the entity that shares it; for example, all of a user's clients share a user
   *     quota
   * @param limit the allowed amount per second
   */
  public record ResolvedQuota(QuotaEntity entity, double limit) {}

  private final Map<QuotaEntity, Map<ClientQuotaType, Double>> limits;
  private final Set<ClientQuotaType> configuredTypes = EnumSet.noneOf(ClientQuotaType.class);

  /** Connection rate quotas by canonical address or host name. */
  private final Map<String, Double> byAddress = new HashMap<>();

  private ClientQuotaSnapshot(Map<QuotaEntity, Map<ClientQuotaType, Double>> limits) {
    this.limits = limits;
    limits.forEach((entity, quotas) -> {
      configuredTypes.addAll(quotas.keySet());
      Double connections = quotas.get(ClientQuotaType.CONNECTION_CREATION_RATE);
      if (connections != null) {
        byAddress.put(canonicalAddress(entity.address()), connections);
      }
    });
  }

  /** Extracts the quotas from entity configs. */
  public static ClientQuotaSnapshot of(Map<QuotaEntity, Map<String, String>> configs) {
    Map<QuotaEntity, Map<ClientQuotaType, Double>> limits = new HashMap<>();
    configs.forEach((entity, config) -> {
      Map<ClientQuotaType, Double> found = parse(entity, config);
      if (!found.isEmpty()) {
        limits.put(entity, found);
      }
    });
    return limits.isEmpty() ? NONE : new ClientQuotaSnapshot(Map.copyOf(limits));
  }

  private static Map<ClientQuotaType, Double> parse(
      QuotaEntity entity, Map<String, String> config) {
    Map<ClientQuotaType, Double> found = new EnumMap<>(ClientQuotaType.class);
    config.forEach((name, text) -> {
      ClientQuotaType quotaType = ClientQuotaType.fromConfigKey(name);
      if (quotaType != null && quotaType.isIpQuota() == (entity.address() != null)) {
        try {
          found.put(quotaType, Double.valueOf(text.strip()));
        } catch (NumberFormatException invalid) {
          // Ignore a value that is not a number.
        }
      }
    });
    return found;
  }

  /**
   * Returns a snapshot that also has default quotas, which apply to client IDs for which no quota
   * is configured.
   */
  ClientQuotaSnapshot withDefaults(Map<ClientQuotaType, Double> defaultQuotas) {
    if (defaultQuotas.isEmpty()) {
      return this;
    }
    QuotaEntity anyClient = QuotaEntity.of(null, QuotaEntity.DEFAULT);
    Map<ClientQuotaType, Double> merged = new EnumMap<>(defaultQuotas);
    merged.putAll(limits.getOrDefault(anyClient, Map.of()));
    Map<QuotaEntity, Map<ClientQuotaType, Double>> all = new HashMap<>(limits);
    all.put(anyClient, merged);
    return new ClientQuotaSnapshot(Map.copyOf(all));
  }

  /** Returns whether any entity has a quota of this type. */
  public boolean hasQuota(ClientQuotaType quotaType) {
    return configuredTypes.contains(quotaType);
  }

  /** Returns all quotas by entity. */
  public Map<QuotaEntity, Map<ClientQuotaType, Double>> all() {
    return limits;
  }

  /**
   * Returns the most specific quota for a client, in Apache Kafka's order of precedence, or null.
   *
   * @param user the authenticated principal's name
   * @param client the client ID
   */
  public @Nullable ResolvedQuota find(ClientQuotaType quotaType, String user, String client) {
    String any = QuotaEntity.DEFAULT;
    QuotaEntity both = QuotaEntity.of(user, client);
    ResolvedQuota found = lookup(quotaType, both, both);
    found = found != null ? found : lookup(quotaType, QuotaEntity.of(user, any), both);
    found =
        found != null
            ? found
            : lookup(quotaType, QuotaEntity.of(user, null), QuotaEntity.of(user, null));
    found = found != null ? found : lookup(quotaType, QuotaEntity.of(any, client), both);
    found = found != null ? found : lookup(quotaType, QuotaEntity.of(any, any), both);
    found =
        found != null
            ? found
            : lookup(quotaType, QuotaEntity.of(any, null), QuotaEntity.of(user, null));
    QuotaEntity clientOnly = QuotaEntity.of(null, client);
    found = found != null ? found : lookup(quotaType, clientOnly, clientOnly);
    return found != null ? found : lookup(quotaType, QuotaEntity.of(null, any), clientOnly);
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
   * Returns the connection rate quota of an IP address, or null if it has none.
   *
   * @param host a host name that has a quota and resolves to this address, or null; see {@link
   *     #hosts()}
   */
  public @Nullable ResolvedQuota findForAddress(InetAddress address, @Nullable String host) {
    String hostAddress = address.getHostAddress();
    Double found = byAddress.get(hostAddress);
    found = found != null || host == null ? found : byAddress.get(host);
    found = found != null ? found : byAddress.get(QuotaEntity.DEFAULT);
    return found == null ? null : new ResolvedQuota(QuotaEntity.ofAddress(hostAddress), found);
  }

  /** Normalizes an address, so that {@code ::1} and {@code 0:0:0:0:0:0:0:1} are equal. */
  private static String canonicalAddress(@Nullable String address) {
    byte[] bytes = address == null ? null : NetUtil.createByteArrayFromIpAddressString(address);
    try {
      return bytes == null
          ? String.valueOf(address)
          : InetAddress.getByAddress(bytes).getHostAddress();
    } catch (UnknownHostException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  private @Nullable ResolvedQuota lookup(
      ClientQuotaType quotaType, QuotaEntity configEntity, QuotaEntity entity) {
    Double limit = limits.getOrDefault(configEntity, Map.of()).get(quotaType);
    return limit == null ? null : new ResolvedQuota(entity, limit);
  }
}
