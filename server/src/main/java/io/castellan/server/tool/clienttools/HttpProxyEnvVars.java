package io.castellan.server.tool.clienttools;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.Map;
import org.eclipse.aether.repository.Proxy;
import org.eclipse.aether.repository.RemoteRepository;
import org.eclipse.aether.util.repository.AuthenticationBuilder;

/**
 * Applies {@code https_proxy}, {@code http_proxy} and {@code no_proxy}. Maven ignores these
 * variables, but on a machine without Maven they are usually the only proxy settings.
 */
final class HttpProxyEnvVars {
  private static final int DEFAULT_PORT = 80;

  private HttpProxyEnvVars() {}

  /** Returns the repository with the proxy that the variables select for it, if any. */
  static RemoteRepository apply(RemoteRepository repository, Map<String, String> environment)
      throws ClientToolsException {
    String name = repository.getProtocol().toLowerCase(Locale.ROOT) + "_proxy";
    String value = variable(environment, name);
    if (value.isEmpty() || isExempt(repository.getHost(), variable(environment, "no_proxy"))) {
      return repository;
    }
    URI uri;
    try {
      uri = new URI(value.contains("://") ? value : "http://" + value).parseServerAuthority();
    } catch (URISyntaxException e) {
      throw invalid(name);
    }
    if (uri.getHost() == null || !uri.getScheme().startsWith("http")) {
      throw invalid(name);
    }
    AuthenticationBuilder credentials = new AuthenticationBuilder();
    if (uri.getUserInfo() != null) {
      String[] parts = uri.getUserInfo().split(":", 2);
      credentials.addUsername(parts[0]).addPassword(parts.length == 2 ? parts[1] : "");
    }
    int port = uri.getPort() < 0 ? DEFAULT_PORT : uri.getPort();
    return new RemoteRepository.Builder(repository)
        .setProxy(new Proxy(Proxy.TYPE_HTTP, uri.getHost(), port, credentials.build()))
        .build();
  }

  private static boolean isExempt(String host, String noProxy) {
    for (String entry : noProxy.split("[,\\s]+", -1)) {
      String domain = entry.replaceFirst("^\\*?\\.", "").toLowerCase(Locale.ROOT);
      if (entry.equals("*") || ("." + host.toLowerCase(Locale.ROOT)).endsWith("." + domain)) {
        return true;
      }
    }
    return false;
  }

  private static String variable(Map<String, String> environment, String name) {
    return environment.getOrDefault(
        name, environment.getOrDefault(name.toUpperCase(Locale.ROOT), ""));
  }

  /** The message omits the value, which may contain a password. */
  private static ClientToolsException invalid(String name) {
    return ClientToolsException.invalidInput(
        "%s (or %s) is not the URL of an HTTP proxy. Set it to http://[USER:PASSWORD@]HOST:PORT, or unset it"
            .formatted(name, name.toUpperCase(Locale.ROOT)));
  }
}
