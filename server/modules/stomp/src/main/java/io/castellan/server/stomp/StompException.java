package io.castellan.server.stomp;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ShortString;
import java.util.LinkedHashMap;
import java.util.Locale;

/** What an ERROR frame says. It is a reply, not a bug, so it has no stack trace. */
final class StompException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  final String title;
  final String detail;
  final boolean isFatal;

  private StompException(String title, String detail, boolean isFatal) {
    super(title, null, false, false);
    this.title = title;
    this.detail = detail;
    this.isFatal = isFatal;
  }

  /** Refuses one frame. Against the standard, and as on RabbitMQ, the connection stays open. */
  static StompException refusal(String title, String detail) {
    return new StompException(title, detail, false);
  }

  static StompException fatal(String title, String detail) {
    return new StompException(title, detail, true);
  }

  /** Refuses a header's value under RabbitMQ's title, and unlike RabbitMQ says why. */
  static StompException badValue(String header, String expected) {
    return refusal("Processing error", "'" + header + "' must be " + expected + "\n");
  }

  static StompException of(AmqpException error) {
    return fatal(error.code().name().toLowerCase(Locale.ROOT), error.replyText());
  }

  /** Returns a name or property, unless it is too long for AMQP's clients to receive. */
  static String checkShort(String what, String text) {
    if (ShortString.length(text) > ShortString.MAX_LENGTH) {
      throw fatal("Invalid header", what + " is longer than 255 bytes\n");
    }
    return text;
  }

  StompException asFatal() {
    return fatal(title, detail);
  }

  StompFrame toFrame() {
    return new StompFrame("ERROR", new LinkedHashMap<>(), detail.getBytes(UTF_8))
        .with("message", title)
        .with("content-type", "text/plain")
        .with("version", String.join(",", StompLogin.VERSIONS));
  }
}
