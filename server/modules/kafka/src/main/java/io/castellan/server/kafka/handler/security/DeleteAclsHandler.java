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
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Handles DeleteAcls: deletes the ACLs that match the filters and returns them. Any broker can
 * handle the request.
 *
 * <p>Versions 0 to 3. Version 1 adds prefixed patterns.
 */
public final class DeleteAclsHandler
    implements KafkaApiHandler<DeleteAcls.Request, DeleteAcls.Response> {
  private final AclStore store;

  /** An ACL filter and its position in the DeleteAcls request. */
  private record IndexedFilter(int index, AclFilter filter) {}

  /** A deleted ACL and the index of the first filter that matches it. */
  private record DeletedAcl(int index, MatchingAcl acl) {}

  public DeleteAclsHandler(AclStore store) {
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
        accepted.size(), context, responder, () -> delete(accepted, outcomes));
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
  private void delete(
      List<IndexedFilter> filters, OrderedAsyncResultCollector<FilterResult> results) {
    List<ResourcePattern> patterns =
        store.snapshot().acls().keySet().stream()
            .filter(
                pattern -> filters.stream().anyMatch(indexed -> indexed.filter.matches(pattern)))
            .toList();
    OrderedAsyncResultCollector<List<DeletedAcl>> outcomes =
        new OrderedAsyncResultCollector<>(patterns.size(), all -> report(filters, all, results));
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
          error -> outcomes.set(resultIndex, toDeletedAcls(pattern, deleted, error)));
    }
  }

  private static void report(
      List<IndexedFilter> filters,
      List<List<DeletedAcl>> deleted,
      OrderedAsyncResultCollector<FilterResult> results) {
    Map<Integer, List<MatchingAcl>> byFilter = new HashMap<>();
    deleted.stream()
        .flatMap(List::stream)
        .forEach(
            entry ->
                byFilter.computeIfAbsent(entry.index, absent -> new ArrayList<>()).add(entry.acl));
    for (IndexedFilter indexed : filters) {
      results.set(
          indexed.index,
          new FilterResult(
              ErrorCode.NONE.code(), null, byFilter.getOrDefault(indexed.index, List.of())));
    }
  }

  private static List<DeletedAcl> toDeletedAcls(
      ResourcePattern pattern, Map<KafkaAclEntry, Integer> filterIndexByEntry, ErrorCode error) {
    List<DeletedAcl> matching = new ArrayList<>();
    filterIndexByEntry.forEach(
        (aclEntry, index) ->
            matching.add(
                new DeletedAcl(
                    index,
                    new MatchingAcl(
                        error.code(),
                        null,
                        pattern.type().code(),
                        pattern.name(),
                        pattern.patternCode(),
                        aclEntry.principal(),
                        aclEntry.host(),
                        aclEntry.operation().code(),
                        aclEntry.permissionCode()))));
    return matching;
  }

  private static FilterResult errorResult(ErrorCode error, String message) {
    return new FilterResult(error.code(), message, List.of());
  }
}
