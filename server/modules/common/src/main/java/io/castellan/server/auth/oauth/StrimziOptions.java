package io.castellan.server.auth.oauth;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.oauth.IdentityProviderEndpoint.Attempt;
import io.castellan.server.auth.oauth.IdentityProviderEndpoint.Credential;
import io.castellan.server.auth.oauth.IdentityProviderEndpoint.PermanentFailure;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.http.AuthorizationHeader;
import io.castellan.server.http.BlockingHttpClient.Timeouts;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The {@code oauth.*} options of one of Strimzi's handlers. A system property overrides an
 * environment variable, which overrides the JAAS option. Errors quote no value, as it may be
 * secret.
 */
final class StrimziOptions {
  static final String TOKEN_URL = "oauth.token.endpoint.uri";
  static final String CLIENT_ID = "oauth.client.id";
  static final String CLIENT_SECRET = "oauth.client.secret";
  static final String EXTENSION_PREFIX = "oauth.sasl.extension.";

  /** The options that Castellan obeys, or that Strimzi ignores too, without {@code oauth.}. */
  private static final Set<String> KNOWN =
      Set.of(
          """
          access.token access.token.is.jwt access.token.location audience check.access.token.type
          check.audience check.issuer client.assertion client.assertion.location
          client.assertion.type client.credentials.grant.type client.id client.secret config.id
          connect.timeout.seconds crypto.provider.bouncycastle crypto.provider.bouncycastle.position
          custom.claim.check fail.fast fallback.username.claim fallback.username.prefix
          force.jsonpath.username.extraction http.retries http.retry.pause.millis
          include.accept.header introspection.endpoint.uri introspection.token.param.name
          jwks.endpoint.uri jwks.expiry.seconds jwks.ignore.key.use jwks.refresh.min.pause.seconds
          jwks.refresh.seconds max.token.expiry.seconds password.grant.password
          password.grant.username read.timeout.seconds refresh.token refresh.token.location scope
          server.bearer.token server.bearer.token.location ssl.endpoint.identification.algorithm
          ssl.secure.random.implementation ssl.truststore.certificates ssl.truststore.location
          ssl.truststore.password ssl.truststore.type token.endpoint.uri tokens.not.jwt
          userinfo.endpoint.uri username.claim username.prefix valid.issuer.uri valid.token.type
          validation.skip.type.check\
          """
              .split("\\s+", -1));

  /** Strimzi's options for its own metrics and for authorizers that read a token's groups. */
  private static final Set<String> WITHOUT_EFFECT =
      Set.of("enable.metrics", "groups.claim", "groups.claim.delimiter");

  /** The words by which an unknown option, misspelled or from a later release, admits less. */
  private static final Pattern RESTRICTING =
      Pattern.compile("(?i)check|valid|verif|requir|expect|allow|deny|claim|audience|issuer|scope");

  private final Map<String, String> jaas;
  private final Map<String, String> environment;

  StrimziOptions(Map<String, String> jaas, Map<String, String> environment) {
    this.jaas = jaas;
    this.environment = environment;
  }

  static StrimziOptions of(JaasSection section) {
    return new StrimziOptions(JaasOptions.of(section), System.getenv());
  }

  /**
   * Returns the JAAS options that have no effect.
   *
   * @throws ConfigException if one of them seems meant to keep clients out
   */
  List<String> ignored() {
    List<String> ignored = new ArrayList<>();
    for (String name : jaas.keySet()) {
      String option = name.replaceFirst("^oauth\\.", "");
      if (option.equals(name) || KNOWN.contains(option) || name.startsWith(EXTENSION_PREFIX)) {
        continue;
      }
      if (!WITHOUT_EFFECT.contains(option) && RESTRICTING.matcher(option).find()) {
        throw new ConfigException(
            name
                + " is not supported, and ignoring it could admit clients that it should keep out."
                + " Correct or remove the option");
      }
      ignored.add(name);
    }
    return ignored;
  }

  @Nullable String text(String name) {
    String variable = name.toUpperCase(Locale.ROOT).replace('.', '_');
    return System.getProperty(
        name, environment.getOrDefault(variable, environment.getOrDefault(name, jaas.get(name))));
  }

  String text(String name, String defaultValue) {
    return Objects.requireNonNullElse(text(name), defaultValue);
  }

