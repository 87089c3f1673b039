package io.castellan.server.config.env;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.auth.JaasSection;
import java.io.IOException;
import java.io.StringReader;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PropertiesEscapesTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "A://:1,\\\n   B://:2",
        "A://:1, \\ B://:2",
        "User\\:CN\\=Doe\\\\, J\\u00f6rg",
        "RULE:^CN=(\\\\w+)\\\\.example$/$1/",
        "-----BEGIN X-----\\nAA\\\r\n  BB \\ CC\\"
      })
  void readsValueAsPropertiesFileDoes(String value) throws IOException {
    assertEquals(load(value), PropertiesEscapes.resolve("key", value));
  }

  @Test
  void keepsBackslashesOfSecretsAndPlainRegularExpressions() {
    assertEquals("a\\\\b", PropertiesEscapes.resolve("password.encoder.secret", "a\\\\b"));
    assertEquals("a\\tb", PropertiesEscapes.resolve("ssl.key.password", "a\\tb"));
    assertEquals("(\\w+)\\\\", PropertiesEscapes.resolve("rules", "(\\w+)\\\\"));
  }

  /** The first two are written for a properties file, and the others for JAAS alone. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "M required \\ user_a=\"x\\\\\\\\y\" \\\n user_b=\"p\\\\\"q\"; \\",
        "M required user_a=\\\"x\\\\\\\\y\\\" user_b=\\\"p\\\\\\\"q\\\";",
        "M required user_a=\"x\\\\y\" user_b=\"p\\\"q\";",
        "M required \\ user_a=\"x\\\\y\" \\\n user_b=\"p\\\"q\";"
      })
  void jaasPasswordsSurviveWithOneOrTwoLevelsOfEscapes(String value) {
    String jaas = PropertiesEscapes.resolve("sasl.jaas.config", value);

    assertEquals(Map.of("a", "x\\y", "b", "p\"q"), JaasSection.parse("S", jaas).users());
  }

  @Test
  void escapedTextIsReadBackUnchanged() throws IOException {
    String value = " a\\\nsuper.users=\u00f6\\";

    assertEquals(value, load(PropertiesEscapes.escape(value)));
  }

  private static String load(String value) throws IOException {
    Properties properties = new Properties();
    properties.load(new StringReader("key=" + value));
    return properties.getProperty("key");
  }
}
