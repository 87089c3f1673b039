package io.castellan.server.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Tests the encodings and syntax variants accepted in config files. */
class ConfigFileTest {
  private static final Charset GBK = Charset.forName("GBK");
  private static final String BROKER =
      """
      broker.id=7
      # where it listens
      listeners=PLAINTEXT://127.0.0.1:9092
      log.dirs=/srv/one,/srv/two
      num.partitions=3
      zookeeper.connect=a:2181,b:2181/kafka
      """;

  @TempDir Path dir;

  private static Map<String, byte[]> variants(String clean) {
    Map<String, byte[]> variants = new LinkedHashMap<>();
    variants.put("BOM", ("\ufeff" + clean).getBytes(UTF_8));
    variants.put("UTF-16LE", ("\ufeff" + clean.replace("\n", "\r\n")).getBytes(UTF_16LE));
    variants.put("UTF-16BE", ("\ufeff" + clean).getBytes(UTF_16BE));
    variants.put("UTF-16 without BOM", clean.getBytes(UTF_16LE));
    variants.put("comment", clean.replace("\n", "   # big disk, keep\n").getBytes(UTF_8));
    variants.put("comment with escapes", clean.replace("\n", "\t#C:\\users\\\n").getBytes(UTF_8));
    variants.put("GBK", clean.replace("=", "＝").replace("\n", " #数据目录\n").getBytes(GBK));
    variants.put("quotes", clean.replaceAll("=(.*)", "=\"$1\"").getBytes(UTF_8));
    variants.put("quotes, comment", clean.replaceAll("=(.*)", " = '$1' # it's").getBytes(UTF_8));
    String spaced = clean.replaceAll("(.*)=(.*)", "\u00a0$1\u00a0=\u00a0$2\u00a0");
    variants.put("no-break spaces", spaced.getBytes(UTF_8));
    variants.put("no-break spaces in ISO-8859-1", spaced.getBytes(ISO_8859_1));
    variants.put(
        "full-width", clean.replace('=', '＝').replace(':', '：').replace(',', '，').getBytes(UTF_8));
    variants.put("export", clean.replaceAll("(.*=)", "export $1").getBytes(UTF_8));
    return variants;
  }

  @Test
  void nonStandardServerPropertiesSyntaxIsAcceptedWithWarning() throws IOException {
    BrokerConfig clean = broker(BROKER.getBytes(UTF_8));
    assertEquals(List.of(), clean.report().warnings());

    for (Map.Entry<String, byte[]> variant : variants(BROKER).entrySet()) {
      BrokerConfig config = broker(variant.getValue());

      assertEquals(clean.settings().originals(), config.settings().originals(), variant.getKey());
      assertEquals(1, config.report().warnings().size(), variant.getKey());
    }
  }

  @Test
  void zooCfgParsesToSameConfigInEverySupportedEncodingAndSyntax() throws IOException {
    Path dynamic = dir.resolve("zoo.cfg.dynamic");
    String servers = "server.1=a:1:2;2181\nserver.2=b:1:2:observer;b:2182\n";
    String text =
        "dataDir=%s\ninitLimit=5\nsyncLimit=2\ndynamicConfigFile=%s\n".formatted(dir, dynamic);
    Files.writeString(dir.resolve("myid"), "2\n");
    Files.writeString(dynamic, servers);
    ZooCfg clean = zoo(text.getBytes(UTF_8));
    assertEquals(List.of(), clean.report().warnings());

    for (Map.Entry<String, byte[]> variant : variants(text).entrySet()) {
      Files.write(dynamic, variants(servers).get(variant.getKey()));
      ZooCfg config = zoo(variant.getValue());

      assertEquals(clean.settings().originals(), config.settings().originals(), variant.getKey());
      assertEquals(clean.ensemble(), config.ensemble(), variant.getKey());
      assertEquals(2, config.report().warnings().size(), variant.getKey());
    }
  }

  @Test
  void syntaxWarningIncludesFileNameLineNumberAndCause() throws IOException {
    String text = "\ufeff" + BROKER.replace("=3", "=3 # ours");

    assertEquals(
        List.of(
            dir.resolve("server.properties")
                + ": Apache Kafka would read this file differently (line 1: byte order mark; line"
                + " 5: num.partitions: comment after the value). Correct it before you use it with"
                + " Apache Kafka"),
        broker(text.getBytes(UTF_8)).report().warnings());
  }

  @Test
  void nonAsciiCommentsAndCrlfCauseNoWarning() throws IOException {
    String text = ("# 数据目录\n" + BROKER).replace("\n", "\r\n");

    assertEquals(List.of(), broker(text.getBytes(GBK)).report().warnings());
    assertEquals(List.of(), broker(text.getBytes(UTF_8)).report().warnings());
  }

