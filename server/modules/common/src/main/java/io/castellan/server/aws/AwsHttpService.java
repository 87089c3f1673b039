package io.castellan.server.aws;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.apache.hc.client5.http.impl.auth.CredentialsProviderBuilder;
import org.apache.hc.client5.http.impl.routing.DefaultRoutePlanner;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.protocol.HttpContext;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.http.SdkHttpService;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.utils.StringUtils;

/**
 * The SDK's HTTP client, with the proxy of the system properties or the environment. By itself the
 * SDK reads only the settings for HTTP, whatever the endpoint's scheme. Public, because the SDK
 * creates it by name for its calls to STS.
 */
public final class AwsHttpService implements SdkHttpService {
  /** As in the JDK, no proxy is used for this host. */
  private static final String LOOPBACK = "localhost|127\\.[0-9.]+|\\[?::1]?";

  @Override
  public Apache5HttpClient.Builder createHttpClientBuilder() {
    return builder(/* secure= */ true);
  }

  public static Apache5HttpClient.Builder builder(boolean secure) {
    ProxyConfiguration found = ProxyConfiguration.builder().scheme("https").build();
    boolean forHttps = secure && !StringUtils.isEmpty(found.host());
    if (!forHttps) {
      found = ProxyConfiguration.builder().build();
    }
    ProxyConfiguration.Builder proxy =
        ProxyConfiguration.builder()
            .useSystemPropertyValues(false)
            .useEnvironmentVariableValues(false);
    Apache5HttpClient.Builder client =
        Apache5HttpClient.builder().proxyConfiguration(proxy.build());
    if (StringUtils.isEmpty(found.host())) {
      return client;
    }
    // The port is 0 if its property is missing, where the JDK has 443 for HTTPS, and -1 in a URL.
    HttpHost host =
        new HttpHost(
            found.host(),
            found.port() > 0 ? found.port() : forHttps && found.port() == 0 ? 443 : 80);
    if (found.username() != null && found.password() != null) {
      client.credentialsProvider(
          CredentialsProviderBuilder.create()
              .add(host, found.username(), found.password().toCharArray())
              .build());
    }
    List<String> direct = new ArrayList<>(List.of(LOOPBACK));
    // These are regular expressions. A domain includes its subdomains, and so a bucket's host name.
    found
        .nonProxyHosts()
        .forEach(name -> direct.add("(.*\\.)?" + name.strip().replaceFirst("^\\.(?!\\*)", "")));
    return client.httpRoutePlanner(
        new DefaultRoutePlanner(null) {
          @Override
          protected @Nullable HttpHost determineProxy(HttpHost target, HttpContext context) {
            return direct.stream().anyMatch(target.getHostName().toLowerCase(Locale.ROOT)::matches)
                ? null
                : host;
          }
        });
  }
}
