package io.castellan.server.logging.config;

import ch.qos.logback.classic.spi.ILoggingEvent;
import io.castellan.server.logging.LogOutputs;
import io.castellan.server.logging.LoggerLevelManager;
import io.castellan.server.logging.SanitizedThrowable;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.Appender;
import org.apache.logging.log4j.core.LogEvent;
import org.apache.logging.log4j.core.LoggerContext;
import org.apache.logging.log4j.core.async.AsyncLoggerConfig;
import org.apache.logging.log4j.core.config.AbstractConfiguration;
import org.apache.logging.log4j.core.config.AppenderControl;
import org.apache.logging.log4j.core.config.ConfigurationSource;
import org.apache.logging.log4j.core.config.LoggerConfig;
import org.apache.logging.log4j.core.config.Node;
import org.apache.logging.log4j.core.config.builder.api.Component;
import org.apache.logging.log4j.core.config.json.JsonConfiguration;
import org.apache.logging.log4j.core.config.plugins.util.PluginManager;
import org.apache.logging.log4j.core.config.plugins.util.PluginType;
import org.apache.logging.log4j.core.config.properties.PropertiesConfiguration;
import org.apache.logging.log4j.core.config.properties.PropertiesConfigurationBuilder;
import org.apache.logging.log4j.core.config.xml.XmlConfiguration;
import org.apache.logging.log4j.core.config.yaml.YamlConfiguration;
import org.apache.logging.log4j.core.impl.ContextDataFactory;
import org.apache.logging.log4j.core.impl.Log4jLogEvent;
import org.apache.logging.log4j.core.script.AbstractScript;
import org.apache.logging.log4j.core.time.MutableInstant;
import org.apache.logging.log4j.message.SimpleMessage;
import org.apache.logging.log4j.status.StatusConsoleListener;
import org.apache.logging.log4j.status.StatusData;
import org.apache.logging.log4j.status.StatusLogger;
import org.apache.logging.log4j.util.StringMap;
import org.jspecify.annotations.Nullable;

/** A file in one of Log4j 2's formats, which that library applies to a context of its own. */
final class Log4j2File implements LoggingFile {
  /** Common layouts from further jars. */
  private static final List<String> JSON_LAYOUTS =
      List.of("jsontemplatelayout", "ecslayout", "logstashlayout");

  /** Log4j has one status logger for all its contexts. */
  private static volatile Consumer<StatusData> statusListener = status -> {};

  static {
    for (String use : List.of("Lookup", "Jms", "Jdbc")) {
      System.setProperty("log4j2.enableJndi" + use, "false");
    }
    // Without a listener, the thread that finds a queue full reports that on the stalled console.
    StatusLogger.getLogger()
        .registerListener(
            new StatusConsoleListener(Level.WARN) {
              @Override
              public void log(StatusData status) {
                statusListener.accept(status);
              }
            });
  }

  private final LoggerContext context = new LoggerContext("castellan");
  private final Consumer<String> problems;
  private final AbstractConfiguration parsed;
  private final AbstractConfiguration config;
  private volatile @Nullable Throwable failure;

  private Log4j2File(
      Path file, Consumer<String> problems, Function<LoggerContext, AbstractConfiguration> parser) {
    this.problems = problems;
    listen();
    parsed = parser.apply(context);
    Throwable unparsable = failure;
    if (unparsable != null) {
      throw LogConfigException.of(file, unparsable);
    }
    PluginManager plugins = parsed.getPluginManager();
    plugins.collectPlugins(parsed.getPluginPackages());
    PluginType<?> standIn = plugins.getPluginType("PatternLayout");
    JSON_LAYOUTS.forEach(name -> plugins.getPlugins().putIfAbsent(name, standIn));
    parsed.setup();
    if (parsed.getRootNode().getChildren().stream()
        .noneMatch(
            node -> node.getName().matches("(?i)Loggers|Select|.*Arbiter") && node.hasChildren())) {
      throw new LogConfigException(file, 0, "the file configures no logger");
    }
    adapt(parsed.getRootNode(), standIn);
    config = new GuardedConfiguration(context, parsed);
  }

  static Log4j2File ofXml(Path file, byte[] bytes, Consumer<String> problems) {
    LogXml.parse(file, bytes, true); // Log4j would fetch any XInclude.
    ConfigurationSource source = source(file, bytes);
    return new Log4j2File(file, problems, context -> new XmlConfiguration(context, source));
  }

  static Log4j2File ofYamlOrJson(Path file, byte[] bytes, Consumer<String> problems) {
    ConfigurationSource source = source(file, bytes);
    boolean json = file.toString().matches("(?is).*\\.jso?n");
    return new Log4j2File(
        file,
        problems,
        context ->
            json ? new JsonConfiguration(context, source) : new YamlConfiguration(context, source));
  }

  static Log4j2File ofProperties(Path file, Properties properties, Consumer<String> problems) {
    PropertiesConfigurationBuilder builder =
        new PropertiesConfigurationBuilder()
            .setConfigurationSource(source(file, new byte[0]))
            .setRootProperties(properties);
    return new Log4j2File(file, problems, context -> builder.setLoggerContext(context).build());
  }

