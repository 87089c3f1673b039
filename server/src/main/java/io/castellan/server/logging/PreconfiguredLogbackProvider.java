package io.castellan.server.logging;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LogbackServiceProvider;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.CoreConstants;
import ch.qos.logback.core.util.StatusPrinter2;
import java.util.Set;
import org.slf4j.ILoggerFactory;
import org.slf4j.IMarkerFactory;
import org.slf4j.helpers.BasicMarkerFactory;
import org.slf4j.spi.MDCAdapter;
import org.slf4j.spi.SLF4JServiceProvider;

/**
 * Binds SLF4J to a logback context that {@link Logging} configures directly. Logback's own provider
 * has the same result, but slows startup: it searches every jar for configurators, and generates
 * dozens of classes to concatenate its status messages.
 */
public final class PreconfiguredLogbackProvider implements SLF4JServiceProvider {
  private final LoggerContext context = new LoggerContext();
  private final IMarkerFactory markers = new BasicMarkerFactory();
  private final MDCAdapter mdc = new LogbackMDCAdapter();

  /** Creates the provider. SLF4J calls this constructor by reflection. */
  public PreconfiguredLogbackProvider() {}

  /**
   * Makes SLF4J use this provider, unless the operator has set a system property of SLF4J or
   * logback. Call it before the first logger is created.
   *
   * @param propertyNames the names of the system properties that are set
   */
  public static void selectUnlessCustomized(Set<String> propertyNames) {
    for (String name : propertyNames) {
      if (name.startsWith("slf4j.") || name.startsWith("logback.")) {
        return;
      }
    }
    System.setProperty("slf4j.provider", PreconfiguredLogbackProvider.class.getName());
    // SLF4J would otherwise announce the provider on standard error.
    System.setProperty("slf4j.internal.verbosity", "WARN");
  }

  @Override
  public void initialize() {
    context.setName(CoreConstants.DEFAULT_CONTEXT_NAME);
    context.setMDCAdapter(mdc);
    var unused = new Logging().configure(context);
    new StatusPrinter2().printInCaseOfErrorsOrWarnings(context);
    context.start();
  }

  @Override
  public ILoggerFactory getLoggerFactory() {
    return context;
  }

  @Override
  public IMarkerFactory getMarkerFactory() {
    return markers;
  }

  @Override
  public MDCAdapter getMDCAdapter() {
    return mdc;
  }

  @Override
  public String getRequestedApiVersion() {
    return LogbackServiceProvider.REQUESTED_API_VERSION;
  }
}
