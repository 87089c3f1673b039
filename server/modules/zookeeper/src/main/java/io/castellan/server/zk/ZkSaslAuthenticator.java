package io.castellan.server.zk;

import io.castellan.server.auth.DigestMd5SaslMechanism;
import io.castellan.server.auth.GssapiSaslMechanism;
import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.KerberosName;
import io.castellan.server.auth.KerberosShortNamer;
import io.castellan.server.auth.SaslFailureDescription;
import io.castellan.server.auth.SaslServerExchange;
import io.castellan.server.auth.SaslServerMechanism;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ZooAuth;
import io.castellan.server.config.ZooSasl;
import io.castellan.server.zk.auth.DigestAuthScheme;
import io.castellan.server.zk.auth.SaslAuthScheme;
import io.castellan.server.zk.request.SaslStepResult;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.jute.JuteException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates ZooKeeper clients with SASL. Immutable and thread-safe; each connection has its own
 * {@link Exchange}.
 *
 * <p>An exchange runs on its connection's event loop. It only computes hashes or decrypts a
 * Kerberos ticket, and reads no file other than a keytab.
 */
public final class ZkSaslAuthenticator {
  private static final Logger log = LoggerFactory.getLogger(ZkSaslAuthenticator.class);

  /**
   * The protocol and server name that Apache ZooKeeper's clients and servers use for DIGEST-MD5.
   */
  private static final String PROTOCOL = "zookeeper";

  private static final String SERVER_NAME = "zk-sasl-md5";

  /** Apache ZooKeeper's login module. Only its JAAS options are read; the class is never loaded. */
  private static final String DIGEST_MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule";

  private static final String KAFKA_MODULES = "org.apache.kafka.common.security.";
  private static final String SUPER_USER = "super";

  private final @Nullable SaslServerMechanism mechanism;
  private final Set<String> superUsers;
  private final boolean allowFailedClients;
  private final boolean required;

  private ZkSaslAuthenticator(@Nullable SaslServerMechanism mechanism, ZooAuth auth) {
    this.mechanism = mechanism;
    this.superUsers = auth.superUsers();
    this.required = auth.required().enabled() && auth.required().schemes().contains("sasl");
    this.allowFailedClients = auth.sasl().keepsFailedClients() && !required;
  }

  /**
   * Sets up SASL from the server's JAAS section: GSSAPI if the section has a Kerberos login,
   * DIGEST-MD5 if it lists users, and no SASL if the section does not exist.
   *
   * @throws IOException if the JAAS file cannot be read or the login fails
   * @throws ConfigException if an explicitly named section is missing, or the section has no
   *     supported login module
   */
  static ZkSaslAuthenticator open(ZooAuth auth) throws IOException {
    ZooSasl sasl = auth.sasl();
    JaasSection section = section(sasl);
    if (section == null) {
      return new ZkSaslAuthenticator(null, auth);
    }
    SaslServerMechanism mechanism = mechanism(section, sasl);
    log.info(
        "Configured SASL authentication for ZooKeeper clients mechanism={} jaasSection={}",
        mechanism.name(),
        section.name());
    return new ZkSaslAuthenticator(mechanism, auth);
  }

  /** Fails as {@link #open} would, but does not log in to Kerberos. */
  public static void check(ZooSasl sasl) throws IOException {
    JaasSection section = section(sasl);
    if (section != null && section.hasModule(GssapiSaslMechanism.LOGIN_MODULE)) {
      var _ = nameMapper(sasl);
      section.checkKeytab();
    } else if (section != null) {
      mechanism(section, sasl).close();
    }
  }

  private static @Nullable JaasSection section(ZooSasl sasl) throws IOException {
    JaasSection section = JaasSection.read(sasl.jaasFile(), sasl.section());
    if (section == null && sasl.sectionNamed()) {
      throw new ConfigException(
          "zookeeper.sasl.serverconfig names the JAAS section "
              + sasl.section()
              + ", but "
              + (sasl.jaasFile() == null
                  ? "java.security.auth.login.config is not set. Set it to a JAAS file that has"
                      + " this section"
                  : sasl.jaasFile() + " has no such section. Add the section or correct the name"));
    }
    return section;
  }

