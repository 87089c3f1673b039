package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.testing.Await;
import io.castellan.testing.ThirdParty;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The Castellan container image, which is built from config/docker/Dockerfile once per test run and
 * mounted with buildah.
 *
 * @param config the image's Docker configuration, such as Entrypoint, Env and User
 */
record MountedCastellanDockerImage(Path root, YamlNode config) {
  private static final String BASE_PROPERTY = "castellan.image.base";
  private static final String IMAGE_PROPERTY = "castellan.image";
  private static final String SLIM_PROPERTY = "castellan.image.slim";

  private static @Nullable MountedCastellanDockerImage instance;

  /**
   * Returns the Castellan container image. Skips the test if container tests are not enabled or
   * this machine cannot run them.
   */
  static synchronized MountedCastellanDockerImage get() {
    assumeTrue(
        System.getProperty(BASE_PROPERTY) != null || System.getProperty(IMAGE_PROPERTY) != null,
        "Set -D%s to a Debian image to build on, or -D%s to a Castellan image"
            .formatted(BASE_PROPERTY, IMAGE_PROPERTY));
    assumeTrue(ExternalCommand.of("unshare", "--net", "true").succeeds(), "Namespaces need root");
    for (String program : List.of("buildah", "ip", "kcat", "openssl", "socat")) {
      ThirdParty.require(
          ExternalCommand.of("which", program).succeeds(), program + " is not installed");
    }
    if (instance == null) {
      String image = System.getProperty(IMAGE_PROPERTY);
      instance = mount(image == null ? build("localhost/castellan-under-test") : image);
    }
    return instance;
  }

  /** Returns the target {@code slim}. Call {@link #get} first, which checks the machine. */
  static MountedCastellanDockerImage slim() {
    String image = System.getProperty(SLIM_PROPERTY);
    assumeTrue(
        image != null || System.getProperty(BASE_PROPERTY) != null,
        "Set -D%s to a slim Castellan image".formatted(SLIM_PROPERTY));
    return mount(
        image == null ? build("localhost/castellan-slim-under-test", "--target=slim") : image);
  }

  /**
   * Builds the image and returns its tag. Buildah uses chroot isolation, which needs neither an OCI
   * runtime nor cgroups.
   */
  private static String build(String tag, String... options) {
    Path home = CastellanLauncher.home();
    ExternalCommand.of(
            "buildah", "build", "--format", "docker", "--layers", "--isolation", "chroot")
        .with("--build-arg", "BASE_IMAGE=" + System.getProperty(BASE_PROPERTY), "--tag", tag)
        .with(options)
        .with("--file", home.resolve("config/docker/Dockerfile").toString(), home.toString())
        .withTimeout(Await.scaledTimeout(1800))
        .output();
    return tag;
  }

  private static MountedCastellanDockerImage mount(String image) {
    String container =
        ExternalCommand.of("buildah", "from", "--pull-never", image).output().strip();
    Runtime.getRuntime()
        .addShutdownHook(new Thread(ExternalCommand.of("buildah", "rm", container)::run));
    String json =
        ExternalCommand.of(
                "buildah", "inspect", "--type", "image", "--format", "{{.Config}}", image)
            .output();
    return new MountedCastellanDockerImage(
        Path.of(ExternalCommand.of("buildah", "mount", container).output().strip()),
        YamlNode.parse(json).get("config"));
  }
}
