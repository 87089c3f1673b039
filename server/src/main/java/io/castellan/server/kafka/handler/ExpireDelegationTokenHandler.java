package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ExpireDelegationToken;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;

/**
 * Handles ExpireDelegationToken: expires a token immediately or after a given time. Versions 0 to
 * 2.
 */
public final class ExpireDelegationTokenHandler
    implements Handler<ExpireDelegationToken.Request, ExpireDelegationToken.Response> {
  private final TokenDesk desk;

  public ExpireDelegationTokenHandler(TokenDesk desk) {
    this.desk = desk;
  }

  @Override
  public void handle(
      RequestContext context,
      ExpireDelegationToken.Request request,
      Answer<ExpireDelegationToken.Response> answer) {
    ErrorCode objection = desk.objection(context, true);
    if (objection != ErrorCode.NONE) {
      answer.send(new ExpireDelegationToken.Response(objection.code(), -1, 0));
      return;
    }
    desk.expire(
        context.principal(),
        request.hmac().toByteArray(),
        request.expiryTimePeriodMs(),
        (error, expiryMs) ->
            answer.send(new ExpireDelegationToken.Response(error.code(), expiryMs, 0)));
  }
}
