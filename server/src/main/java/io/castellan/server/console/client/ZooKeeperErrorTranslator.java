package io.castellan.server.console.client;

import io.castellan.server.console.common.ConsoleException;
import io.castellan.zk.protocol.KeeperError;

/** Turns ZooKeeper's error codes into messages for the console's users. */
final class ZooKeeperErrorTranslator {
  private ZooKeeperErrorTranslator() {}

  /**
   * Returns the console exception for a ZooKeeper error code.
   *
   * @param operation what was attempted, such as {@code delete /app}
   */
  static ConsoleException toException(KeeperError error, String operation) {
    String failed = "Cannot " + operation + ": ";
    return switch (error) {
      case NO_NODE -> ConsoleException.notFound(failed + "the znode or its parent does not exist.");
      case NO_AUTH ->
          ConsoleException.forbidden(
              failed + "the ACL does not allow it. Enter ZooKeeper credentials that it names.");
      // Respond with HTTP 403, because 401 would end the user's console session.
      case AUTH_FAILED ->
          ConsoleException.forbidden(
              "ZooKeeper did not accept this user name and password. For SASL, the server must also"
                  + " offer DIGEST-MD5, which zookeeper.fips-mode turns off.");
      case SESSION_CLOSED_REQUIRE_SASL_AUTH ->
          ConsoleException.forbidden(
              failed + "the server requires authentication. Enter ZooKeeper credentials.");
      case BAD_VERSION ->
          ConsoleException.conflict(
              failed + "the znode has changed since you read it. Reload it and try again.");
      case NODE_EXISTS -> ConsoleException.conflict(failed + "the znode already exists.");
      case NOT_EMPTY -> ConsoleException.conflict(failed + "the znode has children.");
      case NO_CHILDREN_FOR_EPHEMERALS ->
          ConsoleException.conflict(failed + "an ephemeral znode cannot have children.");
      case QUOTA_EXCEEDED -> ConsoleException.conflict(failed + "it would exceed a hard quota.");
      case INVALID_ACL ->
          ConsoleException.badRequest(
              failed
                  + "ZooKeeper rejected the ACL. Check its schemes and ids. The scheme auth needs"
                  + " ZooKeeper credentials.");
      case BAD_ARGUMENTS ->
          ConsoleException.badRequest(failed + "ZooKeeper does not allow that for this path.");
      case MARSHALLING_ERROR ->
          ConsoleException.badRequest(
              failed + "the request is larger than jute.maxbuffer allows (1 MiB by default).");
      case CONNECTION_LOSS, SESSION_EXPIRED ->
          ConsoleException.unavailable(
              failed
                  + "there is no connection to ZooKeeper. Check that it is running and has"
                  + " a quorum. If this was a change, it may still have been applied.");
      default -> ConsoleException.unavailable(failed + "ZooKeeper returned " + error + ".");
    };
  }
}
