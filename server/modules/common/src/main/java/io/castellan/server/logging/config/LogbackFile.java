package io.castellan.server.logging.config;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.model.ConfigurationModel;
import ch.qos.logback.classic.model.processor.ConfigurationModelHandler;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.Context;
import ch.qos.logback.core.CoreConstants;
import ch.qos.logback.core.joran.event.SaxEvent;
import ch.qos.logback.core.joran.spi.ConfigurationWatchList;
import ch.qos.logback.core.joran.spi.JoranException;
import ch.qos.logback.core.joran.util.ConfigurationWatchListUtil;
import ch.qos.logback.core.model.ComponentModel;
import ch.qos.logback.core.model.ImplicitModel;
import ch.qos.logback.core.model.Model;
import ch.qos.logback.core.model.PropertyModel;
import ch.qos.logback.core.model.ResourceModel;
import ch.qos.logback.core.model.ShutdownHookModel;
import ch.qos.logback.core.model.conditional.IfModel;
import ch.qos.logback.core.model.processor.DefaultProcessor;
import ch.qos.logback.core.model.processor.ImplicitModelHandler;
import ch.qos.logback.core.model.processor.ModelInterpretationContext;
import ch.qos.logback.core.pattern.CompositeConverter;
import ch.qos.logback.core.pattern.DynamicConverter;
import ch.qos.logback.core.pattern.PatternLayoutBase;
import ch.qos.logback.core.pattern.PatternLayoutEncoderBase;
import ch.qos.logback.core.spi.FilterReply;
import ch.qos.logback.core.status.Status;
import ch.qos.logback.core.util.Duration;
import io.castellan.server.logging.LogOutputs;
import io.castellan.server.logging.LoggerLevelManager;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.xml.sax.InputSource;

/** A {@code logback.xml}, which Logback applies to a context of its own. */
final class LogbackFile implements LoggingFile {
  private static final int MAX_INCLUDES = 16;

  /** ZooKeeper's files have spare appenders, and were written for an older Logback. */
  private static final String HARMLESS = ".*(] not referenced\\.| is deprecated).*|Please use .*";

  private final LoggerContext loggers = new LoggerContext();
  private final Path file;
  private final Consumer<String> problems;
  private final Reader reader;
  private final ConfigurationModel top;
  private int includes;

  LogbackFile(Path file, byte[] bytes, Consumer<String> problems)
      throws JoranException, IOException {
    this.file = file;
    this.problems = problems;
    loggers.setName(CoreConstants.DEFAULT_CONTEXT_NAME);
    loggers.setMDCAdapter(new LogbackMDCAdapter());
    loggers.getStatusManager().add(this::report);
    LogDefaults.variables().forEach(loggers::putProperty);
    Supplier<DynamicConverter<?>> converter = JsonString::new;
    loggers.putObject(
        CoreConstants.PATTERN_RULE_REGISTRY_FOR_SUPPLIERS,
        new HashMap<>(Map.of("jsonString", converter)));
    reader = new Reader();
    top = (ConfigurationModel) reader.read(bytes);
  }

  @Override
  public LogOutputs open() {
    Logger root = loggers.getLogger(Logger.ROOT_LOGGER_NAME);
    root.setLevel(Level.INFO);
    reader.processModel(top);
    loggers.start();
    Map<String, LogOutputs.Entry> entries = new HashMap<>();
    for (Logger logger : loggers.getLoggerList()) {
      Map<Object, Consumer<ILoggingEvent>> appenders = new LinkedHashMap<>();
      logger
          .iteratorForAppenders()
          .forEachRemaining(appender -> {
            if (appender.isStarted()) {
              appenders.put(appender, appender::doAppend);
            }
          });
      entries.put(
          logger.equals(root) ? LoggerLevelManager.ROOT : logger.getName(),
          new LogOutputs.Entry(
              Objects.toString(logger.getLevel(), null), appenders, logger.isAdditive()));
    }
    return new LogOutputs(entries, this::admit, loggers::stop);
  }

  @Override
  public long reloadMs() {
    ModelInterpretationContext variables = reader.getModelInterpretationContext();
    if (!Boolean.parseBoolean(variables.subst(top.getScanStr()))) {
      return 0;
    }
    try {
      return Duration.valueOf(String.valueOf(variables.subst(top.getScanPeriodStr())))
          .getMilliseconds();
    } catch (IllegalArgumentException | IllegalStateException absentOrInvalid) {
      return TimeUnit.MINUTES.toMillis(1);
    }
  }

  @Override
  public List<File> includes() {
    ConfigurationWatchList watched = ConfigurationWatchListUtil.getConfigurationWatchList(loggers);
    return watched == null ? List.of() : watched.getCopyOfFileWatchList();
  }

  /** Makes the event one of this context, and asks its turbo filters. */
  private boolean admit(LoggingEvent event) {
    event.setLoggerContextRemoteView(loggers.getLoggerContextRemoteView());
    if (loggers.getSequenceNumberGenerator() != null) {
      event.setSequenceNumber(loggers.getSequenceNumberGenerator().nextSequenceNumber());
    }
    Logger logger = loggers.getLogger(event.getLoggerName());
    return loggers
            .getTurboFilterList()
            .getTurboFilterChainDecision(
                null, logger, event.getLevel(), event.getMessage(), null, null)
        != FilterReply.DENY;
  }

