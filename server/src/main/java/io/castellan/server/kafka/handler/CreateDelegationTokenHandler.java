package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.CreateDelegationToken;
import io.castellan.server.auth.Principal;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourceType;
import io.castellan.server.kafka.delegation.DelegationToken;
import java.util.List;

/**
 * Handles CreateDelegationToken: an authenticated principal obtains a time-limited token that its
 * workers use to authenticate as that principal (KIP-48).
 *
 * <p>Versions 0 to 3. Version 3 allows creating a token for another principal (KIP-373).
 */
public final class CreateDelegationTokenHandler
    implements Handler<CreateDelegationToken.Request, CreateDelegationToken.Response> {
  private final TokenDesk desk;

  public CreateDelegationTokenHandler(TokenDesk desk) {
    this.desk = desk;
  }

  @Override
  public void handle(
      RequestContext context,
      CreateDelegationToken.Request request,
      Answer<CreateDelegationToken.Response> answer) {
    Principal requester = context.principal();
    Principal told = TokenDesk.told(requester, context);
    String type = request.ownerPrincipalType();
    String name = request.ownerPrincipalName();
    Principal owner =
        type == null || type.isEmpty() || name == null ? requester : new Principal(type, name);
    List<Principal> renewers =
        request.renewers().stream()
            .map(renewer -> new Principal(renewer.principalType(), renewer.principalName()))
            .toList();
    ErrorCode objection = objection(context, owner, renewers);
    if (objection != ErrorCode.NONE) {
      answer.send(failed(objection, owner, told));
      return;
    }
    desk.create(
        owner,
        requester,
        renewers,
        request.maxLifetimeMs(),
        (error, token) ->
            answer.send(
                error == ErrorCode.NONE ? created(token, told) : failed(error, owner, told)));
  }

  private ErrorCode objection(RequestContext context, Principal owner, List<Principal> renewers) {
    ErrorCode objection = desk.objection(context, true);
    if (objection != ErrorCode.NONE) {
      return objection;
    }
    if (!owner.equals(context.principal())
        && !context.may(Operation.CREATE_TOKENS, ResourceType.USER, owner.toString())) {
      return ErrorCode.DELEGATION_TOKEN_AUTHORIZATION_FAILED;
    }
    return renewers.stream().allMatch(renewer -> renewer.type().equals(Principal.USER))
        ? ErrorCode.NONE
        : ErrorCode.INVALID_PRINCIPAL_TYPE;
  }

  private CreateDelegationToken.Response created(DelegationToken token, Principal told) {
    return new CreateDelegationToken.Response(
        ErrorCode.NONE.code(),
        token.owner().type(),
        token.owner().name(),
        told.type(),
        told.name(),
        token.issuedMs(),
        token.expiryMs(),
        token.maxMs(),
        token.id(),
        Bytes.wrap(desk.secret(token)),
        0);
  }

  private static CreateDelegationToken.Response failed(
      ErrorCode error, Principal owner, Principal told) {
    return new CreateDelegationToken.Response(
        error.code(),
        owner.type(),
        owner.name(),
        told.type(),
        told.name(),
        -1,
        -1,
        -1,
        "",
        Bytes.EMPTY,
        0);
  }
}