  @Override
  public LogOutputs open() {
    context.setConfiguration(config);
    Map<String, LogOutputs.Entry> entries = new HashMap<>();
    LoggerConfig root = config.getRootLogger();
    config.getLoggers().forEach((name, logger) -> entries.put(name, entry(logger)));
    entries.remove(root.getName());
    entries.put(LoggerLevelManager.ROOT, entry(root));
    return new LogOutputs(
        entries,
        event -> !config.hasFilter() || !config.isFiltered(convert(event, root, false)),
        config::stop);
  }

  @Override
  public long reloadMs() {
    return TimeUnit.SECONDS.toMillis(parsed.getWatchManager().getIntervalSeconds());
  }

  private static ConfigurationSource source(Path file, byte[] bytes) {
    return new ConfigurationSource(new ByteArrayInputStream(bytes), file.toFile());
  }

  private void listen() {
    statusListener =
        status -> {
          Throwable cause = status.getThrowable();
          String message = status.getMessage().getFormattedMessage();
          if (message.startsWith("Error parsing ") && cause != null) {
            failure = cause;
          }
          problems.accept(message + (cause == null ? "" : " (" + cause + ")"));
        };
  }

  private void adapt(Node node, PluginType<?> standIn) {
    if (standIn.equals(node.getType())
        && JSON_LAYOUTS.contains(node.getName().toLowerCase(Locale.ROOT))) {
      problems.accept(LogDefaults.describeMissing(node.getName()));
      node.getChildren().clear();
      node.getAttributes().clear();
      node.getAttributes().put("pattern", LogDefaults.patternFor(node.getName()));
    }
    // Log4j fetches a ScriptFile's URL even if it will not run the script.
    if (node.getChildren()
        .removeIf(child ->
            child.getType() != null
                && AbstractScript.class.isAssignableFrom(child.getType().getPluginClass()))) {
      problems.accept(node.getName() + " is ignored, because scripts are off");
    }
    node.getChildren().forEach(child -> adapt(child, standIn));
  }

  private LogOutputs.Entry entry(LoggerConfig logger) {
    logger.setParent(null); // The bridge visits the ancestors.
    boolean locate = logger.requiresLocation();
    boolean plain =
        !(logger instanceof AsyncLoggerConfig)
            && !logger.hasFilter()
            && logger.getAppenderRefs().stream()
                .allMatch(ref -> ref.getLevel() == null && ref.getFilter() == null);
    Map<Object, Consumer<ILoggingEvent>> appenders = new LinkedHashMap<>();
    for (Appender appender : logger.getAppenders().values()) {
      // Only the logger itself can apply its queue and its filters.
      Consumer<LogEvent> target =
          plain ? new AppenderControl(appender, null, null)::callAppender : logger::log;
      appenders.put(
          plain ? appender : logger, event -> target.accept(convert(event, logger, locate)));
    }
    Level level = logger.getExplicitLevel();
    return new LogOutputs.Entry(
        level == null ? null : level.getStandardLevel().name(), appenders, logger.isAdditive());
  }

  private LogEvent convert(ILoggingEvent event, LoggerConfig logger, boolean locate) {
    MutableInstant time = new MutableInstant();
    time.initFromEpochSecond(event.getInstant().getEpochSecond(), event.getNanoseconds());
    StringMap mdc = ContextDataFactory.createContextData(event.getMDCPropertyMap());
    if (logger.getPropertyList() != null) {
      logger
          .getPropertyList()
          .forEach(property ->
              mdc.putValue(property.getName(), property.evaluate(config.getStrSubstitutor())));
    }
    return Log4jLogEvent.newBuilder()
        .setLoggerName(event.getLoggerName())
        .setLoggerFqcn(ch.qos.logback.classic.Logger.FQCN)
        .setLevel(Level.toLevel(event.getLevel().toString()))
        .setMessage(new SimpleMessage(event.getFormattedMessage()))
        .setThrown(SanitizedThrowable.thrownBy(event))
        .setInstant(time)
        .setNanoTime(config.getNanoClock().nanoTime())
        .setThreadName(event.getThreadName())
        .setThreadId(Thread.currentThread().threadId())
        .setThreadPriority(Thread.currentThread().getPriority())
        .setContextData(mdc)
        .setIncludeLocation(logger.isIncludeLocation())
        .setSource(locate && event.getCallerData().length > 0 ? event.getCallerData()[0] : null)
        .build();
  }

  /**
   * Builds the parsed tree of any format, and does not reload it by itself. Log4j takes {@code
   * rootLogger = INFO, file} only from this superclass.
   */
  private static final class GuardedConfiguration extends PropertiesConfiguration {
    GuardedConfiguration(LoggerContext context, AbstractConfiguration parsed) {
      super(context, parsed.getConfigurationSource(), new Component());
      rootNode = parsed.getRootNode();
      pluginPackages.addAll(parsed.getPluginPackages());
      getProperties().putAll(LogDefaults.variables());
    }

    @Override
    public void setup() {}

    @Override
    public void createConfiguration(Node node, LogEvent event) {
      node.getAttributes()
          .replaceAll((key, value) -> key.matches("(?i)(default)?pattern") ? guard(value) : value);
      super.createConfiguration(node, event);
    }

    private String guard(String pattern) {
      String expanded = getConfigurationStrSubstitutor().replace(pattern);
      String guarded = JsonPatterns.guard(expanded, text -> "%enc{" + text + "}{JSON}");
      return guarded.equals(expanded) ? pattern : guarded.replace("${", "$${");
    }
  }
}