  String required(String name, String purpose) {
    String value = text(name);
    if (value == null) {
      throw new ConfigException(name + " is not set, but " + purpose);
    }
    return value;
  }

  boolean flag(String name, boolean defaultValue) {
    return switch (text(name, String.valueOf(defaultValue)).trim().toLowerCase(Locale.ROOT)) {
      case "true", "yes", "y", "1" -> true;
      case "false", "no", "n", "0" -> false;
      default -> throw new ConfigException(name + " must be true or false");
    };
  }

  int number(String name, int defaultValue) {
    try {
      return Integer.parseInt(text(name, String.valueOf(defaultValue)).trim());
    } catch (NumberFormatException e) {
      throw new ConfigException(name + " must be a whole number");
    }
  }

  boolean tokensAreJwts() {
    return flag("oauth.access.token.is.jwt", !flag("oauth.tokens.not.jwt", false));
  }

  /** Returns the secret in an option or in the file that {@code <name>.location} names, or null. */
  @Nullable Credential secret(String name) {
    String file = text(name + ".location");
    if (file == null) {
      String value = text(name);
      return value == null ? null : () -> value;
    }
    Credential content =
        () -> {
          try {
            return IdentityProviderEndpoint.readFile(file).strip();
          } catch (IOException e) {
            throw new PermanentFailure("%s.location: %s: %s".formatted(name, file, e.getMessage()));
          }
        };
    try {
      content.get();
    } catch (IOException e) {
      throw new ConfigException(String.valueOf(e.getMessage()));
    }
    return content;
  }

  /** Returns the Authorization header with which the broker asks for keys or about a token. */
  Credential brokerAuthorization() {
    Credential bearer = secret("oauth.server.bearer.token");
    String id = text(CLIENT_ID);
    if (bearer != null) {
      return () -> "Bearer " + bearer.get();
    }
    String header =
        id == null ? null : AuthorizationHeader.basic(id + ":" + text(CLIENT_SECRET, ""));
    return () -> header;
  }

  private long timeoutMs(String name) {
    int seconds = number(name, 0);
    return 1000L * (seconds > 0 ? seconds : 60);
  }

  /** Returns the endpoint whose URL is in an option, or null if that is not set. */
  @Nullable IdentityProviderEndpoint endpoint(String name) {
    String text = text(name);
    if (text == null) {
      return null;
    }
    try {
      URI url = new URI(text.trim());
      if (String.valueOf(url.getScheme()).matches("(?i)https?") && HttpUrl.of(url) != null) {
        return new IdentityProviderEndpoint(
            url,
            tlsKeys(),
            Timeouts.of(
                timeoutMs("oauth.connect.timeout.seconds"),
                timeoutMs("oauth.read.timeout.seconds")),
            flag("oauth.include.accept.header", true));
      }
    } catch (URISyntaxException e) {
      // Its message quotes the URL, which may contain a password.
    }
    throw new ConfigException(name + " is not a valid URL. Use https://host/path");
  }

  private Map<String, String> tlsKeys() {
    Map<String, String> keys = new HashMap<>();
    for (String key : KNOWN) {
      String value = key.startsWith("ssl.") ? text("oauth." + key) : null;
      if (value != null) {
        keys.put(key, key.endsWith(".type") ? value.toUpperCase(Locale.ROOT) : value);
      }
    }
    if ("PEM".equals(keys.get("ssl.truststore.type"))) {
      keys.remove("ssl.truststore.password");
      if (keys.containsKey("ssl.truststore.certificates")) {
        keys.remove("ssl.truststore.location");
      }
    }
    return keys;
  }

  Retries retries() {
    return new Retries(number("oauth.http.retries", 0), number("oauth.http.retry.pause.millis", 0));
  }

  /** How often a request to the authorization server is repeated. */
  record Retries(int count, int pauseMs) {
    /** Returns the JSON object in the first response. A refusal is not retried. */
    Map<String, Object> request(Attempt<String> attempt) throws IOException {
      for (int left = count; ; left--) {
        try {
          return IdentityProviderEndpoint.parseObject(attempt.run());
        } catch (IOException e) {
          if (left <= 0 || e instanceof PermanentFailure) {
            throw e;
          }
        }
        try {
          TimeUnit.MILLISECONDS.sleep(pauseMs);
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          throw new InterruptedIOException("the request was cancelled");
        }
      }
    }
  }
}
