package io.castellan.server.logging.config;

import ch.qos.logback.classic.spi.ILoggingEvent;
import io.castellan.server.logging.LogOutputs;
import io.castellan.server.logging.LoggerLevelManager;
import io.castellan.server.logging.SanitizedThrowable;
import java.io.File;
import java.util.Collections;
import java.util.Enumeration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.log4j.Appender;
import org.apache.log4j.DailyRollingFileAppender;
import org.apache.log4j.EnhancedPatternLayout;
import org.apache.log4j.FileAppender;
import org.apache.log4j.Hierarchy;
import org.apache.log4j.Layout;
import org.apache.log4j.Level;
import org.apache.log4j.Logger;
import org.apache.log4j.PatternLayout;
import org.apache.log4j.PropertyConfigurator;
import org.apache.log4j.RollingFileAppender;
import org.apache.log4j.helpers.OptionConverter;
import org.apache.log4j.spi.AppenderAttachable;
import org.apache.log4j.spi.LoggingEvent;
import org.apache.log4j.spi.RootLogger;
import org.apache.log4j.spi.ThrowableInformation;
import org.apache.log4j.xml.DOMConfigurator;
import org.jspecify.annotations.Nullable;
import org.w3c.dom.Element;

/**
 * A {@code log4j.properties} or {@code log4j.xml}, which reload4j applies to a hierarchy of its
 * own. That library has no listener for its warnings, and prints them on standard error.
 */
final class Log4j1File implements LoggingFile {
  static final String LOGGER_KEY = "log4j\\.(root(Logger|Category)|(logger|category)\\..+)";
  private static final String APPENDER = "log4j.appender.";

  /** Names the loggers that make reload4j create the appenders behind an asynchronous one. */
  private static final String BEHIND = "appender-ref.";

  static {
    // The global hierarchy, which some appenders touch, would read the file or a URL by itself.
    System.setProperty("log4j.defaultInitOverride", "true");
  }

  private final Hierarchy hierarchy = new Hierarchy(new RootLogger(Level.INFO));
  private final Properties properties = new Properties();
  private final @Nullable Element xml;
  private final Consumer<String> problems;
  private String missingClasses = "";

  Log4j1File(Properties entries, Consumer<String> problems) {
    this.xml = null;
    this.problems = problems;
    properties.putAll(LogDefaults.variables());
    properties.putAll(entries);
    for (String key : entries.stringPropertyNames()) {
      String value = key.startsWith("log4j.") ? expand(entries.getProperty(key)).strip() : "";
      if (key.matches(LOGGER_KEY)) {
        Stream.of(value.split("\\s*,\\s*"))
            .skip(1)
            .filter(name -> !entries.containsKey(APPENDER + name))
            .forEach(name -> problems.accept("there is no appender " + name));
      } else if (key.matches("log4j\\.appender\\.[^.]+(\\.layout)?") && !isUsable(value)) {
        properties.remove(key);
        if (value.endsWith("RollingFileAppender")) {
          replaceRolling(key);
        }
      } else if (key.matches("log4j\\.appender\\.[^.]+\\.appender-ref")) {
        // Kafka 4 takes this key, and reload4j only the XML element.
        properties.remove(key);
        properties.setProperty("log4j.logger." + BEHIND + key.split("\\.", -1)[2], "," + value);
      }
    }
  }

  Log4j1File(Element xml, Consumer<String> problems) {
    this.xml = xml;
    this.problems = problems;
    properties.putAll(LogDefaults.variables());
    for (Element element : LogXml.find(xml, "appender|layout")) {
      if (!isUsable(expand(element.getAttribute("class")))) {
        element.getParentNode().removeChild(element);
      }
    }
  }

  @Override
  public LogOutputs open() {
    if (xml == null) {
      new PropertyConfigurator().doConfigure(properties, hierarchy);
    } else {
      new DOMConfigurator() {
        @Override
        protected String subst(String value) {
          return expand(value);
        }
      }.doConfigure(xml, hierarchy);
    }
    Map<String, LogOutputs.Entry> entries = new HashMap<>();
    for (Logger logger : list(hierarchy.getCurrentLoggers(), Logger.class)) {
      entries.put(logger.getName(), entry(logger));
    }
    entries.put(LoggerLevelManager.ROOT, entry(hierarchy.getRootLogger()));
    return new LogOutputs(
        entries, event -> !hierarchy.isDisabled(level(event).toInt()), hierarchy::shutdown);
  }

  private String expand(String text) {
    return OptionConverter.substVars(text, properties);
  }

