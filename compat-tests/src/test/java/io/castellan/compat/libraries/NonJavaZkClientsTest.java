package io.castellan.compat.libraries;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.FreePorts;
import io.castellan.testing.ThirdParty;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests non-Java ZooKeeper client libraries against Castellan, where they are installed. */
@ExtendWith(ProcessLeakCheck.class)
class NonJavaZkClientsTest {
  private static final TempServerDirectories WORKSPACE = new TempServerDirectories("libraries");
  private static final int PORT = FreePorts.free();
  private static final String CONNECT = "127.0.0.1:" + PORT;

  private static final List<TestServer> SERVERS = new ArrayList<>();

  @BeforeAll
  static void start() {
    SERVERS.add(
        CastellanLauncher.zooKeeper(
            WORKSPACE.directory("castellan"), PORT, "extendedTypesEnabled=true"));
  }

  @AfterAll
  static void stop() {
    SERVERS.forEach(TestServer::close);
    WORKSPACE.close();
  }

  @Test
  void kazooRecipesPassAgainstCastellan() throws Exception {
    String python =
        ExternalProgramRunner.firstThatRuns("python3", "/usr/bin/python3", "-c", "import kazoo")
            .orElse("");
    ThirdParty.require(
        !python.isEmpty(), "kazoo for Python is not installed (Debian: python3-kazoo)");
    ExternalProgramRunner.ProgramResult run =
        ExternalProgramRunner.run(
            List.of(python, ExternalProgramRunner.script("kazoo_recipes.py"), CONNECT));
    assertEquals(0, run.status(), run::output);
    assertTrue(run.output().contains("done sessions"), run::output);
  }

  @Test
  void nodeJsZooKeeperClientScriptPassesAgainstCastellan() throws Exception {
    String library = ExternalProgramRunner.nodeLibrary("node-zookeeper-client");
    ThirdParty.require(
        !library.isEmpty(), "node-zookeeper-client for Node.js is not installed (npm -g)");
    ExternalProgramRunner.ProgramResult run =
        ExternalProgramRunner.run(
            List.of("node", ExternalProgramRunner.script("node_client.js"), CONNECT, library));
    assertEquals(0, run.status(), run::output);
    assertTrue(run.output().contains("it comes back with its session"), run::output);
  }

  @Test
  void zooKeeperCClientProgramPassesAgainstCastellan() throws Exception {
    String program = WORKSPACE.directory("c").resolve("c_client").toString();
    ExternalProgramRunner.ProgramResult built =
        ExternalProgramRunner.run(
            List.of(
                "cc",
                "-o",
                program,
                ExternalProgramRunner.script("c_client.c"),
                "-lzookeeper_mt",
                "-lpthread"));
    ThirdParty.require(
        built.status() == 0,
        "The ZooKeeper C library is not installed (Debian: libzookeeper-mt-dev, gcc)");
    ExternalProgramRunner.ProgramResult run = ExternalProgramRunner.run(List.of(program, CONNECT));
    assertEquals(0, run.status(), run::output);
    assertTrue(run.output().endsWith("done\n"), run::output);
  }

  /**
   * Drives the C client's cli_mt shell, sending each command after the previous one has completed.
   */
  @Test
  void zooKeeperCClientShellCommandsGiveExpectedOutput() throws Exception {
    Path cli = Path.of("/usr/lib/zookeeper/bin/cli_mt");
    ThirdParty.require(
        Files.isExecutable(cli), "The ZooKeeper C client is not installed (Debian: zookeeper-bin)");
    try (InteractiveShellDriver shell =
        new InteractiveShellDriver(List.of(cli.toString(), CONNECT))) {
      shell.sendAndExpect("create /c", "name = /c\n");
      shell.sendAndExpect("create +e /c-ephemeral", "name = /c-ephemeral\n");
      shell.sendAndExpect("create /c-parent", "name = /c-parent\n");
      shell.sendAndExpect("create +s /c-parent/n-", "name = /c-parent/n-0000000000\n");
      shell.sendAndExpect("create +c /c-container", "name = /c-container\n");
      shell.sendAndExpect("create +t=60000 /c-ttl", "name = /c-ttl\n");
      shell.sendAndExpect("set /c hello", "/c: rc = 0");
      shell.sendAndExpect("get /c", "value_len = 5\nhello");
      shell.sendAndExpect("ls /", "\tc-ephemeral\n");
      shell.sendAndExpect("wexists /c", "");
      shell.sendAndExpect("set /c again", "CHANGED_EVENT state = CONNECTED_STATE for path /c");
      shell.sendAndExpect("sync /", "name = /\n");
      shell.sendAndExpect("wexists /c", "");
      shell.sendAndExpect("delete /c", "DELETED_EVENT state = CONNECTED_STATE for path /c");
      shell.sendAndExpect("get /c", "rc = -101");
    }
  }
}
