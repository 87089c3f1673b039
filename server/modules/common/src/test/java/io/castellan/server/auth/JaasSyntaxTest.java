package io.castellan.server.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigFileCharsetDecoder;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the encodings and syntax variants accepted in JAAS files and {@code sasl.jaas.config}. */
class JaasSyntaxTest {
  private static final String CLEAN =
      """
      KafkaServer {
        // the users # all of them
        a.PlainLoginModule Required /* "; */
        user_a="p #w\u00a0＝；密\\t\\"//"
        user_b="b"
        user_c=bare＝word
        home="${user.home}${/}x";
      };
      """;

  @TempDir Path dir;

  @Test
  void toleratedNonStandardJaasSyntaxParsesLikeStandardSyntax() throws IOException {
    JaasParser parser = JaasParser.ofFile(ConfigFileCharsetDecoder.of(CLEAN.getBytes(UTF_8)));
    parser.sections();
    assertEquals(
        List.of(), parser.extensions(), "the clean file uses no extensions, so the JDK parses it");
    JaasSection clean = read(CLEAN.getBytes(UTF_8));
    assertEquals("p #w\u00a0＝；密\t\"//", clean.users().get("a"));

    for (byte[] variant :
        List.of(
            ("\ufeff" + CLEAN).getBytes(UTF_8),
            ("\ufeff" + CLEAN.replace("\n", "\r\n")).getBytes(UTF_16LE),
            CLEAN.replace("\n", "  # it's 注释\n").getBytes(UTF_8),
            CLEAN.replace("\n  ", "\n\u00a0\u00a0").replace(" {", "\u00a0{").getBytes(UTF_8),
            CLEAN.replace("=\"", "\u00a0=\u00a0\"").getBytes(UTF_8),
            CLEAN.replace("\"b\"", "'b'").getBytes(UTF_8),
            CLEAN.replace('=', '＝').replace("};", "}；").getBytes(UTF_8))) {
      assertEquals(clean.modules().get(0).options(), read(variant).modules().get(0).options());
    }
  }

  @Test
  void readsGbkEncodedFile() throws IOException {
    String text = "KafkaServer { # 用户\n a.M required keyTab＝\"/数据/k\" user_a=\"x\"; };";

    JaasSection section = read(text.getBytes(Charset.forName("GBK")));

    assertEquals(Map.of("keyTab", "/数据/k", "user_a", "x"), section.modules().get(0).options());
  }

  @Test
  void errorNamesLineAndOmitsPassword() {
    byte[] text = "\ufeffKafkaServer {\n a.M required\n password=top secret;\n};".getBytes(UTF_8);

    String message = String.valueOf(assertThrows(IOException.class, () -> read(text)).getMessage());

    assertTrue(message.contains("jaas.conf (line 3: "), message);
    assertFalse(message.contains("secret"), message);
  }

  @Test
  void saslJaasConfigValueMayContainCommentsAndEnclosingQuotes() {
    for (String text :
        List.of(
            "a.M required user_à=\"p #w\u00a0\"; # the users",
            "a.M REQUIRED /* c */ user_à='p #w\u00a0'; // c",
            "'a.M required user_à=\"p #w\u00a0\";'",
            "a.M\u00a0required\u00a0user_à=\"p #w\u00a0\";")) {
      assertEquals(
          Map.of(misread("à"), misread("p #w\u00a0")),
          JaasSection.parse("s", misread(text)).users(),
          text);
    }
  }

  @Test
  void nonBreakingSpaceSeparatesJaasOptions() throws IOException {
    String text = "KafkaServer { a.M required useKeyTab=true\u00a0storeKey=false；};";

    assertEquals(
        Map.of("useKeyTab", "true", "storeKey", "false"),
        read(text.getBytes(UTF_8)).modules().get(0).options());
  }

  @Test
  void reportsDuplicateOptionWithLineNumber() {
    String text = "S {\n a.M required user_a=\"x\"\n user_a=\"y\";\n};";
    JaasParser parser = JaasParser.ofFile(ConfigFileCharsetDecoder.of(text.getBytes(UTF_8)));

    parser.sections();

    assertEquals(
        List.of("line 3: user_a is a duplicate option. The last value is used; remove one"),
        parser.duplicates());
  }

  @Test
  void readsVeryLongValue() {
    String token = "x".repeat(100_000);

    assertEquals(token, JaasSection.parse("s", "a required t=\"" + token + "\";").option("t"));
  }

  /** Returns UTF-8 text as it appears when a properties file is read as ISO-8859-1. */
  private static String misread(String text) {
    return new String(text.getBytes(UTF_8), ISO_8859_1);
  }

  private JaasSection read(byte[] text) throws IOException {
    Path file = Files.write(dir.resolve("jaas.conf"), text);
    return Objects.requireNonNull(JaasSection.read(file.toString(), "KafkaServer"));
  }
}
