package io.castellan.server.tool.init;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.startup.ConfigCheckCommand;
import io.castellan.server.startup.ServerCommandLineOptions;
import io.castellan.server.startup.ServerConfig;
import io.castellan.server.tls.TlsIdentity;
import io.castellan.server.tool.commandtree.CommandRun;
import io.castellan.testing.ThirdParty;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class InitCommandTest {
  @TempDir static Path pki;
  @TempDir Path root;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          localhost | localhost:9092
          a.invalid --mqtt --stomp | a.invalid:9092
          a.invalid,B_2.invalid,192.0.2.1,2001:db8:0::1 --amqp | a.invalid:9092,b_2.invalid:9092,192.0.2.1:9092,[2001:db8::1]:9092
          ::1,[::1],127.0.0.1 --port-offset 1000 --amqp | [::1]:10092,[::1]:10192,127.0.0.1:10292
          a.invalid:19092,[2001:db8::1]:9094 --data-dir ROOT/disk --admin a@b | a.invalid:19092,[2001:db8::1]:9094
          """)
  void everyNodeIsValidWithoutWarningsWhereverItIsMoved(String options, String servers)
      throws Exception {
    succeed("--hosts " + options);
    assertEquals(servers, KafkaClientSecurityConfig.entries(profile()).get("bootstrap.servers"));
    succeed("--add " + (servers.contains("invalid") ? "new.invalid" : "localhost"));

    for (int id = 1; id <= servers.split(",", -1).length + 1; id++) {
      Path moved = Files.move(root.resolve("prod/node-" + id), root.resolve("other place " + id));
      var arguments =
          ServerCommandLineOptions.parse(
              List.of("--server-properties=" + moved.resolve("server.properties")));
      assertEquals(
          List.of("The configuration is valid"),
          ConfigCheckCommand.run(arguments, Map.of(), Map.of()));
      assertEquals(
          List.of(
              options.contains("disk") ? root.resolve("disk/node-" + id) : moved.resolve("data")),
          Objects.requireNonNull(ServerConfig.load(arguments, Map.of(), Map.of()).broker())
              .logs()
              .dirs());
    }
  }

  @Test
  void anAddedNodeServesMqttAndStompOverTlsOnly() throws Exception {
    succeed("--hosts localhost --mqtt --stomp");
    succeed("--add localhost");

    var arguments =
        ServerCommandLineOptions.parse(
            List.of("--server-properties=" + root.resolve("prod/node-2/server.properties")));
    var amqp = Objects.requireNonNull(ServerConfig.load(arguments, Map.of(), Map.of()).amqp());
    var listeners =
        Plugins.PROTOCOLS.stream()
            .filter(amqp.plugins()::contains)
            .flatMap(name -> amqp.pluginKeys().port(name).listeners().stream())
            .toList();
    assertEquals(
        List.of(8983, 15776, 61714, 15773),
        listeners.stream().map(listener -> listener.address().getPort()).toList());
    assertTrue(listeners.stream().allMatch(listener -> listener.tls() != null));
  }

  @Test
  void secretsStayWithTheirOwners() throws Exception {
    Files.createDirectory(root.resolve("prod"));
    String printed = succeed("--hosts a,b,c --amqp") + succeed("--add d") + succeed("--renew");

    String password = Files.readString(root.resolve("prod/admin.password")).strip();
    List<String> keys = new ArrayList<>();
    for (var file : contents().entrySet()) {
      Path path = file.getKey();
      if (root.relativize(path).getNameCount() > 1) {
        assertEquals(
            Files.isDirectory(path) ? "rwx------" : "rw-------",
            PosixFilePermissions.toString(Files.getPosixFilePermissions(path)),
            path.toString());
      }
      assertFalse(path.toString().contains("node-") && file.getValue().contains(password));
      Pattern.compile("BEGIN PRIVATE KEY-+[^-]+")
          .matcher(file.getValue())
          .results()
          .forEach(key -> keys.add(key.group()));
    }
    assertEquals(1 + 4 + 4, keys.size());
    assertEquals(keys.size(), Set.copyOf(keys).size());
    assertFalse(Pattern.compile("\\p{XDigit}{32}").matcher(printed).find(), printed);
  }

  @Test
  void overwritesNothingAndLeavesNothingHalfWritten() throws Exception {
    Files.writeString(root.resolve(".config"), "not a directory");
    refuse(1, "--hosts a", "--no-profile");
    Files.delete(root.resolve(".config"));
    succeed("--hosts a");
    refuse(1, "--hosts a --profile other", "not an empty directory");
    Files.writeString(
        Files.createDirectory(root.resolve("prod/node-3")).resolve("server.properties"), "mine");
    refuse(1, "--add b,c", "node-3/server.properties exists already");

    succeed("--renew");
    Map<Path, String> before = contents();
    succeed("--renew");
    assertTrue(contents().entrySet().containsAll(before.entrySet()));
    Files.move(root.resolve("prod"), root.resolve("old"));
    refuse(1, "--hosts a", "Profile prod exists");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --amqp | Give one of
          --hosts a --renew | Give one of
          --renew | cluster.properties does not exist
          --add a --amqp | keep the cluster's settings
          --add a --mqtt | keep the cluster's settings
          --hosts a --port-offset 4000 --stomp | 65614
          --hosts a,,b | --hosts has an empty entry
          --hosts 0.0.0.0 | not a host name
          --hosts :: | not a host name
          --hosts 10.0.0.256 | not a host name
          --hosts ../a | not a host name
          --hosts https://a:1 | not a host name
          --hosts a,localhost | loopback
          --hosts a:9092,a:9093 | both use the port 9093
          --hosts a --port-offset 40000 --amqp | 65672
          --hosts a --port-offset 2147483647 | --port-offset
          --hosts a,b --controllers 2 | odd
          --hosts a --controllers 3 | number of hosts
          --hosts a --admin ANONYMOUS | reserved
          --hosts a --admin a;User:b | --admin
          --hosts a --data-dir data | absolute
          --hosts a --data-dir /a,b | commas
          --hosts a --days 0 | --days
          --hosts a --profile ../a | profile
          --hosts a --cert a.pem | --ca
          --hosts a --key a.pem | --cert
          """)
  void refusesBadArguments(String options, String expected) throws Exception {
    refuse(2, options, expected);
  }

  @Test
  void opensslAcceptsTheCertificatesInStrictMode() throws Exception {
    String longName = ("a".repeat(60) + ".").repeat(4) + "invalid";
    succeed("--hosts " + longName + ",2001:db8::1");
    String verify =
        "verify -x509_strict -check_ss_sig -purpose sslserver -CAfile ROOT/prod/ca.pem ";
    openssl(verify + "-verify_hostname " + longName + " ROOT/prod/node-1/node.pem");
    openssl(verify + "-verify_ip 2001:db8::1 ROOT/prod/node-2/node.pem");
  }

  @ParameterizedTest
  @ValueSource(strings = {"2049-12-31T23:59:59Z", "2050-01-01T00:00:00Z"})
  void aCertificateEndsWithItsAuthority(Instant expiry) {
    TlsIdentity authority = CertificateIssuer.authority("ca", expiry);
    assertEquals(
        expiry,
        CertificateIssuer.server(authority, "a", List.of("a"), expiry.plusSeconds(1)).expiry());
  }

  @Test
  void checksTheUsersCertificates() throws Exception {
    String newKey =
        "req -config /dev/null -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-384 -keyout %1$s.key -out %1$s.crt -subj /CN=%1$s ";
    String authority = "-addext basicConstraints=critical,CA:TRUE";
    String leaf =
        "-CA middle.crt -CAkey middle.key -addext subjectAltName=DNS:*.b.invalid,IP:192.0.2.1";
    openssl(newKey.formatted("ca") + authority);
    openssl(newKey.formatted("middle") + authority + " -CA ca.crt -CAkey ca.key -days 3");
    openssl(newKey.formatted("leaf") + leaf);
    openssl(newKey.formatted("client") + leaf + " -addext extendedKeyUsage=clientAuth");
    openssl("pkcs8 -topk8 -v2 aes256 -in leaf.key -out locked.key -passout pass:secret");
    openssl(
        "pkcs12 -export -in leaf.crt -inkey leaf.key -certfile middle.crt -out leaf.p12 -passout pass:secret");
    Files.writeString(pki.resolve("password"), "secret\n");
    Files.writeString(
        pki.resolve("chain.crt"),
        Files.readString(pki.resolve("leaf.crt")) + Files.readString(pki.resolve("middle.crt")));
    Files.writeString(
        pki.resolve("ca.pem"),
        Files.readString(pki.resolve("ca.key")) + Files.readString(pki.resolve("ca.crt")));
    Files.writeString(
        pki.resolve("old.pem"),
        CertificateIssuer.authority("old", Instant.now().minusSeconds(60)).pem());

    String given = "--hosts a.b.invalid,192.0.2.1 --ca PKI/ca.pem --cert PKI/";
    String valid = given + "chain.crt --key PKI/leaf.key";
    refuse(2, given + "missing.crt", "no such file");
    refuse(2, given + "chain.crt", "no private key");
    refuse(2, given + "chain.crt --key PKI/client.key", "does not match");
    refuse(2, given + "chain.crt --key PKI/locked.key", "password");
    refuse(2, given + "leaf.p12", "password");
    refuse(2, given + "leaf.crt --key PKI/leaf.key", "ends with the issuer [CN=middle]");
    refuse(2, given + "client.crt --key PKI/client.key", "serverAuth");
    refuse(2, given + "old.pem", "valid only from");
    refuse(2, given + "a,b,c", "one for each node");
    refuse(2, valid.replace("ca.pem", "old.pem"), "authority's certificate has expired");
    refuse(2, valid + " --hosts x.a.b.invalid", "not for x.a.b.invalid");
    refuse(2, valid + " --hosts 192.0.2.2", "not for 192.0.2.2");

    char[] secret = "secret".toCharArray();
    KeyStore pkcs12 = KeyStore.getInstance(pki.resolve("leaf.p12").toFile(), secret);
    String alias = pkcs12.aliases().nextElement();
    var chain = pkcs12.getCertificateChain(alias);
    KeyStore jks = KeyStore.getInstance("JKS");
    jks.load(null, null);
    jks.setCertificateEntry("authority", chain[1]);
    for (String name : List.of("one", "two")) {
      jks.setKeyEntry(name, pkcs12.getKey(alias, secret), secret, chain);
      try (var out = Files.newOutputStream(pki.resolve(name + ".jks"))) {
        jks.store(out, secret);
      }
    }
    refuse(2, given + "one.jks", "password is wrong or missing");
    refuse(2, given + "two.jks --key-password-file PKI/password", "must have one key");

    Instant middleExpiry = ((X509Certificate) chain[1]).getNotAfter().toInstant();
    assertTrue(succeed(valid).contains("before " + middleExpiry.toString().substring(0, 10)));
    refuse(2, "--renew", "--cert");
    succeed("--add c.b.invalid --cert PKI/leaf.p12 --key-password-file PKI/password");
    succeed("--add d.b.invalid --cert PKI/one.jks --key-password-file PKI/password");
    assertEquals(
        Files.readString(root.resolve("prod/node-3/node.pem")),
        Files.readString(root.resolve("prod/node-4/node.pem")));
    succeed("--renew --cert PKI/chain.crt --key PKI/locked.key --key-password-file PKI/password");
    Path pipe = pki.resolve("pipe");
    assertEquals(0, new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor());
    var writer =
        new FutureTask<>(() -> Files.write(pipe, Files.readAllBytes(pki.resolve("locked.key"))));
    new Thread(writer).start();
    succeed("--renew --cert PKI/chain.crt --key PKI/pipe --key-password-file PKI/password");
    writer.get();
    assertEquals(
        Files.readString(pki.resolve("ca.crt")),
        Files.readString(root.resolve("prod/node-1/ca.pem")));
    openssl("verify -CAfile ca.crt -untrusted ROOT/prod/node-3/node.pem ROOT/prod/node-3/node.pem");
  }

  @Test
  void renewalDateIsThatOfARootThatExpiresFirst() throws Exception {
    String request = "req -config /dev/null -x509 -addext basicConstraints=critical,CA:TRUE ";
    String newKey =
        request
            + "-nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -keyout %1$s.key -out %1$s.crt -subj /CN=%2$s -days %3$d";
    openssl(newKey.formatted("unrelated", "unrelated", 2));
    openssl(newKey.formatted("root", "root", 5));
    openssl(newKey.formatted("namesake", "root", 90));
    openssl(request + "-key root.key -out renewed.crt -subj /CN=root -days 90");
    openssl(newKey.formatted("middle", "middle", 60) + " -CA root.crt -CAkey root.key");
    openssl(
        newKey.formatted("a", "a", 30)
            + " -CA middle.crt -CAkey middle.key -addext subjectAltName=DNS:a");
    var bundle = new StringBuilder();
    for (String name : List.of("unrelated", "root", "namesake", "middle")) {
      bundle.append(Files.readString(pki.resolve(name + ".crt")));
    }
    Files.writeString(pki.resolve("ca.pem"), bundle);
    String given = " --cert PKI/a.crt --key PKI/a.key";

    String printed = succeed("--hosts a --ca PKI/ca.pem" + given);
    assertTrue(printed.contains(lastDay("root.crt") + ".\nTheir authority"), printed);

    Files.writeString(
        root.resolve("prod/ca.pem"), bundle + Files.readString(pki.resolve("renewed.crt")));
    printed = succeed("--renew" + given);
    assertTrue(printed.endsWith(lastDay("a.crt") + ".\n"), printed);
  }

  private String lastDay(String file) {
    X509Certificate certificate =
        new CertificateOptions().readAuthorities(pki.resolve(file)).get(0);
    return certificate.getNotAfter().toInstant().toString().substring(0, 10);
  }

  @Test
  void aDamagedCredentialStopsTheStartWithoutBeingPrinted() throws Exception {
    succeed("--hosts a");
    var arguments =
        ServerCommandLineOptions.parse(
            List.of(
                "--server-properties=" + root.resolve("prod/node-1/server.properties"),
                "--override=castellan.initial.scram.credentials=admin=hunter2"));
    String error =
        assertThrows(ConfigException.class, () -> ServerConfig.load(arguments, Map.of(), Map.of()))
            .toString();
    assertTrue(error.contains("is not in the format") && !error.contains("hunter2"), error);
  }

  private String succeed(String options) throws Exception {
    CommandRun run = init(options);
    assertEquals(0, run.exitCode(), run.err());
    return run.out() + run.err();
  }

  private void refuse(int exitCode, String options, String expected) throws Exception {
    Map<Path, String> before = contents();
    CommandRun run = init(options);
    assertEquals(exitCode, run.exitCode(), run.toString());
    assertTrue(run.err().contains(expected), run.err());
    assertEquals(before, contents());
  }

  private CommandRun init(String options) throws InterruptedException {
    return CommandRun.of(
        Map.of("HOME", root.toString()), "", false, words("init --dir ROOT/prod " + options));
  }

  private void openssl(String arguments) throws Exception {
    ThirdParty.require(Files.isExecutable(Path.of("/usr/bin/openssl")), "openssl is not installed");
    Process process =
        new ProcessBuilder(words("openssl " + arguments))
            .directory(pki.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertEquals(0, process.waitFor(), output);
  }

  private String[] words(String line) {
    return Stream.of(line.split(" ", -1))
        .map(word -> word.replace("ROOT", root.toString()).replace("PKI", pki.toString()))
        .toArray(String[]::new);
  }

  private Path profile() {
    return root.resolve(".config/castellan/profiles/prod.properties");
  }

  private Map<Path, String> contents() throws IOException {
    Map<Path, String> contents = new TreeMap<>();
    try (Stream<Path> paths = Files.walk(root)) {
      for (Path path : paths.toList()) {
        contents.put(path, Files.isDirectory(path) ? "" : Files.readString(path));
      }
    }
    return contents;
  }
}
