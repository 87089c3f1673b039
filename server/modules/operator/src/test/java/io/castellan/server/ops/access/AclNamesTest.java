package io.castellan.server.ops.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.kafkaclient.admin.AclBinding.Operation;
import io.castellan.server.kafkaclient.admin.AclBinding.ResourceType;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AclNamesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          alice, bob                  | User:alice + User:bob
          User:alice,User:bob         | User:alice + User:bob
          CN=a,OU=b\\, Inc.,O=c       | User:CN=a,OU=b\\, Inc.,O=c
          bob,CN=a,O=c,User:CN=*.b    | User:bob + User:CN=a,O=c + User:CN=*.b
          Smith\\,John,DOMAIN\\ann    | User:Smith,John + User:DOMAIN\\ann
          User:sa:kafka-user:app,b    | User:sa:kafka-user:app + User:b
          YQ==,Yg==                   | User:YQ== + User:Yg==
          User:spiffe://org/a,*       | User:spiffe://org/a + User:*
          """)
  void aListHasThesePrincipals(String list, String expected) {
    assertEquals(
        List.of(expected.split(" \\+ ")),
        AclNames.splitPrincipals(list).stream().map(AclNames::principal).toList());
  }

  /** The console and a provisioning file have no lists within a value. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          User:a,b          | *   | GROUP | g   | looks like a list
          User:a User:b     | *   | GROUP | g   | User: twice
          user:a            | *   | GROUP | g   | case-sensitive
          User:app-*        | *   | GROUP | g   | not a wildcard
          User:CN=a, O = b  | *   | GROUP | g   | Write CN=a,O=b
          User:"a"          | *   | GROUP | g   | quotes
          User:a\u00a0b     | *   | GROUP | g   | no-break space
          User:a            | db1 | GROUP | g   | IP address
          User:a            | *   | GROUP | g,h | looks like a list
          User:a            | *   | GROUP | g*  | not a wildcard
          User:a            | *   | TOPIC | a b | not a topic name
          User:a            | *   | TRANSACTIONAL_ID | t | no effect
          """)
  void anAclThatMatchesNothingIsRefused(
      String principal, String host, ResourceType type, String name, String cause) {
    var refusal = assertThrows(OperationException.class, () -> acls(principal, host, type, name));
    assertTrue(refusal.getMessage().contains(cause), refusal::getMessage);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          User:CN=John Smith,O=b | []
          User:alice bob         | ['alice bob' is taken as the name of one user.]
          User:ANONYMOUS         | []
          User:anonymous         | [Clients without a login are User:ANONYMOUS, and not User:anonymous.]
          User:cn=a              | [Brokers spell a certificate's cn=a as CN=a.]
          Users:a                | [Users:a matches no one, unless a plug-in of the brokers knows its type.]
          """)
  void anUnusualNameGetsAWarning(String principal, String doubts) {
    assertEquals(doubts, AclNames.doubts(acls(principal, "*", ResourceType.GROUP, "g")).toString());
  }

  private static List<AclBinding> acls(
      String principal, String host, ResourceType type, String name) {
    return new NewAcls(principal, host, null, List.of(Operation.READ), type, null, name).bindings();
  }

  @Test
  void spacesAroundAPlainNameAreNoPartOfIt() {
    assertEquals("User:billing", AclNames.principal(AclNames.withType(" billing ")));
  }
}
