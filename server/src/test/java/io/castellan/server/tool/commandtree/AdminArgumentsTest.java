package io.castellan.server.tool.commandtree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.FreePorts;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Invalid arguments are named before a broker is asked, so none is running. */
class AdminArgumentsTest {
  private static final String BROKER = "127.0.0.1:" + FreePorts.free();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          topic create a,b | not a topic name
          topic create .. | not a topic name
          topic create a -p -1 | 1 or more
          topic create a -c retention.ms=1M | The units are
          topic alter a | Give --config
          topic alter a -c x=1 --delete-config x | both set and deleted
          topic delete -y | at least one topic
          topic delete --regex -y | at least one topic
          topic list --regex * | not a regular expression
          group seek g | either --to or --shift-by
          group seek g --to end --shift-by 1 | either --to or --shift-by
          group seek g --to @1738333800 | seconds
          consume t --from @1738333800 | seconds
          produce t -D ab | one ASCII character
          produce t -D : -K :: | within a line
          consume t -D : --json | cannot be used
          group seek g --to yesterday | --to must be
          group seek g --to end --topic t: | orders:0,1
          user create a --mechanism plain | SCRAM-SHA-256 or
          user create a --iterations 5 | from 4096
          user create User:a | without User:
          acl create --topic t --producer | --principal
          acl create --principal a --topic t | --operation
          acl create --principal a --topic t --consumer | --group
          acl create --principal a --topic t* --producer | --prefix
          acl create --principal a --topic * --prefix --producer | not a wildcard
          acl create --principal a --group g --operation write | none of these resources
          acl create --principal a --topic t --group g --producer | applies to a group
          acl create --principal a --topic t --producer --host db1 | IP address
          acl create --deny-principal a --group g* --operation read | --prefix
          acl create --deny-principal user:a --topic t --producer | case-sensitive
          acl create --deny-principal spiffe://org/a --topic t --producer | starts with its type
          acl create --deny-principal app-* --topic t --producer | not a wildcard
          acl list --operation reed | Unknown operation
          acl delete -y | Select the ACLs
          acl delete --principal a --prefix -y | --prefix needs
          """)
  void isAUsageError(String line, String cause) throws InterruptedException {
    CommandRun run = CommandRun.of((line + " --bootstrap-server " + BROKER).split(" "));
    assertEquals(2, run.exitCode(), run::toString);
    assertTrue(run.err().contains(cause), run::toString);
  }
}
