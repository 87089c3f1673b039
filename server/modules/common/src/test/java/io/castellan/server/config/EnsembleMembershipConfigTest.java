package io.castellan.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Set;
import org.junit.jupiter.api.Test;

class EnsembleMembershipConfigTest {
  private static final String TEXT =
      """
      server.1=a:2888:3888:participant;0.0.0.0:2181
      server.2=[::1]:2888:3888:observer
      server.10=b:2888:3888|c:2888:3888:participant;d:2181
      version=10000000a\
      """;

  @Test
  void formattingAndParsingPreservesMembershipConfig() {
    Membership membership = Membership.parse(TEXT);

    assertEquals(0x10000000aL, membership.version());
    assertEquals(Set.of(1L, 10L), membership.voters());
    assertEquals(TEXT, membership.text());
    assertEquals(membership, Membership.parse(membership.text()));
  }

  @Test
  void writesLinesInSameOrderAsApacheZooKeeper() {
    assertEquals(
        """
        server.10=b:2888:3888|c:2888:3888:participant;d:2181
        server.1=a:2888:3888:participant;0.0.0.0:2181
        server.2=[::1]:2888:3888:observer\
        """,
        Membership.parse(TEXT).fileText(false));
    assertTrue(Membership.parse(TEXT).fileText(true).endsWith("\nversion=10000000a"));
  }

  @Test
  void writesHierarchicalQuorumGroupsAndWeights() {
    String text =
        """
        server.1=a:1:2:participant
        server.2=b:1:2:participant
        server.3=c:1:2:participant
        group.1=1:2
        group.2=3
        weight.1=1
        weight.2=3
        weight.3=1
        version=0\
        """;
    assertEquals(text, Membership.parse(text).text());
  }

  @Test
  void membershipComparisonIgnoresConfigVersion() {
    Membership membership = Membership.parse(TEXT);

    assertTrue(membership.isLike(membership.at(7)));
    assertNotEquals(membership, membership.at(7));
    assertFalse(membership.isLike(Membership.parse(TEXT.replace("observer", "participant"))));
  }

  @Test
  void rejectsKeysUnrelatedToMembershipAndNonNumericConfigVersion() {
    assertEquals(
        "Unrecognised parameter: dataDir",
        assertThrows(ConfigException.class, () -> Membership.parse("dataDir=/a")).getMessage());
    assertThrows(ConfigException.class, () -> Membership.parse("version=x"));
  }

  @Test
  void rejectsOutOfRangeWeights() {
    String servers = "server.1=a:1:2\nserver.2=b:1:2\ngroup.1=1:2\nweight.2=";

    for (String weight : new String[] {"-1", "9223372036854775807"}) {
      assertEquals(
          "weight.2: " + weight + " is out of range. A weight must be from 0 to 2147483647",
          assertThrows(ConfigException.class, () -> Membership.parse(servers + weight))
              .getMessage());
    }
  }

  @Test
  void quorumRequiresVoterWithPositiveWeight() {
    String servers = "server.1=a:1:2\nserver.2=b:1:2:observer\n";

    assertTrue(Membership.parse(servers).canDecide());
    assertFalse(Membership.parse("version=7fffffffffffffff").canDecide());
    assertFalse(Membership.parse(servers.replace("1:2\n", "1:2:observer\n")).canDecide());
    assertFalse(Membership.parse(servers + "group.1=1\nweight.1=0").canDecide());
  }
}
