package io.castellan.server.command;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.cli.Terminal;
import io.castellan.server.config.ConfigException;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.topics.ListedTopic;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The topics that a command acts on, by name or by regular expression. */
final class TopicArguments {
  @Parameters(paramLabel = "TOPIC", description = "The names of the topics")
  List<String> names = new ArrayList<>();

  @Option(
      names = "--regex",
      description = "Take each TOPIC as a regular expression for the whole name")
  boolean regex;

  /** Needs an argument, so that an empty shell variable does not select every topic. */
  List<ListedTopic> require(KafkaClusterClient kafka, Consumer<String> onMissing) {
    AdminOptions.require(!names.isEmpty(), "Name at least one topic");
    return find(kafka, false, onMissing);
  }

  /**
   * Returns the topics in the order of their names, and all topics if there is no argument.
   *
   * @param internal whether to include internal topics that are not named
   * @param onMissing receives each argument that selects nothing
   */
  List<ListedTopic> find(KafkaClusterClient kafka, boolean internal, Consumer<String> onMissing) {
    Set<ListedTopic> found = new TreeSet<>(Comparator.comparing(ListedTopic::name));
    if (names.isEmpty()) {
      found.addAll(all(kafka, internal));
    } else if (regex) {
      List<Pattern> patterns = names.stream().map(TopicArguments::compile).toList();
      List<ListedTopic> all = all(kafka, internal);
      for (Pattern pattern : patterns) {
        var matching = all.stream().filter(t -> pattern.matcher(t.name()).matches()).toList();
        if (matching.isEmpty()) {
          onMissing.accept(pattern.pattern());
        }
        found.addAll(matching);
      }
    } else {
      names.forEach(TopicArguments::checkName);
      for (Metadata.Response.Topic topic : kafka.metadata(new TreeSet<>(names)).topics()) {
        if (topic.errorCode() == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION.code()) {
          onMissing.accept(String.valueOf(topic.name()));
        } else {
          ClusterException.check(topic.errorCode(), null, "describe topic " + topic.name());
          found.add(ListedTopic.of(topic, LocalServerStatusProvider.NONE));
        }
      }
    }
    return List.copyOf(found);
  }

  /** In a regular expression, the * of {@code test-*} repeats only the hyphen. */
  void warnOfWildcards(Terminal terminal) {
    for (String name : names) {
      if (regex && name.matches("[\\w.-]*[\\w-]\\*")) {
        terminal.notice(
            "In a regular expression, * repeats one character. For any text, write "
                + name.replace("*", ".*"));
      }
    }
  }

  String absence(String argument) {
    return regex ? "No topic matches " + argument : "Topic " + argument + " does not exist";
  }

  static void checkName(String name) {
    AdminOptions.require(
        name.matches("(?!\\.\\.?$)[a-zA-Z0-9._-]{1,249}"),
        "'"
            + name
            + "' is not a topic name, which has up to 249 letters, digits, dots, underscores and hyphens");
  }

  private static List<ListedTopic> all(KafkaClusterClient kafka, boolean internal) {
    return kafka.allMetadata().topics().stream()
        .map(topic -> ListedTopic.of(topic, LocalServerStatusProvider.NONE))
        .filter(topic -> internal || !topic.internal())
        .toList();
  }

  private static Pattern compile(String expression) {
    try {
      return Pattern.compile(expression);
    } catch (PatternSyntaxException e) {
      throw new ConfigException(expression + " is not a regular expression: " + e.getDescription());
    }
  }
}
