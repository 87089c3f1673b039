package io.castellan.server.strimzi;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.castellan.server.config.ConfigProviderResolver;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.config.TlsStore;
import io.castellan.server.http.BlockingHttpClient;
import io.castellan.server.json.JsonFactories;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/**
 * Strimzi's {@code KubernetesSecretConfigProvider}. It resolves {@code
 * ${name:NAMESPACE/SECRET:KEY}} at the API server, as the pod's service account. A Secret is read
 * once, so that a key and its certificate belong together. Used by one thread.
 */
final class KubernetesSecrets implements ConfigProviderResolver.Provider {
  private static final String ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount/";
  private static final Pattern NAME =
      Pattern.compile("(?:([a-z0-9][a-z0-9-]*)/)?([a-z0-9][a-z0-9.-]*)");
  private static final int ATTEMPTS = 5;
  private static final RetryBackoff BACKOFF = new RetryBackoff(200, 2_000);
  private static final int TIMEOUT_MS = 10_000;

  /**
   * A Secret holds at most 1 MiB, which the response has in Base64 and perhaps in an annotation.
   */
  private static final int MAX_RESPONSE_BYTES = 4 << 20;

  /** The service by which the config package finds this class. */
  public static final class Factory implements ConfigProviderResolver.SecretProviderFactory {
    @Override
    public ConfigProviderResolver.Provider create(
        String separator, Map<String, String> environment) {
      return new KubernetesSecrets(separator, environment);
    }
  }

  private final String separator;
  private final Map<String, String> environment;
  private final Map<String, Map<String, String>> secrets = new HashMap<>();

  private KubernetesSecrets(String separator, Map<String, String> environment) {
    this.separator = separator;
    this.environment = environment;
  }

  /** The key may be a pattern such as {@code *.crt}, whose values are joined. */
  @Override
  public @Nullable String find(String path, String key) throws IOException {
    Map<String, String> data = secrets.get(path);
    if (data == null) {
      data = parse(get(target(path)));
      secrets.put(path, data);
    }
    try {
      PathMatcher pattern = FileSystems.getDefault().getPathMatcher("glob:" + key);
      List<String> values =
          data.entrySet().stream()
              .filter(entry -> pattern.matches(Path.of(entry.getKey())))
              .map(Map.Entry::getValue)
              .toList();
      return values.isEmpty() ? null : String.join(separator, values);
    } catch (PatternSyntaxException e) {
      throw new IOException("the key is not a valid pattern: " + e.getDescription());
    }
  }

  private String target(String path) throws IOException {
    Matcher name = NAME.matcher(path);
    if (!name.matches()) {
      throw new IOException("the path must be NAMESPACE/SECRET or SECRET");
    }
    String namespace =
        name.group(1) != null
            ? name.group(1)
            : Files.readString(Path.of(setting("kubenamespace", ACCOUNT + "namespace"))).strip();
    return "/api/v1/namespaces/" + namespace + "/secrets/" + name.group(2);
  }

  private String get(String target) throws IOException {
    HttpUrl server = apiServer();
    Path token = Path.of(setting("kubernetes.auth.serviceAccount.token", ACCOUNT + "token"));
    Map<String, String> headers =
        Map.of(
            "Authorization",
            "Bearer " + Files.readString(token).strip(),
            "Accept",
            "application/json");
    try (BlockingHttpClient client =
        new BlockingHttpClient(tls(), TIMEOUT_MS, MAX_RESPONSE_BYTES)) {
      for (int attempt = 1; ; attempt++) {
        try {
          BlockingHttpClient.Response response = client.send("GET", server, target, headers, null);
          if (response.isSuccess()) {
            return Objects.requireNonNullElse(response.body(), "");
          } else if (!response.isRetriable() || attempt == ATTEMPTS) {
            throw new IOException(refusal(server, response.status()));
          }
        } catch (SocketException | SocketTimeoutException e) {
          if (attempt == ATTEMPTS) {
            throw new IOException(
                "cannot reach the Kubernetes API at "
                    + server
                    + " ("
                    + e
                    + "). Check the pod's network policies");
          }
        }
        TimeUnit.MILLISECONDS.sleep(BACKOFF.delayMs(attempt));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    }
  }

  private static String refusal(HttpUrl server, int status) {
    return switch (status) {
      case 403 -> "the pod's service account may not get this Secret. Grant that in a Role";
      case 404 -> "the Secret does not exist";
      default -> "the Kubernetes API at " + server + " responded with HTTP status " + status;
    };
  }

  private HttpUrl apiServer() throws IOException {
    String host = environment.getOrDefault("KUBERNETES_SERVICE_HOST", "");
    String port = environment.getOrDefault("KUBERNETES_SERVICE_PORT", "443");
    String text =
        setting(
            "kubernetes.master",
            "https://" + (host.contains(":") ? "[" + host + "]" : host) + ":" + port);
    HttpUrl url;
    try {
      url = HttpUrl.of(URI.create(text));
    } catch (IllegalArgumentException malformed) {
      url = null;
    }
    if (url == null || !url.secure()) {
      throw new IOException(
          "the Kubernetes API's https address is unknown. Run in a pod, or set KUBERNETES_MASTER");
    }
    return url;
  }

  private TlsContext tls() {
    String authority = setting("kubernetes.certs.ca.file", ACCOUNT + "ca.crt");
    return TlsContext.open(
        new TlsSettings(
            new TlsStore("", "", "PEM", "", "", "", ""),
            new TlsStore("The Kubernetes API's CA", authority, "PEM", "", "", "", ""),
            List.of(),
            List.of(),
            TlsSettings.ClientCertificates.NONE,
            new TlsSettings.Names(true, false, false),
            new TlsSettings.Revocation(false, false),
            false));
  }

  /** Reads a system property, or its environment variable, as Strimzi's Kubernetes client does. */
  private String setting(String property, String fallback) {
    String variable = property.toUpperCase(Locale.ROOT).replace('.', '_');
    return System.getProperty(property, environment.getOrDefault(variable, fallback));
  }

  private static Map<String, String> parse(String secret) throws IOException {
    Map<String, String> data = new TreeMap<>();
    try (JsonParser json = JsonFactories.DEFAULT.createParser(secret)) {
      json.nextToken();
      for (String field; (field = json.nextFieldName()) != null; json.skipChildren()) {
        if (json.nextToken() == JsonToken.START_OBJECT && field.equals("data")) {
          while (json.nextValue() == JsonToken.VALUE_STRING) {
            data.put(json.currentName(), new String(json.getBinaryValue(), UTF_8));
          }
        }
      }
    } catch (JsonProcessingException e) {
      // The library's message quotes the response.
      throw new IOException("the Kubernetes API's response is not a Secret");
    }
    return data;
  }
}