  private void report(Status status) {
    if (status.getLevel() >= Status.WARN
        && !String.valueOf(status.getMessage()).matches(HARMLESS)) {
      problems.accept(
          status.getMessage()
              + (status.getThrowable() == null ? "" : " (" + status.getThrowable() + ")"));
    }
  }

  /** Adapts an element and its descendants, and returns whether to keep it. */
  private boolean adapt(Model model) {
    String type =
        model instanceof ComponentModel component
            ? Objects.toString(component.getClassName(), "")
            : "";
    if ((model.getTag() + type).matches("(?i).*jndi.*")) {
      problems.accept(model.idString() + " is ignored, because JNDI is off");
      return false;
    } else if (model instanceof ResourceModel include && include.getUrl() != null) {
      if (!LogConfigFinder.isLocalUrl(include.getUrl())) {
        problems.accept(model.idString() + " is ignored, because it names no local file");
        return false;
      }
      include.setFile(LogConfigFinder.fileOfUrl(include.getUrl()).getPath());
      include.setUrl(null);
    } else if (model instanceof ResourceModel include && isBeside(include.getResource())) {
      include.setFile(file.resolveSibling(include.getResource()).toString());
      include.setResource(null);
    } else if (model instanceof PropertyModel property && isBeside(property.getResource())) {
      property.setFile(file.resolveSibling(property.getResource()).toString());
      property.setResource(null);
    } else if (model instanceof IfModel choice && choice.getCondition() != null) {
      problems.accept(model.idString() + " has a script, so only <else> applies. Use <condition>");
      choice.setCondition(null);
      choice.setBranchState(false);
    } else if (model instanceof ImplicitModel layout
        && layout.getTag().matches("encoder|layout")
        && type.matches("\\w+\\.[\\w.]+")
        && LogDefaults.isMissing(type)) {
      problems.accept(LogDefaults.describeMissing(type));
      Model pattern = new ImplicitModel();
      pattern.setTag("pattern");
      pattern.addText(LogDefaults.patternFor(type));
      layout.setClassName(
          layout.getTag().equals("layout") ? "ch.qos.logback.classic.PatternLayout" : null);
      layout.getSubModels().clear();
      layout.addSubModel(pattern);
    }
    model.getSubModels().removeIf(child -> !adapt(child));
    // Logback's hook would close the log while the server still shuts down.
    return !(model instanceof ShutdownHookModel);
  }

  /** ZooKeeper's script puts the file's directory on the class path, and Castellan's does not. */
  private boolean isBeside(@Nullable String resource) {
    return resource != null && ClassLoader.getSystemResource(resource) == null;
  }

  /** Logback's reader, for the file and for each one that it includes. */
  private final class Reader extends JoranConfigurator {
    Reader() {
      setContext(loggers);
    }

    Model read(byte[] bytes) throws JoranException, IOException {
      setTopURL(file.toUri().toURL());
      return buildModelFromSaxEventList(
          populateSaxEventRecorder(new InputSource(new ByteArrayInputStream(bytes)))
              .getSaxEventList());
    }

    @Override
    public Model buildModelFromSaxEventList(List<SaxEvent> events) throws JoranException {
      Model model = super.buildModelFromSaxEventList(events);
      adapt(model);
      return model;
    }

    @Override
    protected JoranConfigurator makeAnotherInstance() {
      if (++includes > MAX_INCLUDES) {
        throw new LogConfigException(file, 0, "more than " + MAX_INCLUDES + " files are included");
      }
      return new Reader();
    }

    @Override
    protected void addModelHandlerAssociations(DefaultProcessor processor) {
      super.addModelHandlerAssociations(processor);
      // The full handler would reload the file with a reader that adapts nothing.
      processor.addHandler(ConfigurationModel.class, ConfigurationModelHandler::makeInstance);
      processor.addHandler(ImplicitModel.class, PatternGuard::new);
    }
  }

  /** Sees each pattern when its variables have been expanded. */
  private static final class PatternGuard extends ImplicitModelHandler {
    PatternGuard(Context context, ModelInterpretationContext state) {
      super(context, state.getBeanDescriptionCache());
    }

    @Override
    public void handle(ModelInterpretationContext state, Model model) {
      super.handle(state, model);
      if (model.getTag().equalsIgnoreCase("pattern") && model.getBodyText() != null) {
        if (state.peekObject() instanceof PatternLayoutEncoderBase<?> encoder) {
          encoder.setPattern(guard(encoder.getPattern()));
        } else if (state.peekObject() instanceof PatternLayoutBase<?> layout) {
          layout.setPattern(guard(layout.getPattern()));
        }
      }
    }

    private static String guard(String pattern) {
      // Logback takes the SSS of an unquoted "ss,SSS" for a time zone. Nobody means that.
      String quoted = pattern.replaceAll("(%d(?:ate)?\\{)([^\"},]*,S+)}", "$1\"$2\"}");
      return JsonPatterns.guard(quoted, text -> "%jsonString(" + text + "){}");
    }
  }

  private static final class JsonString extends CompositeConverter<ILoggingEvent> {
    @Override
    protected String transform(ILoggingEvent event, String text) {
      return JsonPatterns.escape(text);
    }
  }
}
