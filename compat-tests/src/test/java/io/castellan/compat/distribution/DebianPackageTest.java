package io.castellan.compat.distribution;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.castellan.compat.deployment.ExternalCommand;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.testing.ThirdParty;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DebianPackageTest {
  private static final Pattern SHIPPED_PATH =
      Pattern.compile("/(etc/castellan|usr/share/castellan)/[\\w./-]+");
  private static final String OVERLAY_SCRIPT =
      "compat-tests/src/test/resources/io/castellan/compat/distribution/run-on-overlay.sh";

  @Test
  void unitsAndCopyrightNameShippedFilesAndNoFileBelongsToRabbitMq(@TempDir Path root)
      throws Exception {
    Path newest = newestPackage();
    assertEquals(
        0,
        new ProcessBuilder("dpkg-deb", "--raw-extract", newest.toString(), root.toString())
            .start()
            .waitFor());

    List<String> conffiles = Files.readAllLines(root.resolve("DEBIAN/conffiles"));
    for (String unit : List.of("castellan.service", "castellan-rabbitmq.service")) {
      for (var match :
          SHIPPED_PATH
              .matcher(Files.readString(root.resolve("lib/systemd/system/" + unit)))
              .results()
              .toList()) {
        Path file = root.resolve(match.group().substring(1));
        assertTrue(
            match.group().contains("/bin/") ? Files.isExecutable(file) : Files.exists(file),
            match.group());
        assertEquals(
            match.group().startsWith("/etc"), conffiles.contains(match.group()), match.group());
      }
    }
    for (String link :
        List.of("bash-completion/completions/castellan", "zsh/vendor-completions/_castellan")) {
      assertTrue(
          Files.readString(root.resolve("usr/share/" + link)).contains(" completion "), link);
    }
    String copyright = Files.readString(root.resolve("usr/share/doc/castellan/copyright"));
    for (String name : List.of("THIRD-PARTY-NOTICES", "NOTICE", "licenses")) {
      String path = "usr/share/castellan/" + name;
      assertTrue(copyright.contains(path) && Files.exists(root.resolve(path)), path);
    }
    assertTrue(
        Files.readString(root.resolve("usr/share/castellan/licenses/org.ow2.asm.txt"))
            .contains("INRIA"));
    for (String path :
        List.of(
            "etc/rabbitmq",
            "usr/sbin",
            "usr/bin/rabbitmqctl",
            "lib/systemd/system/rabbitmq-server.service")) {
      assertFalse(Files.exists(root.resolve(path)), path);
    }
  }

  @Test
  void rootUsesRabbitMqsCommandsAndCookie(@TempDir Path scratch) throws Exception {
    String output =
        onOverlay(
            scratch,
            """
            install_package
            cmp $unit /usr/share/castellan/config/systemd/rabbitmq-server.service
            cookie=/var/lib/rabbitmq/.erlang.cookie
            echo copied >$cookie; chown rabbitmq:rabbitmq $cookie; chmod 400 $cookie
            echo 'CASTELLAN_OPTS="-Xmx256m -XX:TieredStopAtLevel=1"' >>/etc/default/castellan
            chmod a-w /var/cache/castellan-rabbitmq # No class data archive, which takes longer than it saves here.
            rabbitmq-server >/log 2>&1 &
            until grep -qs 'Server startup complete' /log; do kill -0 $! || { cat /log; exit 1; }; sleep 0.1; done
            rabbitmqctl -q --no-table-headers --erlang-cookie copied list_users
            stat -c %U /var/lib/rabbitmq/mnesia/rabbit@localhost
            rabbitmqctl -q stop; wait $!
            dpkg --purge castellan >/dev/null
            [[ ! -L /usr/sbin/rabbitmqctl && ! -e $unit ]]
            cat $cookie
            """);

    assertEquals("guest\t[administrator]\nrabbitmq\ncopied\n", output);
  }

  @Test
  void nodeOfTheOtherUnitKeepsItsDataAndCookie(@TempDir Path scratch) throws Exception {
    String output =
        onOverlay(
            scratch,
            """
            mkdir -p /var/lib/castellan/amqp
            install_package
            readlink $unit
            [ ! -e /var/lib/rabbitmq ]
            echo 'echo $(id -un) $HOME $RABBITMQ_MNESIA_BASE' | sed '1i #!/bin/sh' >/usr/share/castellan/bin/rabbitmq-server
            rabbitmq-server
            """);

    assertEquals(
        "castellan-rabbitmq.service\ncastellan /var/lib/castellan /var/lib/castellan/amqp\n",
        output);
  }

  @Test
  void rabbitMqsPackageKeepsOrTakesItsNames(@TempDir Path scratch) throws Exception {
    String output =
        onOverlay(
            scratch,
            """
            mkdir -p /p/{DEBIAN,usr/sbin,lib/systemd/system,etc}
            printf '%s\\n' 'Package: rabbitmq-server' 'Version: 1' 'Architecture: all' 'Maintainer: a' 'Description: a' >/p/DEBIAN/control
            echo /etc/theirs >/p/DEBIAN/conffiles
            echo theirs | tee /p/usr/sbin/rabbitmqctl /p/etc/theirs >/p$unit
            dpkg-deb --build /p /theirs.deb >/dev/null
            install_package
            dpkg -i /theirs.deb >/dev/null
            install_package
            dpkg --remove castellan >/dev/null
            cat /usr/sbin/rabbitmqctl $unit
            # Its purge would still delete /var/lib/rabbitmq.
            dpkg --remove rabbitmq-server >/dev/null
            install_package
            [[ ! -e /usr/sbin/rabbitmqctl && ! -e $unit ]]
            """);

    assertEquals("theirs\ntheirs\n", output);
  }

  private static String onOverlay(Path scratch, String commands) throws Exception {
    Path newest = newestPackage();
    ExternalCommand unshare =
        ExternalCommand.of("unshare", "--mount", "--pid", "--net", "--uts", "--kill-child");
    assumeTrue(unshare.with("true").succeeds(), "Namespaces need root");
    ThirdParty.require(unshare.with("ip", "link").succeeds(), "iproute2 is not installed");
    assumeFalse(Files.exists(Path.of("/var/lib/rabbitmq")), "This machine has a RabbitMQ node");
    return unshare
        .with("bash", CastellanLauncher.home().resolve(OVERLAY_SCRIPT).toString())
        .with(scratch.toString(), newest.toString())
        .with(
            """
            unit=/lib/systemd/system/rabbitmq-server.service
            install_package() {
              dpkg --force-depends -i /castellan.deb >/dev/null
              echo 'JAVA_HOME=%s' >>/etc/default/castellan
            }
            """
                    .formatted(System.getProperty("java.home"))
                + commands)
        .output();
  }

  private static Path newestPackage() throws Exception {
    List<Path> packages =
        UnpackedReleaseArchive.list(
            CastellanLauncher.home().resolve("server/target"), "castellan_*.deb");
    ThirdParty.require(!packages.isEmpty(), "there is no package; mvn verify builds it");
    ThirdParty.require(
        Files.isExecutable(Path.of("/usr/bin/dpkg-deb")), "dpkg-deb is not installed");
    return packages.stream()
        .max(Comparator.comparingLong(file -> file.toFile().lastModified()))
        .orElseThrow();
  }
}
