package io.castellan.server.aws;

import static java.util.Objects.requireNonNullElse;

import io.castellan.server.config.ConfigException;
import io.castellan.server.lifecycle.EmbeddedModeFlag;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileSystemSetting;
import software.amazon.awssdk.profiles.ProfileProperty;

/** The SDK's settings that come from the process and not from a config. */
public final class AwsEnvironment {
  private AwsEnvironment() {}

  /**
   * Returns the region of AWS's variables or of a profile. Unlike the SDK it does not ask for
   * instance metadata, which takes seconds to fail outside EC2.
   *
   * @param profile null for the current one
   */
  public static Optional<String> region(@Nullable String profile) {
    return SdkSystemSetting.AWS_REGION
        .getStringValue()
        .filter(name -> !name.isBlank())
        .or(() ->
            Optional.ofNullable(System.getenv("AWS_DEFAULT_REGION"))
                .filter(name -> !name.isBlank()))
        .or(() -> regionOfProfile(profile));
  }

  private static Optional<String> regionOfProfile(@Nullable String name) {
    try {
      return ProfileFile.defaultProfileFile()
          .profile(
              requireNonNullElse(
                  name, ProfileFileSystemSetting.AWS_PROFILE.getStringValueOrThrow()))
          .flatMap(profile -> profile.property(ProfileProperty.REGION))
          .filter(region -> !region.isBlank());
    } catch (IllegalArgumentException e) {
      throw new ConfigException("AWS's config or credentials file is invalid: " + e.getMessage());
    }
  }

  /**
   * The credential providers build their own STS client, which only system properties reach.
   * Without a region it would ignore {@code AWS_ENDPOINT_URL_STS}, and use Amazon's global
   * endpoint.
   */
  public static void configureSts(@Nullable String region) {
    if (!EmbeddedModeFlag.isEnabled()) {
      setDefault(SdkSystemSetting.AWS_REGION, region);
      setDefault(SdkSystemSetting.SYNC_HTTP_SERVICE_IMPL, AwsHttpService.class.getName());
    }
  }

  /**
   * The SDK finds its parts through the thread's class loader, which in the test kit is the
   * application's.
   */
  public static <T> T isolated(Supplier<T> task) {
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    thread.setContextClassLoader(AwsEnvironment.class.getClassLoader());
    try {
      return task.get();
    } finally {
      thread.setContextClassLoader(before);
    }
  }

  private static void setDefault(SdkSystemSetting setting, @Nullable String value) {
    if (value != null && setting.getStringValue().orElse("").isEmpty()) {
      System.setProperty(setting.property(), value);
    }
  }
}