  private boolean isUsable(String type) {
    if (type.endsWith(".JMSAppender")) {
      problems.accept(type + " is ignored, because JNDI is off");
      return false;
    } else if (LogDefaults.isMissing(type)) {
      problems.accept(LogDefaults.describeMissing(type));
      missingClasses += " " + type;
      return false;
    }
    return true;
  }

  /** Lets reload4j's nearest appender write the file of one from Log4j's extras. */
  private void replaceRolling(String appender) {
    Map<String, String> names =
        Map.of(
            "activefilename",
            ".File",
            "maxfilesize",
            ".MaxFileSize",
            "maxindex",
            ".MaxBackupIndex");
    for (String key : properties.stringPropertyNames()) {
      if (key.matches(Pattern.quote(appender) + "\\.\\w+Policy(\\..*)?")) {
        Object value = properties.remove(key);
        String name = names.get(key.replaceFirst(".*\\.", "").toLowerCase(Locale.ROOT));
        if (name != null) {
          properties.put(appender + name, value);
        }
      }
    }
    boolean bySize = properties.containsKey(appender + ".MaxBackupIndex");
    properties.setProperty(
        appender, (bySize ? RollingFileAppender.class : DailyRollingFileAppender.class).getName());
  }

  private LogOutputs.Entry entry(Logger logger) {
    Map<Object, Consumer<ILoggingEvent>> appenders = new LinkedHashMap<>();
    for (Appender appender : list(logger.getAllAppenders(), Appender.class)) {
      if (adapt(appender)) {
        appenders.put(appender, event -> appender.doAppend(convert(event)));
      }
    }
    return new LogOutputs.Entry(
        Objects.toString(logger.getLevel(), null), appenders, logger.getAdditivity());
  }

  /** Adapts an appender and those behind it, and returns whether it can write. */
  private boolean adapt(Appender appender) {
    if (appender instanceof AppenderAttachable queue) {
      list(hierarchy.getLogger(BEHIND + appender.getName()).getAllAppenders(), Appender.class)
          .forEach(queue::addAppender);
      list(queue.getAllAppenders(), Appender.class).forEach(this::adapt);
    }
    if (appender.requiresLayout() && appender.getLayout() == null) {
      appender.setLayout(new EnhancedPatternLayout(LogDefaults.patternFor(missingClasses)));
    }
    Layout layout = appender.getLayout();
    String pattern =
        layout instanceof PatternLayout plain
            ? plain.getConversionPattern()
            : layout instanceof EnhancedPatternLayout enhanced
                ? enhanced.getConversionPattern()
                : "";
    String marked = JsonPatterns.guard(pattern, text -> JsonLayout.MARK + text + JsonLayout.MARK);
    if (!marked.equals(pattern) && !(layout instanceof JsonLayout)) {
      appender.setLayout(new JsonLayout(marked));
    }
    if (appender instanceof FileAppender file
        && (file.getFile() == null || !new File(file.getFile()).canWrite())) {
      problems.accept("the appender " + appender.getName() + " cannot write its file");
      return false;
    }
    return true;
  }

  private LoggingEvent convert(ILoggingEvent event) {
    Logger logger = hierarchy.getLogger(event.getLoggerName());
    Throwable thrown = SanitizedThrowable.thrownBy(event);
    return new LoggingEvent(
        ch.qos.logback.classic.Logger.FQCN,
        logger,
        event.getTimeStamp(),
        level(event),
        event.getFormattedMessage(),
        event.getThreadName(),
        thrown == null ? null : new ThrowableInformation(thrown, logger),
        null,
        null,
        event.getMDCPropertyMap());
  }

  private static Level level(ILoggingEvent event) {
    return Level.toLevel(event.getLevel().toString());
  }

  private static <T> List<T> list(@Nullable Enumeration<?> items, Class<T> type) {
    return items == null ? List.of() : Collections.list(items).stream().map(type::cast).toList();
  }

  /** Escapes what is between two marks, because Log4j 1 has no conversion that wraps another. */
  private static final class JsonLayout extends EnhancedPatternLayout {
    /** No escaped text has this character. */
    static final String MARK = "\0";

    JsonLayout(String pattern) {
      super(pattern);
    }

    @Override
    public String format(LoggingEvent event) {
      String[] parts = super.format(event).split(MARK, -1);
      for (int i = 1; i < parts.length; i += 2) {
        parts[i] = JsonPatterns.escape(parts[i]);
      }
      return String.join("", parts);
    }
  }
}
