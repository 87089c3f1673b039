package io.castellan.server.tool.commandtree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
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
          topic create a -c retention.ms | requires KEY=VALUE
          topic create a -c cleanup.policy=compact -c cleanup.policy=delete | cleanup.policy is given twice
          topic create a -c retention.ms=1,segment.ms=2 | has a further key
          topic trim a | --before is required
          topic trim a --before start | --before end
          topic trim a --before 2999-01-01 | in the future
          topic trim a --before @1738333800000000 | --before must be
          topic trim a --before 5 -p 0, | takes numbers
          group delete g --topic a,b --if-exists | not a topic name
          user create a,b | looks like a list
          user create ${NAME} | not expanded
          user create a --password-file=~/secret | has not expanded
          provision --wait=1 ~/a.yaml | has not expanded
          bundle --logs= | --logs is empty
          bundle -o - | ZIP file
          health --zookeeper= | --zookeeper is empty
          acl create --deny-principal a, --topic t --producer | a type and a name
          acl create --deny-principal a;b --topic t --producer | looks like a list
          acl create --deny-principal User:a;User:b --topic t --producer | User: twice
          acl create --deny-principal *@example.org --topic t --producer | not a wildcard
          acl create --deny-principal CN=a,O=b,bob --topic t --producer | no part of a certificate
          acl create --deny-principal a --group *-dev --operation read | not a wildcard
          acl create --deny-principal a --topic t --producer --host 0.0.0.0 | For any host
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

  @Test
  void ignoredValueOfARepeatedOptionIsNamed() throws InterruptedException {
    String line = "lag --command-config /missing --profile a --profile ";
    assertTrue(CommandRun.of((line + "b").split(" ")).err().contains("--profile is given twice"));
    assertFalse(CommandRun.of((line + "a").split(" ")).err().contains("twice"));
  }

  @Test
  void initRefusesAnEmptyLastHost(@TempDir Path dir) throws InterruptedException {
    CommandRun run =
        CommandRun.of("init", "--dir", dir.toString(), "--no-profile", "--hosts", "a,b,");
    assertEquals(2, run.exitCode(), run::toString);
    assertTrue(run.err().contains("--hosts has an empty entry"), run::toString);
  }
}
