package io.castellan.server.scripts;

import static io.castellan.server.scripts.MockReleaseDirectory.isRunning;
import static io.castellan.server.scripts.MockReleaseDirectory.write;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.scripts.ShellScriptRunner.ScriptResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests which server the commands of the Debian package mean, with a fake {@code systemctl}. */
@EnabledOnOs(OS.LINUX)
class PackageCommandsTest {
  private final Path root;
  private final Path properties;
  private final MockReleaseDirectory release;

  PackageCommandsTest(@TempDir Path dir) throws IOException {
    root = dir.toRealPath();
    release = new MockReleaseDirectory(root, "usr/share/castellan");
    properties = write(root.resolve("etc/castellan/server.properties"), "");
    Files.createDirectories(root.resolve("var/lib/castellan"));
    Files.createDirectories(root.resolve("run/systemd/system"));
    assertTrue(
        write(root.resolve("bin/systemctl"), "#!/bin/sh\necho \"$*\"\n")
            .toFile()
            .setExecutable(true));
    release.environment.put("PATH", root + "/bin:" + System.getenv("PATH"));
    release.environment.put("STATE_DIRECTORY", "");
  }

  @AfterEach
  void close() throws IOException {
    release.close();
  }

  @Test
  void commandsUseAndNameTheServicesFiles() throws Exception {
    for (String command : List.of("check", "run", "inspect")) {
      String said = release.succeed("castellan", command).err();

      assertTrue(said.contains(root + "/etc/castellan/zoo.cfg and " + properties), said);
      assertTrue(release.arguments().containsAll(List.of(command, properties.toString())));
      assertEquals(root.resolve("var/lib/castellan"), release.workingDirectory());
    }
  }

  @Test
  void checkReadsTheServicesVariables() throws Exception {
    write(
        root.resolve("etc/default/castellan"),
        """
        #CASTELLAN_OPTS="-Dcommented=out"
        CASTELLAN_OPTS=-Da=$b -Dc=d
        CASTELLAN_ARGS="--server-properties '/my broker' \\
          --override password=secret
          --amqp"
        """);

    String said = release.succeed("castellan", "check").err();

    String command = String.join("|", release.arguments());
    assertTrue(
        command.endsWith("|check|--server-properties|/my broker|--override|password=secret|--amqp"),
        command);
    assertTrue(command.contains("|-Da=$b|-Dc=d|"), command);
    assertFalse(said.contains("secret"), said);
  }

  @Test
  void systemdRestartsTheServiceOnlyIfItsFilesAreValid() throws Exception {
    assertEquals(
        "--no-pager restart castellan.service\n", release.succeed("castellan", "restart").out());
    assertEquals(2, release.run("castellan", "restart", "--amqp").exitCode());

    release.reject("check");
    ScriptResult refused = release.run("castellan", "restart");

    assertEquals(2, refused.exitCode());
    assertEquals("", refused.out());
  }

  @Test
  void runningDaemonIsMeantBeforeTheService() throws Exception {
    release.startDaemon("castellan", "start", "--samples");
    long pid = release.startDaemon("castellan", "restart");

    assertTrue(release.arguments().contains(release.home + "/config/server.properties"));
    assertEquals("", release.succeed("castellan", "stop").out());
    assertFalse(isRunning(pid));
  }

  @Test
  void withoutSystemdTheServicesFilesRunAsADaemon() throws Exception {
    Files.delete(root.resolve("run/systemd/system"));

    long first = release.startDaemon("castellan", "start");
    long second = release.startDaemon("castellan", "restart");
    release.succeed("castellan", "stop");

    assertTrue(release.arguments().contains(properties.toString()));
    assertFalse(isRunning(first) || isRunning(second));
  }
}
