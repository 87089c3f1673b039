package io.castellan.server.auth.oauth;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.PlainSaslMechanism;
import io.castellan.server.auth.SaslAuthenticationException;
import io.castellan.server.auth.SaslServerExchange;
import io.castellan.server.auth.SaslServerMechanism;
import io.castellan.server.auth.oauth.OAuthBearerTokenValidator.ValidToken;
import io.castellan.server.config.ConfigException;
import io.castellan.server.lane.BoundedWorkerPool;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;

/**
 * OAUTHBEARER or PLAIN with Strimzi's server callback handler. A PLAIN password is a token, or a
 * client secret for which the broker requests one.
 *
 * <p>Workers make every request to the authorization server, so that a slow one delays only logins.
 * A connection has at most one login in flight.
 */
public final class StrimziMechanism implements SaslServerMechanism {
  static final int WORKERS = 16;

  private static final String TOKEN_PREFIX = "$accessToken:";
  private static final String PLAIN_FAILURE =
      "Authentication failed: credentials for user could not be verified";
  private static final int MAX_WAITING_LOGINS = 4096;

  private final String name;
  private final boolean isPlain;
  private final boolean hasPrincipalBuilder;
  private final InstantSource clock;
  private final List<String> ignoredOptions;
  private final StrimziValidator validator;
  private final @Nullable TokenEndpoint tokenEndpoint;
  private final BoundedWorkerPool workers =
      new BoundedWorkerPool("oauth-validator", WORKERS, MAX_WAITING_LOGINS);
  private final Set<Exchange> inFlight = ConcurrentHashMap.newKeySet();

  /**
   * Reads the options. Contacts no server and starts no thread before {@link #start}.
   *
   * @param name {@code OAUTHBEARER} or {@code PLAIN}
   * @param hasPrincipalBuilder whether a PLAIN client is its token's principal, not its user name
   * @throws ConfigException naming the option
   */
  public StrimziMechanism(
      String name, JaasSection jaas, boolean hasPrincipalBuilder, InstantSource clock) {
    this(name, optionsOf(jaas), hasPrincipalBuilder, clock);
  }

  StrimziMechanism(
      String name, StrimziOptions options, boolean hasPrincipalBuilder, InstantSource clock) {
    this.name = name;
    this.isPlain = name.equals(PlainSaslMechanism.NAME);
    this.hasPrincipalBuilder = hasPrincipalBuilder;
    this.clock = clock;
    this.ignoredOptions = options.ignored();
    this.validator = StrimziValidator.of(options, clock);
    this.tokenEndpoint = isPlain ? TokenEndpoint.of(options) : null;
  }

  /** Merging several modules would let one mechanism's lenient option override another's. */
  private static StrimziOptions optionsOf(JaasSection jaas) {
    if (jaas.modules().size() > 1) {
      throw new ConfigException(
          "the JAAS config has several login modules, but Strimzi's handlers take one. Give each"
              + " mechanism its own sasl.jaas.config");
    }
    return StrimziOptions.of(jaas);
  }

  /** Returns the JAAS options that have no effect. */
  public List<String> ignoredOptions() {
    return ignoredOptions;
  }

