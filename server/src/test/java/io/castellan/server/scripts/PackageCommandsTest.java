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
        write(root.resolve("bin/systemctl"), "#!/bin/sh\necho \"$*\" >>\"$0.calls\"\n")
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
    for (String command : List.of("check", "inspect")) {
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
  void daemonCommandsRunTheSamplesBesideTheService() throws Exception {
    String sample = release.home + "/config/server.properties";
    assertTrue(release.succeed("castellan", "run").err().contains("using the samples"));
    assertTrue(release.arguments().contains(sample));

    release.startDaemon("castellan", "start", "--amqp");
    long pid = release.startDaemon("castellan", "restart");
    assertTrue(release.arguments().containsAll(List.of(sample, "--amqp")));
    release.succeed("castellan", "stop");

    assertFalse(isRunning(pid));
  }

  @Test
  void stopAndStatusNameTheRunningServiceAndLeaveItAlone() throws Exception {
    String said = release.succeed("castellan", "stop").err();
    ScriptResult status = release.run("castellan", "status");

    assertTrue(said.endsWith("systemctl stop castellan\ncastellan: nothing was stopped\n"), said);
    assertEquals(3, status.exitCode());
    assertEquals("castellan is not running as a daemon, only as castellan.service\n", status.out());
    assertEquals(
        "--quiet is-active castellan.service\n".repeat(2),
        Files.readString(root.resolve("bin/systemctl.calls")));
  }
}
