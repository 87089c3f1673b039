package io.castellan.server.auth.oauth;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.SaslClientLogin;
import io.castellan.server.config.OAuthLoginSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.Map;
import java.util.TreeMap;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;

/** The client side of SASL OAUTHBEARER, with which brokers and tools authenticate to a broker. */
public final class OAuthBearerClientLogin implements SaslClientLogin {
  private final AccessToken.Source tokens;
  private final Map<String, String> extensions = new TreeMap<>();

  private OAuthBearerClientLogin(AccessToken.Source tokens) {
    this.tokens = tokens;
  }

  private OAuthBearerClientLogin(
      AccessToken.Source tokens, JaasSection jaas, String extensionPrefix) {
    this(tokens);
    JaasOptions.of(jaas)
        .forEach((name, value) -> {
          if (name.startsWith(extensionPrefix)) {
            extensions.put(name.substring(extensionPrefix.length()), value);
          }
        });
  }

  /**
   * Creates a login.
   *
   * @param settings the identity provider, or null to create unsigned tokens
   * @return null if there is no identity provider and the JAAS options name no principal
   * @throws ConfigException if the JAAS options are invalid
   */
  public static @Nullable SaslClientLogin create(
      @Nullable OAuthLoginSettings settings, JaasSection jaas, InstantSource clock) {
    if (settings != null) {
      String prefix = settings.tokenUrl() == null ? StrimziOptions.EXTENSION_PREFIX : "extension_";
      return new OAuthBearerClientLogin(new AccessTokenCache(settings, jaas, clock), jaas, prefix);
    }
    return UnsecuredOAuthTokenGenerator.isConfigured(JaasOptions.of(jaas))
        ? new OAuthBearerClientLogin(
            new UnsecuredOAuthTokenGenerator(JaasOptions.of(jaas), clock),
            jaas,
            "unsecuredLoginExtension_")
        : null;
  }

  /**
   * Creates an OAUTHBEARER login with a token that the user has supplied. The client does not check
   * whether the token has expired; the broker does.
   */
  public static SaslClientLogin withToken(String token) {
    return new OAuthBearerClientLogin(() -> new AccessToken(token, Long.MAX_VALUE));
  }

  @Override
  public String mechanism() {
    return UnsecuredOAuthBearerMechanism.NAME;
  }

  @Override
  public void logIn() throws IOException {
    tokens.get();
  }

  @Override
  public ClientExchange newExchange(String host) throws SaslException {
    try {
      return new Exchange(tokens.get());
    } catch (IOException e) {
      throw new SaslException(e.getMessage(), e);
    }
  }

  @Override
  public String toString() {
    return mechanism() + " login";
  }

  private final class Exchange implements ClientExchange {
    private final AccessToken token;
    private boolean tokenSent;
    private boolean complete;

    Exchange(AccessToken token) {
      this.token = token;
    }

    @Override
    public byte[] evaluateChallenge(byte[] challenge) {
      if (!tokenSent) {
        tokenSent = true;
        return OAuthBearerClientMessage.encode(token.value(), extensions);
      }
      // An empty challenge means success. A non-empty challenge is an error message, which the
      // client must acknowledge before the broker fails the authentication.
      complete = challenge.length == 0;
      return complete
          ? new byte[0]
          : OAuthBearerClientMessage.SEPARATOR.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public boolean isComplete() {
      return complete;
    }

    @Override
    public void onRejected() {
      tokens.onRejected(token);
    }
  }
}
