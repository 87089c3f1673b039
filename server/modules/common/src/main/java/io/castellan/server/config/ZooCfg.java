package io.castellan.server.config;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The parsed zoo.cfg and {@code -Dzookeeper.*} system properties, with one record per concern.
 *
 * @param settings all keys as configured, with system properties under their full names
 * @param servers the {@code server.N} lines
 * @param ensemble the quorum config, or null for a standalone server
 * @param file the config file, which a member rewrites on reconfig; null if there is none
 * @param text the file's text with secrets hidden; empty if there is no file
 * @param report the warnings to log at startup
 */
public record ZooCfg(
    Settings settings,
    ZooListener listener,
    ZooTls tls,
    ZooSessions sessions,
    ZooLimits limits,
    ZooDisk disk,
    ZooFlush flush,
    ZooPurge purge,
    ZooAuth auth,
    ZooNodeKinds nodeKinds,
    ZooWrites writes,
    ZooRoles roles,
    FourLetterWhitelist fourLetterWords,
    ZooAdmin admin,
    ZooMonitoring monitoring,
    ZooAudit audit,
    List<ServerLine> servers,
    @Nullable ZooEnsemble ensemble,
    @Nullable Path file,
    String text,
    KeyReport report) {
  static final String PRODUCT = "Apache ZooKeeper";

  /**
   * Reads a zoo.cfg and its {@code dynamicConfigFile}, if it has one.
   *
   * @param systemProperties the JVM's system properties; ZooKeeper's apply to keys that the file
   *     does not set
   * @throws ConfigException with a one-line message that names the file or key
   */
  public static ZooCfg load(Path file, Map<String, String> systemProperties) {
    return load(file, PortOffset.NONE, systemProperties);
  }

  /** Reads a zoo.cfg, and moves its ports and directories. */
  public static ZooCfg load(Path file, PortOffset offset, Map<String, String> systemProperties) {
    ConfigFile source = ConfigFile.ofZooKeeper(file);
    offset.applyTo(source);
    try {
      ApacheValueFallback.resolveZooKeeper(source);
      SampleDataPaths.resolve(source, file, "dataDir", "dataLogDir");
      ZkDynamicConfigFile.Contents dynamicConfig = ZkDynamicConfigFile.load(file, source);
      ConfigFileDiagnostics diagnostics = source.diagnostics(PRODUCT, null);
      return of(
          source.values(),
          dynamicConfig,
          systemProperties,
          null,
          file,
          source.textWithoutSecrets(),
          diagnostics);
    } catch (ConfigException e) {
      throw source.failure(String.valueOf(e.getMessage()), ZooCfgSystemPropertyMerger::suggestKey);
    } catch (InvalidPathException e) {
      throw new ConfigException(file + ": " + ConfigException.describe(e));
    }
  }

  /**
   * Parses the entries of a zoo.cfg.
   *
   * @throws ConfigException with a one-line message that names the key
   */
  public static ZooCfg of(Map<String, String> entries, Map<String, String> systemProperties) {
    ZkDynamicConfigFile.Contents dynamicConfig =
        new ZkDynamicConfigFile.Contents(Membership.of(entries), null);
    return of(entries, dynamicConfig, systemProperties, null, null, "", ConfigFileDiagnostics.NONE);
  }

  /**
   * Parses the entries of a zoo.cfg for the server with the given id, without reading a myid file.
   *
   * @throws ConfigException with a one-line message that names the key
   */
  public static ZooCfg of(
      Map<String, String> entries, Map<String, String> systemProperties, long myId) {
    return of(entries, Membership.of(entries), systemProperties, myId);
  }

  /**
   * Parses the entries of a zoo.cfg for the server with the given id. The ensemble's servers come
   * from {@code membership} instead of {@code server.N} entries.
   *
   * @throws ConfigException with a one-line message that names the key
   */
  public static ZooCfg of(
      Map<String, String> entries,
      Membership membership,
      Map<String, String> systemProperties,
      long myId) {
    ZkDynamicConfigFile.Contents dynamicConfig = new ZkDynamicConfigFile.Contents(membership, null);
    return of(entries, dynamicConfig, systemProperties, myId, null, "", ConfigFileDiagnostics.NONE);
  }

  /**
   * Parses the entries of an embedded server that takes part in reconfigs.
   *
   * @param file a zoo.cfg that only points to the dynamic config file
   * @param proposed the config that was proposed when the server stopped, or null
   */
  public static ZooCfg of(
      Map<String, String> entries,
      Path file,
      Membership membership,
      @Nullable Membership proposed,
      long myId) {
    ZkDynamicConfigFile.Contents dynamicConfig =
        new ZkDynamicConfigFile.Contents(membership, proposed);
    return of(entries, dynamicConfig, Map.of(), myId, file, "", ConfigFileDiagnostics.NONE);
  }

  /** Returns whether a secured broker in this process may move the client port to loopback. */
  public boolean closesBesideSecuredBroker() {
    return settings.getBoolean("zookeeper.castellan.loopback.beside.secured.broker");
  }

  /** Returns a copy whose plaintext client port is bound to this address. */
  public ZooCfg withClientHost(String host) {
    return new ZooCfg(
        settings,
        new ZooListener(host, listener.port(), listener.backlog(), listener.tcpKeepAlive()),
        tls,
        sessions,
        limits,
        disk,
        flush,
        purge,
        auth,
        nodeKinds,
        writes,
        roles,
        fourLetterWords,
        admin,
        monitoring,
        audit,
        servers,
        ensemble,
        file,
        text,
        report);
  }

  /** Returns whether servers without a {@code server.N} line here may connect as observers. */
  public boolean admitsUnlistedObservers() {
    return settings.getBoolean("zookeeper.castellan.unlisted.observers.enable");
  }

  private static ZooCfg of(
      Map<String, String> entries,
      ZkDynamicConfigFile.Contents dynamicConfig,
      Map<String, String> systemProperties,
      @Nullable Long myId,
      @Nullable Path file,
      String text,
      ConfigFileDiagnostics diagnostics) {
    ZooCfgSystemPropertyMerger merger =
        new ZooCfgSystemPropertyMerger(entries, systemProperties, diagnostics);
    List<String> warnings = new ArrayList<>(diagnostics.warnings());
    Settings settings = Settings.of(ConfigTable.zoo(), merger.values());
    List<ServerLine> servers = dynamicConfig.membership().servers();
    ZooDisk disk = ZooDisk.of(settings);
    ZooEnsemble ensemble =
        ZooEnsemble.of(
            settings,
            dynamicConfig.membership(),
            PendingReconfigFile.latestProposal(dynamicConfig, disk.dataDir()),
            disk.dataDir(),
            myId,
            warnings::add);
    ZooTls tls = ZooTls.of(settings);
    List<ServerLine> ownLine = ensemble == null ? servers : List.of(ensemble.own());
    return new ZooCfg(
        settings,
        ZooListener.of(settings, ownLine, tls),
        tls,
        ZooSessions.of(settings),
        ZooLimits.of(settings),
        disk,
        ZooFlush.of(settings),
        ZooPurge.of(settings),
        ZooAuth.of(settings),
        ZooNodeKinds.of(settings),
        ZooWrites.of(settings),
        ZooRoles.of(settings),
        FourLetterWhitelist.of(settings),
        ZooAdmin.of(settings),
        ZooMonitoring.of(settings),
        ZooAudit.of(settings),
        servers,
        ensemble,
        file,
        text,
        merger.report(warnings, OverriddenKeys.ofZooKeeper(settings, ownLine)));
  }
}
