package io.castellan.compat.kafka;

import io.castellan.compat.harness.ApacheRelease;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Calls the validators in an Apache Kafka release's jars. Each returns its objection, or null. */
final class ApacheValidators implements AutoCloseable {
  private static final String KAFKA = "org.apache.kafka.";
  private static final String LOG_CONFIG = KAFKA + "storage.internals.log.LogConfig";
  private static final String KAFKA_CONFIG = "kafka.server.KafkaConfig";

  /** The definition of a key. */
  record Definition(String type, String defaultText, String validator, boolean internal) {}

  private final URLClassLoader loader;
  private final boolean kafka4;
  private final Map<String, String> file;
  private final Object config;

  ApacheValidators(ApacheRelease release, Map<String, String> file) throws Exception {
    List<URL> jars = new ArrayList<>();
    for (Path jar : release.jars()) {
      // Without a binding, SLF4J logs nothing.
      if (!jar.getFileName().toString().matches("(log4j-slf4j|slf4j-reload4j).*")) {
        jars.add(jar.toUri().toURL());
      }
    }
    this.loader =
        new URLClassLoader(jars.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    this.kafka4 = release.isAtLeast(4, 0);
    this.file = file;
    this.config = configWith(Map.of());
  }

  /** Returns the keys of a resource type, such as {@code TOPIC}. */
  Map<String, Definition> definitions(String type) throws Exception {
    Object keys =
        switch (type) {
          case "TOPIC" -> call(LOG_CONFIG, "configKeys");
          case "BROKER" -> call(call(KAFKA_CONFIG, "configDef"), "configKeys");
          case "GROUP" ->
              kafka4
                  ? call(
                      loader
                          .loadClass(KAFKA + "coordinator.group.GroupConfig")
                          .getField("CONFIG_DEF")
                          .get(null),
                      "configKeys")
                  : Map.of();
          default ->
              call(call(KAFKA + "server.metrics.ClientMetricsConfigs", "configDef"), "configKeys");
        };
    Map<String, Definition> all = new TreeMap<>();
    for (Object key : ((Map<?, ?>) keys).values()) {
      Object text =
          (boolean) call(key, "hasDefault")
              ? call(
                  KAFKA + "common.config.ConfigDef",
                  "convertToString",
                  field(key, "defaultValue"),
                  field(key, "type"))
              : null;
      all.put(
          (String) field(key, "name"),
          new Definition(
              field(key, "type").toString(),
              String.valueOf(text),
              String.valueOf(field(key, "validator")),
              (boolean) field(key, "internalConfig")));
    }
    return all;
  }

  @Nullable String ofFile(Map<String, String> added) throws Exception {
    return objection(() -> logDefaults(configWith(added)));
  }

  /** Validates a topic, group or client metrics config as the controller does. */
  @Nullable String ofEntity(String type, Map<String, String> values) throws Exception {
    String resource = KAFKA + "common.config.ConfigResource";
    return objection(() ->
        call(
            call("kafka.server.ControllerConfigurationValidator", "new", config),
            "validate",
            call(resource, "new", call(resource + "$Type", "valueOf", type), "name"),
            values,
            Map.of()));
  }

  /** Validates a dynamic config as the broker's components do, and builds the logs' defaults. */
  @Nullable String ofBroker(Map<String, String> values, boolean perBroker) throws Exception {
    Object broker =
        Proxy.newProxyInstance(
            loader,
            new Class<?>[] {loader.loadClass("kafka.server.KafkaBroker")},
            (proxy, method, arguments) -> config);
    Properties properties = new Properties();
    properties.putAll(values);
    return objection(() -> {
      Object dynamic = call("kafka.server.DynamicBrokerConfig", "new", config);
      Object none = call("scala.Option", "empty");
      call(dynamic, "initialize", kafka4 ? new Object[] {none} : new Object[] {none, none});
      for (String component :
          List.of("DynamicListenerConfig", "BrokerDynamicThreadPool", "DynamicRemoteLogConfig")) {
        call(dynamic, "addBrokerReconfigurable", call("kafka.server." + component, "new", broker));
      }
      call(
          dynamic,
          "addBrokerReconfigurable",
          call("kafka.server.DynamicLogConfig", "new", null, null));
      call(dynamic, "validate", properties, perBroker);
      return logDefaults(configWith(values));
    });
  }

  @Nullable String ofQuota(String entityType, String key, double value) throws Exception {
    String manager = KAFKA + "controller.ClientQuotaControlManager";
    Map<String, Object> keys = new HashMap<>();
    call(manager, "configKeysForEntityType", Map.of(entityType, "127.0.0.1"), keys);
    return failure(call(manager, "validateQuotaKeyValue", keys, key, value));
  }

  @Nullable String ofScram(String user, byte mechanism, int iterations) throws Exception {
    Object upsertion =
        call(
            KAFKA + "common.message.AlterUserScramCredentialsRequestData$ScramCredentialUpsertion",
            "new");
    call(
        call(call(upsertion, "setName", user), "setMechanism", mechanism),
        "setIterations",
        iterations);
    return failure(call(KAFKA + "controller.ScramControlManager", "validateUpsertion", upsertion));
  }

  @Nullable String ofAcl(String type, String name, String principal, String host, String operation)
      throws Exception {
    String resource = KAFKA + "common.resource.";
    String acl = KAFKA + "common.acl.";
    return objection(() -> {
      Object binding =
          call(
              acl + "AclBinding",
              "new",
              call(
                  resource + "ResourcePattern",
                  "new",
                  call(resource + "ResourceType", "valueOf", type),
                  name,
                  call(resource + "PatternType", "valueOf", "LITERAL")),
              call(
                  acl + "AccessControlEntry",
                  "new",
                  principal,
                  host,
                  call(acl + "AclOperation", "valueOf", operation),
                  call(acl + "AclPermissionType", "valueOf", "ALLOW")));
      return call(
          KAFKA + "controller.AclControlManager",
          "validateNewAcl",
          kafka4 ? new Object[] {binding, true} : new Object[] {binding});
    });
  }

  @Nullable String ofFeature(String name, short level, Map<String, Short> finalized)
      throws Exception {
    String feature = KAFKA + "server.common.Feature";
    return objection(() ->
        call(
            feature,
            "validateVersion",
            call(call(feature, "featureFromName", name), "fromFeatureLevel", level, false),
            finalized));
  }

  @Override
  public void close() throws IOException {
    loader.close();
  }

  private Object configWith(Map<String, String> values) throws Exception {
    Map<String, String> all = new HashMap<>(file);
    all.putAll(values);
    return call(KAFKA_CONFIG, "new", all, false);
  }

  private Object logDefaults(Object broker) throws Exception {
    Object defaults = call(broker, "extractLogConfigMap");
    call(LOG_CONFIG, "validateBrokerLogConfigValues", defaults, false);
    return call(LOG_CONFIG, "new", defaults);
  }

  private @Nullable String failure(Object error) throws Exception {
    return (boolean) call(error, "isFailure") ? error.toString() : null;
  }

  private static @Nullable String objection(Callable<Object> validation) throws Exception {
    try {
      validation.call();
      return null;
    } catch (InvocationTargetException e) {
      return String.valueOf(e.getCause());
    }
  }

  private static Object field(Object target, String name) throws Exception {
    return target.getClass().getField(name).get(target);
  }

  /** Calls a method of an object, or a static method or {@code new} of the class with this name. */
  private Object call(Object target, String name, @Nullable Object... arguments) throws Exception {
    Class<?> type =
        target instanceof String className ? loader.loadClass(className) : target.getClass();
    Executable found =
        Stream.<Executable>of(
                name.equals("new") ? type.getConstructors() : type.getDeclaredMethods())
            .filter(each ->
                (each instanceof Constructor || each.getName().equals(name))
                    && fits(each.getParameterTypes(), arguments))
            .findFirst()
            .orElseThrow(() -> new NoSuchMethodException(type + "." + name));
    found.setAccessible(true);
    Thread thread = Thread.currentThread();
    ClassLoader previous = thread.getContextClassLoader();
    thread.setContextClassLoader(loader);
    try {
      return found instanceof Method method
          ? method.invoke(target, arguments)
          : ((Constructor<?>) found).newInstance(arguments);
    } finally {
      thread.setContextClassLoader(previous);
    }
  }

  private static boolean fits(Class<?>[] types, @Nullable Object[] arguments) {
    return types.length == arguments.length
        && IntStream.range(0, types.length)
            .allMatch(i ->
                arguments[i] == null
                    || types[i].isPrimitive()
                    || types[i].isInstance(arguments[i]));
  }
}
