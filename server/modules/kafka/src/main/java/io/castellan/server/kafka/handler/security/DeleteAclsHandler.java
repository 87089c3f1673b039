package io.castellan.server.kafka.handler.security;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DeleteAcls;
import io.castellan.kafka.protocol.message.DeleteAcls.Request.Filter;
import io.castellan.kafka.protocol.message.DeleteAcls.Response.FilterResult;
import io.castellan.kafka.protocol.message.DeleteAcls.Response.MatchingAcl;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.handler.AdminWriteLimiter;
import io.castellan.server.kafka.handler.CpuHeavyRequestExecutor;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.AclFilter;
import io.castellan.server.kafka.security.KafkaAclEntry;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourcePattern;
import io.castellan.server.kafka.store.AclStore;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Handles DeleteAcls: deletes the ACLs that match the filters and returns them. Any broker can
 * handle the request.
 *
 * <p>Versions 0 to 3. Version 1 adds prefixed patterns.
 */
public final class DeleteAclsHandler
    implements KafkaApiHandler<DeleteAcls.Request, DeleteAcls.Response> {
  /** Bounds what overlapping filters add to a response. Beyond it, only the first lists an ACL. */
  private static final int MAX_REPEATED_BYTES = 1 << 20;

  private static final int ACL_OVERHEAD_BYTES = 16;

  private final AclStore store;
  private final boolean kraft;

  /** An ACL filter and its position in the DeleteAcls request. */
  private record IndexedFilter(int index, AclFilter filter) {}

  /** The update of one resource: its matching entries, each with the first filter that matches. */
  private record Deletion(
      ResourcePattern pattern, Map<KafkaAclEntry, Integer> entries, ErrorCode error) {}

  public DeleteAclsHandler(AclStore store, boolean kraft) {
    this.kraft = kraft;
    this.store = store;
  }

  @Override
  public void handle(
      RequestContext context,
      DeleteAcls.Request request,
      KafkaRequestResponder<DeleteAcls.Response> responder) {
    List<Filter> filters = request.filters();
    OrderedAsyncResultCollector<FilterResult> outcomes =
        new OrderedAsyncResultCollector<>(
            filters.size(), all -> responder.send(new DeleteAcls.Response(0, all)));
    boolean allowed = context.authorizeCluster(KafkaAclOperation.ALTER);
    KafkaAdminApiError limitError = AdminWriteLimiter.checkResources(filters.size());
    List<IndexedFilter> accepted = new ArrayList<>();
    for (int slot = 0; slot < filters.size(); slot++) {
      AclFilter filter = filter(filters.get(slot));
      if (!allowed) {
        outcomes.set(
            slot,
            errorResult(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed."));
      } else if (!context.authorizer().isConfigured()) {
        outcomes.set(
            slot, errorResult(ErrorCode.SECURITY_DISABLED, KafkaAclErrorMessages.NO_AUTHORIZER));
      } else if (!filter.isValid()) {
        outcomes.set(
            slot,
            errorResult(ErrorCode.INVALID_REQUEST, "The ACL filter contains unknown elements."));
      } else if (limitError != null) {
        outcomes.set(
            slot, new FilterResult(limitError.code().code(), limitError.message(), List.of()));
      } else {
        accepted.add(new IndexedFilter(slot, filter));
      }
    }
    CpuHeavyRequestExecutor.run(
        accepted.size(),
        context,
        responder,
        () ->
            delete(
                accepted,
                all ->
                    CpuHeavyRequestExecutor.run(
                        accepted.size(),
                        context,
                        responder,
                        () -> report(accepted, all, outcomes))));
  }

  private static AclFilter filter(Filter filter) {
    return new AclFilter(
        filter.resourceTypeFilter(),
        filter.resourceNameFilter(),
        filter.patternTypeFilter(),
        filter.principalFilter(),
        filter.hostFilter(),
        filter.operation(),
        filter.permissionType());
  }

  /** Deletes the matching ACLs. Each resource is updated once, however many filters match it. */
  private void delete(List<IndexedFilter> filters, Consumer<List<Deletion>> done) {
    List<ResourcePattern> patterns =
        store.snapshot().acls().keySet().stream()
            .filter(
                pattern -> filters.stream().anyMatch(indexed -> indexed.filter.matches(pattern)))
            .toList();
    OrderedAsyncResultCollector<Deletion> outcomes =
        new OrderedAsyncResultCollector<>(patterns.size(), done);
    for (int i = 0; i < patterns.size(); i++) {
      int resultIndex = i;
      ResourcePattern pattern = patterns.get(i);
      Map<KafkaAclEntry, Integer> deleted = new LinkedHashMap<>();
      store.update(
          pattern,
          list -> {
            deleted.clear();
            List<IndexedFilter> matchingFilters =
                filters.stream().filter(indexed -> indexed.filter.matches(pattern)).toList();
            for (KafkaAclEntry aclEntry : list) {
              matchingFilters.stream()
                  .filter(indexed -> indexed.filter.matches(aclEntry))
                  .findFirst()
                  .ifPresent(indexed -> deleted.put(aclEntry, indexed.index));
            }
            list.removeAll(deleted.keySet());
            return list;
          },
          error -> outcomes.set(resultIndex, new Deletion(pattern, deleted, error)));
    }
  }

  /**
   * As in Apache Kafka, every matching filter lists an ACL in KRaft mode, and otherwise the first.
   */
  private void report(
      List<IndexedFilter> filters,
      List<Deletion> deletions,
      OrderedAsyncResultCollector<FilterResult> results) {
    int repeatableBytes = kraft ? MAX_REPEATED_BYTES : 0;
    for (IndexedFilter indexed : filters) {
      ErrorCode error = ErrorCode.NONE;
      List<MatchingAcl> matching = new ArrayList<>();
      for (Deletion deletion : deletions) {
        if (!indexed.filter.matches(deletion.pattern)) {
          continue;
        }
        if (deletion.entries.isEmpty() && deletion.error != ErrorCode.NONE) {
          // The resource could not be read, so there is no ACL to carry the error.
          error = deletion.error;
        }
        for (var deleted : deletion.entries.entrySet()) {
          KafkaAclEntry entry = deleted.getKey();
          if (deleted.getValue() == indexed.index) {
            matching.add(describe(deletion, entry));
          } else if (repeatableBytes > 0 && indexed.filter.matches(entry)) {
            matching.add(describe(deletion, entry));
            repeatableBytes -=
                ACL_OVERHEAD_BYTES
                    + deletion.pattern.name().length()
                    + entry.principal().length()
                    + entry.host().length();
          }
        }
      }
      results.set(
          indexed.index, new FilterResult(error.code(), KafkaAclErrorMessages.of(error), matching));
    }
  }

  private static MatchingAcl describe(Deletion deletion, KafkaAclEntry entry) {
    return new MatchingAcl(
        deletion.error.code(),
        KafkaAclErrorMessages.of(deletion.error),
        deletion.pattern.type().code(),
        deletion.pattern.name(),
        deletion.pattern.patternCode(),
        entry.principal(),
        entry.host(),
        entry.operation().code(),
        entry.permissionCode());
  }

  private static FilterResult errorResult(ErrorCode error, String message) {
    return new FilterResult(error.code(), message, List.of());
  }
}
