package io.castellan.compat.distribution;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.distribution.GuidePage.Step;
import java.util.List;
import org.junit.jupiter.api.Test;

class GuidePageTest {
  @Test
  void commentsApplyToTheNextBlockOrToAllThatFollow() {
    String page =
        """
        <!-- not run: It needs a disk. -->
        ```sh
        mount /data
        ```
        1. Type this:
           <!-- exit: 3 -->
           ```console
           $ true
           $ check \\
               --all
           WARNING
           ```
        <!-- on: 2 3 -->
        ```sh
        start
        ```
        <!-- not run below: It needs Docker. -->
        ```sh
        docker ps
        ```
        """;

    assertEquals(
        List.of(
            new Step(8, 1, "true", "", 0, false),
            new Step(9, 1, "check \\\n    --all", "WARNING\n", 3, false),
            new Step(15, 2, "start\n", null, 0, false),
            new Step(15, 3, "start\n", null, 0, false)),
        GuidePage.steps(page));
  }

  @Test
  void aBlockIsLeftOutOnlyWithAReason() {
    assertThrows(IllegalArgumentException.class, () -> GuidePage.steps("<!-- not run -->"));
    assertThrows(IllegalArgumentException.class, () -> GuidePage.steps("<!-- skip: slow -->"));
  }

  @Test
  void onlyAnEllipsisStandsForOtherText() {
    Step step = new Step(1, 1, "start", "…\nstarted,  pid … (1.5 s)\n", 0, false);

    assertTrue(step.shows("castellan: using localhost\nstarted, pid 7 (1.5 s)\n"));
    assertTrue(step.shows("waiting\nstarted, pid 7 (1.5 s)\n"));
    assertFalse(step.shows("started, pid 7 (105 s)\n"));
    assertFalse(step.shows("started, pid 7 (1.5 s)\nWarning\n"));
    assertFalse(new Step(1, 1, "stop", "", 0, false).shows("Warning\n"));
  }
}
