package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DeleteAcls;
import io.castellan.kafka.protocol.message.DeleteAcls.Request.Filter;
import io.castellan.kafka.protocol.message.DeleteAcls.Response.FilterResult;
import io.castellan.kafka.protocol.message.DeleteAcls.Response.MatchingAcl;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.AccessRule;
import io.castellan.server.kafka.acl.AclFilter;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourcePattern;
import io.castellan.server.kafka.admin.AdminError;
import io.castellan.server.kafka.controller.AclStore;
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
public final class DeleteAclsHandler implements Handler<DeleteAcls.Request, DeleteAcls.Response> {
  private final AclStore store;

  /** A filter and its index in the request. */
  private record Slot(int index, AclFilter filter) {}

  /** A deleted ACL and the index of the first filter that matches it. */
  private record Deleted(int index, MatchingAcl acl) {}

  public DeleteAclsHandler(AclStore store) {
    this.store = store;
  }

  @Override
  public void handle(
      RequestContext context, DeleteAcls.Request request, Answer<DeleteAcls.Response> answer) {
    List<Filter> filters = request.filters();
    Outcomes<FilterResult> outcomes =
        new Outcomes<>(filters.size(), all -> answer.send(new DeleteAcls.Response(0, all)));
    boolean allowed = context.mayInCluster(Operation.ALTER);
    AdminError tooMany = ChangeBudget.checkResources(filters.size());
    List<Slot> accepted = new ArrayList<>();
    for (int slot = 0; slot < filters.size(); slot++) {
      AclFilter filter = filter(filters.get(slot));
      if (!allowed) {
        outcomes.set(
            slot, refused(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed."));
      } else if (!context.authorizer().isConfigured()) {
        outcomes.set(slot, refused(ErrorCode.SECURITY_DISABLED, AclErrors.NO_AUTHORIZER));
      } else if (!filter.isUnderstood()) {
        outcomes.set(
            slot, refused(ErrorCode.INVALID_REQUEST, "The ACL filter contains unknown elements."));
      } else if (tooMany != null) {
        outcomes.set(slot, new FilterResult(tooMany.code().code(), tooMany.message(), List.of()));
      } else {
        accepted.add(new Slot(slot, filter));
      }
    }
    BulkWork.run(accepted.size(), context, answer, () -> delete(accepted, outcomes));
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

  /** Changes each resource once, however many filters match it. */
  private void delete(List<Slot> filters, Outcomes<FilterResult> results) {
    List<ResourcePattern> patterns =
        store.table().rules().keySet().stream()
            .filter(pattern -> filters.stream().anyMatch(slot -> slot.filter.matches(pattern)))
            .toList();
    Outcomes<List<Deleted>> outcomes =
        new Outcomes<>(patterns.size(), all -> report(filters, all, results));
    for (int i = 0; i < patterns.size(); i++) {
      int part = i;
      ResourcePattern pattern = patterns.get(i);
      Map<AccessRule, Integer> deleted = new LinkedHashMap<>();
      store.change(
          pattern,
          list -> {
            deleted.clear();
            List<Slot> ofPattern =
                filters.stream().filter(slot -> slot.filter.matches(pattern)).toList();
            for (AccessRule rule : list) {
              ofPattern.stream()
                  .filter(slot -> slot.filter.matches(rule))
                  .findFirst()
                  .ifPresent(slot -> deleted.put(rule, slot.index));
            }
            list.removeAll(deleted.keySet());
            return list;
          },
          error -> outcomes.set(part, matching(pattern, deleted, error)));
    }
  }

  private static void report(
      List<Slot> filters, List<List<Deleted>> deleted, Outcomes<FilterResult> results) {
    Map<Integer, List<MatchingAcl>> byFilter = new HashMap<>();
    deleted.stream()
        .flatMap(List::stream)
        .forEach(
            one -> byFilter.computeIfAbsent(one.index, absent -> new ArrayList<>()).add(one.acl));
    for (Slot slot : filters) {
      results.set(
          slot.index,
          new FilterResult(
              ErrorCode.NONE.code(), null, byFilter.getOrDefault(slot.index, List.of())));
    }
  }

  private static List<Deleted> matching(
      ResourcePattern pattern, Map<AccessRule, Integer> rules, ErrorCode error) {
    List<Deleted> matching = new ArrayList<>();
    rules.forEach(
        (rule, index) ->
            matching.add(
                new Deleted(
                    index,
                    new MatchingAcl(
                        error.code(),
                        null,
                        pattern.type().code(),
                        pattern.name(),
                        pattern.patternCode(),
                        rule.principal(),
                        rule.host(),
                        rule.operation().code(),
                        rule.permissionCode()))));
    return matching;
  }

  private static FilterResult refused(ErrorCode error, String text) {
    return new FilterResult(error.code(), text, List.of());
  }
}
