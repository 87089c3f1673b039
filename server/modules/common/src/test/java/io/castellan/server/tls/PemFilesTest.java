package io.castellan.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.TlsStore;
import io.castellan.testing.ThirdParty;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.X509KeyManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Loads key stores that consist of several files, as OpenSSL writes them. */
class PemFilesTest {
  private static final String NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "genrsa -traditional 2048, RSA",
    "ecparam -genkey -name prime256v1, EC",
    "ecparam -genkey -name secp521r1, EC"
  })
  void traditionalKeyIsReadFromItsOwnFile(String command, String algorithm) throws Exception {
    openssl(command, "key");
    openssl("req -x509 -key key -subj /CN=server", "cert");

    assertTrue(
        Files.readString(directory.resolve("key")).contains("BEGIN " + algorithm + " PRIVATE KEY"));
    assertEquals(List.of("CN=server"), chain(algorithm, "cert", "key"));
  }

  @Test
  void intermediateIsTakenFromTheAuthorities() throws Exception {
    openssl("req -x509 " + NEW_KEY + " -keyout root.key -subj /CN=root", "root");
    openssl("req -x509 " + NEW_KEY + " -keyout ca.key -subj /CN=ca -CA root -CAkey root.key", "ca");
    openssl("req -x509 " + NEW_KEY + " -keyout key -subj /CN=server -CA ca -CAkey ca.key", "cert");

    assertEquals(List.of("CN=server", "CN=ca"), chain("EC", "cert", "key", "root", "ca"));
    ConfigException error =
        assertThrows(ConfigException.class, () -> chain("EC", "cert", "ca.key"));
    assertTrue(
        String.valueOf(error.getMessage())
            .startsWith("ssl_options.certfile: " + directory.resolve("cert") + ", "),
        error.getMessage());
  }

  @Test
  void keyWithTripleDesIsReadAfterTheAdvisedConversion() throws Exception {
    openssl(
        "genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -des3 -pass pass:secret", "old");
    String old = Files.readString(directory.resolve("old"));
    String error =
        ""
            + assertThrows(IOException.class, () -> PemParser.privateKey(old, "secret"))
                .getMessage();
    openssl(
        error.split("openssl ", -1)[1] + " -in old -passin pass:secret -passout pass:secret",
        "new");
    assertEquals(
        "EC",
        PemParser.privateKey(Files.readString(directory.resolve("new")), "secret").getAlgorithm());
  }

  private List<String> chain(String algorithm, String... files) throws Exception {
    String location =
        Stream.of(files)
            .map(file -> directory.resolve(file).toString())
            .collect(Collectors.joining("\n"));
    TlsStore store = new TlsStore("ssl_options.certfile", location, "PEM", "", "", "", "");
    var keys =
        (X509KeyManager)
            KeyStoreLoader.keyManagers(store, KeyManagerFactory.getInstance("SunX509"))[0];
    return Stream.of(keys.getCertificateChain(keys.getServerAliases(algorithm, null)[0]))
        .map(certificate -> certificate.getSubjectX500Principal().getName())
        .toList();
  }

  private void openssl(String arguments, String output) throws Exception {
    Process process;
    try {
      process =
          new ProcessBuilder(("openssl " + arguments).split(" "))
              .directory(directory.toFile())
              .redirectOutput(directory.resolve(output).toFile())
              .redirectError(directory.resolve("errors").toFile())
              .start();
    } catch (IOException e) {
      ThirdParty.require(false, "openssl is not installed");
      throw e;
    }
    assertEquals(0, process.waitFor(), Files.readString(directory.resolve("errors")));
  }
}
