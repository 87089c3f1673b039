package io.castellan.server.ops.topics;

import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.admin.ConfigEdit;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.kafkaclient.admin.DescribedConfig;
import io.castellan.server.ops.client.ConfigUnits;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A checked change of one topic, for a user to look at before it is applied.
 *
 * @param partitions the new total, or null to leave it
 * @param steps what differs from the topic's present state
 * @param risks sentences on what cannot be undone; none if the change is harmless
 * @param doubts sentences on new values that probably do not do what is wanted
 */
public record TopicAlteration(
    String topic,
    @Nullable Integer partitions,
    List<ConfigEdit> edits,
    List<Step> steps,
    List<String> risks,
    List<String> doubts) {
  public static final String PARTITIONS_RISK =
      "New records with an existing key may go to a different partition than before. Partitions cannot be removed again.";

  /** One setting, with its values as people read them. */
  public record Step(String setting, String from, String to) {}

  /** Compares the wanted settings with the topic's, and throws if they must not be applied. */
  public static TopicAlteration plan(
      KafkaClusterClient kafka,
      TopicGuard guard,
      ListedTopic topic,
      @Nullable Integer partitions,
      List<ConfigEdit> wanted) {
    String name = topic.name();
    List<ConfigEdit> edits = new ArrayList<>();
    List<Step> steps = new ArrayList<>();
    List<String> risks = new ArrayList<>();
    List<String> doubts = List.of();
    if (!wanted.isEmpty()) {
      DescribedConfig config = kafka.configs().describe(ConfigTarget.topic(name));
      for (ConfigEdit edit : wanted) {
        String key = edit.key();
        if (edit.value() == null
            && config.entries().stream().noneMatch(entry -> entry.name().equals(key))) {
          throw OperationException.badRequest("Topic " + name + " has no config key " + key + ".");
        } else if (!TopicOperations.shows(config, edit)) {
          guard.checkConfig(kafka, name, key);
          edits.add(edit);
          steps.add(
              new Step(
                  key, readable(key, config.value(key).orElse("")), readable(key, edit.value())));
          String risk = ConfigRisks.of(config, edit);
          if (risk != null) {
            risks.add(risk + guard.alsoLost(kafka, name));
          }
        }
      }
      Map<String, String> values = new HashMap<>();
      edits.forEach(edit -> values.compute(edit.key(), (key, none) -> edit.value()));
      boolean resetsPolicy = edits.contains(new ConfigEdit("cleanup.policy", null));
      doubts =
          ConfigRisks.doubts(
              values, resetsPolicy ? null : config.value("cleanup.policy").orElse(null));
    }
    if (partitions == null || partitions == topic.partitions()) {
      return new TopicAlteration(name, null, edits, steps, risks, doubts);
    } else if (partitions < topic.partitions()) {
      throw OperationException.badRequest(
          "Topic %s has %s, and partitions cannot be removed."
              .formatted(name, NumberAndTimeFormatter.count(topic.partitions(), "partition")));
    }
    guard.check(kafka, name, "add partitions to");
    steps.add(new Step("partitions", Integer.toString(topic.partitions()), partitions.toString()));
    risks.add(PARTITIONS_RISK);
    return new TopicAlteration(name, partitions, edits, steps, risks, doubts);
  }

  /** Changes the config first, so that an invalid value leaves the topic as it was. */
  public void apply(TopicOperations topics) {
    if (!edits.isEmpty()) {
      topics.configure(topic, edits);
    }
    if (partitions != null) {
      try {
        topics.grow(topic, partitions);
      } catch (OperationException e) {
        throw edits.isEmpty() ? e : e.withMessage(e.getMessage() + " Its config was changed.");
      }
    }
  }

  private static String readable(String key, @Nullable String value) {
    if (value == null) {
      return "(the broker's default)";
    }
    String withUnit = ConfigUnits.toReadable(key, value);
    return withUnit == null ? value : value + " (" + withUnit + ")";
  }
}
