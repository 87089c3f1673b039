package io.castellan.server.kafkaclient.admin;

import io.castellan.kafka.protocol.message.AlterClientQuotas;
import io.castellan.kafka.protocol.message.AlterClientQuotas.Request.EntityData;
import io.castellan.kafka.protocol.message.DescribeClientQuotas;
import io.castellan.server.kafkaclient.KafkaCall;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The calls for client quotas (KIP-546), which any broker serves. */
public final class QuotaCalls {
  /** One quota of an entity. A part of the entity that has no name is the default of its type. */
  public record EntityQuota(List<EntityData> entity, String key, double value) {}

  private QuotaCalls() {}

  public static KafkaCall<?, AdminResult<List<EntityQuota>>> describe() {
    var request = new DescribeClientQuotas.Request(List.of(), false);
    return KafkaCall.of(request, DescribeClientQuotas.Response.class).map(QuotaCalls::quotas);
  }

  /** Sets a quota, or removes it if the value is null. */
  public static KafkaCall<?, AdminError> alter(
      List<EntityData> entity, String key, @Nullable Double value) {
    var change =
        new AlterClientQuotas.Request.OpData(key, value == null ? 0 : value, value == null);
    var entries = List.of(new AlterClientQuotas.Request.EntryData(entity, List.of(change)));
    return KafkaCall.of(
            new AlterClientQuotas.Request(entries, false), AlterClientQuotas.Response.class)
        .map(response ->
            AdminError.only(
                response.entries(), each -> AdminError.of(each.errorCode(), each.errorMessage())));
  }

  private static AdminResult<List<EntityQuota>> quotas(DescribeClientQuotas.Response response) {
    List<EntityQuota> quotas = new ArrayList<>();
    if (response.entries() != null) {
      for (var entry : response.entries()) {
        var entity =
            entry.entity().stream()
                .map(p -> new EntityData(p.entityType(), p.entityName()))
                .toList();
        entry.values().forEach(v -> quotas.add(new EntityQuota(entity, v.key(), v.value())));
      }
    }
    return AdminResult.of(quotas, response.errorCode(), response.errorMessage());
  }
}
