package io.castellan.server.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.config.ConfigFileCharsetDecoder;
import io.castellan.server.fuzz.FuzzTarget;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.NoSuchAlgorithmException;
import java.security.URIParameter;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import org.jspecify.annotations.Nullable;

/**
 * Fuzzes the JAAS parser, trying each input both as a file and as a {@code sasl.jaas.config} value.
 * The only permitted failure is an {@link IllegalArgumentException}. A file that the JDK can read
 * must yield the same modules, options and passwords as in the JDK.
 */
class JaasFuzzTest implements FuzzTarget {
  private static final String MODULE =
      "a.LoginModule required user_a=\"p\\\"#\\tä\" keyTab=\"${file.separator}k\" debug=true;";
  private static final String FILE =
      "// comment\nServer {\n  " + MODULE + "\n  /* comment */ b.Module optional;\n};\n";

  @Override
  public List<byte[]> seeds(Path directory) {
    return List.of(
        MODULE.getBytes(UTF_8),
        ("'" + MODULE + "'").getBytes(UTF_8),
        FILE.getBytes(UTF_8),
        (FILE + "Client { c.Module sufficient password='secret'; };").getBytes(UTF_8),
        FILE.getBytes(UTF_16),
        ("# 注释\n" + FILE.replace('=', '＝')).getBytes(Charset.forName("GBK")),
        ("\ufeff" + FILE.replace(' ', '\u00a0')).getBytes(UTF_8));
  }

  @Override
  public int mutations() {
    return 1500;
  }

  @Override
  public boolean fuzz(byte[] input, Path directory) throws IOException {
    boolean isValue = parseValue(new String(input, ISO_8859_1));
    Map<String, List<AppConfigurationEntry>> sections;
    try {
      sections = JaasParser.ofFile(ConfigFileCharsetDecoder.of(input)).sections();
    } catch (IllegalArgumentException rejected) {
      sections = null;
    }
    Path file = Files.write(directory.resolve("jaas.conf"), input);
    AppConfigurationEntry[] expected = readWithJdk(file);
    if (expected != null
        && new String(input, UTF_8).chars().noneMatch(c -> isReinterpreted((char) c))) {
      JaasSection section = JaasSection.read(file.toString(), "Server");
      assertEquals(
          describe(expected),
          section == null
              ? null
              : describe(section.configuration().getAppConfigurationEntry("Server")));
    }
    return isValue || sections != null;
  }

  /**
   * Returns whether Castellan's JAAS parser deliberately treats this character differently from the
   * JDK's parser. This is true for invalid UTF-8, non-ASCII spaces and full-width punctuation.
   */
  private static boolean isReinterpreted(char c) {
    return c == '\ufffd'
        || (c >= 0x80 && ConfigFileCharsetDecoder.isBlank(c))
        || ConfigFileCharsetDecoder.toHalfWidth(c) != c;
  }

  private static boolean parseValue(String value) {
    try {
      JaasParser.ofSection(value).modules();
      return true;
    } catch (IllegalArgumentException rejected) {
      return false;
    }
  }

  private static AppConfigurationEntry @Nullable [] readWithJdk(Path file) {
    try {
      return Configuration.getInstance("JavaLoginConfig", new URIParameter(file.toUri()))
          .getAppConfigurationEntry("Server");
    } catch (NoSuchAlgorithmException | RuntimeException rejected) {
      return null;
    }
  }

  private static String describe(AppConfigurationEntry[] modules) {
    StringBuilder text = new StringBuilder();
    for (AppConfigurationEntry module : modules) {
      text.append(module.getLoginModuleName()).append(' ').append(module.getControlFlag());
      text.append(new TreeMap<>(module.getOptions())).append('\n');
    }
    return text.toString();
  }
}
