package io.castellan.server.kafka.handler.config;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AlterClientQuotas;
import io.castellan.kafka.protocol.message.AlterClientQuotas.Request;
import io.castellan.kafka.protocol.message.AlterClientQuotas.Response.EntityData;
import io.castellan.kafka.protocol.message.AlterClientQuotas.Response.EntryData;
import io.castellan.server.kafka.admin.ClientQuotaEntityFilter;
import io.castellan.server.kafka.admin.ClientQuotaValidator;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.handler.AdminWriteLimiter;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.quota.ClientQuotaSnapshot;
import io.castellan.server.kafka.quota.QuotaEntity;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.store.ConfigStore;
import io.castellan.server.net.BlockingTaskThreadPools;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Handles AlterClientQuotas: sets and removes quotas of users, client IDs and IP addresses
 * (KIP-546, KIP-612). A host name applies to all of its addresses. Any broker can handle the
 * request.
 *
 * <p>Versions 0 and 1 behave the same.
 */
public final class AlterClientQuotasHandler
    implements KafkaApiHandler<Request, AlterClientQuotas.Response> {
  private final MetadataCache metadataCache;
  private final ConfigStore configStore;

  public AlterClientQuotasHandler(MetadataCache metadataCache, ConfigStore configStore) {
    this.metadataCache = metadataCache;
    this.configStore = configStore;
  }

  @Override
  public void handle(
      RequestContext context,
      Request request,
      KafkaRequestResponder<AlterClientQuotas.Response> responder) {
    List<Request.EntryData> entries = mergeByEntity(request.entries());
    KafkaAdminApiError limitError = AdminWriteLimiter.checkResources(entries.size());
    OrderedAsyncResultCollector<EntryData> outcomes =
        new OrderedAsyncResultCollector<>(
            entries.size(), all -> responder.send(new AlterClientQuotas.Response(0, all)));
    boolean allowed = context.authorizeCluster(KafkaAclOperation.ALTER_CONFIGS);
    for (int i = 0; i < entries.size(); i++) {
      int slot = i;
      Request.EntryData entry = entries.get(i);
      Consumer<KafkaAdminApiError> done = error -> outcomes.set(slot, toResult(entry, error));
      if (!allowed) {
        done.accept(new KafkaAdminApiError(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, null));
        continue;
      }
      if (limitError != null) {
        done.accept(limitError);
        continue;
      }
      try {
        alter(entry, request.validateOnly(), done);
      } catch (InvalidAdminRequestException e) {
        done.accept(e.error());
      }
    }
  }

  /**
   * Merges the request entries that name the same quota entity, keeping the order of their
   * operations. Separate entries would cause conflicting concurrent writes to the entity's znode.
   */
  private static List<Request.EntryData> mergeByEntity(List<Request.EntryData> entries) {
    Map<String, Request.EntryData> byEntity = new LinkedHashMap<>();
    for (Request.EntryData entry : entries) {
      String key =
          entry.entity().stream()
              .map(AlterClientQuotasHandler::key)
              .sorted()
              .collect(Collectors.joining());
      byEntity
          .computeIfAbsent(key, absent -> new Request.EntryData(entry.entity(), new ArrayList<>()))
          .ops()
          .addAll(entry.ops());
    }
    return List.copyOf(byEntity.values());
  }

  private static String key(Request.EntityData part) {
    String name = part.entityName();
    return part.entityType().length()
        + ":"
        + part.entityType()
        + (name == null ? "-" : name.length() + ":" + name);
  }

  private static EntryData toResult(Request.EntryData entry, KafkaAdminApiError error) {
    return new EntryData(
        error.code().code(),
        error.message(),
        entry.entity().stream()
            .map(part -> new EntityData(part.entityType(), part.entityName()))
            .toList());
  }

  private void alter(
      Request.EntryData entry, boolean validateOnly, Consumer<KafkaAdminApiError> done)
      throws InvalidAdminRequestException {
    Map<String, @Nullable String> parts = new HashMap<>();
    entry.entity().forEach(part -> parts.put(part.entityType(), part.entityName()));
    boolean kraft = metadataCache.image().isKraft();
    QuotaEntity entity = ClientQuotaValidator.parseEntity(parts, kraft);
    Map<String, @Nullable Double> changes = new TreeMap<>();
    entry.ops().forEach(op -> changes.put(op.key(), op.remove() ? null : op.value()));
    EntityConfigUpdater updater =
        new EntityConfigUpdater(metadataCache, configStore, entity.configEntity());
    Runnable apply =
        () ->
            updater.apply(
                before -> ClientQuotaValidator.apply(entity, before, changes, kraft),
                validateOnly,
                done);
    String address = parts.get(ClientQuotaEntityFilter.IP);
    boolean setsValue = changes.values().stream().anyMatch(Objects::nonNull);
    // A host's quota can be removed even if its name no longer resolves.
    if (address != null && !ClientQuotaSnapshot.isAddress(address) && setsValue) {
      BlockingTaskThreadPools.dns().execute(() -> applyIfResolvable(address, apply, done));
    } else {
      apply.run();
    }
  }

  private static void applyIfResolvable(
      String host, Runnable apply, Consumer<KafkaAdminApiError> onError) {
    try {
      var _ = InetAddress.getByName(host);
    } catch (UnknownHostException e) {
      onError.accept(
          new KafkaAdminApiError(
              ErrorCode.INVALID_REQUEST, host + " is not a valid IP or resolvable host."));
      return;
    }
    apply.run();
  }
}
