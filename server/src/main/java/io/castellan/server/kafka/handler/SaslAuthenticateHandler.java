package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.SaslAuthenticate;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Authentication;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import java.util.concurrent.TimeUnit;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles SaslAuthenticate: exchanges one token of the negotiated SASL mechanism.
 *
 * <p>Versions 0 to 2. From version 1 the response includes the session lifetime (KIP-368). A
 * failure is reported after {@code connection.failed.authentication.delay.ms}, with the same
 * message for every cause, so that a client cannot tell a wrong password from an unknown user.
 */
public final class SaslAuthenticateHandler
    implements Handler<SaslAuthenticate.Request, SaslAuthenticate.Response> {
  private static final Logger log = LoggerFactory.getLogger(SaslAuthenticateHandler.class);

  @Override
  public void handle(
      RequestContext context,
      SaslAuthenticate.Request request,
      Answer<SaslAuthenticate.Response> answer) {
    Authentication authentication = context.authentication();
    if (!authentication.isExchanging()) {
      answer.send(
          failed(
              ErrorCode.ILLEGAL_SASL_STATE,
              "SaslAuthenticate request received after successful authentication"));
      return;
    }
    try {
      byte @Nullable [] token = authentication.answer(request.authBytes().toByteArray());
      answer.send(
          new SaslAuthenticate.Response(
              ErrorCode.NONE.code(),
              null,
              token == null ? Bytes.EMPTY : Bytes.wrap(token),
              authentication.isComplete() ? authentication.lifetimeMs() : 0));
    } catch (SaslException e) {
      log.warn("SASL authentication failed: {} request=[{}]", e.getMessage(), context);
      String text =
          "Authentication failed during authentication due to invalid credentials with SASL"
              + " mechanism "
              + authentication.mechanism();
      context
          .eventLoop()
          .schedule(
              () -> answer.sendAndClose(failed(ErrorCode.SASL_AUTHENTICATION_FAILED, text)),
              authentication.failureDelayMs(),
              TimeUnit.MILLISECONDS);
    }
  }

  private static SaslAuthenticate.Response failed(ErrorCode error, String text) {
    return new SaslAuthenticate.Response(error.code(), text, Bytes.EMPTY, 0);
  }
}
