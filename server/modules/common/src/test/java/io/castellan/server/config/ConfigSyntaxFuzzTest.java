package io.castellan.server.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.fuzz.FuzzTarget;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Fuzzes the encodings and syntax of config files. The only permitted failure is a {@link
 * ConfigException}. An ASCII file in standard syntax must give the same result as {@link
 * java.util.Properties}, and rewriting a zoo.cfg after a reconfig must preserve its other values.
 */
class ConfigSyntaxFuzzTest implements FuzzTarget {
  private static final String STANDARD =
      """
      # comment
      ! comment
      dataDir = /data\\:1
      server.1:a:2888:3888
      listeners A://:1,\\
         B://:2
      ssl.key.password=p # \\u00e4\\t\r
      """;
  private static final String EXTENDED =
      """
      export tickTime＝2000   # 注释
      log.dirs="/a b"，\u00a0'/c'
      dataLogDir=“/数据”
      broker.rack=Rack #3
      super.users=User:a;User:CN=b
      """;

  @Override
  public List<byte[]> seeds(Path directory) {
    return Stream.concat(
            Stream.of(STANDARD.getBytes(UTF_8), ("\ufeff" + STANDARD).getBytes(UTF_8)),
            Stream.of(UTF_8, UTF_16, UTF_16LE, Charset.forName("GBK")).map(EXTENDED::getBytes))
        .toList();
  }

  @Override
  public int mutations() {
    return 3000;
  }

  @Override
  public boolean fuzz(byte[] input, Path directory) {
    Map<String, String> before;
    try {
      parse(input, ValueCleanupRules::ofKafka);
      before = parse(input, ValueCleanupRules::ofZooKeeper);
    } catch (ConfigException rejected) {
      return false;
    }
    if (isAscii(input)) {
      byte[] rewritten = ZkDynamicConfigFile.pointTo(Path.of("zoo.cfg.dynamic"), input, false);
      before.keySet().removeIf(key -> Membership.isMembershipKey(key) || key.equals("peerType"));
      before.put("dynamicConfigFile", "zoo.cfg.dynamic");
      assertEquals(before, parse(rewritten, ValueCleanupRules::ofZooKeeper));
    }
    return true;
  }

  private static Map<String, String> parse(
      byte[] file, Function<String, ValueCleanupRules> syntax) {
    List<LenientPropertiesParser.Entry> entries =
        LenientPropertiesParser.parse(ConfigFileCharsetDecoder.of(file), syntax);
    Map<String, String> values = new TreeMap<>();
    entries.forEach(entry -> values.put(entry.key(), entry.value()));
    // java.util.Properties turns a lone backslash into an empty key, which is never used.
    values.remove("");
    if (isAscii(file) && entries.stream().allMatch(entry -> entry.extensions().isEmpty())) {
      Map<String, String> expected = StrictPropertiesParser.parseOrEmpty(file);
      expected.remove("");
      assertEquals(expected, values);
    }
    return values;
  }

  private static boolean isAscii(byte[] file) {
    return new String(file, ISO_8859_1).chars().allMatch(c -> c > 0 && c < 0x80);
  }
}
