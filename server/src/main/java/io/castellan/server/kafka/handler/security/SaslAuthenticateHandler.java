package io.castellan.server.kafka.handler.security;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.SaslAuthenticate;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaConnectionAuthenticator;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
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
    implements KafkaApiHandler<SaslAuthenticate.Request, SaslAuthenticate.Response> {
  private static final Logger log = LoggerFactory.getLogger(SaslAuthenticateHandler.class);

  @Override
  public void handle(
      RequestContext context,
      SaslAuthenticate.Request request,
      KafkaRequestResponder<SaslAuthenticate.Response> responder) {
    KafkaConnectionAuthenticator authenticator = context.authenticator();
    if (!authenticator.expectsSaslAuthenticate()) {
      responder.send(
          errorResponse(
              ErrorCode.ILLEGAL_SASL_STATE,
              "SaslAuthenticate request received after successful authentication"));
      return;
    }
    try {
      byte @Nullable [] token = authenticator.evaluateToken(request.authBytes().toByteArray());
      responder.send(
          new SaslAuthenticate.Response(
              ErrorCode.NONE.code(),
              null,
              token == null ? Bytes.EMPTY : Bytes.wrap(token),
              authenticator.isComplete() ? authenticator.sessionLifetimeMs() : 0));
    } catch (SaslException e) {
      log.warn("SASL authentication failed: {} request=[{}]", e.getMessage(), context);
      String message =
          "Authentication failed during authentication due to invalid credentials with SASL"
              + " mechanism "
              + authenticator.mechanism();
      context
          .eventLoop()
          .schedule(
              () ->
                  responder.sendAndClose(
                      errorResponse(ErrorCode.SASL_AUTHENTICATION_FAILED, message)),
              authenticator.failureDelayMs(),
              TimeUnit.MILLISECONDS);
    }
  }

  private static SaslAuthenticate.Response errorResponse(ErrorCode error, String message) {
    return new SaslAuthenticate.Response(error.code(), message, Bytes.EMPTY, 0);
  }
}
