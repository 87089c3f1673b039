package io.castellan.server.kafka.handler.security;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.RenewDelegationToken;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;

/** Handles RenewDelegationToken: extends a token's expiry time. Versions 0 to 2. */
public final class RenewDelegationTokenHandler
    implements KafkaApiHandler<RenewDelegationToken.Request, RenewDelegationToken.Response> {
  private final DelegationTokenService tokenService;

  public RenewDelegationTokenHandler(DelegationTokenService tokenService) {
    this.tokenService = tokenService;
  }

  @Override
  public void handle(
      RequestContext context,
      RenewDelegationToken.Request request,
      KafkaRequestResponder<RenewDelegationToken.Response> responder) {
    ErrorCode accessError = tokenService.checkAccess(context, true);
    if (accessError != ErrorCode.NONE) {
      responder.send(new RenewDelegationToken.Response(accessError.code(), -1, 0));
      return;
    }
    tokenService.renew(
        context.principal(),
        request.hmac().toByteArray(),
        request.renewPeriodMs(),
        (error, expiryMs) ->
            responder.send(new RenewDelegationToken.Response(error.code(), expiryMs, 0)));
  }
}
