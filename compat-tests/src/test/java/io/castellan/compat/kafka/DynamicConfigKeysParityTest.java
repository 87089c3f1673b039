package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.DynamicBrokerConfigKeys;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Compares Castellan's dynamically updatable broker configs with the lists in Apache Kafka's jars.
 */
class DynamicConfigKeysParityTest {
  @Test
  void dynamicConfigsAndUpdateModesMatchApacheKafka() throws Exception {
    Map<String, String> apache =
        updateModes(ApacheRelease.KAFKA_3_9_2, "kafka.server.DynamicBrokerConfig$");
    apache.putAll(
        updateModes(
            ApacheRelease.KAFKA_4_4_0, "org.apache.kafka.server.config.DynamicBrokerConfig"));
    assertTrue(apache.size() > 80, apache::toString);
    // Under Apache Kafka, Strimzi's reporter registers this key itself.
    apache.put("prometheus.metrics.reporter.allowlist", "cluster-wide");

    List<String> names = new ArrayList<>(ConfigTable.broker().names());
    names.addAll(apache.keySet());
    Map<String, String> castellan = new TreeMap<>();
    for (String name : names) {
      if (!DynamicBrokerConfigKeys.isReadOnly(name)) {
        castellan.put(
            name, DynamicBrokerConfigKeys.isPerBrokerOnly(name) ? "per-broker" : "cluster-wide");
      }
    }
    assertEquals(apache, castellan);
  }

  private static Map<String, String> updateModes(ApacheRelease release, String className)
      throws Exception {
    List<URL> jars = new ArrayList<>();
    for (Path jar : release.jars()) {
      jars.add(jar.toUri().toURL());
    }
    Thread thread = Thread.currentThread();
    ClassLoader previous = thread.getContextClassLoader();
    try (URLClassLoader loader =
        new URLClassLoader(jars.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      thread.setContextClassLoader(loader);
      Class<?> type = loader.loadClass(className);
      // If the class is a Scala object, get its singleton instance from the static MODULE$ field.
      Object instance = className.endsWith("$") ? type.getField("MODULE$").get(null) : null;
      Map<?, ?> modes = (Map<?, ?>) type.getMethod("dynamicConfigUpdateModes").invoke(instance);
      Map<String, String> copy = new TreeMap<>();
      modes.forEach((name, mode) -> copy.put((String) name, (String) mode));
      return copy;
    } finally {
      thread.setContextClassLoader(previous);
    }
  }
}
