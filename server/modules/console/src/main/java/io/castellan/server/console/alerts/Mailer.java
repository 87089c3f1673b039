package io.castellan.server.console.alerts;

import io.castellan.server.config.ConsoleMailConfig;
import io.castellan.server.tls.TlsContext;
import jakarta.mail.AuthenticationFailedException;
import jakarta.mail.Message;
import jakarta.mail.MessagingException;
import jakarta.mail.SendFailedException;
import jakarta.mail.Session;
import jakarta.mail.Transport;
import jakarta.mail.internet.MimeMessage;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Properties;
import javax.net.ssl.SSLException;
import org.eclipse.angus.mail.smtp.SMTPAddressFailedException;
import org.eclipse.angus.mail.smtp.SMTPSendFailedException;
import org.eclipse.angus.mail.smtp.SMTPSenderFailedException;
import org.jspecify.annotations.Nullable;

/** Sends each notification as a plain text mail, on a connection of its own. */
final class Mailer implements AlertChannel {
  private static final int MAX_SUBJECT_CHARS = 200;

  private final ConsoleMailConfig config;
  private final Properties properties = new Properties();

  /**
   * Creates the channel.
   *
   * @param timeout the limit for connecting, and for each response
   * @throws ConfigException if the trust store cannot be loaded
   */
  Mailer(ConsoleMailConfig config, Duration timeout) {
    this.config = config;
    boolean startsTls = config.security() == ConsoleMailConfig.Security.STARTTLS;
    properties.setProperty("mail.from", config.from());
    set("host", config.server().host());
    set("port", config.server().port());
    set("connectiontimeout", timeout.toMillis());
    set("timeout", timeout.toMillis());
    set("starttls.enable", startsTls);
    set("starttls.required", startsTls);
    set("ssl.enable", config.security() == ConsoleMailConfig.Security.TLS);
    set("ssl.checkserveridentity", true);
    set("socketFactory.fallback", false);
    // One mistyped address must not keep the alert from the other recipients.
    set("sendpartial", true);
    // A failure to say goodbye must not repeat a mail that was accepted.
    set("quitwait", false);
    if (config.tls() != null) {
      properties.put(
          "mail.smtp.ssl.socketFactory",
          TlsContext.open(config.tls()).sslContext().getSocketFactory());
    }
  }

  private void set(String key, Object value) {
    properties.setProperty("mail.smtp." + key, value.toString());
  }

  @Override
  public String receiver() {
    return "the mail server";
  }

  @Override
  public String keys() {
    return "castellan.console.alert.mail.*";
  }

  @Override
  public @Nullable Failure send(AlertNotification notification) {
    try {
      MimeMessage message = new MimeMessage(Session.getInstance(properties));
      message.setFrom(config.from());
      message.setRecipients(Message.RecipientType.TO, String.join(",", config.to()));
      message.setSubject(subject(notification), "UTF-8");
      message.setHeader("Auto-Submitted", "auto-generated");
      message.setText(
          notification.plainText()
              + "\n\nAlert: "
              + notification.id()
              + "\nSince: "
              + notification.startsAt()
              + "\n",
          "UTF-8");
      if (config.username() == null) {
        Transport.send(message);
      } else {
        Transport.send(message, config.username(), config.password());
      }
      return null;
    } catch (MessagingException e) {
      return explain(e);
    }
  }

  /** The title may have a group id, which any client can choose freely. */
  private static String subject(AlertNotification notification) {
    String title =
        notification.plainText().lines().findFirst().orElseThrow().replaceAll("\\p{Cc}", " ");
    return title.length() > MAX_SUBJECT_CHARS ? title.substring(0, MAX_SUBJECT_CHARS) + "…" : title;
  }

  private Failure explain(MessagingException failure) {
    String server = "the mail server at " + config.server();
    if (failure instanceof AuthenticationFailedException) {
      // The response is not quoted, because it may repeat the credentials.
      return new Failure(
          server + " rejected the login", String.valueOf(failure.getMessage()).startsWith("4"));
    }
    boolean reachedSome =
        failure instanceof SendFailedException partial
            && partial.getValidSentAddresses() != null
            && partial.getValidSentAddresses().length > 0;
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      int code = replyCode(cause);
      if (code >= 400) {
        return new Failure(
            server + " responded with " + String.valueOf(cause.getMessage()).strip(),
            code < 500 && !reachedSome);
      } else if (cause instanceof SSLException) {
        return new Failure(
            "TLS with " + server + " failed; its certificate must be trusted and name that host",
            true);
      } else if (cause instanceof SocketTimeoutException) {
        return new Failure(server + " did not respond in time", true);
      } else if (cause instanceof ConnectException || cause instanceof UnknownHostException) {
        return new Failure(server + " is unknown or refused the connection", true);
      }
    }
    return new Failure(server + " failed: " + failure.getMessage(), !reachedSome);
  }

  private static int replyCode(Throwable failure) {
    if (failure instanceof SMTPAddressFailedException recipient) {
      return recipient.getReturnCode();
    } else if (failure instanceof SMTPSenderFailedException sender) {
      return sender.getReturnCode();
    }
    return failure instanceof SMTPSendFailedException message ? message.getReturnCode() : 0;
  }
}
