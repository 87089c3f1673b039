package io.castellan.server.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.fuzz.FuzzTarget;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Fuzzes the loading of zoo.cfg, server.properties and myid, from bytes to typed config. The only
 * permitted failure is a {@link ConfigException}.
 *
 * <p>The input is a letter that selects the kind of file, followed by the file, in which {@code @/}
 * stands for the scratch directory. A file that names other paths is parsed but not loaded.
 */
class ConfigFuzzTest implements FuzzTarget {
  private static final String ZOO_CFG = "dataDir=@/.\nclientPort=2181\n";
  private static final String ENSEMBLE =
      """
      multiAddress.enabled=true
      initLimit=5
      syncLimit=2
      server.1=127.0.0.1:2888:3888:participant;0.0.0.0:2181
      server.2=[::1]:2889:3889|127.0.0.2:2889:3889
      server.3=127.0.0.3:2890:3890:observer
      group.1=1:2
      weight.1=2
      """;
  private static final String SERVER_PROPERTIES = "zookeeper.connect=127.0.0.1:2181/kafka\n";
  private static final String BROKER =
      """
      # Comment
      export broker.id = 1   # comment
      log.dirs=@/a，@/b # comment
      listeners：IN://127.0.0.1:9092,\\
        OUT://[::1]:9093
      listener.security.protocol.map=IN:PLAINTEXT,OUT:SASL_PLAINTEXT
      inter.broker.listener.name=IN
      sasl.enabled.mechanisms="PLAIN"
      listener.name.out.plain.sasl.jaas.config=a.Module required user_a="p # \\u00e4";
      max.connections.per.ip.overrides=127.0.0.1:5
      super.users=User:a;User:b
      broker.rack=机架
      """;

  @Override
  public List<byte[]> seeds(Path directory) {
    List<byte[]> seeds = new ArrayList<>();
    seeds.add(seed('z', ZOO_CFG + ENSEMBLE, UTF_8));
    seeds.add(seed('k', "\ufeff" + SERVER_PROPERTIES + BROKER, UTF_8));
    seeds.add(seed('k', SERVER_PROPERTIES + BROKER, Charset.forName("GBK")));
    seeds.add(seed('k', SERVER_PROPERTIES + "num.partitions=2\r\n", UTF_16));
    seeds.add(seed('m', "\"1\" # comment\n2\n", UTF_8));
    addDefaults(seeds, 'z', ZOO_CFG, ConfigTable.zoo());
    addDefaults(seeds, 'k', SERVER_PROPERTIES, ConfigTable.broker());
    return seeds;
  }

  /**
   * Adds seed inputs that each set a few config properties to their defaults, so that the fuzzer
   * reaches the value parser of every property.
   */
  private static void addDefaults(List<byte[]> seeds, char kind, String base, ConfigTable table) {
    List<String> lines = new ArrayList<>();
    for (ConfigKey key : table.keys()) {
      String value = key.defaultText();
      if (value != null && !value.isEmpty() && staysIn("@/", Map.of(key.name(), value), kind)) {
        lines.add(key.name() + "=" + value + "\n");
      }
    }
    for (int from = 0; from < lines.size(); from += 8) {
      String some = String.join("", lines.subList(from, Math.min(lines.size(), from + 8)));
      seeds.add(seed(kind, some + base, UTF_8));
    }
  }

  private static byte[] seed(char kind, String text, Charset charset) {
    return (kind + new String(text.getBytes(charset), ISO_8859_1)).getBytes(ISO_8859_1);
  }

  private static Function<String, ValueCleanupRules> syntax(char kind) {
    return kind == 'z' ? ValueCleanupRules::ofZooKeeper : ValueCleanupRules::ofKafka;
  }

  @Override
  public int mutations() {
    return 700;
  }

  @Override
  public long allocationLimitBytes(int inputBytes) {
    // The allocation limit is high because the parser compares each unknown config key with every
    // known one to produce a "did you mean" hint.
    return (8L << 20) + 32_768L * inputBytes;
  }

  @Override
  public boolean fuzz(byte[] input, Path directory) throws IOException {
    if (input.length == 0) {
      return false;
    }
    char kind = (char) input[0];
    String scratch = directory.toString().replace('\\', '/') + "/";
    String text = new String(input, 1, input.length - 1, ISO_8859_1);
    byte[] content = text.replace("@/", scratch).getBytes(ISO_8859_1);
    try {
      if (kind == 'm') {
        Files.write(directory.resolve("myid"), content);
        MyIdFile.read(directory, List.of(1L, 2L), warning -> {});
        return true;
      }
      List<LenientPropertiesParser.Entry> entries =
          LenientPropertiesParser.parse(ConfigFileCharsetDecoder.of(content), syntax(kind));
      Map<String, String> literal = StrictPropertiesParser.parseOrEmpty(content);
      Map<String, String> values = new TreeMap<>();
      entries.forEach(entry -> values.put(entry.key(), entry.value()));
      if (!staysIn(scratch, values, kind) || !staysIn(scratch, literal, kind)) {
        return false;
      }
      Path file = Files.write(directory.resolve("config"), content);
      if (kind == 'z') {
        Files.writeString(directory.resolve("myid"), "1");
        ZooCfg.load(file, Map.of());
      } else {
        BrokerConfig.load(file, List.of("log.dir=" + scratch + "default")).report();
      }
      return true;
    } catch (ConfigException rejected) {
      return false;
    }
  }

  /**
   * Returns whether the fuzzed config is safe to load, which means that it refers to no file
   * outside the test's temporary directory.
   */
  private static boolean staysIn(String scratch, Map<String, String> values, char kind) {
    for (Map.Entry<String, String> entry : values.entrySet()) {
      if (entry.getKey().contains("config.providers")) {
        return false;
      }
      if (syntax(kind).apply(entry.getKey()).isPath()
          && !Arrays.stream(entry.getValue().split(",", -1))
              .allMatch(path -> path.trim().startsWith(scratch) && !path.contains(".."))) {
        return false;
      }
    }
    return true;
  }
}
