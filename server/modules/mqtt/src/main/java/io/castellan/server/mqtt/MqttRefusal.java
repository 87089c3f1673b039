package io.castellan.server.mqtt;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.frontend.Connections;
import io.castellan.server.lane.Failures;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An error that is sent to the client. It is a reply, not a bug, so it has no stack trace. */
final class MqttRefusal extends RuntimeException {
  private static final long serialVersionUID = 1L;
  private static final Logger log = LoggerFactory.getLogger(MqttRefusal.class);

  final ReasonCode reason;
  final String detail;

  MqttRefusal(ReasonCode reason, String detail) {
    super(detail, null, false, false);
    this.reason = reason;
    this.detail = detail;
  }

  /** Translates the broker's refusal. Any other failure is a bug, and is logged. */
  static MqttRefusal of(Throwable failure) {
    Throwable cause = Failures.cause(failure);
    if (cause instanceof MqttRefusal refusal) {
      return refusal;
    } else if (cause instanceof AmqpException error) {
      return reason(error).because(error.detail());
    } else if (cause instanceof RejectedExecutionException) {
      // The event loops end one by one, and a takeover may need that of another connection.
      return ReasonCode.UNAVAILABLE.because("the server is shutting down");
    }
    log.error("An MQTT operation failed unexpectedly", cause);
    return ReasonCode.UNSPECIFIED.because("internal error; see the server's log");
  }

  static boolean is(ReplyCode code, Throwable failure) {
    return Failures.cause(failure) instanceof AmqpException error && error.code() == code;
  }

  private static ReasonCode reason(AmqpException error) {
    return switch (error.code()) {
      case ACCESS_REFUSED -> ReasonCode.NOT_AUTHORIZED;
      case NOT_ALLOWED, RESOURCE_ERROR, PRECONDITION_FAILED -> ReasonCode.QUOTA_EXCEEDED;
      case CONNECTION_FORCED ->
          Connections.isStopping(error) ? ReasonCode.SHUTTING_DOWN : ReasonCode.ADMINISTRATIVE;
      case NOT_FOUND -> ReasonCode.UNSPECIFIED;
      default -> ReasonCode.REJECTED;
    };
  }
}
