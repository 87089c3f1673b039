package io.castellan.server.tool.commandtree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.FreePorts;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The commands for brokers, quotas and transactions name invalid arguments before they connect. */
class BrokerArgumentsTest {
  private static final String BROKER = "127.0.0.1:" + FreePorts.free();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          config set log.roll.ms=1d | either --broker ID or --all-brokers
          config set log.roll.ms=1d --broker 1 --all-brokers | either --broker ID or --all-brokers
          config set log.roll.ms=1d --broker one | --broker
          config set log.roll.ms=1M --broker 1 | The units are
          config set log.roll.ms=1d log.roll.ms=2d --broker 1 | given twice
          config set ssl.key.password s3cret --broker 1 | KEY=VALUE
          config set ssl.key.password=s3cret,ssl.keystore.type=PEM --broker 1 | separately
          config set log.cleanup.policy=[compact,delete] --broker 1 | without brackets
          config delete ssl.key.password=s3cret --broker 1 | A config key has
          log-level set verbose --broker 1 | must be one of trace, debug
          log-level set kafka debug --broker 1 | must be one of trace, debug
          log-level set debug | either --broker ID or --all-brokers
          log-level reset root --broker 1 | no parent
          quota set producer_byte_rate=1 | Give --user
          quota set producer_rate=1 --user a | The quotas are
          quota set producer_byte_rate=10M --user a | The units are
          quota set producer_byte_rate=10Mb/s --user a | not bits
          quota set producer_byte_rate=1,000 --user a | without separators
          quota set producer_byte_rate=1.5 --user a | whole number
          quota set producer_byte_rate=0 --user a | greater than 0
          quota set request_percentage=5d --user a | must be a number
          quota set producer_byte_rate=1 --user User:a | without User:
          quota set producer_byte_rate=1 --user a,b | not a list
          quota set producer_byte_rate=1 --client-id app-* | no wildcards
          quota set producer_byte_rate=1 --user a --default-user | not both
          quota set producer_byte_rate=1 --ip 127.0.0.1 | only to IP addresses
          quota set producer_byte_rate=1 --user= | must not be empty
          quota set connection_creation_rate=1 --ip 0.0.0.0 | use the default ip
          quota delete -y | Give --user
          quota delete producer_rate --user a -y | The quotas are
          transaction abort -y | Give a transactional id
          transaction abort --topic t -p 0 -y | Give a transactional id
          transaction abort --topic t --start-offset 0 | needs --topic and --partition
          transaction list -p 0 | needs --topic
          """)
  void isAUsageError(String line, String cause) throws InterruptedException {
    CommandRun run = CommandRun.of((line + " --bootstrap-server " + BROKER).split(" "));
    assertEquals(2, run.exitCode(), run::toString);
    assertTrue(run.err().contains(cause), run::toString);
    assertFalse(run.err().contains("s3cret"), run::toString);
  }
}
