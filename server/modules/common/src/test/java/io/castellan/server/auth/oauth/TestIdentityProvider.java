package io.castellan.server.auth.oauth;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.Key;
import java.time.InstantSource;
import java.util.Base64;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jose4j.jwa.AlgorithmConstraints;
import org.jose4j.jwk.EcJwkGenerator;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.PublicJsonWebKey;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.keys.EllipticCurves;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;

/** An identity provider on a loopback port, with a JWKS endpoint and a token endpoint. */
public final class TestIdentityProvider implements AutoCloseable {
  public static final String ISSUER = "https://idp.example";
  public static final String AUDIENCE = "kafka";
  public static final String SECRET = "client-secret";
  public static final String APACHE = "org.apache.kafka.common.security.oauthbearer.";

  final Set<InetSocketAddress> introspectionClients = ConcurrentHashMap.newKeySet();
  final AtomicInteger jwksRequests = new AtomicInteger();
  private final Map<String, AtomicInteger> tokenRequests = new ConcurrentHashMap<>();
  private final HttpServer server;
  private volatile PublicJsonWebKey key = newKey("first");
  volatile String jwks = keySet(key);
  volatile int status = 200;
  volatile String lastForm = "";
  volatile InstantSource clock = InstantSource.system();
  private final Map<String, Long> lifetimeSeconds = new ConcurrentHashMap<>();

  public TestIdentityProvider() throws Exception {
    this(HttpServer.create());
  }

  TestIdentityProvider(HttpServer server) throws Exception {
    this.server = server;
    server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/jwks",
        exchange -> {
          String body = jwks;
          int code = status;
          jwksRequests.incrementAndGet();
          respond(exchange, code, body);
        });
    server.createContext("/token", this::issueToken);
    server.createContext(
        "/introspect",
        exchange -> {
          introspectionClients.add(exchange.getRemoteAddress());
          exchange.getRequestBody().readAllBytes();
          JwtClaims claims = claims("ann");
          claims.setClaim("active", true);
          respond(exchange, status, claims.toJson());
        });
    server.createContext(
        "/moved",
        exchange -> {
          boolean accepted =
              exchange.getRequestHeaders().getFirst("Accept").contains("application/jwk-set+json");
          exchange.getResponseHeaders().add("Location", "/jwks");
          respond(exchange, accepted ? 302 : 406, "moved");
        });
    server.start();
  }

  static PublicJsonWebKey newKey(String id) throws JoseException {
    PublicJsonWebKey key = EcJwkGenerator.generateJwk(EllipticCurves.P256);
    key.setKeyId(id);
    key.setUse("sig");
    return key;
  }

  static String keySet(JsonWebKey... keys) {
    return new JsonWebKeySet(keys).toJson();
  }

  public String url(String path) {
    String scheme = server instanceof HttpsServer ? "https" : "http";
    return scheme + "://127.0.0.1:" + server.getAddress().getPort() + path;
  }

  /** Replaces the JWT signing key, and removes the previous key from the JWKS endpoint. */
  public void rotateKey(String id) throws JoseException {
    key = newKey(id);
    jwks = keySet(key);
  }

  /** Replaces the JWT signing key, but still serves the previous key from the JWKS endpoint. */
  public void addKey(String id) throws JoseException {
    PublicJsonWebKey next = newKey(id);
    jwks = keySet(key, next);
    key = next;
  }

  public void setTokenLifetimeSeconds(String subject, long seconds) {
    lifetimeSeconds.put(subject, seconds);
  }

  public int tokenRequests(String clientId) {
    return tokenRequests.getOrDefault(clientId, new AtomicInteger()).get();
  }

  /** Returns a valid set of JWT claims for the given subject. */
  JwtClaims claims(String subject) {
    JwtClaims claims = new JwtClaims();
    long nowSeconds = clock.instant().getEpochSecond();
    claims.setSubject(subject);
    claims.setIssuer(ISSUER);
    claims.setAudience(AUDIENCE);
    claims.setClaim("iat", nowSeconds);
    claims.setClaim("exp", nowSeconds + lifetimeSeconds.getOrDefault(subject, 3600L));
    return claims;
  }

  String sign(JwtClaims claims) {
    PublicJsonWebKey current = key;
    return sign(claims, "ES256", current.getKeyId(), current.getPrivateKey());
  }

  static String sign(
      JwtClaims claims, String algorithm, @Nullable String keyId, @Nullable Key key) {
    JsonWebSignature signature = new JsonWebSignature();
    signature.setPayload(claims.toJson());
    signature.setAlgorithmConstraints(AlgorithmConstraints.NO_CONSTRAINTS);
    signature.setAlgorithmHeaderValue(algorithm);
    if (keyId != null) {
      signature.setKeyIdHeaderValue(keyId);
    }
    signature.setKey(key);
    try {
      return signature.getCompactSerialization();
    } catch (JoseException e) {
      throw new AssertionError(e);
    }
  }

  /**
   * Returns a signed JWT for the given subject. If the subject is {@code wrong-audience}, the token
   * has an invalid audience claim.
   */
  public String token(String subject) {
    JwtClaims claims = claims(subject);
    if (subject.equals("wrong-audience")) {
      claims.setAudience("other");
    }
    return sign(claims);
  }

  /**
   * Handles a request to the OAuth token endpoint by issuing a JWT whose subject is the OAuth
   * client id.
   */
  private void issueToken(HttpExchange exchange) throws IOException {
    lastForm = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
    String basic = exchange.getRequestHeaders().getFirst("Authorization");
    String[] client =
        basic == null
            ? new String[] {"public-client", SECRET}
            : new String(Base64.getDecoder().decode(basic.split(" ", 2)[1]), StandardCharsets.UTF_8)
                .split(":", 2);
    tokenRequests.computeIfAbsent(client[0], id -> new AtomicInteger()).incrementAndGet();
    if (!client[1].equals(SECRET)) {
      respond(exchange, 401, "{\"error\":\"invalid_client\",\"echo\":\"" + client[1] + "\"}");
      return;
    }
    respond(exchange, status, "{\"access_token\":\"" + token(client[0]) + "\"}");
  }

  private static void respond(HttpExchange exchange, int status, String body) throws IOException {
    byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
    try (exchange) {
      exchange.sendResponseHeaders(status, bytes.length);
      exchange.getResponseBody().write(bytes);
    }
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
