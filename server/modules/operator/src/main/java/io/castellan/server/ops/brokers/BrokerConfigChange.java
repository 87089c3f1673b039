package io.castellan.server.ops.brokers;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.config.DynamicBrokerConfigKeys;
import io.castellan.server.config.dynamic.ConfigSource;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.admin.ChangeBarrier;
import io.castellan.server.kafkaclient.admin.ConfigEdit;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.kafkaclient.admin.DescribedConfig;
import io.castellan.server.ops.client.ConfigResource;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.topics.ConfigRisks;
import io.castellan.server.ops.topics.TopicOperations;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A checked change of one broker's dynamic config, or of the default for all brokers, for a user to
 * look at before it is applied.
 *
 * @param before the target's config when the change was planned
 * @param edits without the deletions of keys that are not set
 * @param absent for each of those keys, a sentence without its full stop
 * @param warnings sentences on where the change will have no effect
 * @param risks sentences on what cannot be undone; none if the change is harmless
 */
public record BrokerConfigChange(
    DescribedConfig before,
    List<ConfigEdit> edits,
    Map<String, String> absent,
    List<String> warnings,
    Set<String> risks) {

  /** One key, with its values as people read them. */
  public record Step(String key, String from, String to) {}

  /**
   * Compares the edits with the brokers' configs, and throws if they must not be applied.
   *
   * @param anyKey whether to accept keys that the brokers do not list, such as a plug-in's
   */
  public static BrokerConfigChange plan(
      KafkaClusterClient kafka, ConfigTarget target, List<ConfigEdit> wanted, boolean anyKey) {
    kafka.require(ApiKey.INCREMENTAL_ALTER_CONFIGS, "2.3", "Changing a broker's config");
    DescribedConfig before = kafka.configs().describe(target);
    boolean isDefault = target.equals(ConfigTarget.ALL_BROKERS);
    List<Integer> brokers =
        isDefault ? kafka.cluster().liveBrokers() : List.of(Integer.valueOf(target.name()));
    List<String> warnings = new ArrayList<>();
    List<BrokerSetting> settings = BrokerSetting.fetch(kafka, brokers, warnings::add);
    boolean anyCastellan =
        BrokerVersion.fetch(kafka, ids(settings.stream()), denied -> {}).values().stream()
            .anyMatch(version -> version.castellan() != null);
    Set<String> listeners = listeners(settings, wanted);

    List<ConfigEdit> edits = new ArrayList<>();
    Map<String, String> absent = new LinkedHashMap<>();
    Set<String> risks = new LinkedHashSet<>();
    for (ConfigEdit edit : wanted) {
      String key = edit.key();
      boolean deletes = edit.value() == null;
      // Whatever is stored can be deleted.
      if (!anyKey && !(deletes && own(before, key) != null)) {
        String unknown = BrokerConfigKeys.whyUnknown(key, settings, listeners, anyCastellan);
        if (unknown != null) {
          throw OperationException.notFound(
              deletes
                  ? unknown
                  : unknown + " castellan config set --force stores a key unchecked.");
        }
      }
      if (deletes && own(before, key) == null) {
        absent.put(key, key + " is not set for " + target + elsewhere(key, settings));
        continue;
      } else if (!deletes) {
        BrokerConfigKeys.requireDynamic(key, settings);
        ConfigRisks.lackOfUnit(key, Objects.requireNonNull(edit.value())).ifPresent(warnings::add);
        String reason = anyCastellan ? DynamicBrokerConfigKeys.noEffectReason(key) : null;
        if (reason != null) {
          warnings.add(key + " has no effect on Castellan's brokers: " + reason + ".");
        }
      }
      // A value that is set already is sent too, because that makes a broker reload a key store.
      edits.add(edit);
      String risk = before.shows(edit) ? null : BrokerConfigKeys.riskOfChanging(key);
      if (risk != null) {
        risks.add(risk);
      }
      if (isDefault) {
        for (int id : ids(from(ConfigResource.Source.DYNAMIC_BROKER, key, settings))) {
          warnings.add(
              "Broker " + id + " keeps its own value of " + key + ", which overrides the default.");
        }
      }
    }
    return new BrokerConfigChange(before, edits, absent, warnings, risks);
  }

  public ConfigTarget target() {
    return before.target();
  }

  public List<Step> steps() {
    List<Step> steps = new ArrayList<>();
    for (ConfigEdit edit : edits) {
      String key = edit.key();
      boolean secret = BrokerConfigKeys.isSecret(key);
      boolean wasSet =
          before.entries().stream()
              .anyMatch(
                  entry -> entry.name().equals(key) && entry.source() != ConfigSource.DEFAULT);
      steps.add(
          new Step(
              key,
              BrokerConfigKeys.display(key, before.value(key).orElse(null), secret && wasSet),
              BrokerConfigKeys.display(key, edit.value(), secret && edit.value() != null)));
    }
    return steps;
  }

  /** Applies all edits or none, and returns when the brokers show them. */
  public void apply(KafkaClusterClient kafka, ChangeBarrier barrier) {
    if (!edits.isEmpty()) {
      kafka.configs().alter(target(), edits);
      barrier.await(
          target(),
          now -> now.error().failed() || edits.stream().allMatch(edit -> shows(now, edit)));
    }
  }

  /** A broker shows a config provider's result, and may add its controller's listener. */
  private boolean shows(DescribedConfig now, ConfigEdit edit) {
    DescribedConfig.Entry entry = own(now, edit.key());
    DescribedConfig.Entry old = own(before, edit.key());
    return TopicOperations.shows(now, edit)
        || (edit.value() != null
            && entry != null
            && (edit.value().contains("${")
                || old == null
                || !Objects.equals(old.value(), entry.value())));
  }

  private static DescribedConfig.@Nullable Entry own(DescribedConfig config, String key) {
    return config.own().stream().filter(entry -> entry.name().equals(key)).findAny().orElse(null);
  }

  /** Says where a value comes from that the user may have meant to delete. */
  private static String elsewhere(String key, List<BrokerSetting> settings) {
    Set<Integer> owners = ids(from(ConfigResource.Source.DYNAMIC_BROKER, key, settings));
    if (!owners.isEmpty()) {
      return ", but for broker " + NumberAndTimeFormatter.list(owners);
    } else if (from(ConfigResource.Source.DYNAMIC_CLUSTER, key, settings).findAny().isPresent()) {
      return ", but for all brokers";
    }
    return from(ConfigResource.Source.CONFIG_FILE, key, settings).findAny().isPresent()
        ? " at run time, but in server.properties"
        : "";
  }

  private static Stream<BrokerSetting> from(
      ConfigResource.Source source, String key, List<BrokerSetting> settings) {
    return settings.stream().filter(each -> each.name().equals(key) && each.source() == source);
  }

  private static Set<Integer> ids(Stream<BrokerSetting> settings) {
    return settings.map(BrokerSetting::broker).collect(Collectors.toCollection(TreeSet::new));
  }

  /** Returns the names of the present listeners, and of those that the edits add. */
  private static Set<String> listeners(List<BrokerSetting> settings, List<ConfigEdit> edits) {
    return Stream.concat(
            settings.stream().map(each -> new ConfigEdit(each.name(), each.value())),
            edits.stream())
        .filter(each -> each.key().matches("listeners|controller\\.listener\\.names"))
        .flatMap(each -> Stream.of(Objects.requireNonNullElse(each.value(), "").split(",", -1)))
        .map(listener -> listener.replaceFirst(":.*", "").strip().toLowerCase(Locale.ROOT))
        .filter(name -> !name.isEmpty())
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
