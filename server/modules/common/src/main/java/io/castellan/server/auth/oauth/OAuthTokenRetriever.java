package io.castellan.server.auth.oauth;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.OAuthLoginSettings;
import io.castellan.server.http.AuthorizationHeader;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.jose4j.json.JsonUtil;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Obtains OAuth tokens with the client credentials grant (RFC 6749, section 4.4) or from a file.
 *
 * <p>No background thread refreshes the token. Instead, opening a connection fetches a new token if
 * a refresh is due. Connections are reopened before their token expires.
 */
final class OAuthTokenRetriever implements AccessToken.Source {
  private static final Logger log = LoggerFactory.getLogger(OAuthTokenRetriever.class);

  private final OAuthLoginSettings settings;
  private final InstantSource clock;
  private final IdentityProviderEndpoint endpoint;
  private final String form;
  private final String authorization;

  // The cached token and its refresh state are guarded by this object's lock.
  private @Nullable AccessToken token;
  private long nextRequestMs = Long.MIN_VALUE;
  private int failures;
  private String lastError = "the token has expired";

  /**
   * Creates an OAuth token source without contacting the identity provider yet.
   *
   * @throws ConfigException if the client id or secret is missing
   */
  OAuthTokenRetriever(OAuthLoginSettings settings, JaasSection jaas, InstantSource clock) {
    this.settings = settings;
    this.clock = clock;

    this.endpoint = new IdentityProviderEndpoint(settings.tokenUrl(), jaas, settings.timeoutMs());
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
  public synchronized AccessToken get() throws IOException {
    if (clock.millis() >= nextRequestMs) {
      refresh();
    }
    if (token == null || token.expiresMs() <= clock.millis()) {
      throw new IOException(
          "Cannot obtain an OAUTHBEARER token from %s (%s). Check %s and the client credentials"
              .formatted(endpoint, lastError, OAuthLoginSettings.TOKEN_URL));
    }
    return token;
  }

  private void refresh() {
    try {
      // Retry immediately only when fetching the first OAuth token. If a later refresh fails, a
      // subsequent connection attempt retries it.
      AccessToken next =
          token == null
              ? IdentityProviderEndpoint.withRetries(settings.backoff(), this::request)
              : request();
      long nowMs = clock.millis();
      double random = ThreadLocalRandom.current().nextDouble();
      nextRequestMs = nowMs + settings.refresh().delayMs(next.expiresMs() - nowMs, random);
      token = next;
      failures = 0;
    } catch (IOException e) {
      lastError = String.valueOf(e.getMessage());
      nextRequestMs = clock.millis() + settings.backoff().delayMs(++failures);
      if (token != null) {
        log.warn(
            "Failed to refresh the OAUTHBEARER token: {} url={} currentTokenExpires={}",
            lastError,
            endpoint,
            Instant.ofEpochMilli(token.expiresMs()));
      }
    }
  }

  private AccessToken request() throws IOException {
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
    Map<String, Object> fields;
    try {
      fields = JsonUtil.parseJson(response);
    } catch (JoseException | RuntimeException e) {
      throw new IdentityProviderEndpoint.PermanentFailure("the response is not a JSON object");
    }
    for (String name : List.of("access_token", "id_token")) {
      if (fields.get(name) instanceof String value && !value.isBlank()) {
        return value;
      }
    }
    throw new IdentityProviderEndpoint.PermanentFailure("the response has no access_token");
  }
}
