package io.castellan.server.kafka.handler.security;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ExpireDelegationToken;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;

/**
 * Handles ExpireDelegationToken: expires a token immediately or after a given time. Versions 0 to
 * 2.
 */
public final class ExpireDelegationTokenHandler
    implements KafkaApiHandler<ExpireDelegationToken.Request, ExpireDelegationToken.Response> {
  private final DelegationTokenService tokenService;

  public ExpireDelegationTokenHandler(DelegationTokenService tokenService) {
    this.tokenService = tokenService;
  }

  @Override
  public void handle(
      RequestContext context,
      ExpireDelegationToken.Request request,
      KafkaRequestResponder<ExpireDelegationToken.Response> responder) {
    ErrorCode accessError = tokenService.checkAccess(context, true);
    if (accessError != ErrorCode.NONE) {
      responder.send(new ExpireDelegationToken.Response(accessError.code(), -1, 0));
      return;
    }
    tokenService.expire(
        context.principal(),
        request.hmac().toByteArray(),
        request.expiryTimePeriodMs(),
        (error, expiryMs) ->
            responder.send(new ExpireDelegationToken.Response(error.code(), expiryMs, 0)));
  }
}
