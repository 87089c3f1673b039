package io.castellan.server.auth;

import java.util.Map;
import java.util.function.UnaryOperator;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.AuthorizeCallback;
import javax.security.sasl.RealmCallback;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;

/**
 * The server side of SASL DIGEST-MD5 (RFC 2831), with a fixed set of users and passwords. Immutable
 * and thread-safe.
 *
 * <p>The mechanism is obsolete (RFC 6331), but ZooKeeper clients use it.
 */
public final class DigestMd5SaslMechanism implements SaslServerMechanism {
  private static final String NAME = "DIGEST-MD5";

  private final String protocol;
  private final String serverName;
  private final Map<String, String> users;
  private final UnaryOperator<String> nameMapper;

  /**
   * Creates the mechanism.
   *
   * @param protocol the service name that both sides include in the digest
   * @param serverName the server name that both sides include in the digest
   * @param users passwords by user name
   * @param nameMapper maps an authenticated user name to its authorization id
   */
  public DigestMd5SaslMechanism(
      String protocol,
      String serverName,
      Map<String, String> users,
      UnaryOperator<String> nameMapper) {
    this.protocol = protocol;
    this.serverName = serverName;
    this.users = Map.copyOf(users);
    this.nameMapper = nameMapper;
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public SaslServerExchange newExchange() throws SaslException {
    ServerCallbackHandler callbacks = new ServerCallbackHandler(users, nameMapper);
    SaslServer server = Sasl.createSaslServer(NAME, protocol, serverName, null, callbacks);
    if (server == null) {
      throw new SaslException("This JVM does not support the SASL mechanism " + NAME);
    }
    return new JdkSaslServerExchange(server, () -> callbacks.user);
  }

  /**
   * Handles the callbacks of the JDK's DIGEST-MD5 server, such as the password lookup, while one
   * client authenticates.
   */
  private static final class ServerCallbackHandler implements CallbackHandler {
    private final Map<String, String> users;
    private final UnaryOperator<String> nameMapper;
    private String user = "";

    ServerCallbackHandler(Map<String, String> users, UnaryOperator<String> nameMapper) {
      this.users = users;
      this.nameMapper = nameMapper;
    }

    @Override
    public void handle(Callback[] callbacks) {
      for (Callback callback : callbacks) {
        if (callback instanceof NameCallback request) {
          user = request.getDefaultName();
          if (users.containsKey(user)) {
            request.setName(user);
          }
        } else if (callback instanceof PasswordCallback request) {
          String password = users.get(user);
          if (password != null) {
            request.setPassword(password.toCharArray());
          }
        } else if (callback instanceof RealmCallback request) {
          request.setText(request.getDefaultText());
        } else if (callback instanceof AuthorizeCallback request) {
          request.setAuthorized(true);
          request.setAuthorizedID(nameMapper.apply(request.getAuthenticationID()));
        }
      }
    }
  }
}