  private static SaslServerMechanism mechanism(JaasSection section, ZooSasl sasl)
      throws IOException {
    UnaryOperator<String> nameMapper = nameMapper(sasl);
    if (section.hasModule(GssapiSaslMechanism.LOGIN_MODULE)) {
      return GssapiSaslMechanism.login(section, nameMapper);
    }
    // Apache ZooKeeper reads the user_ options of any module. Kafka's are common here.
    Map<String, String> users = section.users();
    if (!users.isEmpty()
        || section.hasModule(DIGEST_MODULE)
        || section.modules().stream().allMatch(m -> m.className().startsWith(KAFKA_MODULES))) {
      if (users.containsKey(SUPER_USER) && !sasl.superPassword().isEmpty()) {
        users.put(SUPER_USER, sasl.superPassword());
      }
      return sasl.fipsMode()
          ? new FipsDisabledMechanism()
          : new DigestMd5SaslMechanism(PROTOCOL, SERVER_NAME, users, nameMapper);
    }
    throw new ConfigException(
        "JAAS section "
            + section
            + " has no supported login module. Use "
            + GssapiSaslMechanism.LOGIN_MODULE
            + " or "
            + DIGEST_MODULE
            + " with user_NAME options; other modules cannot be loaded");
  }

  private static UnaryOperator<String> nameMapper(ZooSasl sasl) {
    KerberosShortNamer rules;
    try {
      rules = KerberosShortNamer.parse(sasl.authToLocal(), KerberosShortNamer.localRealm());
    } catch (IllegalArgumentException e) {
      throw new ConfigException(
          "Invalid rule in zookeeper.security.auth_to_local: " + e.getMessage());
    }
    return text -> name(text, rules, sasl);
  }

  /**
   * Maps a principal to the name used in its {@code sasl} id: the auth_to_local short name,
   * followed by the host and realm unless they are configured to be removed.
   */
  private static String name(String text, KerberosShortNamer rules, ZooSasl sasl) {
    KerberosName principal = KerberosName.parse(text);
    String shortName = rules.shortName(principal);
    if (shortName == null) {
      return text;
    }
    return new KerberosName(
            shortName,
            sasl.removeHost() ? "" : principal.host(),
            sasl.removeRealm() ? "" : principal.realm())
        .toString();
  }

  /**
   * The SASL mechanism that is used instead of DIGEST-MD5 in FIPS mode. It fails every
   * authentication attempt, as Apache ZooKeeper does.
   */
  private record FipsDisabledMechanism() implements SaslServerMechanism {
    @Override
    public String name() {
      return "none (DIGEST-MD5 is disabled by zookeeper.fips-mode)";
    }

    @Override
    public SaslServerExchange newExchange() throws SaslException {
      throw new SaslException("DIGEST-MD5 is disabled by zookeeper.fips-mode");
    }
  }

  /** Creates the SASL exchange for a new connection. */
  Exchange begin() {
    return new Exchange();
  }

  /** The SASL exchange of one connection. Owned by the connection's event loop. */
  final class Exchange {
    private @Nullable SaslServerExchange exchange;

    /**
     * Evaluates a client's token.
     *
     * @throws JuteException if the token is null; Apache ZooKeeper closes the connection too
     */
    SaslStepResult evaluateToken(byte @Nullable [] token, String peer) {
      if (token == null) {
        throw JuteException.of("SASL token length", -1, ">= 0");
      }
      if (mechanism == null) {
        // Respond with a null token, as Apache ZooKeeper does, and leave it to the client to detect
        // that authentication failed.
        log.warn(
            "Ignoring SASL token because the server has no JAAS section; check"
                + " java.security.auth.login.config client={}",
            peer);
        return SaslStepResult.challenge(null, List.of());
      }
      try {
        SaslServerExchange current = exchange;
        if (current == null) {
          current = mechanism.newExchange();
          exchange = current;
        }
        byte[] challenge = current.evaluateResponse(token);
        return SaslStepResult.challenge(
            challenge, current.isComplete() ? authenticatedIds(current) : List.of());
      } catch (SaslException | IllegalArgumentException e) {
        String user = exchange == null ? "" : exchange.claimedUser();
        return handleFailure(
            SaslFailureDescription.of(e.getMessage(), mechanism.name(), user), peer);
      }
    }

    private List<Id> authenticatedIds(SaslServerExchange completedExchange) {
      String name = completedExchange.authorizationId();
      List<Id> ids = new ArrayList<>(List.of(new Id(SaslAuthScheme.NAME, name)));
      if (superUsers.contains(name)) {
        ids.add(DigestAuthScheme.SUPER);
      }
      return ids;
    }

    private SaslStepResult handleFailure(String failure, String peer) {
      if (allowFailedClients) {
        log.warn(
            "SASL authentication failed, keeping the connection open because allowSaslFailedClients"
                + " is set: {} client={}",
            failure,
            peer);
        return SaslStepResult.challenge(null, List.of());
      }
      log.warn(
          "Closing connection because SASL authentication failed: {} client={}", failure, peer);
      return SaslStepResult.failed(
          required ? KeeperError.SESSION_CLOSED_REQUIRE_SASL_AUTH : KeeperError.AUTH_FAILED);
    }

    /** Releases the SASL exchange's resources after the connection has closed. */
    void close() {
      if (exchange != null) {
        exchange.close();
      }
    }
  }
}
