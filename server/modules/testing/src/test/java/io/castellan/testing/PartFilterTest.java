package io.castellan.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PartFilterTest {
  @Test
  void eachClassIsInOnePartWithItsNestedClasses() {
    for (int i = 0; i < 100; i++) {
      String name = "p" + i + ".SomeTest";
      assertEquals(1, parts(name).size(), name);
      assertEquals(parts(name), parts(name + "$Nested"));
    }
  }

  @Test
  void partThatWouldRunNothingIsRefused() {
    for (String part : List.of("0/3", "4/3", "3", "")) {
      assertThrows(IllegalArgumentException.class, () -> PartFilter.includes(part, "SomeTest"));
    }
  }

  private static List<String> parts(String name) {
    return Stream.of("1/3", "2/3", "3/3").filter(part -> PartFilter.includes(part, name)).toList();
  }
}
