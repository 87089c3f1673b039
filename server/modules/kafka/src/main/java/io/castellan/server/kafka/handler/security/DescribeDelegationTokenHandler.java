package io.castellan.server.kafka.handler.security;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeDelegationToken;
import io.castellan.kafka.protocol.message.DescribeDelegationToken.Response.DescribedDelegationToken;
import io.castellan.kafka.protocol.message.DescribeDelegationToken.Response.DescribedDelegationTokenRenewer;
import io.castellan.server.auth.Principal;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.DelegationToken;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Handles DescribeDelegationToken: returns the tokens that the client owns, requested or may renew,
 * and other tokens that it is authorized to describe. Versions 0 to 3.
 */
public final class DescribeDelegationTokenHandler
    implements KafkaApiHandler<DescribeDelegationToken.Request, DescribeDelegationToken.Response> {
  private final DelegationTokenService tokenService;

  public DescribeDelegationTokenHandler(DelegationTokenService tokenService) {
    this.tokenService = tokenService;
  }

  @Override
  public void handle(
      RequestContext context,
      DescribeDelegationToken.Request request,
      KafkaRequestResponder<DescribeDelegationToken.Response> responder) {
    ErrorCode accessError = tokenService.checkAccess(context, false);
    Predicate<DelegationToken> ownerFilter = ownerFilter(request.owners());
    List<DescribedDelegationToken> found =
        accessError != ErrorCode.NONE
            ? List.of()
            : tokenService.all().stream()
                .filter(ownerFilter)
                .filter(token -> isVisible(token, context))
                .map(token -> toDescribedToken(token, context))
                .toList();
    responder.send(new DescribeDelegationToken.Response(accessError.code(), found, 0));
  }

  private static Predicate<DelegationToken> ownerFilter(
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
            || principals.contains(token.requester())
            || token.renewers().stream().anyMatch(principals::contains);
  }

  private static boolean isVisible(DelegationToken token, RequestContext context) {
    return token.isOwnerOrRenewer(context.principal())
        || token.requester().equals(context.principal())
        || context.authorizeWithoutLogging(
            KafkaAclOperation.DESCRIBE, ResourceType.DELEGATION_TOKEN, token.id())
        || context.authorizeWithoutLogging(
            KafkaAclOperation.DESCRIBE_TOKENS, ResourceType.USER, token.owner().toString());
  }

  private DescribedDelegationToken toDescribedToken(DelegationToken token, RequestContext context) {
    Principal requester = DelegationTokenService.requesterForResponse(token.requester(), context);
    return new DescribedDelegationToken(
        token.owner().type(),
        token.owner().name(),
        requester.type(),
        requester.name(),
        token.issuedMs(),
        token.expiryMs(),
        token.maxMs(),
        token.id(),
        Bytes.wrap(tokenService.secret(token)),
        token.renewers().stream()
            .map(renewer -> new DescribedDelegationTokenRenewer(renewer.type(), renewer.name()))
            .toList());
  }
}
