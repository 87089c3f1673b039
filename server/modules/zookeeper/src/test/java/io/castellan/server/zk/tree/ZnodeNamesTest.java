package io.castellan.server.zk.tree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the compact encoding of znode names. */
class ZnodeNamesTest {
  private static final List<String> NAMES =
      List.of(
          "",
          "a",
          "node-0000000001",
          "\u007f",
          "\u0080",
          "ä",
          "aä",
          "名前",
          "\ud83d\ude00",
          "\udc00",
          "ÿ");

  @Test
  void roundTripsAnyStringIncludingUnpairedSurrogates() {
    for (String name : NAMES) {
      byte[] bytes = ZnodeNames.of("/x/" + name + "/y", 3, 3 + name.length());
      assertEquals(name, ZnodeNames.decode(bytes));
      assertEquals(name.hashCode(), ZnodeNames.hash(bytes), name);
      assertEquals(name.hashCode(), ZnodeNames.hash("/" + name, 1, 1 + name.length()), name);
    }
  }

  @Test
  void encodedZnodeNamesAreEqualOnlyIfOriginalStringsAreEqual() {
    for (String name : NAMES) {
      byte[] bytes = ZnodeNames.of(name, 0, name.length());
      for (String other : NAMES) {
        String path = "/" + other + "/z";
        assertEquals(
            name.equals(other), ZnodeNames.matches(bytes, path, 1, 1 + other.length()), other);
        assertEquals(
            name.equals(other), ZnodeNames.equal(bytes, ZnodeNames.of(other, 0, other.length())));
      }
    }
    byte[] ascii = ZnodeNames.of("ab", 0, 2);
    assertTrue(ZnodeNames.matches(ascii, "xaby", 1, 3));
    assertFalse(ZnodeNames.matches(ascii, "xaby", 1, 4));
  }
}
