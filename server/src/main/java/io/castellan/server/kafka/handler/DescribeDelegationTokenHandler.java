package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeDelegationToken;
import io.castellan.kafka.protocol.message.DescribeDelegationToken.Response.DescribedDelegationToken;
import io.castellan.kafka.protocol.message.DescribeDelegationToken.Response.DescribedDelegationTokenRenewer;
import io.castellan.server.auth.Principal;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourceType;
import io.castellan.server.kafka.delegation.DelegationToken;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Handles DescribeDelegationToken: returns the tokens that the client owns or may renew, and other
 * tokens that it is authorized to describe. Versions 0 to 3.
 */
public final class DescribeDelegationTokenHandler
    implements Handler<DescribeDelegationToken.Request, DescribeDelegationToken.Response> {
  private final TokenDesk desk;

  public DescribeDelegationTokenHandler(TokenDesk desk) {
    this.desk = desk;
  }

  @Override
  public void handle(
      RequestContext context,
      DescribeDelegationToken.Request request,
      Answer<DescribeDelegationToken.Response> answer) {
    ErrorCode objection = desk.objection(context, false);
    Predicate<DelegationToken> askedFor = askedFor(request.owners());
    List<DescribedDelegationToken> found =
        objection != ErrorCode.NONE
            ? List.of()
            : desk.all().stream()
                .filter(askedFor)
                .filter(token -> isVisible(token, context))
                .map(token -> described(token, context))
                .toList();
    answer.send(new DescribeDelegationToken.Response(objection.code(), found, 0));
  }

  private static Predicate<DelegationToken> askedFor(
      @Nullable List<DescribeDelegationToken.Request.Owner> owners) {
    if (owners == null) {
      return token -> true;
    }
    Set<Principal> principals =
        new TreeSet<>(Comparator.comparing(Principal::type).thenComparing(Principal::name));
    owners.forEach(
        owner -> principals.add(new Principal(owner.principalType(), owner.principalName())));
    return token ->
        principals.contains(token.owner())
            || token.renewers().stream().anyMatch(principals::contains);
  }

  private static boolean isVisible(DelegationToken token, RequestContext context) {
    return token.isOf(context.principal())
        || context.mayQuietly(Operation.DESCRIBE, ResourceType.DELEGATION_TOKEN, token.id())
        || context.mayQuietly(
            Operation.DESCRIBE_TOKENS, ResourceType.USER, token.owner().toString());
  }

  private DescribedDelegationToken described(DelegationToken token, RequestContext context) {
    Principal requester = TokenDesk.told(token.requester(), context);
    return new DescribedDelegationToken(
        token.owner().type(),
        token.owner().name(),
        requester.type(),
        requester.name(),
        token.issuedMs(),
        token.expiryMs(),
        token.maxMs(),
        token.id(),
        Bytes.wrap(desk.secret(token)),
        token.renewers().stream()
            .map(renewer -> new DescribedDelegationTokenRenewer(renewer.type(), renewer.name()))
            .toList());
  }
}
