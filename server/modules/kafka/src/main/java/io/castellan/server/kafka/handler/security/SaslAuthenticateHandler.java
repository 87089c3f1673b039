package io.castellan.server.kafka.handler.security;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.SaslAuthenticate;
import io.castellan.server.auth.SaslAuthenticationException;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaConnectionAuthenticator;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import java.util.concurrent.CompletionStage;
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
    byte[] token = request.authBytes().toByteArray();
    CompletionStage<?> prepared =
        authenticator.expectsSaslAuthenticate() ? authenticator.prepare(token) : null;
    if (prepared == null) {
      authenticate(context, token, responder);
    } else {
      prepared.whenCompleteAsync(
          (result, failure) -> authenticate(context, token, responder), context.eventLoop());
    }
  }

  private static void authenticate(
      RequestContext context,
      byte[] token,
      KafkaRequestResponder<SaslAuthenticate.Response> responder) {
    KafkaConnectionAuthenticator authenticator = context.authenticator();
    if (!authenticator.expectsSaslAuthenticate()) {
      responder.send(
          errorResponse(
              ErrorCode.ILLEGAL_SASL_STATE,
              "SaslAuthenticate request received after successful authentication"));
      return;
    }
    boolean failureLogged = authenticator.pendingFailure() != null;
    try {
      byte @Nullable [] challenge = authenticator.evaluateToken(token);
      if (authenticator.pendingFailure() != null) {
        // Log the authentication failure now. Some clients disconnect when a SASL challenge reports
        // an error, instead of replying to it.
        logFailure(context, authenticator.pendingFailure());
      }
      responder.send(
          new SaslAuthenticate.Response(
              ErrorCode.NONE.code(),
              null,
              challenge == null ? Bytes.EMPTY : Bytes.wrap(challenge),
              authenticator.isComplete() ? authenticator.sessionLifetimeMs() : 0));
    } catch (SaslException e) {
      if (!failureLogged) {
        logFailure(context, e.getMessage());
      }
      String message =
          e instanceof SaslAuthenticationException failure
              ? failure.clientMessage()
              : "Authentication failed during authentication due to invalid credentials with SASL"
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

  private static void logFailure(RequestContext context, @Nullable String reason) {
    log.warn(
        "SASL authentication failed: {} request=[{}]",
        context.authenticator().describeFailure(reason),
        context);
  }

  private static SaslAuthenticate.Response errorResponse(ErrorCode error, String message) {
    return new SaslAuthenticate.Response(error.code(), message, Bytes.EMPTY, 0);
  }
}
