package io.castellan.server.console.schemas;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.http.HttpApi;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import io.castellan.server.ops.schemas.RegistryClient;
import io.castellan.server.ops.schemas.RemoteRegistry;
import io.castellan.server.ops.schemas.SchemaCache;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** What the requests to one cluster's schema registry share. Thread-safe. */
public final class RegistryAccess {
  private static final int TIMEOUT_MS = 3_000;

  /**
   * How long calls fail at once after a slow failure, so that a hung registry holds few workers.
   */
  private static final long BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS / 2);

  private final ClusterConnectionConfig cluster;
  private final SchemaCache cache = new SchemaCache(System::nanoTime);
  private volatile @Nullable Outage outage;
  private @Nullable TlsContext tls;
  private boolean tlsLoaded;

  private record Outage(OperationException failure, long sinceNanos) {}

  public RegistryAccess(ClusterConnectionConfig cluster) {
    this.cluster = cluster;
  }

  public boolean isConfigured() {
    return cluster.hasRegistry();
  }

  /** Returns a client for one console request, or fails if there is no registry. */
  public RegistryClient client(UserSession session) {
    HttpUrl url = cluster.config().registryUrl();
    HttpApi api =
        url == null
            ? cluster.servers().schemaRegistry()
            : new RemoteRegistry(url, tls(), TIMEOUT_MS);
    if (api == null) {
      throw OperationException.notFound(
          "No schema registry is configured. Set castellan.schema.registry.listener to run one, or"
              + " castellan.console.schema.registry.url to use another.");
    }
    String authorization =
        Objects.requireNonNullElse(seesTheUser() ? session.authorization() : null, "");
    String address = session.clientAddress();
    return new RegistryClient(
        (method, path, body) ->
            call(api, new HttpApi.Request(method, path, authorization, address, body)),
        cache,
        address + " " + authorization);
  }

  /**
   * Returns a client for a change. A registry that does not see the user would let everyone write
   * with the console's own login, so the Kafka cluster then decides.
   */
  RegistryClient writer(UserSession session) {
    if (!seesTheUser() && !session.clusterPermissions().alter()) {
      throw OperationException.forbidden(
          "This registry does not know the console's users, so a change needs Alter permission on the Kafka cluster.");
    }
    return client(session);
  }

  private boolean seesTheUser() {
    return cluster.config().registryUrl() == null || cluster.config().forwardsLoginToRegistry();
  }

  private synchronized @Nullable TlsContext tls() {
    if (!tlsLoaded) {
      try {
        TlsSettings settings = cluster.config().registryTls();
        tls = settings == null ? null : TlsContext.open(settings);
      } catch (ConfigException e) {
        throw OperationException.unavailable("Cannot use schema.registry.ssl.*: " + e.getMessage());
      }
      tlsLoaded = true;
    }
    return tls;
  }

  private HttpApi.Response call(HttpApi api, HttpApi.Request request) {
    long startNanos = System.nanoTime();
    Outage last = outage;
    if (last != null && startNanos - last.sinceNanos() < BACKOFF_NANOS) {
      throw last.failure();
    }
    try {
      return api.call(request);
    } catch (IOException e) {
      OperationException failure =
          OperationException.unavailable(
              "The schema registry did not respond (" + e.getMessage() + ").");
      if (System.nanoTime() - startNanos > SLOW_NANOS) {
        outage = new Outage(failure, System.nanoTime());
      }
      throw failure;
    }
  }
}
