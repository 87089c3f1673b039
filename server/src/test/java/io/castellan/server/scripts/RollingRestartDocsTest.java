package io.castellan.server.scripts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.health.StopRule;
import io.castellan.server.health.StopVerdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Runs the manual's commands, with shell functions in place of the programs. */
class RollingRestartDocsTest {
  private static final String STUBS =
      """
      answer=$1 next=$2
      curl() { [[ $* == *in-sync ]] || { echo "$answer"; [[ $answer == "can stop" || $1 != *f* ]]; }; }
      sleep() { [ "$answer" != "$next" ] || exit; answer=$next; echo waited; }
      systemctl() { echo restarted; }
      """;

  private static String block(int index) throws IOException {
    String manual = Files.readString(Path.of("../docs/guide/restart.md"));
    return manual.substring(manual.indexOf("## Rolling restart"))
        .split("```(sh)?", -1)[2 * index + 1];
  }

  @Test
  void restartsOnlyIfTheCommandSaysYes() throws Exception {
    for (int exitCode : List.of(0, 1, 3)) {
      String stub = "castellan() { echo $2; return " + exitCode + "; }";
      Process shell = new ProcessBuilder("bash", "-c", STUBS + stub + block(0)).start();
      assertEquals(
          exitCode == 0 ? "--can-stop\nrestarted\n--wait\n" : "--can-stop\n",
          new String(shell.getInputStream().readAllBytes(), UTF_8));
    }
  }

  @Test
  void waitsOnlyWhileWaitingHelps() throws Exception {
    String commands = block(1);
    String first = StopVerdict.unknown("a node is down").text();
    for (StopVerdict next :
        List.of(StopVerdict.SAFE, StopRule.majority(1, List.of(1), List.of(1)))) {
      Process shell =
          new ProcessBuilder("bash", "-c", STUBS + commands, "-", first, next.text()).start();
      assertEquals(
          "waited\n" + next.text() + "\nrestarted\n",
          new String(shell.getInputStream().readAllBytes(), UTF_8));
    }
  }
}