  @Test
  void decodesNonAsciiDataDirWithCharsetOfConfigFile() {
    for (Charset charset : List.of(UTF_8, GBK, UTF_16LE)) {
      assertEquals("/数据：一/目录", value("dataDir=/数据：一/目录\n".getBytes(charset)), charset.name());
    }
    for (String path : List.of("/données", "/größe", "/año/ação")) {
      assertEquals(path, value(("dataDir=" + path).getBytes(ISO_8859_1)));
      assertEquals(path, value(("dataDir=" + path).getBytes(UTF_8)));
    }
  }

  @Test
  void hashSignStartsInlineCommentOnlyAfterWhitespaceOutsideQuotes() {
    assertEquals("/a#b", value("dataDir=/a#b".getBytes(UTF_8)));
    assertEquals("/a #b", value("dataDir=\"/a #b\" # c".getBytes(UTF_8)));
    assertEquals("/a #b", value("dataDir=/a \\#b".getBytes(UTF_8)));
    assertEquals("", value("dataDir= # none".getBytes(UTF_8)));
  }

  @Test
  void passwordsAndOtherFreeTextValuesAreParsedAsInApacheKafka() throws IOException {
    String freeText =
        """
        ssl.keystore.password="pä，ss＝ #word"\u00a0
        listener.name.plaintext.ssl.key.password=\u00a0密码 # x
        sasl.jaas.config=a.Module required \\
          password="a #b";
        ssl.principal.mapping.rules=RULE:^CN=(.*?) #\\\\d$/$1/,DEFAULT
        super.users=User:CN=Unit #4,O="a：b"
        broker.rack=Räck #3
        """;
    for (Charset charset : List.of(UTF_8, Charset.forName("GB18030"))) {
      Path file = Files.write(dir.resolve("free.properties"), freeText.getBytes(charset));
      ConfigFile parsed = ConfigFile.ofKafka(file);

      assertEquals(StrictPropertiesParser.read(file), parsed.values());
      assertEquals(6, parsed.values().size());
      assertEquals(List.of(), parsed.warnings("Apache Kafka"));
    }
  }

  @Test
  void stripsInlineCommentsFromBrokerRackAndSuperUsersValues() throws IOException {
    String text = BROKER + "broker.rack=r1 # left\nsuper.users=User:a;User:b # admins\n";
    Map<String, String> values = broker(text.getBytes(UTF_8)).settings().originals();

    assertEquals("r1", values.get("broker.rack"));
    assertEquals("User:a;User:b", values.get("super.users"));
  }

  @Test
  void superUsersAcceptsFullWidthUnicodePunctuationAsSeparators() throws IOException {
    BrokerConfig clean = broker((BROKER + "super.users=User:a：b; User:c\n").getBytes(UTF_8));
    BrokerConfig wide = broker((BROKER + "super.users=User：a：b； User：c\n").getBytes(UTF_8));

    assertEquals(List.of(), clean.report().warnings());
    assertEquals(clean.settings().originals(), wide.settings().originals());
    assertEquals(1, wide.report().warnings().size());
  }

  @Test
  void standardSyntaxMatchesJdkProperties() {
    Random random = new Random(1);
    String alphabet = "ab==::  \t\\\\\n\n\r!tn";
    for (int round = 0; round < 20_000; round++) {
      StringBuilder text = new StringBuilder("k");
      random.ints(12, 0, alphabet.length()).forEach(i -> text.append(alphabet.charAt(i)));
      byte[] bytes = text.toString().getBytes(UTF_8);
      Map<String, String> expected = StrictPropertiesParser.parseOrEmpty(bytes);
      expected.remove(""); // java.util.Properties turns a lone backslash into an empty key.
      for (ValueCleanupRules syntax :
          List.of(ValueCleanupRules.PLAIN, ValueCleanupRules.PATH, ValueCleanupRules.SECRET)) {
        Map<String, String> actual = new TreeMap<>();
        LenientPropertiesParser.parse(ConfigFileCharsetDecoder.of(bytes), key -> syntax)
            .forEach(entry -> actual.put(entry.key(), entry.value()));
        actual.remove("");
        assertEquals(expected, actual, text::toString);
      }
    }
  }

