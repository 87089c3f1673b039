package io.castellan.server.command;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class AclArgumentsTest {
  @Test
  void groupWithACommaIsAnnouncedAsAList() {
    var arguments = new AclArguments();
    arguments.groups.addAll(List.of("a,1", "b\\,2", "c"));
    assertEquals(
        List.of("'a,1' is taken as a list. For a comma within a name, write \\,"),
        arguments.ambiguousLists());
  }
}
