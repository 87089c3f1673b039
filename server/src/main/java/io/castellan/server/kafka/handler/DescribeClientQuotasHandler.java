package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeClientQuotas;
import io.castellan.kafka.protocol.message.DescribeClientQuotas.Request.ComponentData;
import io.castellan.kafka.protocol.message.DescribeClientQuotas.Response.EntityData;
import io.castellan.kafka.protocol.message.DescribeClientQuotas.Response.EntryData;
import io.castellan.kafka.protocol.message.DescribeClientQuotas.Response.ValueData;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.admin.AdminError;
import io.castellan.server.kafka.admin.QuotaFilter;
import io.castellan.server.kafka.admin.RefusedException;
import io.castellan.server.kafka.quota.QuotaEntity;
import io.castellan.server.kafka.quota.QuotaRules;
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
    implements Handler<DescribeClientQuotas.Request, DescribeClientQuotas.Response> {
  private final Supplier<QuotaRules> rules;

  public DescribeClientQuotasHandler(Supplier<QuotaRules> rules) {
    this.rules = rules;
  }

  @Override
  public void handle(
      RequestContext context,
      DescribeClientQuotas.Request request,
      Answer<DescribeClientQuotas.Response> answer) {
    if (!context.mayInCluster(Operation.DESCRIBE_CONFIGS)) {
      answer.send(failed(new AdminError(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, null)));
      return;
    }
    QuotaFilter filter = new QuotaFilter(request.strict());
    try {
      for (ComponentData part : request.components()) {
        filter.add(part.entityType(), part.matchType(), part.match());
      }
      filter.check();
    } catch (RefusedException e) {
      answer.send(failed(e.error()));
      return;
    }
    List<EntryData> entries = new ArrayList<>();
    rules
        .get()
        .all()
        .forEach(
            (entity, limits) -> {
              if (filter.matches(entity)) {
                List<ValueData> values = new ArrayList<>();
                limits.forEach((key, limit) -> values.add(new ValueData(key.key(), limit)));
                entries.add(new EntryData(parts(entity), values));
              }
            });
    answer.send(new DescribeClientQuotas.Response(0, ErrorCode.NONE.code(), null, entries));
  }

  private static List<EntityData> parts(QuotaEntity entity) {
    List<EntityData> parts = new ArrayList<>();
    add(parts, QuotaFilter.USER, entity.user());
    add(parts, QuotaFilter.CLIENT, entity.client());
    add(parts, QuotaFilter.ADDRESS, entity.address());
    return parts;
  }

  private static void add(List<EntityData> parts, String type, @Nullable String name) {
    if (name != null) {
      parts.add(new EntityData(type, name.equals(QuotaEntity.DEFAULT) ? null : name));
    }
  }

  private static DescribeClientQuotas.Response failed(AdminError error) {
    return new DescribeClientQuotas.Response(0, error.code().code(), error.message(), null);
  }
}
