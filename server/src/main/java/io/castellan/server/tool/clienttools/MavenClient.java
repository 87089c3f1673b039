package io.castellan.server.tool.clienttools;

import eu.maveniverse.maven.mima.context.Context;
import eu.maveniverse.maven.mima.context.ContextOverrides;
import eu.maveniverse.maven.mima.context.Runtimes;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.maven.settings.building.DefaultSettingsBuilderFactory;
import org.apache.maven.settings.building.DefaultSettingsBuildingRequest;
import org.apache.maven.settings.building.SettingsBuilder;
import org.apache.maven.settings.building.SettingsBuildingException;
import org.apache.maven.settings.building.SettingsProblem;
import org.eclipse.aether.DefaultRepositorySystemSession;
import org.eclipse.aether.RepositorySystemSession;
import org.eclipse.aether.artifact.Artifact;
import org.eclipse.aether.artifact.DefaultArtifact;
import org.eclipse.aether.collection.CollectRequest;
import org.eclipse.aether.graph.Dependency;
import org.eclipse.aether.graph.Exclusion;
import org.eclipse.aether.repository.LocalRepository;
import org.eclipse.aether.repository.RemoteRepository;
import org.eclipse.aether.repository.RepositoryPolicy;
import org.eclipse.aether.resolution.ArtifactRequest;
import org.eclipse.aether.resolution.ArtifactResolutionException;
import org.eclipse.aether.resolution.ArtifactResult;
import org.eclipse.aether.resolution.DependencyRequest;
import org.eclipse.aether.resolution.DependencyResolutionException;
import org.eclipse.aether.transfer.ArtifactNotFoundException;
import org.eclipse.aether.util.artifact.JavaScopes;
import org.eclipse.aether.util.filter.DependencyFilterUtils;
import org.eclipse.aether.util.repository.SimpleArtifactDescriptorPolicy;

/** Reads Maven repositories with the mirrors, proxies and credentials of the user's settings. */
final class MavenClient implements AutoCloseable {
  /** Maven's default of 30 minutes would make a stalled download look like a hung tool. */
  private static final int READ_TIMEOUT_MS = 60_000;

  private final Context context;
  private final List<RemoteRepository> repositories;
  private final boolean offline;

  private MavenClient(Context context, List<RemoteRepository> repositories, boolean offline) {
    this.context = context;
    this.repositories = repositories;
    this.offline = offline;
  }

  /**
   * Reads the Maven settings.
   *
   * @param overrides what differs from Maven's defaults, such as the location of settings.xml
   * @param environment the environment variables, which may name a proxy
   */
  static MavenClient open(ContextOverrides.Builder overrides, Map<String, String> environment)
      throws ClientToolsException {
    Context context;
    try {
      context = Runtimes.INSTANCE.getRuntime().create(overrides.withUserSettings(true).build());
    } catch (RuntimeException e) {
      if (rootCause(e) instanceof SettingsBuildingException invalid) {
        throw invalidSettings(invalid);
      }
      throw e;
    }
    List<RemoteRepository> repositories = new ArrayList<>();
    for (RemoteRepository repository : context.remoteRepositories()) {
      repositories.add(
          context.httpProxy() == null
              ? HttpProxyEnvVars.apply(repository, environment)
              : repository);
    }
    return new MavenClient(context, repositories, isOffline(context));
  }

  /**
   * Reads the offline flag from settings.xml. MIMA, the library that sets up Maven Resolver,
   * neither applies nor exposes that flag.
   */
  private static boolean isOffline(Context context) throws ClientToolsException {
    DefaultSettingsBuildingRequest request = new DefaultSettingsBuildingRequest();
    request.setUserSettingsFile(context.mavenUserHome().settingsXml().toFile());
    if (context.mavenSystemHome() != null) {
      request.setGlobalSettingsFile(context.mavenSystemHome().settingsXml().toFile());
    }
    try {
      SettingsBuilder builder = new DefaultSettingsBuilderFactory().newInstance();
      return builder.build(request).getEffectiveSettings().isOffline();
    } catch (SettingsBuildingException e) {
      throw invalidSettings(e);
    }
  }

  /** Returns the jar's path in the user's local Maven repository. The file may not exist. */
  Path localRepositoryPath(String coordinates) {
    RepositorySystemSession session = context.repositorySystemSession();
    String path =
        session.getLocalRepositoryManager().getPathForLocalArtifact(artifact(coordinates));
    return session.getLocalRepository().getBasedir().toPath().resolve(path);
  }

  /**
   * Downloads one jar to a file below {@code directory}. The user's local repository is not written
   * to: it may be read-only, and the jar has not been verified yet.
   */
  Path download(String coordinates, Path directory) throws ClientToolsException {
    // Skip Maven's SHA-1 check, because the caller verifies the jar against the SHA-256 in the lock
    // file.
    DefaultRepositorySystemSession session = session(RepositoryPolicy.CHECKSUM_POLICY_IGNORE);
    if (offline) {
      throw ClientToolsException.failure(
          "cannot download %s: the Maven settings (%s) select offline mode, and %s is missing or differs from the pinned jar. Remove <offline> from the settings, or run castellan tools install --dir DIR on another machine and set CASTELLAN_TOOLS_DIR to a copy of DIR"
              .formatted(coordinates, settingsFile(), localRepositoryPath(coordinates)));
    }
    session.setLocalRepositoryManager(
        context
            .repositorySystem()
            .newLocalRepositoryManager(session, new LocalRepository(directory.toFile())));
    try {
      ArtifactRequest request = new ArtifactRequest(artifact(coordinates), repositories, null);
      return file(context.repositorySystem().resolveArtifact(session, request));
    } catch (ArtifactResolutionException e) {
      throw downloadFailure(coordinates, e.getResult().getExceptions());
    }
  }

