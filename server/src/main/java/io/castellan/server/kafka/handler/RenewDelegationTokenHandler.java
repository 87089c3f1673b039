package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.RenewDelegationToken;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;

/** Handles RenewDelegationToken: extends a token's expiry time. Versions 0 to 2. */
public final class RenewDelegationTokenHandler
    implements Handler<RenewDelegationToken.Request, RenewDelegationToken.Response> {
  private final TokenDesk desk;

  public RenewDelegationTokenHandler(TokenDesk desk) {
    this.desk = desk;
  }

  @Override
  public void handle(
      RequestContext context,
      RenewDelegationToken.Request request,
      Answer<RenewDelegationToken.Response> answer) {
    ErrorCode objection = desk.objection(context, true);
    if (objection != ErrorCode.NONE) {
      answer.send(new RenewDelegationToken.Response(objection.code(), -1, 0));
      return;
    }
    desk.renew(
        context.principal(),
        request.hmac().toByteArray(),
        request.renewPeriodMs(),
        (error, expiryMs) ->
            answer.send(new RenewDelegationToken.Response(error.code(), expiryMs, 0)));
  }
}
