package io.castellan.server.kafka.handler.config;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeClientQuotas;
import io.castellan.kafka.protocol.message.DescribeClientQuotas.Request.ComponentData;
import io.castellan.kafka.protocol.message.DescribeClientQuotas.Response.EntityData;
import io.castellan.kafka.protocol.message.DescribeClientQuotas.Response.EntryData;
import io.castellan.kafka.protocol.message.DescribeClientQuotas.Response.ValueData;
import io.castellan.server.kafka.admin.ClientQuotaEntityFilter;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.quota.ClientQuotaSnapshot;
import io.castellan.server.kafka.quota.QuotaEntity;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles DescribeClientQuotas: returns the quotas of users, client IDs and IP addresses (KIP-546).
 * Any broker can handle the request.
 *
 * <p>Versions 0 and 1 behave the same.
 */
public final class DescribeClientQuotasHandler
    implements KafkaApiHandler<DescribeClientQuotas.Request, DescribeClientQuotas.Response> {
  private final Supplier<ClientQuotaSnapshot> quotaSnapshot;

  public DescribeClientQuotasHandler(Supplier<ClientQuotaSnapshot> quotaSnapshot) {
    this.quotaSnapshot = quotaSnapshot;
  }

  @Override
  public void handle(
      RequestContext context,
      DescribeClientQuotas.Request request,
      KafkaRequestResponder<DescribeClientQuotas.Response> responder) {
    if (!context.authorizeCluster(KafkaAclOperation.DESCRIBE_CONFIGS)) {
      responder.send(
          errorResponse(new KafkaAdminApiError(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, null)));
      return;
    }
    ClientQuotaEntityFilter filter = new ClientQuotaEntityFilter(request.strict());
    try {
      for (ComponentData part : request.components()) {
        filter.add(part.entityType(), part.matchType(), part.match());
      }
      filter.validate();
    } catch (InvalidAdminRequestException e) {
      responder.send(errorResponse(e.error()));
      return;
    }
    List<EntryData> entries = new ArrayList<>();
    quotaSnapshot
        .get()
        .all()
        .forEach((entity, limits) -> {
          if (filter.matches(entity)) {
            List<ValueData> values = new ArrayList<>();
            limits.forEach((key, limit) -> values.add(new ValueData(key.key(), limit)));
            entries.add(new EntryData(parts(entity), values));
          }
        });
    responder.send(new DescribeClientQuotas.Response(0, ErrorCode.NONE.code(), null, entries));
  }

  private static List<EntityData> parts(QuotaEntity entity) {
    List<EntityData> parts = new ArrayList<>();
    add(parts, ClientQuotaEntityFilter.USER, entity.user());
    add(parts, ClientQuotaEntityFilter.CLIENT, entity.client());
    add(parts, ClientQuotaEntityFilter.IP, entity.address());
    return parts;
  }

  private static void add(List<EntityData> parts, String type, @Nullable String name) {
    if (name != null) {
      parts.add(new EntityData(type, name.equals(QuotaEntity.DEFAULT) ? null : name));
    }
  }

  private static DescribeClientQuotas.Response errorResponse(KafkaAdminApiError error) {
    return new DescribeClientQuotas.Response(0, error.code().code(), error.message(), null);
  }
}
