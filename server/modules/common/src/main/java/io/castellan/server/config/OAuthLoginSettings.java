package io.castellan.server.config;

import static io.castellan.server.config.OAuthBearerConfigResolver.APACHE_PACKAGE;

import java.net.URI;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a broker or tool obtains its own OAUTHBEARER token from an identity provider (KIP-768).
 *
 * @param tokenUrl the token endpoint, or a file that contains the token; null for Strimzi's login
 *     handler, which takes this and the credentials from its own options
 * @param client the client credentials
 * @param connectTimeoutMs the time limit for connecting to the token endpoint
 * @param readTimeoutMs how long the token endpoint may be silent
 * @param backoff the backoff after a failed request
 * @param refresh when a token is replaced
 */
public record OAuthLoginSettings(
    @Nullable URI tokenUrl,
    Client client,
    long connectTimeoutMs,
    long readTimeoutMs,
    RetryBackoff backoff,
    Refresh refresh) {

  /** The name of the config key that sets the URL of the OAuth token endpoint. */
  public static final String TOKEN_URL = "sasl.oauthbearer.token.endpoint.url";

  /**
   * Text for error messages that lists the config keys needed to fetch OAuth tokens from a token
   * endpoint.
   */
  public static final String REQUIRED_KEYS =
      "sasl.login.callback.handler.class="
          + APACHE_PACKAGE
          + "OAuthBearerLoginCallbackHandler and "
          + TOKEN_URL;

  private static final String HANDLER = "sasl.login.callback.handler.class";
  private static final String RETRIEVER = "sasl.oauthbearer.jwt.retriever.class";
  private static final String UNSECURED_HANDLER =
      APACHE_PACKAGE + "internals.unsecured.OAuthBearerUnsecuredLoginCallbackHandler";
  private static final List<String> RETRIEVERS =
      List.of(
          APACHE_PACKAGE + "DefaultJwtRetriever",
          APACHE_PACKAGE + "ClientCredentialsJwtRetriever",
          APACHE_PACKAGE + "FileJwtRetriever");
  private static final long DEFAULT_TIMEOUT_MS = 10_000;

  /**
   * The parameters of the client credentials grant. An empty value falls back to the JAAS option
   * {@code clientId}, {@code clientSecret} or {@code scope}.
   *
   * @param urlEncode whether the id and secret are URL-encoded in the Authorization header
   */
  public record Client(String id, String secret, String scope, boolean urlEncode) {
    /** Returns a description that contains no secrets. */
    @Override
    public String toString() {
      return id;
    }
  }

  /**
   * The {@code sasl.login.refresh.*} keys.
   *
   * @param windowFactor the fraction of a token's lifetime after which it is replaced
   * @param windowJitter the maximum random addition to that fraction
   * @param minPeriodMs the minimum time for which a token is used
   * @param bufferMs the minimum time between the replacement and the token's expiry
   */
  public record Refresh(double windowFactor, double windowJitter, long minPeriodMs, long bufferMs) {
    /**
     * Returns how long to use a token. As in Apache Kafka, the minimum period and the buffer are
     * ignored if the lifetime is too short for both.
     *
     * @param random a number between 0 and 1
     */
    public long delayMs(long lifetimeMs, double random) {
      long delayMs = (long) (lifetimeMs * Math.min(1, windowFactor + windowJitter * random));
      return minPeriodMs + bufferMs > lifetimeMs
          ? delayMs
          : Math.max(minPeriodMs, Math.min(delayMs, lifetimeMs - bufferMs));
    }
  }

  /**
   * Reads the login config of a listener or client that uses OAUTHBEARER.
   *
   * @return null if the login creates unsigned tokens, which is Apache Kafka's default
   * @throws ConfigException naming the key and the remedy
   */
  public static @Nullable OAuthLoginSettings of(PerListenerConfigResolver listener) {
    OAuthBearerConfigResolver keys = new OAuthBearerConfigResolver(listener);
    String handler = keys.text(HANDLER);
    if (handler.isEmpty() || handler.equals(UNSECURED_HANDLER)) {
      return null;
    }
    if (handler.equals(StrimziHandlers.LOGIN)) {
      return new OAuthLoginSettings(
          null, new Client("", "", "", false), 0, 0, keys.backoff("sasl.login"), refresh(keys));
    }
    if (!OAuthBearerConfigResolver.isApacheHandler(handler, "OAuthBearerLoginCallbackHandler")) {
      throw new ConfigException(
          HANDLER
              + " names the plugin "
              + handler
              + ", which Castellan cannot load. Set "
              + REQUIRED_KEYS);
    }
    if (keys.text(TOKEN_URL).isEmpty()) {
      throw new ConfigException(
          HANDLER + " is set, but there is no endpoint to request tokens from. Set " + TOKEN_URL);
    }
    rejectUnsupportedGrants(keys);
    // sasl.oauthbearer.header.urlencode is a client config, not a defined broker config, so read it
    // from the unparsed properties.
    String urlEncode = listener.settings().originals().get("sasl.oauthbearer.header.urlencode");
    return new OAuthLoginSettings(
        keys.url(TOKEN_URL),
        new Client(
            keys.text("sasl.oauthbearer.client.credentials.client.id"),
            keys.text("sasl.oauthbearer.client.credentials.client.secret"),
            keys.text("sasl.oauthbearer.scope"),
            urlEncode != null && Boolean.parseBoolean(urlEncode.trim())),
        timeoutMs(keys, "sasl.login.connect.timeout.ms"),
        timeoutMs(keys, "sasl.login.read.timeout.ms"),
        keys.backoff("sasl.login"),
        refresh(keys));
  }

  private static Refresh refresh(OAuthBearerConfigResolver keys) {
    return new Refresh(
        (Double) keys.value("sasl.login.refresh.window.factor"),
        (Double) keys.value("sasl.login.refresh.window.jitter"),
        1000 * keys.atLeast(0, "sasl.login.refresh.min.period.seconds"),
        1000 * keys.atLeast(0, "sasl.login.refresh.buffer.seconds"));
  }

  private static void rejectUnsupportedGrants(OAuthBearerConfigResolver keys) {
    for (String key :
        List.of(
            RETRIEVER, "sasl.oauthbearer.assertion.file", "sasl.oauthbearer.assertion.claim.iss")) {
      if (!keys.text(key).isEmpty() && !RETRIEVERS.contains(keys.text(key))) {
        throw new ConfigException(
            key
                + " is set, but Castellan obtains tokens only with a client secret or from a file."
                + " Remove the key, and set sasl.oauthbearer.client.credentials.client.id and"
                + " .client.secret");
      }
    }
  }

  private static long timeoutMs(OAuthBearerConfigResolver keys, String key) {
    long timeoutMs = keys.text(key).isEmpty() ? 0 : keys.atLeast(0, key);
    return timeoutMs == 0 ? DEFAULT_TIMEOUT_MS : timeoutMs;
  }
}
