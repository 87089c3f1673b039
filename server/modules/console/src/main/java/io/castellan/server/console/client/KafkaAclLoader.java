package io.castellan.server.console.client;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.ConsoleKafkaConnectionConfig;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.kafkaclient.admin.AclCalls;
import io.castellan.server.lane.Clock;
import io.castellan.server.ops.KafkaAcl;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Loads all ACLs of the cluster for the console's own checks. They must not be shown to the user,
 * who may lack permission to describe them. Thread-safe.
 */
final class KafkaAclLoader implements AutoCloseable {
  /** How long the ACLs of a remote cluster are reused. One page makes several HTTP requests. */
  private static final long CACHE_MS = 2_000;

  private record CachedAcls(List<KafkaAcl> acls, long loadedAtMs) {}

  private final ClusterConnectionConfig cluster;
  private volatile @Nullable CachedAcls cached;
  private @Nullable KafkaClusterClient ownClient;

  KafkaAclLoader(ClusterConnectionConfig cluster) {
    this.cluster = cluster;
  }

  /**
   * Returns the cluster's ACLs. If a broker runs in this process, they come from that broker.
   * Otherwise a DescribeAcls request is sent with the user's credentials and, if that is denied,
   * with the web console's credentials. Returns null if both are denied.
   */
  @Nullable List<KafkaAcl> load(KafkaClusterClient userClient) {
    List<KafkaAcl> local = cluster.servers().kafkaAcls();
    if (local != null) {
      return local;
    }
    CachedAcls last = cached;
    long nowMs = Clock.SYSTEM.monotonicMs();
    if (last != null && nowMs - last.loadedAtMs() < CACHE_MS) {
      return last.acls();
    }
    List<KafkaAcl> acls;
    try {
      acls = describe(userClient);
    } catch (OperationException e) {
      if (e.kind() != Kind.UNAVAILABLE || last == null) {
        throw e;
      }
      // No broker responds. Use the cached ACLs, so that the overview page can still report the
      // outage.
      return last.acls();
    }
    if (acls == null) {
      acls = describeAsConsole();
    }
    cached = acls == null ? null : new CachedAcls(acls, nowMs);
    return acls;
  }

  private @Nullable List<KafkaAcl> describeAsConsole() {
    try {
      KafkaClusterClient client = ownClient();
      return client == null ? null : describe(client);
    } catch (IOException e) {
      // The console's own credentials are unusable. The metrics history sampler already logs the
      // reason.
      return null;
    } catch (OperationException e) {
      if (e.kind() == Kind.UNAUTHENTICATED) {
        // Only the console's own credentials were rejected. Rethrowing the 401 would wrongly log
        // out the user.
        return null;
      }
      throw e;
    }
  }

  private synchronized @Nullable KafkaClusterClient ownClient() throws IOException {
    ConsoleKafkaConnectionConfig access = cluster.config().kafka();
    KafkaClientSecurityConfig security = access == null ? null : access.background();
    if (ownClient == null && security != null) {
      ownClient = new KafkaClientFactory(cluster).create(security);
    }
    return ownClient;
  }

  /** Returns null if the client may not describe ACLs. */
  private static @Nullable List<KafkaAcl> describe(KafkaClusterClient kafka) {
    var found = kafka.sendToAnyBroker(AclCalls.describe(null, null));
    if (found.error().is(ErrorCode.CLUSTER_AUTHORIZATION_FAILED)) {
      return null;
    }
    found.error().ignoring(ErrorCode.SECURITY_DISABLED).check("list ACLs");
    List<KafkaAcl> acls = new ArrayList<>();
    for (var acl : found.value()) {
      var resource =
          new KafkaAcl.Resource(acl.resourceType(), acl.resourcePatternType(), acl.resourceName());
      boolean allows = acl.permissionType() == AclBinding.Permission.ALLOW.code();
      acls.add(new KafkaAcl(resource, acl.principal(), acl.host(), acl.operation(), allows));
    }
    return acls;
  }

  @Override
  public synchronized void close() {
    if (ownClient != null) {
      ownClient.close();
    }
  }
}
