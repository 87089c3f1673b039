package io.castellan.server.auth.oauth;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.OAuthLoginSettings;
import io.castellan.server.http.AuthorizationHeader;
import io.castellan.server.http.BlockingHttpClient.Timeouts;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;

/**
 * Obtains OAuth tokens with the client credentials grant (RFC 6749, section 4.4) or from a file.
 */
final class OAuthTokenRetriever implements AccessToken.Source {
  private final InstantSource clock;
  private final IdentityProviderEndpoint endpoint;
  private final String form;
  private final String authorization;

  /**
   * Creates an OAuth token source without contacting the identity provider yet.
   *
   * @throws ConfigException if the client id or secret is missing
   */
  OAuthTokenRetriever(URI url, OAuthLoginSettings settings, JaasSection jaas, InstantSource clock) {
    this.clock = clock;

    this.endpoint =
        new IdentityProviderEndpoint(
            url, jaas, Timeouts.of(settings.connectTimeoutMs(), settings.readTimeoutMs()));
    OAuthLoginSettings.Client client = settings.client();
    String id = configOrOption(client.id(), jaas, "clientId");
    String secret = configOrOption(client.secret(), jaas, "clientSecret");
    String scope = configOrOption(client.scope(), jaas, "scope");
    if (!endpoint.isFile() && (id.isEmpty() || secret.isEmpty())) {
      throw new ConfigException(
          OAuthLoginSettings.TOKEN_URL
              + " needs client credentials. Add the options clientId and clientSecret to"
              + " sasl.jaas.config, or set sasl.oauthbearer.client.credentials.client.id and"
              + " .client.secret");
    }
    String credentials = client.urlEncode() ? encode(id) + ":" + encode(secret) : id + ":" + secret;
    this.authorization = AuthorizationHeader.basic(credentials);
    this.form =
        "grant_type=client_credentials" + (scope.isEmpty() ? "" : "&scope=" + encode(scope));
  }

  private static String configOrOption(String configured, JaasSection jaas, String option) {
    return configured.isEmpty() ? JaasOptions.of(jaas).getOrDefault(option, "").trim() : configured;
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }

  @Override
  public AccessToken get() throws IOException {
    String value = endpoint.isFile() ? endpoint.get() : tokenIn(endpoint.post(form, authorization));
    value = value.strip();
    try {
      Instant expiresAt = UnverifiedJwt.parse(value).time("exp");
      if (expiresAt == null || !expiresAt.isAfter(clock.instant())) {
        throw new InvalidTokenException("The token has expired or lacks the claim exp");
      }
      return new AccessToken(value, expiresAt.toEpochMilli());
    } catch (InvalidTokenException e) {
      throw new IdentityProviderEndpoint.PermanentFailure(String.valueOf(e.getMessage()));
    }
  }

  private static String tokenIn(String response) throws IOException {
    Map<String, Object> fields = IdentityProviderEndpoint.parseObject(response);
    for (String name : List.of("access_token", "id_token")) {
      if (fields.get(name) instanceof String value && !value.isBlank()) {
        return value;
      }
    }
    throw new IdentityProviderEndpoint.PermanentFailure("the response has no access_token");
  }

  @Override
  public String toString() {
    return endpoint.toString();
  }
}
