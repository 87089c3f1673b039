package io.castellan.server.console.web;

import java.util.Map;

/**
 * Where the console is on its port.
 *
 * @param path the start of every request's path; empty if the console is at the root
 * @param apiRoot the path below that under which the versions of the JSON API are served
 * @param clusters the paths of all clusters on the port, by name; empty if there is only this one
 */
public record Mount(String path, String apiRoot, Map<String, String> clusters) {
  /** The console on a port of its own. */
  public static final Mount OWN_PORT = new Mount("", "/api", Map.of());
}