  @Test
  void rejectsLogDirsContainingBackslashTildeOrUnexpandedVariable() {
    Map<String, String> causes =
        Map.of(
            "D:\\kafka\\temp", "log.dirs contains a backslash",
            "D:\\users", "log.dirs has a backslash before \"u\"",
            "/data\\", "log.dirs ends in a backslash",
            "\"/data", "log.dirs has a quote that does not enclose",
            "'/data'#big", "log.dirs has a quote that does not enclose",
            "/a, ~/data", "log.dirs starts with ~",
            "${KAFKA_HOME}/data", "log.dirs contains the variable ${KAFKA_HOME}",
            "$HOME/data", "log.dirs contains the variable $HOME");
    causes.forEach((path, cause) -> {
      byte[] text = BROKER.replace("/srv/one,/srv/two", path).getBytes(UTF_8);
      String message = errorMessage(() -> broker(text));

      assertTrue(
          message.startsWith(dir.resolve("server.properties") + ": line 4: " + cause), message);
    });
  }

  @Test
  void lastDuplicateKeyWinsWithWarning() throws IOException {
    BrokerConfig config = broker((BROKER + "num.partitions=5\n").getBytes(UTF_8));

    assertEquals(5, config.settings().getInt("num.partitions"));
    assertEquals(
        List.of(
            dir.resolve("server.properties")
                + ": line 7: num.partitions is a duplicate key, also set in line 5. The last value"
                + " is used; remove one"),
        config.report().warnings());
  }

  @Test
  void keyInWrongCaseIsReportedAndIgnored() throws IOException {
    String more = "Num.Partitions=5\nlistener.name.PLAINTEXT.max.connections=5\n";
    BrokerConfig config = broker((BROKER + more).getBytes(UTF_8));

    assertEquals(3, config.settings().getInt("num.partitions"));
    assertEquals(
        List.of(
            "line 7: unknown key Num.Partitions, did you mean num.partitions? (keys are"
                + " case-sensitive)",
            "line 8: unknown key listener.name.PLAINTEXT.max.connections, did you mean"
                + " listener.name.plaintext.max.connections? (keys are case-sensitive)"),
        config.report().unknown());
  }

  @Test
  void startupErrorNamesMisspelledKey() {
    assertEquals(
        dir.resolve("zoo.cfg")
            + ": clientPort is not set. Add a line such as clientPort=2181; line 2: unknown key"
            + " clinetPort, did you mean clientPort?",
        errorMessage(() -> zoo("dataDir=/a\nclinetPort=2181\n".getBytes(UTF_8))));
    String message =
        errorMessage(() -> broker(BROKER.replace("connect", "conect").getBytes(UTF_8)));
    assertTrue(
        message.endsWith("line 6: unknown key zookeeper.conect, did you mean zookeeper.connect?"),
        message);
  }

  @Test
  void usesFirstNumberInMyidFileAsServerId() throws IOException {
    byte[] cfg =
        "dataDir=%s\ninitLimit=5\nsyncLimit=2\nserver.12=a:1:2;3\nserver.13=b:1:2;3\n"
            .formatted(dir)
            .getBytes(UTF_8);
    Map<String, Integer> warnings =
        Map.of(
            "12", 0,
            "12\r\n# this is zk12\n", 0,
            "12\n12\n", 0,
            "12\n13\n", 1,
            "\ufeff12\r\n", 1,
            "# id\n\n\"12\"\u00a0# this server", 1);
    for (Map.Entry<String, Integer> form : warnings.entrySet()) {
      Files.writeString(dir.resolve("myid"), form.getKey());
      ZooCfg config = zoo(cfg);

      assertEquals(12, Objects.requireNonNull(config.ensemble()).own().id(), form.getKey());
      assertEquals(form.getValue(), config.report().warnings().size(), form.getKey());
    }
    Files.writeString(dir.resolve("myid"), "\ufeff13\r\n", UTF_16LE);
    assertEquals(13, Objects.requireNonNull(zoo(cfg).ensemble()).own().id());
  }

  @Test
  void reconfigCanRewriteZooCfgInEverySupportedEncodingAndSyntax() throws IOException {
    Path dynamic = Files.writeString(dir.resolve("zoo #1.dynamic.5"), "server.1=c:1:2;2181\n");
    String text = "server.1=a:1:2\nclientPort=2181\ndataDir=/srv/zk\nserver.2=b:1:2\ntickTime=7\n";

    for (Map.Entry<String, byte[]> variant : variants(text).entrySet()) {
      ZooCfg config = zoo(ZkDynamicConfigFile.pointTo(dynamic, variant.getValue(), true));

      assertEquals(
          Map.of("dataDir", "/srv/zk", "tickTime", "7", "dynamicConfigFile", dynamic.toString()),
          config.settings().originals(),
          variant.getKey());
      assertEquals(List.of(ServerLine.parse("server.1", "c:1:2;2181")), config.servers());
    }
    assertArrayEquals(
        "# 注释\ndataDir=/数据 # 盘\ndynamicConfigFile=/z\n".getBytes(GBK),
        ZkDynamicConfigFile.pointTo(
            Path.of("/z"), "# 注释\nserver.1=a:1:2\ndataDir=/数据 # 盘\n".getBytes(GBK), false));
  }

