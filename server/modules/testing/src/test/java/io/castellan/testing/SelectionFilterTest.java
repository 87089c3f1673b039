package io.castellan.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SelectionFilterTest {
  private static final List<String> CLASSES = List.of("a.ATest", "a.ATest$Nested", "b.ATest");

  @Test
  void keepsTheListedClassesWithTheirNestedOnes(@TempDir Path selection) throws IOException {
    Files.writeString(selection.resolve("tests"), "a.ATest\n");
    assertEquals(
        List.of("a.ATest", "a.ATest$Nested"),
        CLASSES.stream().filter(SelectionFilter.read(selection.toString())).toList());
  }

  @Test
  void keepsAllWithoutASelection() {
    assertEquals(CLASSES, CLASSES.stream().filter(SelectionFilter.read("")).toList());
  }
}
