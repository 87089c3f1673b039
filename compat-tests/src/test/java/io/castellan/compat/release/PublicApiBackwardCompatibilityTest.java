package io.castellan.compat.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ReleasedCastellanBuild;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.config.Options;
import japicmp.model.AccessModifier;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.output.OutputFilter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that programs compiled against a release still link and compile against this version. */
class PublicApiBackwardCompatibilityTest {
  @TempDir Path directory;

  @Test
  void publicTypesAreBinaryAndSourceCompatibleWithTheFirstRelease() throws Exception {
    assertCompatible(ReleasedCastellanBuild.FIRST, ReleasedCastellanBuild.currentClasses());
  }

  @Test
  void publicTypesAreBinaryAndSourceCompatibleWithTheSecondRelease() throws Exception {
    List<Path> current = new ArrayList<>(ReleasedCastellanBuild.currentClasses());
    current.add(ReleasedCastellanBuild.currentTestKit(directory));

    Set<String> api = assertCompatible(ReleasedCastellanBuild.SECOND, current);

    assertTrue(api.contains("io.castellan.server.config.kraft.KraftConfig"));
    assertTrue(api.contains("io.castellan.testkit.EmbeddedCastellan$Builder"));
  }

  @Test
  void publicTypesAreBinaryAndSourceCompatibleWithTheThirdRelease() throws Exception {
    List<Path> current = new ArrayList<>(ReleasedCastellanBuild.currentClasses());
    current.add(ReleasedCastellanBuild.currentTestKit(directory));

    assertCompatible(ReleasedCastellanBuild.THIRD, current);
  }

  /** Returns the names of the types that were compared. */
  private Set<String> assertCompatible(ReleasedCastellanBuild release, List<Path> current)
      throws Exception {
    Path released = release.classes();
    Set<String> api = PublicApiScanner.of(released, ReleasedCastellanBuild.compileLibraries());
    assertTrue(api.contains("io.castellan.kafka.protocol.message.Produce$Request"));
    assertTrue(
        api.contains("io.castellan.server.config.ZooDisk"),
        "ZooDisk is public API because ZooCfg.disk() returns it");
    assertFalse(api.contains("io.castellan.server.lane.Lane"), "internal");

    JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
    options.setAccessModifier(AccessModifier.PROTECTED);
    options.setNoAnnotations(true);
    options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
    options.setOldClassPath(withLibraries(List.of(released)));
    options.setNewClassPath(withLibraries(current));
    List<JApiClass> compared =
        new JarArchiveComparator(options).compare(archives(List.of(released)), archives(current));

    // Filter out private and package-private members. The API comparison includes them, but they
    // are not part of the public API.
    Options visibleOnly = Options.newDefault();
    visibleOnly.setAccessModifier(AccessModifier.PROTECTED);
    new OutputFilter(visibleOnly).filter(compared);

    Set<String> notCompared = new TreeSet<>(api);
    List<String> incompatible = new ArrayList<>();
    for (JApiClass type : compared) {
      String name = type.getFullyQualifiedName();
      if (notCompared.remove(name) && isBroken(type)) {
        incompatible.add(name + " " + type.getCompatibilityChanges() + " " + brokenMembers(type));
      }
    }
    assertEquals(Set.of(), notCompared);
    assertEquals(List.of(), incompatible);
    return api;
  }

  private static List<String> brokenMembers(JApiClass type) {
    List<JApiCompatibility> members = new ArrayList<>(type.getConstructors());
    members.addAll(type.getMethods());
    members.addAll(type.getFields());
    return members.stream()
        .filter(PublicApiBackwardCompatibilityTest::isBroken)
        .map(Object::toString)
        .toList();
  }

  private static boolean isBroken(JApiCompatibility element) {
    return !element.isBinaryCompatible() || !element.isSourceCompatible();
  }

  private static List<String> withLibraries(List<Path> classes) {
    List<Path> all = new ArrayList<>(classes);
    all.addAll(ReleasedCastellanBuild.compileLibraries());
    return all.stream().map(Path::toString).toList();
  }

  /**
   * Returns class path entries as japicmp archives. japicmp reads only jars, so directories of
   * classes are packed first.
   */
  private List<JApiCmpArchive> archives(List<Path> entries) throws IOException {
    List<JApiCmpArchive> archives = new ArrayList<>();
    for (Path entry : entries) {
      Path jar = entry;
      if (Files.isDirectory(entry)) {
        jar = Files.createTempDirectory(directory, "packed").resolve("classes.jar");
        int status =
            ToolProvider.findFirst("jar")
                .orElseThrow()
                .run(System.out, System.err, "c0f", jar.toString(), "-C", entry.toString(), ".");
        assertEquals(0, status);
      }
      archives.add(new JApiCmpArchive(jar.toFile(), "0"));
    }
    return archives;
  }
}
