package io.castellan.server.zk.request;

import io.castellan.server.config.LocalSessions;
import io.castellan.server.config.ZkRequestLimits;
import io.castellan.server.config.ZooThrottle;
import io.castellan.server.zk.auth.ZkAclChecker;
import java.util.List;

/**
 * The server's session, authentication and throttling configuration for clients.
 *
 * @param minTimeoutMs the minimum session timeout
 * @param maxTimeoutMs the maximum session timeout
 * @param sessionlessTimeoutMs how long a connection may stay open without sending its first frame
 * @param acls the ACL checker and authentication schemes
 * @param requiredSchemes a client must authenticate with one of these schemes before any other
 *     request; empty if authentication is optional
 * @param throttle the connection and request throttling configuration
 * @param localSessions whether new sessions are local to this server
 * @param limits the limits on the work that one request may cause
 */
public record ZkSessionConfig(
    int minTimeoutMs,
    int maxTimeoutMs,
    int sessionlessTimeoutMs,
    ZkAclChecker acls,
    List<String> requiredSchemes,
    ZooThrottle throttle,
    LocalSessions localSessions,
    ZkRequestLimits limits) {
  int clampTimeoutMs(int requestedMs) {
    return Math.min(Math.max(requestedMs, minTimeoutMs), maxTimeoutMs);
  }
}
