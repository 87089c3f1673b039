package io.castellan.server.auth.oauth;

import io.castellan.server.config.ConfigException;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jose4j.json.JsonUtil;

/** Creates unsigned tokens from the {@code unsecuredLogin…} JAAS options (KIP-255). */
final class UnsecuredOAuthTokenGenerator implements AccessToken.Source {
  private static final String STRING_CLAIM = "unsecuredLoginStringClaim_";
  private static final String NUMBER_CLAIM = "unsecuredLoginNumberClaim_";
  private static final String LIST_CLAIM = "unsecuredLoginListClaim_";
  private static final String LIFETIME = "unsecuredLoginLifetimeSeconds";

  private final Map<String, Object> claims = new TreeMap<>();
  private final long lifetimeSeconds;
  private final InstantSource clock;

  UnsecuredOAuthTokenGenerator(Map<String, String> options, InstantSource clock) {
    this.clock = clock;
    this.lifetimeSeconds = (long) number(LIFETIME, options.getOrDefault(LIFETIME, "3600"));
    options.forEach((name, value) -> {
      String claim = name.substring(name.indexOf('_') + 1);
      if (name.startsWith(STRING_CLAIM)) {
        claims.put(claim, value);
      } else if (name.startsWith(NUMBER_CLAIM)) {
        claims.put(claim, number(name, value));
      } else if (name.startsWith(LIST_CLAIM) && !value.isEmpty()) {
        // In a JAAS option that defines a list-valued JWT claim, the first character is the
        // list delimiter, as in "|a|b".
        String delimiter = Pattern.quote(value.substring(0, 1));
        claims.put(claim, List.of(value.substring(1).split(delimiter)));
      }
    });
  }

  /** Returns whether the options name the principal of an unsigned token. */
  static boolean isConfigured(Map<String, String> options) {
    String claim = options.getOrDefault("unsecuredLoginPrincipalClaimName", "sub");
    return options.containsKey(STRING_CLAIM + claim);
  }

  private static double number(String option, String value) {
    try {
      return Double.parseDouble(value);
    } catch (NumberFormatException e) {
      throw new ConfigException(
          "Invalid sasl.jaas.config: " + option + ": " + value + " is not a number");
    }
  }

  @Override
  public AccessToken get() {
    long nowSeconds = clock.instant().getEpochSecond();
    Map<String, Object> payload = new TreeMap<>(claims);
    payload.put("iat", nowSeconds);
    payload.put("exp", nowSeconds + lifetimeSeconds);
    return new AccessToken(
        encode(Map.of("alg", "none")) + "." + encode(payload) + ".",
        TimeUnit.SECONDS.toMillis(nowSeconds + lifetimeSeconds));
  }

  private static String encode(Map<String, ?> json) {
    byte[] bytes = JsonUtil.toJson(json).getBytes(StandardCharsets.UTF_8);
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
