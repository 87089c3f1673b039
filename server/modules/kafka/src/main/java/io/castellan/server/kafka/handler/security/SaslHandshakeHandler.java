package io.castellan.server.kafka.handler.security;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.SaslHandshake;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaConnectionAuthenticator;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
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
    implements KafkaApiHandler<SaslHandshake.Request, SaslHandshake.Response> {

  private static final Logger log = LoggerFactory.getLogger(SaslHandshakeHandler.class);

  @Override
  public void handle(
      RequestContext context,
      SaslHandshake.Request request,
      KafkaRequestResponder<SaslHandshake.Response> responder) {
    KafkaConnectionAuthenticator authenticator = context.authenticator();
    if (!authenticator.canHandshake()) {
      responder.send(response(ErrorCode.ILLEGAL_SASL_STATE, authenticator));
    } else if (authenticator.selectMechanism(request.mechanism(), context.version() == 0)) {
      responder.send(response(ErrorCode.NONE, authenticator));
    } else {
      log.warn(
          "Client requested the SASL mechanism {}, which is not enabled on this listener enabled={}"
              + " request=[{}]",
          request.mechanism(),
          authenticator.mechanisms(),
          context);
      responder.sendAndClose(response(ErrorCode.UNSUPPORTED_SASL_MECHANISM, authenticator));
    }
  }

  private static SaslHandshake.Response response(
      ErrorCode error, KafkaConnectionAuthenticator authenticator) {
    return new SaslHandshake.Response(error.code(), authenticator.mechanisms());
  }
}
