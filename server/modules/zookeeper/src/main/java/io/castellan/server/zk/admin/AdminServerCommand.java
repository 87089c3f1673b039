package io.castellan.server.zk.admin;

import io.castellan.server.http.HttpCall;
import java.util.List;
import java.util.function.Consumer;

/**
 * An AdminServer command.
 *
 * @param names the primary name, followed by its aliases
 * @param method the HTTP method: {@code GET}, or {@code POST} for a command that takes a body
 * @param privileged whether the caller needs all permissions on the root znode
 * @param large whether the response grows with the number of clients, in which case its concurrency
 *     is limited
 * @param requiresServing whether the command fails on a server that has no quorum
 * @param action computes the response
 */
record AdminServerCommand(
    List<String> names,
    String method,
    boolean privileged,
    boolean large,
    boolean requiresServing,
    Action action) {
  /** The implementation of an AdminServer command, which computes its response. */
  @FunctionalInterface
  interface Action {
    /**
     * Runs the command.
     *
     * @param call supplies the parameters and the body; the action must not respond to it directly
     * @param response receives the response, on whichever thread produced it
     */
    void run(HttpCall call, Consumer<CommandResponse> response);
  }

  static AdminServerCommand get(List<String> names, Action action) {
    return new AdminServerCommand(names, "GET", false, false, true, action);
  }

  /** Creates an AdminServer command that is available even while the server has no quorum. */
  static AdminServerCommand alwaysAvailable(List<String> names, Action action) {
    return new AdminServerCommand(names, "GET", false, false, false, action);
  }

  /**
   * Creates an AdminServer command whose response can be large, because it grows with the number of
   * clients and watches.
   */
  static AdminServerCommand large(List<String> names, Action action) {
    return new AdminServerCommand(names, "GET", false, true, true, action);
  }

  /**
   * Creates an AdminServer command whose caller must have all ACL permissions on the root znode.
   */
  static AdminServerCommand privileged(List<String> names, String method, Action action) {
    return new AdminServerCommand(names, method, true, false, true, action);
  }

  String name() {
    return names.get(0);
  }
}
