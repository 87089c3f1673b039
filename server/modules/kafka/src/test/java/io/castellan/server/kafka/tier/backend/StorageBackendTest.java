package io.castellan.server.kafka.tier.backend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.objectstore.ObjectStore;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StorageBackendTest {
  private static final String AIVEN = "io.aiven.kafka.tieredstorage.storage.";

  private final Map<String, String> s3 =
      new HashMap<>(
          Map.of(
              "storage.backend.class", AIVEN + "s3.S3Storage",
              "storage.s3.endpoint.url", "http://127.0.0.1:9",
              "storage.s3.bucket.name", "logs",
              "storage.s3.region", "eu-west-1",
              "storage.aws.access.key.id", "id",
              "storage.aws.secret.access.key", "hunter2"));

  @Test
  void reportsTheStoreKeysWithoutEffect() {
    s3.putAll(Map.of("storage.root", "/a", "storage.s3.bukket", "b", "chunk.size", "1"));
    StorageBackend backend = StorageBackend.parse(s3);

    assertEquals(List.of("storage.root", "storage.s3.bukket"), backend.ignoredKeys());
    try (ObjectStore store = backend.open()) {
      assertEquals("s3://logs at http://127.0.0.1:9", store.toString());
    }
  }

  @Test
  void directoryLoadsNoClassForS3(@TempDir Path root) throws Exception {
    List<String> loaded = new ArrayList<>();
    URL[] classes = {StorageBackend.class.getProtectionDomain().getCodeSource().getLocation()};
    try (URLClassLoader loader =
        new URLClassLoader(classes, getClass().getClassLoader()) {
          @Override
          protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            loaded.add(name);
            if (!name.contains(".kafka.tier.")) {
              return super.loadClass(name, resolve);
            }
            return findClass(name);
          }
        }) {
      Class<?> type = loader.loadClass(StorageBackend.class.getName());
      Map<String, String> keys =
          Map.of(
              "storage.backend.class",
              AIVEN + "filesystem.FileSystemStorage",
              "storage.root",
              root.toString());
      Object backend = type.getMethod("parse", Map.class).invoke(null, keys);

      assertEquals(root.toString(), type.getMethod("open").invoke(backend).toString());
    }
    assertTrue(loaded.stream().anyMatch(name -> name.endsWith("DirectoryStore")));
    assertEquals(
        List.of(),
        loaded.stream()
            .filter(name -> name.contains(".s3.") || name.contains(".awssdk."))
            .toList());
  }

  @ParameterizedTest
  @CsvSource({
    "backend.class, '', is missing",
    "backend.class, " + AIVEN + "gcs.GcsStorage, Use " + AIVEN + "s3.S3Storage or",
    "backend.class, " + AIVEN + "azure.AzureBlobStorage, none for Google Cloud Storage or Azure",
    "s3.bucket.name, '', existing bucket",
    "s3.bucket.name, s3://logs, not a URL",
    "s3.region, '', us-east-1",
    "s3.region, eu west, region's code",
    "s3.endpoint.url, minio:9000, Use http://host:port",
    "s3.endpoint.url, http://id:hunter2@minio, without a user",
    "s3.path.style.access.enabled, yes, Use true or false",
    "s3.multipart.upload.part.size, 5242879, from 5242880",
    "s3.api.call.timeout, 10s, whole number",
    "s3.api.call.attempt.timeout, 0, from 1",
    "s3.storage.class, GLACIER, read at once",
    "aws.secret.access.key, '', the secret that belongs to",
    "aws.access.key.id, '', the id that belongs to",
    "aws.credentials.file, keys, exclude each other",
    "aws.credentials.provider.class, a.B, exclude each other"
  })
  void refusalNamesTheKeyAndTheRemedy(String key, String value, String remedy) {
    s3.put("storage." + key, value);
    assertRefused(key, remedy);
  }

  @ParameterizedTest
  @CsvSource({
    "aws.credentials.file, no-such-file, cannot read no-such-file",
    "aws.credentials.provider.class, a.B, InstanceProfileCredentialsProvider"
  })
  void refusesOtherCredentialsThatCannotWork(String key, String value, String remedy) {
    s3.keySet().removeIf(name -> name.startsWith("storage.aws."));
    s3.put("storage." + key, value);
    assertRefused(key, remedy);
  }

  private void assertRefused(String key, String remedy) {
    String message =
        String.valueOf(
            assertThrows(ConfigException.class, () -> StorageBackend.parse(s3)).getMessage());
    assertTrue(message.contains("rsm.config.storage." + key) && message.contains(remedy), message);
    assertFalse(message.contains("hunter2"), message);
  }
}
