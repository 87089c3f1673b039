package io.castellan.server.ops.topics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.dynamic.ConfigSource;
import io.castellan.server.kafkaclient.admin.AdminError;
import io.castellan.server.kafkaclient.admin.ConfigEdit;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.kafkaclient.admin.DescribedConfig;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigRisksTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          retention.ms | 1000 | 999 | true
          retention.ms | 1000 | 1001 | false
          retention.ms | 1000 | -1 | false
          retention.ms | 1000 | | true
          retention.bytes | -1 | 9999999999 | true
          delete.retention.ms | 1000 | 0 | true
          min.compaction.lag.ms | 0 | 5 | false
          cleanup.policy | compact | delete | true
          cleanup.policy | delete | compact,delete | true
          cleanup.policy | compact,delete | compact | false
          remote.storage.enable | true | FALSE | true
          remote.storage.enable | false | true | false
          unclean.leader.election.enable | false | True | true
          unclean.leader.election.enable | true | false | false
          max.message.bytes | 1000 | 1 | false
          """)
  void warnsOnlyIfRecordsCanBeLost(
      String key, String before, @Nullable String after, boolean risky) {
    var entry = new DescribedConfig.Entry(key, before, ConfigSource.TOPIC, false, false, null);
    var config = new DescribedConfig(ConfigTarget.topic("t"), List.of(entry), AdminError.NONE);
    assertEquals(risky, ConfigRisks.of(config, new ConfigEdit(key, after)) != null);
  }

  @ParameterizedTest
  @CsvSource({
    "retention.ms, 7, delete, keeps almost nothing",
    "retention.bytes, 0, delete, keeps almost nothing",
    "retention.ms, 60000, compact, has no effect",
    "cleanup.policy, '', delete, is empty",
    "retention.ms, 60000, 'compact,delete', []",
    "retention.ms, -1, compact, []"
  })
  void valueThatIsProbablyNotMeantGetsAWarning(
      String key, String value, String policy, String text) {
    String doubts = ConfigRisks.doubts(Map.of(key, value), policy).toString();
    assertTrue(doubts.contains(text), doubts);
  }
}
