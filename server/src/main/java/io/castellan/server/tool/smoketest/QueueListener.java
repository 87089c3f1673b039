package io.castellan.server.tool.smoketest;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.net.Dialer;
import io.castellan.server.tls.TlsContext;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A listener for AMQP, MQTT or STOMP, with the login that they share. */
record QueueListener(HostPort address, @Nullable TlsContext tls, String user, String password) {
  interface Conversation {
    void run(Socket socket) throws IOException;
  }

  /** Parses the value of {@code --SCHEME-uri}. */
  static QueueListener parse(
      String scheme, String uri, int plainPort, int tlsPort, Map<String, String> profile) {
    String option = "--" + scheme + "-uri";
    Matcher parts = Pattern.compile(scheme + "(s)?://([^/@?]+)/?").matcher(uri);
    if (!parts.matches()) {
      throw new ConfigException(
          "%s must be %s[s]://HOST:PORT. Put amqp.user and amqp.password into the profile, and use --vhost"
              .formatted(option, scheme));
    }
    TlsContext tls =
        parts.group(1) == null ? null : TlsContext.open(KafkaClientSecurityConfig.readTls(profile));
    return new QueueListener(
        HostPort.parse(option, parts.group(2), tls == null ? plainPort : tlsPort),
        tls,
        profile.getOrDefault("amqp.user", "guest"),
        profile.getOrDefault("amqp.password", "guest"));
  }

  void connect(Conversation conversation) throws IOException {
    try (Socket plain = Dialer.socket(address.host(), address.port(), RoundTrip.TIMEOUT_MS);
        Socket socket = tls == null ? plain : tls.secure(plain, address.host(), address.port())) {
      socket.setSoTimeout(RoundTrip.TIMEOUT_MS);
      conversation.run(socket);
    } catch (EOFException e) {
      throw new IOException(address + " closed the connection. See the server's log.", e);
    } catch (IOException e) {
      throw new IOException(address + ": " + e.getMessage(), e);
    }
  }

  /** Leaves out the password. */
  @Override
  public String toString() {
    return address.toString();
  }
}
