package io.castellan.server.console.access;

import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.admin.QuotaCalls;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.access.NameValidator;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.math.BigDecimal;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One page of the cluster's client quotas (KIP-546), and the actions that change them. */
public record ClientQuotas(ListPage<ClientQuota> quotas) {
  private static final String IP_KEY = "connection_creation_rate";

  /** The search text and pagination parameters for listing client quotas. */
  public record QuotaSearch(
      @OpenApiDescription("Text that the user, client id or IP address must contain, ignoring case")
          @Nullable String search,
      @Nullable Integer page,
      @Nullable Integer pageSize) {}

  /** One quota of one entity. Each broker enforces it separately. */
  public record ClientQuota(ClientQuotaTarget entity, String key, double value) {
    /** Formats the quota value as a decimal number without an exponent or trailing zeros. */
    public String plainValue() {
      return Double.isFinite(value)
          ? BigDecimal.valueOf(value).stripTrailingZeros().toPlainString()
          : Double.toString(value);
    }

    /** Formats the quota value with its unit for display. */
    public String valueWithUnit() {
      return switch (key) {
        case "producer_byte_rate", "consumer_byte_rate" ->
            NumberAndTimeFormatter.bytes((long) value) + "/s";
        case "request_percentage" -> plainValue() + " % of a thread";
        case "controller_mutation_rate" -> plainValue() + " partitions/s";
        case IP_KEY -> plainValue() + " connections/s";
        default -> plainValue();
      };
    }
  }

  /**
   * A request to set a client quota. The quota entity is flattened into separate fields, because
   * HTML forms cannot nest fields.
   */
  record QuotaChange(
      @Nullable String user,
      boolean defaultUser,
      @Nullable String clientId,
      boolean defaultClientId,
      @Nullable String ip,
      boolean defaultIp,
      @OpenApiDescription("Such as producer_byte_rate; for an IP address, connection_creation_rate")
          String key,
      double value) {
    ClientQuota quota() {
      return new ClientQuota(
          new ClientQuotaTarget(user, defaultUser, clientId, defaultClientId, ip, defaultIp),
          key,
          value);
    }
  }

  record QuotaId(ClientQuotaTarget entity, String key) {}

  static ClientQuotas fetch(UserSession session, QuotaSearch input) {
    String text = Objects.requireNonNullElse(input.search(), "").strip().toLowerCase(Locale.ROOT);
    List<ClientQuota> matching =
        describeAll(session.kafka()).stream()
            .filter(quota -> quota.entity().describe().toLowerCase(Locale.ROOT).contains(text))
            .toList();
    return new ClientQuotas(ListPage.of(matching, input.page(), input.pageSize()));
  }

  /** Returns all quotas, sorted by entity and key. */
  private static List<ClientQuota> describeAll(KafkaClusterClient kafka) {
    var result = kafka.sendToAnyBroker(QuotaCalls.describe());
    result.error().check("list quotas");
    return result.value().stream()
        .map(
            quota ->
                new ClientQuota(ClientQuotaTarget.of(quota.entity()), quota.key(), quota.value()))
        .sorted(
            Comparator.comparing((ClientQuota quota) -> quota.entity().describe())
                .thenComparing(ClientQuota::key))
        .toList();
  }

  static String set(UserSession session, QuotaChange input) {
    ClientQuota quota = input.quota();
    if (!Double.isFinite(quota.value()) || quota.value() <= 0) {
      throw OperationException.badRequest("The value of a quota must be greater than 0.");
    }
    alter(session.kafka(), quota.entity(), quota.key(), quota.value());
    return "Set " + quota.key() + " to " + quota.valueWithUnit() + ".";
  }

  static String remove(UserSession session, QuotaId input) {
    alter(session.kafka(), input.entity(), input.key(), null);
    return "Removed the " + input.key() + " quota.";
  }

  private static void alter(
      KafkaClusterClient kafka, ClientQuotaTarget entity, String key, @Nullable Double value) {
    entity.validate();
    NameValidator.checked("key", key);
    if (entity.isIp() != key.equals(IP_KEY)) {
      throw OperationException.badRequest(
          IP_KEY + " applies only to IP addresses, and is their only quota.");
    }
    kafka
        .sendToAnyBroker(QuotaCalls.alter(entity.parts(), key, value))
        .check("change the quota of " + entity.describe());
    kafka
        .briefBarrier()
        .await(
            QuotaCalls.describe(),
            all ->
                all.error().failed()
                    || all.value().stream()
                        .filter(
                            quota ->
                                quota.key().equals(key)
                                    && ClientQuotaTarget.of(quota.entity()).equals(entity))
                        .map(QuotaCalls.EntityQuota::value)
                        .findAny()
                        .equals(Optional.ofNullable(value)));
  }
}
