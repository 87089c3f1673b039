package io.castellan.server.console.access;

import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.access.ClientQuota;
import io.castellan.server.ops.access.ClientQuotaTarget;
import io.castellan.server.ops.access.QuotaOperations;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One page of the cluster's client quotas (KIP-546), and the actions that change them. */
public record ClientQuotas(ListPage<ClientQuota> quotas) {
  /** The search text and pagination parameters for listing client quotas. */
  public record QuotaSearch(
      @OpenApiDescription("Text that the user, client id or IP address must contain, ignoring case")
          @Nullable String search,
      @Nullable Integer page,
      @Nullable Integer pageSize) {}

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
        QuotaOperations.list(session.kafka()).stream()
            .filter(quota -> quota.entity().describe().toLowerCase(Locale.ROOT).contains(text))
            .toList();
    return new ClientQuotas(ListPage.of(matching, input.page(), input.pageSize()));
  }

  static String set(UserSession session, QuotaChange input) {
    ClientQuota quota = input.quota();
    String doubt =
        input.user() == null ? null : QuotaOperations.doubtAbout(session.kafka(), input.user());
    operations(session).set(quota);
    return "Set "
        + quota.key()
        + " to "
        + quota.valueWithUnit()
        + "."
        + (doubt == null ? "" : " " + doubt);
  }

  static String remove(UserSession session, QuotaId input) {
    operations(session).delete(input.entity(), input.key());
    return "Removed the " + input.key() + " quota.";
  }

  private static QuotaOperations operations(UserSession session) {
    return new QuotaOperations(session.kafka(), session.kafka().briefBarrier());
  }
}
