package io.castellan.compat.deployment;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A certificate authority in a directory, and the last certificate that it issued, as PEM. */
record ChartCertificates(Path directory) {
  /**
   * Returns the keys of a new TLS Secret. Its private key is in PKCS#1 format, as cert-manager's
   * are.
   */
  Map<String, String> issue(List<String> alternativeNames) {
    if (!Files.exists(directory.resolve("ca.crt"))) {
      ExternalCommand.of(
              "openssl", "req", "-x509", "-newkey", "rsa:2048", "-noenc", "-subj", "/CN=CA")
          .with("-keyout", file("ca.key"), "-out", file("ca.crt"))
          .output();
    }
    ExternalCommand.of("openssl", "genrsa", "-traditional", "-out", file("tls.key")).output();
    ExternalCommand.of("openssl", "req", "-x509", "-subj", "/CN=castellan")
        .with("-key", file("tls.key"), "-out", file("tls.crt"))
        .with("-CA", file("ca.crt"), "-CAkey", file("ca.key"))
        .with("-addext", "basicConstraints=CA:FALSE")
        .with("-addext", "subjectAltName=" + String.join(",", alternativeNames))
        .output();
    return Map.of("ca.crt", authority(), "tls.crt", certificate(), "tls.key", read("tls.key"));
  }

  String authority() {
    return read("ca.crt");
  }

  String certificate() {
    return read("tls.crt");
  }

  String pkcs8Key() {
    return ExternalCommand.of("openssl", "pkey", "-in", file("tls.key")).output();
  }

  private String file(String name) {
    return directory.resolve(name).toString();
  }

  private String read(String name) {
    try {
      return Files.readString(directory.resolve(name));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
