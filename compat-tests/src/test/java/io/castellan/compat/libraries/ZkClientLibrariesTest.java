package io.castellan.compat.libraries;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.PortAllocator;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.TempWorkspace;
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
class ZkClientLibrariesTest {
  private static final TempWorkspace WORKSPACE = new TempWorkspace("libraries");
  private static final int PORT = PortAllocator.free();
  private static final String CONNECT = "127.0.0.1:" + PORT;

  private static final List<ServerProcess> SERVERS = new ArrayList<>();

  @BeforeAll
  static void start() {
    SERVERS.add(
        CastellanProcess.zooKeeper(
            WORKSPACE.directory("castellan"), PORT, "extendedTypesEnabled=true"));
  }

  @AfterAll
  static void stop() {
    SERVERS.forEach(ServerProcess::close);
    WORKSPACE.close();
  }

  @Test
  void kazooRecipesWork() throws Exception {
    String python =
        ExternalPrograms.firstThatRuns("python3", "/usr/bin/python3", "-c", "import kazoo")
            .orElse("");
    ExternalPrograms.assumeInstalled(
        !python.isEmpty(), "kazoo for Python is not installed (Debian: python3-kazoo)");
    ExternalPrograms.ProgramResult run =
        ExternalPrograms.run(List.of(python, ExternalPrograms.script("kazoo_recipes.py"), CONNECT));
    assertEquals(0, run.status(), run::output);
    assertTrue(run.output().contains("done sessions"), run::output);
  }

  @Test
  void nodeZooKeeperClientWorks() throws Exception {
    String library = ExternalPrograms.nodeLibrary("node-zookeeper-client");
    ExternalPrograms.assumeInstalled(
        !library.isEmpty(), "node-zookeeper-client for Node.js is not installed (npm -g)");
    ExternalPrograms.ProgramResult run =
        ExternalPrograms.run(
            List.of("node", ExternalPrograms.script("node_client.js"), CONNECT, library));
    assertEquals(0, run.status(), run::output);
    assertTrue(run.output().contains("it comes back with its session"), run::output);
  }

  @Test
  void cClientLibraryWorks() throws Exception {
    String program = WORKSPACE.directory("c").resolve("c_client").toString();
    ExternalPrograms.ProgramResult built =
        ExternalPrograms.run(
            List.of(
                "cc",
                "-o",
                program,
                ExternalPrograms.script("c_client.c"),
                "-lzookeeper_mt",
                "-lpthread"));
    ExternalPrograms.assumeInstalled(
        built.status() == 0,
        "The ZooKeeper C library is not installed (Debian: libzookeeper-mt-dev, gcc)");
    ExternalPrograms.ProgramResult run = ExternalPrograms.run(List.of(program, CONNECT));
    assertEquals(0, run.status(), run::output);
    assertTrue(run.output().endsWith("done\n"), run::output);
  }

  /**
   * Drives the C client's cli_mt shell, sending each command after the previous one has completed.
   */
  @Test
  void cClientShellWorks() throws Exception {
    Path cli = Path.of("/usr/lib/zookeeper/bin/cli_mt");
    ExternalPrograms.assumeInstalled(
        Files.isExecutable(cli), "The ZooKeeper C client is not installed (Debian: zookeeper-bin)");
    try (InteractiveShell shell = new InteractiveShell(List.of(cli.toString(), CONNECT))) {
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
