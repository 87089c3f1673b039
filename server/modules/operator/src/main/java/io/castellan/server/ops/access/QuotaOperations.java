package io.castellan.server.ops.access;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.config.ConfigNameTypoSuggester;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.admin.AclCalls;
import io.castellan.server.kafkaclient.admin.ChangeBarrier;
import io.castellan.server.kafkaclient.admin.QuotaCalls;
import io.castellan.server.kafkaclient.admin.ScramCalls;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Lists and changes client quotas (KIP-546). A change returns when the brokers list it. */
public record QuotaOperations(KafkaClusterClient kafka, ChangeBarrier barrier) {
  public static final String DEFAULT_RISK =
      "A default applies to every matching client that has no quota of its own.";
  public static final String DELETION_RISK =
      "These clients fall back to the next matching quota, or to no limit.";

  /** Returns all quotas, sorted by entity and key. */
  public static List<ClientQuota> list(KafkaClusterClient kafka) {
    kafka.require(ApiKey.DESCRIBE_CLIENT_QUOTAS, "2.6", "Reading or changing quotas");
    return quotas(kafka.sendToAnyBroker(QuotaCalls.describe()).orThrow("list quotas")).stream()
        .sorted(
            Comparator.comparing((ClientQuota quota) -> quota.entity().describe())
                .thenComparing(ClientQuota::key))
        .toList();
  }

  /**
   * Returns a warning if a name may be mistyped, and otherwise null. Brokers take a quota for any
   * name, and do not list the users who log in with PLAIN, a certificate or a token.
   */
  public static @Nullable String doubtAbout(KafkaClusterClient kafka, String user) {
    Set<String> known = new TreeSet<>();
    List<Supplier<Stream<String>>> sources =
        List.of(
            () -> UserOperations.list(kafka).stream().map(ScramCalls.ScramUser::name),
            () ->
                kafka.sendToAnyBroker(AclCalls.describe(null, null)).value().stream()
                    .map(acl -> acl.principal().replaceFirst("^User:", "")),
            () -> list(kafka).stream().flatMap(quota -> Stream.ofNullable(quota.entity().user())));
    for (Supplier<Stream<String>> source : sources) {
      try {
        source.get().forEach(known::add);
      } catch (OperationException unavailable) {
        // The user may not read this source, or the brokers lack it. The warning allows for that.
      }
    }
    if (known.contains(user)) {
      return null;
    }
    String nearest = ConfigNameTypoSuggester.nearest(user, known);
    return "No SCRAM user, ACL or quota that you can see has the name "
        + user
        + (nearest == null ? "." : ". Did you mean " + nearest + "?");
  }

  public void set(ClientQuota quota) {
    alter(quota.checked().entity(), quota.key(), quota.value());
  }

  public void delete(ClientQuotaTarget entity, String key) {
    ClientQuota.checkKey(entity, key);
    alter(entity, key, null);
  }

  private void alter(ClientQuotaTarget entity, String key, @Nullable Double value) {
    if (entity.isIp()) { // KIP-612 added no request. This one came with the same release.
      kafka.require(ApiKey.DESCRIBE_CLUSTER, "2.8", "A quota for an IP address");
    }
    kafka
        .sendToAnyBroker(QuotaCalls.alter(entity.parts(), key, value))
        .check("change the quota of " + entity.describe());
    barrier.await(
        QuotaCalls.describe(),
        all ->
            all.error().failed()
                || quotas(all.value()).stream()
                    .filter(quota -> quota.key().equals(key) && quota.entity().equals(entity))
                    .map(ClientQuota::value)
                    .findAny()
                    .equals(Optional.ofNullable(value)));
  }

  private static List<ClientQuota> quotas(List<QuotaCalls.EntityQuota> described) {
    return described.stream()
        .map(each -> new ClientQuota(ClientQuotaTarget.of(each.entity()), each.key(), each.value()))
        .toList();
  }
}