  @Test
  void ignoresZeroFilledZooCfgDynamicNextFileWithWarning() throws IOException {
    Path dynamic = Files.writeString(dir.resolve("zoo.cfg.dynamic.5"), "server.1=a:1:2;2181\n");
    Path next = Files.write(dir.resolve("zoo.cfg.dynamic.next"), new byte[40]);

    ZooCfg config = zoo(("dataDir=/a\ndynamicConfigFile=" + dynamic).getBytes(UTF_8));

    assertEquals(1, config.report().warnings().size());
    assertTrue(config.report().warnings().get(0).startsWith(next + ": the proposed"));
  }

  @Test
  void damagedDynamicFileIsNamedAndNeverMakesTheServerStandalone() throws IOException {
    Path dynamic = dir.resolve("zoo.cfg.dynamic.5");
    byte[] zooCfg = ("dataDir=/a\nclientPort=1\ndynamicConfigFile=" + dynamic).getBytes(UTF_8);
    for (String text : List.of("", "server.1=a:1", "sXrver.1=a:1:2")) {
      Files.writeString(dynamic, text);
      String message = "" + assertThrows(ConfigException.class, () -> zoo(zooCfg));
      assertTrue(message.contains(dynamic + ": the ensemble configuration is damaged"), message);
    }

    Files.writeString(dynamic, "server.1=a:1:2;1\n");
    Path next = Files.writeString(dir.resolve("zoo.cfg.dynamic.next"), "server.1=a:1");
    String message = "" + assertThrows(ConfigException.class, () -> zoo(zooCfg));
    assertTrue(message.contains(next + ": the ensemble configuration is damaged"), message);
  }

  @Test
  void configTextShownByAdminServerHidesPasswords() throws IOException {
    String text = "dataDir=/a\nclientPort=1\nexport ssl.keyStore.password＝sec\\\n  ret2\n";

    String redacted = zoo(text.getBytes(UTF_8)).text();

    assertEquals("dataDir=/a\nclientPort=1\nssl.keyStore.password=[hidden]\n", redacted);
  }

  @Test
  void configTextShownByAdminServerHidesTheAlertWebhook() throws IOException {
    String text = "dataDir=/a\nclientPort=1\ncastellan.console.alert.webhook.url=https://h/T0/x\n";

    assertEquals(
        "dataDir=/a\nclientPort=1\ncastellan.console.alert.webhook.url=[hidden]\n",
        zoo(text.getBytes(UTF_8)).text());
  }

  @Test
  void clientPropertiesFileAcceptsByteOrderMarkInlineCommentsAndQuotes() throws IOException {
    String text =
        """
        \ufeffsecurity.protocol=SASL_PLAINTEXT # c
        sasl.mechanism="PLAIN"
        sasl.jaas.config=a.M required password="a #b";
        """;

    KafkaClientSecurityConfig security =
        KafkaClientSecurityConfig.read(Files.writeString(dir.resolve("client"), text));

    assertEquals("PLAIN", security.mechanism());
    assertEquals("a.M required password=\"a #b\";", security.jaas());
  }

  @Test
  void warnsAboutWrongLetterCaseInClientSecurityProperty() throws IOException {
    Path file = Files.writeString(dir.resolve("client"), "acks=all\nSecurity.Protocol=SSL\n");
    List<String> warnings = new ArrayList<>();

    KafkaClientSecurityConfig.read(file, warnings::add);

    assertEquals(
        List.of(
            file
                + ": line 2: unknown key Security.Protocol, did you mean security.protocol? (keys"
                + " are case-sensitive)"),
        warnings);
  }

  private static String value(byte[] line) {
    return LenientPropertiesParser.parse(
            ConfigFileCharsetDecoder.of(line), ValueCleanupRules::ofZooKeeper)
        .get(0)
        .value();
  }

  private BrokerConfig broker(byte[] text) throws IOException {
    return BrokerConfig.load(Files.write(dir.resolve("server.properties"), text), List.of());
  }

  private ZooCfg zoo(byte[] text) throws IOException {
    return ZooCfg.load(Files.write(dir.resolve("zoo.cfg"), text), Map.of());
  }

  private static String errorMessage(Executable load) {
    return String.valueOf(assertThrows(ConfigException.class, load).getMessage());
  }
}
