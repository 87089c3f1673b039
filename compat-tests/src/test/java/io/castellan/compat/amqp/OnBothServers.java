package io.castellan.compat.amqp;

import static java.util.Objects.requireNonNull;

import io.castellan.testing.CompatibilityMatrix;
import java.io.IOException;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.TestTemplate;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.Extension;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestTemplateInvocationContext;
import org.junit.jupiter.api.extension.TestTemplateInvocationContextProvider;

/**
 * Runs a test on the shared Castellan, and in the full matrix also on the shared RabbitMQ, which
 * shows that its expectations are right. A {@link Vhost} parameter gets a new vhost there, and a
 * {@link QueueType} parameter repeats the test for each type.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@TestTemplate
@ExtendWith(OnBothServers.Provider.class)
public @interface OnBothServers {

  /** Lists the invocations of an annotated test. */
  final class Provider implements TestTemplateInvocationContextProvider {
    @Override
    public boolean supportsTestTemplate(ExtensionContext context) {
      return true;
    }

    @Override
    public Stream<TestTemplateInvocationContext> provideTestTemplateInvocationContexts(
        ExtensionContext context) {
      var test = context.getRequiredTestMethod();

      boolean typed = List.of(test.getParameterTypes()).contains(QueueType.class);
      List<QueueType> types = typed ? List.of(QueueType.values()) : List.of(QueueType.CLASSIC);
      return Stream.of(Product.values())
          .filter(product -> CompatibilityMatrix.isFull() || product == Product.CASTELLAN)
          .flatMap(product -> types.stream().map(type -> new Invocation(product, type, typed)));
    }
  }

  /** One run of a test. */
  record Invocation(Product product, QueueType type, boolean typed)
      implements TestTemplateInvocationContext, BeforeEachCallback, ParameterResolver {
    @Override
    public String getDisplayName(int index) {
      return typed ? product + ", " + type : product.toString();
    }

    @Override
    public List<Extension> getAdditionalExtensions() {
      return List.of(this);
    }

    @Override
    public void beforeEach(ExtensionContext context) throws IOException {
      // JUnit closes what is stored here when the test ends.
      store(context).put(Vhost.class, Vhost.create(product.shared()));
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
      Class<?> wanted = parameter.getParameter().getType();
      return wanted == Vhost.class || wanted == QueueType.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
      return parameter.getParameter().getType() == QueueType.class
          ? type
          : requireNonNull(store(context).get(Vhost.class));
    }

    private ExtensionContext.Store store(ExtensionContext context) {
      return context.getStore(ExtensionContext.Namespace.create(this));
    }
  }
}
