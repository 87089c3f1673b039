package io.castellan.server.kafka.tier.s3;

import io.castellan.server.config.HttpUrl;
import io.castellan.server.lane.Clock;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The settings that AWS's SDKs take from the process, and the clock. Tests supply their own. */
record AwsEnvironment(
    Function<String, @Nullable String> variables,
    Function<String, @Nullable String> properties,
    Clock clock) {
  static final AwsEnvironment SYSTEM =
      new AwsEnvironment(System::getenv, System::getProperty, Clock.SYSTEM);

  @Nullable String variable(String name) {
    return stripped(variables.apply(name));
  }

  @Nullable String property(String name) {
    return stripped(properties.apply(name));
  }

  /** Returns a system property, or else an environment variable. */
  @Nullable String setting(String property, String variable) {
    String value = property(property);
    return value == null ? variable(variable) : value;
  }

  boolean flag(String property, String variable) {
    return Boolean.parseBoolean(setting(property, variable));
  }

  /** Returns the URL of a service, {@code s3} or {@code sts}. */
  String endpoint(String service, String region) {
    boolean s3 = service.equals("s3");
    String url =
        s3
            ? setting("aws.endpointUrlS3", "AWS_ENDPOINT_URL_S3")
            : setting("aws.endpointUrlSts", "AWS_ENDPOINT_URL_STS");
    url = url == null ? setting("aws.endpointUrl", "AWS_ENDPOINT_URL") : url;
    if (url != null) {
      return url;
    }
    // STS's ordinary endpoints in GovCloud are its FIPS endpoints.
    boolean fips =
        flag("aws.useFipsEndpoint", "AWS_USE_FIPS_ENDPOINT")
            && (s3 || !region.startsWith("us-gov-"));
    boolean dualStack = s3 && flag("aws.useDualstackEndpoint", "AWS_USE_DUALSTACK_ENDPOINT");
    return ("https://" + service + (fips ? "-fips" : "") + (dualStack ? ".dualstack." : "."))
        + (region + (region.startsWith("cn-") ? ".amazonaws.com.cn" : ".amazonaws.com"));
  }

  /** Returns null unless the text is an http or https URL without user info. */
  static @Nullable HttpUrl parseUrl(String text) {
    try {
      HttpUrl url = HttpUrl.of(new URI(text));
      if (url == null || url.userInfo() != null) {
        return null;
      }
      // Signatures cover the Host header, in which servers expect no default port.
      String authority = url.authority().replaceFirst(url.secure() ? ":443$" : ":80$", "");
      return new HttpUrl(url.secure(), url.address(), authority, null, url.target());
    } catch (URISyntaxException e) {
      return null;
    }
  }

  private static @Nullable String stripped(@Nullable String value) {
    return value == null || value.isBlank() ? null : value.strip();
  }
}
