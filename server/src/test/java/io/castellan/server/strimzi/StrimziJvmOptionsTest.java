package io.castellan.server.strimzi;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StrimziJvmOptionsTest {
  private final Path directory;

  StrimziJvmOptionsTest(@TempDir Path directory) {
    this.directory = directory;
  }

  @ParameterizedTest
  @CsvSource({
    "'', 50, 2048, -Xmx1024m -XX:MaxDirectMemorySize=512m",
    "'', 50, 65536, -Xmx5120m -XX:MaxDirectMemorySize=2560m",
    "-Xms1g -Xmx2g, '', 8192, -Xms1g -Xmx2g",
    "-Xms3g, 50, 4096, -Xms3g -Xmx3072m -XX:MaxDirectMemorySize=512m",
    "-Xms256m, 50, 700, -Xms256m -Xmx350m -XX:MaxDirectMemorySize=175m",
    "-Xms1073741824, 50, 1024, -Xms1073741824 -Xmx1025m -XX:MaxDirectMemorySize=32m",
    "-Xms3g, '', 4096, -Xms3g",
    "-XX:MaxRAMPercentage=70, '', 4096, -XX:MaxRAMPercentage=70",
    "-Xms128M, '', 65536, ''",
  })
  void heapIsTheUsersOrAShareOfTheMemoryOrLeftToTheImage(
      String heap, String percentage, long memoryMib, String expected) throws IOException {
    assertEquals(
        expected,
        options(
            memoryMib,
            Map.of(
                "KAFKA_HEAP_OPTS", heap,
                "STRIMZI_DYNAMIC_HEAP_PERCENTAGE", percentage,
                "STRIMZI_DYNAMIC_HEAP_MAX", "5368709120",
                "KAFKA_JMX_EXPORTER_ENABLED", "false",
                "STRIMZI_KAFKA_GC_LOG_ENABLED", "false")));
  }

  @Test
  void jmxLoginIsReadOnlyAndItsPasswordIsInNoOption() throws IOException {
    Path passwords = Files.writeString(directory.resolve("jmx.password"), "of the last run");

    String options =
        options(
            1024,
            Map.of(
                "STRIMZI_JMX_ENABLED",
                "true",
                "STRIMZI_JMX_USERNAME",
                "ann",
                "STRIMZI_JMX_PASSWORD",
                "secret"));

    assertEquals(
        "port=9999 rmi.port=9999 ssl=false authenticate=true access.file=/jmx.access password.file=/jmx.password",
        options.replace("-Dcom.sun.management.jmxremote.", "").replace(directory.toString(), ""));
    assertEquals("ann secret\n", Files.readString(passwords));
    assertEquals("ann readonly\n", Files.readString(directory.resolve("jmx.access")));
    assertEquals(
        "rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(passwords)));
  }

  /** Returns the options besides those that every pod has. */
  private String options(long memoryMib, Map<String, String> variables) throws IOException {
    return StrimziJvmOptions.of(variables, directory, memoryMib, directory)
        .replace("-Dcastellan.strimzi=true", "")
        .replace("-Dlog4j2.configurationFile=/opt/kafka/custom-config/log4j2.properties", "")
        .strip();
  }
}
