package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.SaslHandshake;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Authentication;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles SaslHandshake: the client selects a SASL mechanism.
 *
 * <p>Versions 0 and 1. After version 0 the tokens follow as raw frames without headers, and after
 * version 1 as {@code SaslAuthenticate} requests. A client that selects a disabled mechanism gets
 * the list of enabled ones and is disconnected.
 */
public final class SaslHandshakeHandler
    implements Handler<SaslHandshake.Request, SaslHandshake.Response> {

  private static final Logger log = LoggerFactory.getLogger(SaslHandshakeHandler.class);

  @Override
  public void handle(
      RequestContext context,
      SaslHandshake.Request request,
      Answer<SaslHandshake.Response> answer) {
    Authentication authentication = context.authentication();
    if (!authentication.canBegin()) {
      answer.send(answer(ErrorCode.ILLEGAL_SASL_STATE, authentication));
    } else if (authentication.choose(request.mechanism(), context.version() == 0)) {
      answer.send(answer(ErrorCode.NONE, authentication));
    } else {
      log.warn(
          "Client requested the SASL mechanism {}, which is not enabled on this listener enabled={}"
              + " request=[{}]",
          request.mechanism(),
          authentication.mechanisms(),
          context);
      answer.sendAndClose(answer(ErrorCode.UNSUPPORTED_SASL_MECHANISM, authentication));
    }
  }

  private static SaslHandshake.Response answer(ErrorCode error, Authentication authentication) {
    return new SaslHandshake.Response(error.code(), authentication.mechanisms());
  }
}
