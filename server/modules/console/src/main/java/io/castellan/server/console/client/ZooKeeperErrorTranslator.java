package io.castellan.server.console.client;

import io.castellan.server.console.common.WebConsoleException;
import io.castellan.zk.protocol.KeeperError;

/** Turns ZooKeeper's error codes into messages for the console's users. */
final class ZooKeeperErrorTranslator {
  private ZooKeeperErrorTranslator() {}

  /**
   * Returns the console exception for a ZooKeeper error code.
   *
   * @param operation what was attempted, such as {@code delete /app}
   */
  static WebConsoleException toException(KeeperError error, String operation) {
    String failed = "Cannot " + operation + ": ";
    return switch (error) {
      case NO_NODE ->
          WebConsoleException.notFound(failed + "the znode or its parent does not exist.");
      case NO_AUTH ->
          WebConsoleException.forbidden(
              failed + "the ACL does not allow it. Enter ZooKeeper credentials that it names.");
      // Respond with HTTP 403, because 401 would end the user's console session.
      case AUTH_FAILED ->
          WebConsoleException.forbidden(
              "ZooKeeper did not accept this user name and password. For SASL, the server must also"
                  + " offer DIGEST-MD5, which zookeeper.fips-mode turns off.");
      case SESSION_CLOSED_REQUIRE_SASL_AUTH ->
          WebConsoleException.forbidden(
              failed + "the server requires authentication. Enter ZooKeeper credentials.");
      case BAD_VERSION ->
          WebConsoleException.conflict(
              failed + "the znode has changed since you read it. Reload it and try again.");
      case NODE_EXISTS -> WebConsoleException.conflict(failed + "the znode already exists.");
      case NOT_EMPTY -> WebConsoleException.conflict(failed + "the znode has children.");
      case NO_CHILDREN_FOR_EPHEMERALS ->
          WebConsoleException.conflict(failed + "an ephemeral znode cannot have children.");
      case QUOTA_EXCEEDED -> WebConsoleException.conflict(failed + "it would exceed a hard quota.");
      case INVALID_ACL ->
          WebConsoleException.badRequest(
              failed
                  + "ZooKeeper rejected the ACL. Check its schemes and ids. The scheme auth needs"
                  + " ZooKeeper credentials.");
      case BAD_ARGUMENTS ->
          WebConsoleException.badRequest(failed + "ZooKeeper does not allow that for this path.");
      case MARSHALLING_ERROR ->
          WebConsoleException.badRequest(
              failed + "the request is larger than jute.maxbuffer allows (1 MiB by default).");
      case CONNECTION_LOSS, SESSION_EXPIRED ->
          WebConsoleException.unavailable(
              failed
                  + "there is no connection to ZooKeeper. Check that it is running and has"
                  + " a quorum. If this was a change, it may still have been applied.");
      default -> WebConsoleException.unavailable(failed + "ZooKeeper returned " + error + ".");
    };
  }
}
