package io.castellan.server.kafka.handler.security;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.CreateDelegationToken;
import io.castellan.server.auth.Principal;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.DelegationToken;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import java.util.List;

/**
 * Handles CreateDelegationToken: an authenticated principal obtains a time-limited token that its
 * workers use to authenticate as that principal (KIP-48).
 *
 * <p>Versions 0 to 3. Version 3 allows creating a token for another principal (KIP-373).
 */
public final class CreateDelegationTokenHandler
    implements KafkaApiHandler<CreateDelegationToken.Request, CreateDelegationToken.Response> {
  private final DelegationTokenService tokenService;

  public CreateDelegationTokenHandler(DelegationTokenService tokenService) {
    this.tokenService = tokenService;
  }

  @Override
  public void handle(
      RequestContext context,
      CreateDelegationToken.Request request,
      KafkaRequestResponder<CreateDelegationToken.Response> responder) {
    Principal requester = context.principal();
    Principal reportedRequester = DelegationTokenService.requesterForResponse(requester, context);
    String type = request.ownerPrincipalType();
    String name = request.ownerPrincipalName();
    Principal owner =
        type == null || type.isEmpty() || name == null || name.isEmpty()
            ? requester
            : new Principal(type, name);
    List<Principal> renewers =
        request.renewers().stream()
            .map(renewer -> new Principal(renewer.principalType(), renewer.principalName()))
            .toList();
    ErrorCode accessError = validate(context, owner, renewers);
    if (accessError != ErrorCode.NONE) {
      responder.send(errorResponse(accessError, owner, reportedRequester));
      return;
    }
    tokenService.create(
        owner,
        requester,
        renewers,
        request.maxLifetimeMs(),
        (error, token) ->
            responder.send(
                error == ErrorCode.NONE
                    ? successResponse(token, reportedRequester)
                    : errorResponse(error, owner, reportedRequester)));
  }

  private ErrorCode validate(RequestContext context, Principal owner, List<Principal> renewers) {
    ErrorCode accessError = tokenService.checkAccess(context, true);
    if (accessError != ErrorCode.NONE) {
      return accessError;
    }
    if (!owner.equals(context.principal())
        && !context.authorize(
            KafkaAclOperation.CREATE_TOKENS, ResourceType.USER, owner.toString())) {
      return ErrorCode.DELEGATION_TOKEN_AUTHORIZATION_FAILED;
    }
    return renewers.stream().allMatch(renewer -> renewer.type().equals(Principal.USER))
        ? ErrorCode.NONE
        : ErrorCode.INVALID_PRINCIPAL_TYPE;
  }

  private CreateDelegationToken.Response successResponse(
      DelegationToken token, Principal reportedRequester) {
    return new CreateDelegationToken.Response(
        ErrorCode.NONE.code(),
        token.owner().type(),
        token.owner().name(),
        reportedRequester.type(),
        reportedRequester.name(),
        token.issuedMs(),
        token.expiryMs(),
        token.maxMs(),
        token.id(),
        Bytes.wrap(tokenService.secret(token)),
        0);
  }

  private static CreateDelegationToken.Response errorResponse(
      ErrorCode error, Principal owner, Principal reportedRequester) {
    return new CreateDelegationToken.Response(
        error.code(),
        owner.type(),
        owner.name(),
        reportedRequester.type(),
        reportedRequester.name(),
        -1,
        -1,
        -1,
        "",
        Bytes.EMPTY,
        0);
  }
}