  /**
   * Fetches the signing keys, if tokens are validated with them.
   *
   * @throws IOException if that fails, unless {@code oauth.fail.fast} is false
   */
  public void start() throws IOException {
    validator.start();
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public SaslServerExchange newExchange() {
    return new Exchange();
  }

  @Override
  public void close() {
    validator.close();
    if (tokenEndpoint != null) {
      tokenEndpoint.close();
    }
    workers.shutdown();
    inFlight.forEach(exchange -> exchange.reject("The listener was closed"));
  }

  private interface Step {
    void run() throws InvalidTokenException;
  }

  /** The event loop calls the public methods, and the workers only complete {@link #outcome}. */
  private final class Exchange implements SaslServerExchange {
    private final CompletableFuture<ValidToken> outcome = new CompletableFuture<>();
    private String claimedUser = "";
    private @Nullable ValidToken accepted;

    @Override
    public CompletionStage<?> prepare(byte[] message) {
      inFlight.add(this);
      if (message.length > SignedTokenValidator.MAX_TOKEN_CHARS) {
        reject("The credentials exceed " + SignedTokenValidator.MAX_TOKEN_CHARS + " bytes");
      } else if (isPlain) {
        preparePlain(new String(message, StandardCharsets.UTF_8).split("\0", -1));
      } else {
        prepareBearer(OAuthBearerClientMessage.parse(message));
      }
      return outcome.handle((token, failure) -> inFlight.remove(this));
    }

    private void prepareBearer(@Nullable OAuthBearerClientMessage message) {
      if (message == null) {
        reject("Invalid SASL/OAUTHBEARER message: a bearer token is required");
        return;
      }
      try {
        claimedUser = UnverifiedJwt.parse(message.token()).claimText("sub");
      } catch (InvalidTokenException opaque) {
        // Only the authorization server knows whose token it is.
      }
      validate(message.token(), message.authorizationId());
    }

    private void preparePlain(String[] fields) {
      if (fields.length != 3 || fields[1].isEmpty() || fields[2].isEmpty()) {
        reject("Invalid SASL/PLAIN message: a user name and a password are required");
        return;
      }
      String user = fields[1];
      String password = fields[2];
      claimedUser = user;
      TokenEndpoint endpoint = tokenEndpoint;
      if (!fields[0].isEmpty() && !fields[0].equals(user)) {
        reject("The authorization id differs from the user name");
      } else if (password.startsWith(TOKEN_PREFIX)) {
        validate(password.substring(TOKEN_PREFIX.length()), user);
      } else if (endpoint == null) {
        validate(password, user);
      } else if (user.contains(":")) {
        // The server would split the Basic credentials there, and verify another name.
        reject("A client id cannot contain a colon");
      } else {
        submit(() -> validate(requestToken(endpoint, user + ":" + password), ""));
      }
    }

    private static String requestToken(TokenEndpoint endpoint, String client)
        throws InvalidTokenException {
      try {
        return endpoint.request(null, "", client).token();
      } catch (IOException e) {
        throw new InvalidTokenException(
            "Cannot obtain the client's token from %s (%s)".formatted(endpoint, e.getMessage()));
      }
    }

    /** Validates a token, which must be that of {@code requiredName} unless this is empty. */
    private void validate(String token, String requiredName) {
      Step step =
          () -> {
            ValidToken valid = validator.validate(token);
            if (requiredName.isEmpty() || requiredName.equals(valid.principalName())) {
              outcome.complete(valid);
            } else {
              reject("The requested user name is not the token's principal");
            }
          };
      CompletableFuture<?> keys = validator.prepare(token);
      if (keys == null) {
        submit(step);
      } else {
        Runnable task = untilDone(() -> submit(step));
        var _ = keys.whenComplete((fetched, failure) -> task.run());
      }
    }

    /**
     * Returns a task that forgets its work when the login ends. Clients that give up on a slow
     * server and reconnect would otherwise fill the heap with their credentials.
     */
    private Runnable untilDone(Runnable work) {
      AtomicReference<Runnable> pending = new AtomicReference<>(work);
      var _ = outcome.whenComplete((token, failure) -> pending.set(() -> {}));
      return () -> Objects.requireNonNull(pending.get()).run();
    }

    private void submit(Step step) {
      Runnable task =
          () -> {
            try {
              step.run();
            } catch (InvalidTokenException e) {
              outcome.completeExceptionally(e);
            } catch (RuntimeException | StackOverflowError e) {
              // Its message may quote the token.
              reject("Runtime failure during token validation: " + e.getClass().getName());
            }
          };
      if (!workers.tryExecute(untilDone(task))) {
        reject("Too many logins are waiting for the authorization server");
      }
    }

    private void reject(String reason) {
      outcome.completeExceptionally(new InvalidTokenException(reason, reason));
    }

    @Override
    public byte[] evaluateResponse(byte[] message) throws SaslException {
      // The outcome is that of the prepared message. Without one, the login fails here.
      reject("The login was abandoned");
      try {
        accepted = outcome.join();
        return new byte[0];
      } catch (CompletionException e) {
        var rejection = (InvalidTokenException) Objects.requireNonNull(e.getCause());
        throw new SaslAuthenticationException(
            String.valueOf(rejection.getMessage()),
            isPlain ? PLAIN_FAILURE : rejection.errorResponse());
      }
    }

    @Override
    public boolean isComplete() {
      return accepted != null;
    }

    @Override
    public String authorizationId() {
      return accepted == null
          ? ""
          : isPlain && !hasPrincipalBuilder ? claimedUser : accepted.principalName();
    }

    @Override
    public String claimedUser() {
      return claimedUser;
    }

    /** A PLAIN session outlives its token, as with Strimzi. Most such clients cannot renew it. */
    @Override
    public long lifetimeMs() {
      return isPlain || accepted == null
          ? Long.MAX_VALUE
          : Math.max(1, Duration.between(clock.instant(), accepted.expiresAt()).toMillis());
    }

    @Override
    public void close() {
      reject("The connection was closed");
    }
  }
}