  /** Resolves the run-time class path of a lock file's requirements, as a Maven build would. */
  List<ChecksumPinnedJar> resolve(DependencyLockFile lock)
      throws IOException, ClientToolsException {
    List<Exclusion> exclusions =
        lock.excluded().stream()
            .map(name -> name.split(":", -1))
            .map(parts -> new Exclusion(parts[0], parts[1], "*", "*"))
            .toList();
    CollectRequest collect = new CollectRequest().setRepositories(repositories);
    for (String coordinates : lock.required()) {
      collect.addDependency(
          new Dependency(artifact(coordinates), JavaScopes.RUNTIME, false, exclusions));
    }
    DefaultRepositorySystemSession session = session(RepositoryPolicy.CHECKSUM_POLICY_FAIL);
    // Fail if a POM is missing. By default, Maven Resolver would silently omit that artifact's
    // dependencies.
    session.setArtifactDescriptorPolicy(new SimpleArtifactDescriptorPolicy(false, false));
    DependencyRequest request =
        new DependencyRequest(collect, DependencyFilterUtils.classpathFilter(JavaScopes.RUNTIME));
    try {
      List<ChecksumPinnedJar> jars = new ArrayList<>();
      for (ArtifactResult result :
          context.repositorySystem().resolveDependencies(session, request).getArtifactResults()) {
        jars.add(ChecksumPinnedJar.of(coordinates(result.getArtifact()), file(result)));
      }
      return jars;
    } catch (DependencyResolutionException e) {
      throw downloadFailure("the dependencies in " + lock.file(), List.of(e));
    }
  }

  /** Describes the remote repositories for messages, without credentials. */
  String describeRepositories() {
    return repositories.stream().map(MavenClient::describe).collect(Collectors.joining(" or "));
  }

  @Override
  public void close() {
    context.close();
  }

  private DefaultRepositorySystemSession session(String checksumPolicy) {
    DefaultRepositorySystemSession session =
        new DefaultRepositorySystemSession(context.repositorySystemSession());
    session.setChecksumPolicy(checksumPolicy).setOffline(offline);
    // useSystemProperties makes downloads honor -Dhttps.proxyHost and -Djavax.net.ssl.* in
    // MAVEN_OPTS.
    Map.of(
            "aether.connector.requestTimeout",
            String.valueOf(READ_TIMEOUT_MS),
            "aether.connector.http.useSystemProperties",
            "true")
        .forEach((key, value) -> session.setConfigProperty(key, System.getProperty(key, value)));
    return session;
  }

  private ClientToolsException downloadFailure(String what, List<Exception> errors) {
    String causes =
        errors.stream().map(MavenClient::reason).distinct().collect(Collectors.joining("; "));
    return ClientToolsException.failure(
        "cannot download %s from %s: %s. Check the network connection and the mirror, proxy and credentials in %s. For a machine without network access, run castellan tools install --dir DIR on another machine and set CASTELLAN_TOOLS_DIR to a copy of DIR"
            .formatted(what, describeRepositories(), withoutCredentials(causes), settingsFile()));
  }

  private Path settingsFile() {
    return context.mavenUserHome().settingsXml();
  }

  /**
   * Creates the error for an invalid settings.xml. It gives only the line number, because the
   * parser's message may quote a password.
   */
  private static ClientToolsException invalidSettings(SettingsBuildingException e) {
    SettingsProblem problem =
        e.getProblems().stream()
            .filter(candidate -> candidate.getSeverity() != SettingsProblem.Severity.WARNING)
            .findFirst()
            .orElseThrow();
    String detail =
        problem.getLineNumber() > 0
            ? "malformed XML at line " + problem.getLineNumber()
            : problem.getMessage().replaceFirst("(?s) \\(position:.*| ?\\.\\.\\..*", "");
    return ClientToolsException.invalidInput(
        "cannot read the Maven settings %s: %s. Correct the file"
            .formatted(problem.getSource(), detail));
  }

  private static String reason(Exception error) {
    Throwable cause = rootCause(error);
    if (cause instanceof UnknownHostException) {
      return "unknown host " + cause.getMessage();
    }
    if (error instanceof ArtifactNotFoundException) {
      return "the repository does not have this artifact";
    }
    return cause.getMessage() == null ? cause.toString() : cause.getMessage();
  }

  private static Throwable rootCause(Throwable error) {
    return error.getCause() == null ? error : rootCause(error.getCause());
  }

  private static String describe(RemoteRepository repository) {
    String url = withoutCredentials(repository.getUrl());
    return repository.getProxy() == null ? url : url + " via the proxy " + repository.getProxy();
  }

  private static String withoutCredentials(String text) {
    return text.replaceAll("://[^/\\s]*@", "://");
  }

  private static Path file(ArtifactResult result) {
    return result.getArtifact().getFile().toPath();
  }

  private static Artifact artifact(String coordinates) {
    String[] parts = coordinates.split(":", -1);
    String classifier = parts.length == 4 ? parts[3] : "";
    return new DefaultArtifact(parts[0], parts[1], classifier, "jar", parts[2]);
  }

  private static String coordinates(Artifact artifact) {
    String coordinates =
        String.join(":", artifact.getGroupId(), artifact.getArtifactId(), artifact.getVersion());
    return artifact.getClassifier().isEmpty()
        ? coordinates
        : coordinates + ":" + artifact.getClassifier();
  }
}
