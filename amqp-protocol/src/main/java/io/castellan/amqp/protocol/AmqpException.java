package io.castellan.amqp.protocol;

/** An error that is sent to the peer. It is a reply, not a bug, so it has no stack trace. */
public final class AmqpException extends RuntimeException {
  private static final long serialVersionUID = 1L;
  private static final String ELLIPSIS = "...";

  private final ReplyCode code;
  private final String detail;

  public AmqpException(ReplyCode code, String detail) {
    super(code + " - " + detail, null, false, false);
    this.code = code;
    this.detail = detail;
  }

  public ReplyCode code() {
    return code;
  }

  public String detail() {
    return detail;
  }

  /** {@code NAME - detail}. If that is too long for a short string, it ends in three dots. */
  public String replyText() {
    String text = code + " - " + detail;
    if (ShortString.length(text) <= ShortString.MAX_LENGTH) {
      return text;
    }
    return ShortString.truncate(text, ShortString.MAX_LENGTH - ELLIPSIS.length()) + ELLIPSIS;
  }
}
