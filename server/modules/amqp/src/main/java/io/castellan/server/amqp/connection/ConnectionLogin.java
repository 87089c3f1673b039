package io.castellan.server.amqp.connection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.frontend.ClientLogin;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The SASL mechanisms. */
final class ConnectionLogin {
  /** PLAIN in two steps, with which client libraries test their handling of a challenge. */
  private static final String DEMO = "RABBIT-CR-DEMO";

  private record Credentials(String user, String password) {}

  private ConnectionLogin() {}

  /** Returns the mechanisms to offer on a socket. */
  static List<String> mechanisms(AmqpConfig config, Channel socket) {
    return config.authMechanisms().stream()
        .filter(name -> !name.equals("EXTERNAL") || socket.pipeline().get(SslHandler.class) != null)
        .filter(name -> !name.equals("ANONYMOUS") || config.anonymousUser() != null)
        .toList();
  }

  /** Returns the challenge that follows a client's responses, or null if they are complete. */
  static @Nullable String challenge(
      AmqpConfig config, Channel socket, String mechanism, List<byte[]> responses) {
    if (!mechanisms(config, socket).contains(mechanism)) {
      throw new AmqpException(
          ReplyCode.COMMAND_INVALID, "unknown authentication mechanism '" + mechanism + "'");
    }
    return mechanism.equals(DEMO) && responses.size() == 1 ? "Please tell me your password" : null;
  }

  /** Returns the name of the user who has logged in, or throws 403. */
  static String check(ClientSocket client, String mechanism, List<byte[]> responses) {
    if (mechanism.equals("EXTERNAL")) {
      return ClientLogin.withCertificate(client);
    } else if (mechanism.equals("ANONYMOUS")) {
      return ClientLogin.anonymously(client);
    }
    byte[] response = responses.get(0);
    Credentials given;
    try {
      given =
          switch (mechanism) {
            case "AMQPLAIN" -> amqplain(response);
            case DEMO -> demo(new String(response, UTF_8), new String(responses.get(1), UTF_8));
            default -> plain(response);
          };
    } catch (AmqpException malformed) {
      client.broker.logins(client.kind().protocol()).add(false);
      throw malformed;
    }
    return ClientLogin.withPassword(client, mechanism, given.user, given.password);
  }

  private static Credentials plain(byte[] response) {
    String[] parts = new String(response, UTF_8).split("\0", -1);
    if (parts.length != 3) {
      throw new AmqpException(
          ReplyCode.SYNTAX_ERROR, "response is not in the form of the mechanism PLAIN");
    }
    return new Credentials(parts[1], parts[2]);
  }

  private static Credentials demo(String user, String answer) {
    String prefix = "My password is ";
    if (!answer.startsWith(prefix)) {
      throw new AmqpException(
          ReplyCode.SYNTAX_ERROR, "response is not in the form of the mechanism " + DEMO);
    }
    return new Credentials(user, answer.substring(prefix.length()));
  }

  private static Credentials amqplain(byte[] response) {
    FieldTable table =
        FieldTable.read(Unpooled.buffer().writeInt(response.length).writeBytes(response));
    FieldValue user = table.get("LOGIN");
    FieldValue password = table.get("PASSWORD");
    if (user == null || password == null || user.type() != 'S' || password.type() != 'S') {
      throw new AmqpException(
          ReplyCode.SYNTAX_ERROR, "AMQPLAIN auth info is missing LOGIN or PASSWORD field");
    }
    return new Credentials(requireNonNull(user.asString()), requireNonNull(password.asString()));
  }
}
