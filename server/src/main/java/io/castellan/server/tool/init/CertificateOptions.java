package io.castellan.server.tool.init;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigFileCharsetDecoder;
import io.castellan.server.config.TlsStore;
import io.castellan.server.tls.TlsIdentity;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Where the nodes' certificates come from: the user's files, or the cluster's own authority. */
final class CertificateOptions {
  /** Below the 825 days that Apple's systems accept. */
  private static final int DEFAULT_DAYS = 730;

  static final int AUTHORITY_DAYS = 7300;

  @Option(
      names = "--cert",
      paramLabel = "FILE",
      split = ",",
      description =
          "Your own certificates with their chains, as PEM, .p12, .pfx or .jks: one for each node in order, or one for all.")
  private List<Path> certificates = new ArrayList<>();

  @Option(
      names = "--key",
      paramLabel = "FILE",
      split = ",",
      description = "Their PEM keys in the same order, unless they are in those files.")
  private List<Path> keys = new ArrayList<>();

  @Option(
      names = "--key-password-file",
      paramLabel = "FILE",
      description = "The password of encrypted keys and stores.")
  private @Nullable Path passwordFile;

  @Option(
      names = "--days",
      paramLabel = "N",
      description = "How long generated certificates are valid (default: 730).")
  private @Nullable Integer days;

  private @Nullable String password;

  boolean areGiven() {
    return !certificates.isEmpty();
  }

  List<X509Certificate> readAuthorities(Path file) {
    return TlsIdentity.readTrusted(store("The authority's file", file, ""));
  }

  TlsIdentity readIssuer(Path file) {
    if (Files.notExists(file)) {
      throw new ConfigException(
          "There is no authority's key in " + file + ". Give your certificates with --cert");
    }
    return TlsIdentity.read(store("The authority's file", file, ""));
  }

  /**
   * Returns a checked identity for each node.
   *
   * @param issuer null to read the user's files
   */
  Map<PlannedNode, TlsIdentity> identities(
      List<PlannedNode> nodes, @Nullable TlsIdentity issuer, List<X509Certificate> authorities) {
    validate(nodes.size());
    Instant expiry = Instant.now().plus(Duration.ofDays(days == null ? DEFAULT_DAYS : days));
    Map<PlannedNode, TlsIdentity> identities = new LinkedHashMap<>();
    Map<Integer, TlsIdentity> read = new HashMap<>(); // A pipe can be read only once.
    for (PlannedNode node : nodes) {
      int index = certificates.size() == 1 ? 0 : identities.size();
      TlsIdentity identity =
          issuer == null
              ? read.computeIfAbsent(index, this::readCertificate)
              : CertificateIssuer.server(
                  issuer,
                  node.name(),
                  List.of(node.host(), "localhost", "127.0.0.1", "::1"),
                  expiry);
      identity.checkServes(
          issuer == null ? certificates.get(index).toString() : node.name(),
          node.host(),
          authorities);
      identities.put(node, identity);
    }
    return identities;
  }

  private TlsIdentity readCertificate(int index) {
    return TlsIdentity.read(
        store(
            "The certificate's file",
            certificates.get(index),
            keys.isEmpty() ? "" : "\n" + keys.get(index)));
  }

  private void validate(int nodes) {
    if (certificates.size() > 1 && certificates.size() != nodes) {
      throw new ConfigException(
          "--cert names %s files, but the number of nodes is %s. Give one for each node, or one for all"
              .formatted(certificates.size(), nodes));
    }
    if (!keys.isEmpty()
        && (keys.size() != certificates.size()
            || !certificates.stream().allMatch(CertificateOptions::isPem))) {
      throw new ConfigException(
          "Give one --key for each PEM file in --cert, or none if those files hold the keys");
    }
    if (passwordFile != null && !areGiven()) {
      throw new ConfigException(
          "--key-password-file needs --cert. Generated keys are not encrypted");
    }
    if (days != null && (areGiven() || days < 1 || days > AUTHORITY_DAYS)) {
      throw new ConfigException(
          "--days must be from 1 to " + AUTHORITY_DAYS + ", and cannot be used with --cert");
    }
  }

  private TlsStore store(String description, Path file, String furtherFiles) {
    String location = file + furtherFiles;
    List<Path> files = location.lines().map(Path::of).toList();
    String inline = "";
    // A server's loader takes only regular files, but a key may come from a vault through a pipe.
    if (isPem(file)
        && files.stream().anyMatch(each -> Files.exists(each) && !Files.isRegularFile(each))) {
      inline =
          files.stream()
              .flatMap(each -> ConfigFileCharsetDecoder.read(each).lines().stream())
              .map(ConfigFileCharsetDecoder.Line::text)
              .collect(Collectors.joining("\n"));
    }
    return new TlsStore(
        description,
        inline.isEmpty() ? location : "",
        isPem(file) ? "PEM" : "",
        password(),
        "",
        "",
        inline);
  }

  /** Reads the file only once, because it may be a pipe. */
  private String password() {
    if (password == null && passwordFile != null) {
      try {
        var lines = ConfigFileCharsetDecoder.read(passwordFile).lines();
        password = lines.isEmpty() ? "" : lines.get(0).text();
      } catch (ConfigException e) {
        throw new ConfigException(
            "--key-password-file: " + passwordFile + " does not exist, or cannot be read");
      }
    }
    return password == null ? "" : password;
  }

  private static boolean isPem(Path file) {
    return !file.toString().matches("(?i).*\\.(p12|pfx|jks)");
  }
}
