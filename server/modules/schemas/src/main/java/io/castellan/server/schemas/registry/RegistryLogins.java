package io.castellan.server.schemas.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.auth.PlainSaslMechanism;
import io.castellan.server.auth.Principal;
import io.castellan.server.auth.SaslServerExchange;
import io.castellan.server.auth.SaslServerMechanism;
import io.castellan.server.auth.ScramClientLogin;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.auth.SslPrincipalMapper;
import io.castellan.server.config.SchemaRegistryConfig;
import io.castellan.server.http.AuthorizationHeader;
import io.castellan.server.lane.Clock;
import io.castellan.server.schemas.registry.api.RegistryUser;
import io.castellan.server.schemas.registry.core.RegistryException;
import java.net.InetAddress;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import javax.security.auth.x500.X500Principal;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks HTTP credentials by running a SASL exchange with the mechanisms of Kafka's listeners, so
 * that exactly their users can log in. Thread-safe.
 */
final class RegistryLogins implements RegistryAuthenticator {
  private static final Logger log = LoggerFactory.getLogger(RegistryLogins.class);

  /** SCRAM takes milliseconds on purpose, and a client sends its password with every request. */
  private static final long CACHE_MS = 5_000;

  private static final int MAX_CACHED = 1024;
  private static final int PROVIDER_TIMEOUT_MS = 5_000;

  private record Login(Principal principal, long expiresMs) {}

  private final SchemaRegistryConfig config;
  private final SslPrincipalMapper certificateNames;
  private final LocalBroker broker;
  private final Clock clock;

  /** By a digest of the Authorization header, oldest first. */
  private final Map<String, Login> cache = new LinkedHashMap<>();

  RegistryLogins(SchemaRegistryConfig config, LocalBroker broker, Clock clock) {
    this.config = config;
    this.certificateNames = SslPrincipalMapper.parse(config.principalRules());
    this.broker = broker;
    this.clock = clock;
  }

  @Override
  public @Nullable RegistryUser tryIdentify(
      String authorization, @Nullable X500Principal certificate, InetAddress client) {
    if (!config.loginListeners().isEmpty() && !authorization.isBlank()) {
      String key = digest(authorization);
      synchronized (cache) {
        Login cached = cache.get(key);
        return cached == null || clock.monotonicMs() >= cached.expiresMs
            ? null
            : caller(cached.principal, client);
      }
    }
    String name =
        certificate == null ? null : certificateNames.principalName(certificate.getName());
    if (name != null) {
      return caller(new Principal(Principal.USER, name), client);
    }
    return config.allowsAnonymous() ? caller(Principal.ANONYMOUS, client) : null;
  }

  private RegistryUser caller(Principal principal, InetAddress client) {
    return new RegistryUser() {
      @Override
      public String name() {
        return principal.toString();
      }

      @Override
      public boolean may(Operation operation, @Nullable String topic) {
        return broker.isAuthorized(principal, client, operation, topic);
      }
    };
  }

  @Override
  public RegistryUser logIn(String authorization, InetAddress client) {
    if (config.loginListeners().isEmpty() || authorization.isBlank()) {
      throw new RegistryException(
          RegistryException.UNAUTHENTICATED,
          config.loginListeners().isEmpty()
              ? "Unauthorized. Present a client certificate"
              : "Unauthorized. Log in as a Kafka user, with basic or bearer authentication");
    }
    String key = digest(authorization);
    List<SaslServerMechanism> mechanisms =
        config.loginListeners().stream()
            .flatMap(listener -> broker.mechanisms(listener).stream())
            // PLAIN is last, because it may send the password to an identity provider.
            .sorted(Comparator.comparing(each -> each.name().equals(PlainSaslMechanism.NAME)))
            .toList();
    for (SaslServerMechanism mechanism : mechanisms) {
      Login login = tryMechanism(mechanism, authorization);
      if (login != null) {
        synchronized (cache) {
          cache.put(key, login);
          if (cache.size() > MAX_CACHED) {
            cache.remove(cache.keySet().iterator().next());
          }
        }
        return caller(login.principal, client);
      }
    }
    log.warn(
        "Refused a schema registry request because the credentials are wrong client={}",
        client.getHostAddress());
    throw new RegistryException(
        RegistryException.UNAUTHENTICATED, "Unauthorized. The credentials are wrong");
  }

  private @Nullable Login tryMechanism(SaslServerMechanism mechanism, String authorization) {
    String bearer = AuthorizationHeader.parseBearer(authorization);
    AuthorizationHeader.Basic basic = AuthorizationHeader.parseBasic(authorization);
    ScramHash hash = ScramHash.forMechanismName(mechanism.name());
    boolean takesPassword = hash != null || mechanism.name().equals(PlainSaslMechanism.NAME);
    boolean suits =
        basic == null
            ? !bearer.isEmpty() && mechanism.name().equals("OAUTHBEARER")
            : !basic.password().isEmpty() && takesPassword;
    if (!suits) {
      return null;
    }
    try (SaslServerExchange server = mechanism.newExchange()) {
      if (basic == null) {
        offer(mechanism, server, ("n,,\1auth=Bearer " + bearer + "\1\1").getBytes(UTF_8));
      } else if (hash == null) {
        offer(mechanism, server, PlainSaslMechanism.token(basic.user(), basic.password()));
      } else {
        offerScram(server, hash, basic);
      }
      return server.isComplete()
          ? new Login(
              new Principal(Principal.USER, server.authorizationId()),
              clock.monotonicMs() + Math.min(CACHE_MS, server.lifetimeMs()))
          : null;
    } catch (SaslException | IllegalArgumentException refused) {
      return null;
    }
  }

  private static void offer(
      SaslServerMechanism mechanism, SaslServerExchange server, byte[] message)
      throws SaslException {
    awaitProvider(mechanism.prepare(message));
    awaitProvider(server.prepare(message));
    server.evaluateResponse(message);
  }

  private static void offerScram(
      SaslServerExchange server, ScramHash hash, AuthorizationHeader.Basic basic)
      throws SaslException {
    var client = new ScramClientLogin(hash, basic.user(), basic.password()).newExchange("");
    byte[] challenge = {};
    while (challenge != null && !server.isComplete()) {
      challenge = server.evaluateResponse(client.evaluateChallenge(challenge));
    }
  }

  private static void awaitProvider(@Nullable CompletionStage<?> loading) {
    if (loading != null) {
      var _ =
          loading
              .handle((key, failure) -> true)
              .toCompletableFuture()
              .completeOnTimeout(false, PROVIDER_TIMEOUT_MS, TimeUnit.MILLISECONDS)
              .join();
    }
  }

  private static String digest(String secret) {
    try {
      return HexFormat.of()
          .formatHex(MessageDigest.getInstance("SHA-256").digest(secret.getBytes(UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
