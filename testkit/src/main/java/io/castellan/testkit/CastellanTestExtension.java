package io.castellan.testkit;

import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * The JUnit extension that implements {@link CastellanTest}. It keeps the cluster in JUnit's store
 * for the annotated class or method.
 */
final class CastellanTestExtension
    implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, ParameterResolver {
  private static final Namespace NAMESPACE = Namespace.create(CastellanTestExtension.class);

  @Override
  public void beforeAll(ExtensionContext context) {
    clusterOf(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    clusterOf(context);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    JUnitClusterResource stored = storedIn(annotatedContext(context));
    if (stored != null) {
      stored.cluster().throwIfFailed();
    }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == EmbeddedCastellan.class;
  }

  @Override
  public EmbeddedCastellan resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return clusterOf(context);
  }

  private static EmbeddedCastellan clusterOf(ExtensionContext context) {
    ExtensionContext owner = annotatedContext(context);
    JUnitClusterResource stored = storedIn(owner);
    if (stored == null) {
      CastellanTest annotation =
          AnnotationSupport.findAnnotation(owner.getElement(), CastellanTest.class).orElseThrow();
      WithAmqp amqp =
          AnnotationSupport.findAnnotation(owner.getElement(), WithAmqp.class).orElse(null);
      EmbeddedCastellan.Builder builder = builderOf(annotation, amqp);
      if (AnnotationSupport.isAnnotated(owner.getElement(), WithKraft.class)) {
        builder.kraft();
      }
      if (AnnotationSupport.isAnnotated(owner.getElement(), WithMqtt.class)) {
        builder.mqtt();
      }
      if (AnnotationSupport.isAnnotated(owner.getElement(), WithStomp.class)) {
        builder.stomp();
      }
      if (AnnotationSupport.isAnnotated(owner.getElement(), WithSchemaRegistry.class)) {
        builder.schemaRegistry();
      }
      EmbeddedCastellan cluster = builder.start();
      stored = new JUnitClusterResource(cluster, cluster::close);
      owner.getStore(NAMESPACE).put(owner.getUniqueId(), stored);
    }
    return stored.cluster();
  }

  private static @Nullable JUnitClusterResource storedIn(ExtensionContext owner) {
    return owner.getStore(NAMESPACE).get(owner.getUniqueId(), JUnitClusterResource.class);
  }

  /**
   * Returns the JUnit context of the innermost test method or class that is annotated with {@link
   * CastellanTest}.
   */
  private static ExtensionContext annotatedContext(ExtensionContext context) {
    return AnnotationSupport.isAnnotated(context.getElement(), CastellanTest.class)
        ? context
        : annotatedContext(context.getParent().orElseThrow());
  }

  private static EmbeddedCastellan.Builder builderOf(
      CastellanTest annotation, @Nullable WithAmqp amqp) {
    EmbeddedCastellan.Builder builder = EmbeddedCastellan.builder().nodes(annotation.nodes());
    if (annotation.zooKeeperOnly()) {
      builder.zooKeeperOnly();
    }
    if (amqp != null) {
      forEachEntry("config", amqp.config(), builder.amqp()::amqpConfig);
    }
    for (String topic : annotation.topics()) {
      builder.topic(topic, annotation.partitions());
    }
    forEachEntry("brokerConfig", annotation.brokerConfig(), builder::brokerConfig);
    forEachEntry("zooKeeperConfig", annotation.zooKeeperConfig(), builder::zooKeeperConfig);
    return builder;
  }

  private static void forEachEntry(
      String element, String[] entries, BiConsumer<String, String> action) {
    for (int i = 0; i < entries.length; i++) {
      String[] keyAndValue = entries[i].split("=", 2);
      if (keyAndValue.length < 2 || keyAndValue[0].isBlank()) {
        // The error message omits the config entry, because the entry may contain a password.
        throw new ExtensionConfigurationException(
            "@CastellanTest: " + element + "[" + i + "] is not in the format key=value");
      }
      action.accept(keyAndValue[0].strip(), keyAndValue[1].strip());
    }
  }
}
