package io.castellan.server.console.access;

import io.castellan.kafka.protocol.message.AlterClientQuotas;
import io.castellan.kafka.protocol.message.DescribeClientQuotas;
import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.OperationException;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.KafkaErrorTranslator;
import io.castellan.server.ops.client.MetadataPropagationWaiter;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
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
    DescribeClientQuotas.Response response =
        kafka.sendToAnyBroker(
            KafkaCall.of(
                new DescribeClientQuotas.Request(List.of(), false),
                DescribeClientQuotas.Response.class));
    KafkaErrorTranslator.check(response.errorCode(), response.errorMessage(), "list quotas");
    Map<String, List<ClientQuota>> byEntity = new TreeMap<>();
    if (response.entries() != null) {
      for (DescribeClientQuotas.Response.EntryData entry : response.entries()) {
        ClientQuotaTarget entity = ClientQuotaTarget.of(entry.entity());
        entry.values().stream()
            .map(value -> new ClientQuota(entity, value.key(), value.value()))
            .sorted(Comparator.comparing(ClientQuota::key))
            .forEach(byEntity.computeIfAbsent(entity.describe(), name -> new ArrayList<>())::add);
      }
    }
    return byEntity.values().stream().flatMap(List::stream).toList();
  }

  static String set(UserSession session, QuotaChange input) {
    ClientQuota quota = input.quota();
    if (!Double.isFinite(quota.value()) || quota.value() <= 0) {
      throw OperationException.badRequest("The value of a quota must be greater than 0.");
    }
    alter(
        session.kafka(),
        quota.entity(),
        new AlterClientQuotas.Request.OpData(quota.key(), quota.value(), false));
    MetadataPropagationWaiter.await(() -> describeAll(session.kafka()).contains(quota));
    return "Set " + quota.key() + " to " + quota.valueWithUnit() + ".";
  }

  static String remove(UserSession session, QuotaId input) {
    alter(
        session.kafka(),
        input.entity(),
        new AlterClientQuotas.Request.OpData(input.key(), 0, true));
    MetadataPropagationWaiter.await(
        () ->
            describeAll(session.kafka()).stream()
                .noneMatch(quota -> input.equals(new QuotaId(quota.entity(), quota.key()))));
    return "Removed the " + input.key() + " quota.";
  }

  private static void alter(
      KafkaClusterClient kafka, ClientQuotaTarget entity, AlterClientQuotas.Request.OpData change) {
    entity.validate();
    NameValidator.checked("key", change.key());
    if (entity.isIp() != change.key().equals(IP_KEY)) {
      throw OperationException.badRequest(
          IP_KEY + " applies only to IP addresses, and is their only quota.");
    }
    AlterClientQuotas.Request request =
        new AlterClientQuotas.Request(
            List.of(new AlterClientQuotas.Request.EntryData(entity.parts(), List.of(change))),
            false);
    AlterClientQuotas.Response.EntryData result =
        kafka
            .sendToAnyBroker(KafkaCall.of(request, AlterClientQuotas.Response.class))
            .entries()
            .get(0);
    KafkaErrorTranslator.check(
        result.errorCode(), result.errorMessage(), "change the quota of " + entity.describe());
  }
}
