package io.castellan.compat.release;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compiles two versions of a type {@code A}. In each line, {@code [x|y]} changes x to y. */
class ApiSignatureTest {
  private static final String BREAKING =
      """
      public class [A|B] {}
      [public|] interface A {}
      [public|protected] interface A {}
      public [|final] class A {}
      public [|abstract] class A {}
      public [static|] class A { private A() {} }
      public [|sealed] interface A {} record B() implements A {}
      public [interface|abstract static class] A {}
      public [record A()|static final class A] {}
      public class A[<T>|<T, U>] {}
      public class A<T [|extends Number]> {}
      public class A [extends Thread|] {}
      public class A [implements Cloneable|] {}
      public class A extends B {} class B [implements Cloneable|] {}
      public class A extends ArrayList<[String|Long]> {}
      public class A extends [RuntimeException|Exception] {}
      public class A [|extends Exception] {}
      public class A { [|public A(int i) {}] }
      public class A { [public|protected] A() {} }
      public class A { public A() [|throws Exception] {} }
      public record A(int i [|, int j]) {}
      public enum A { X [, Y|] }
      public class A { [public void m() {}|] }
      public class A { [protected|] void m() {} }
      public class A { [public|protected] void m() {} }
      public class A { public [|final] void m() {} }
      public class A { public [|static] void m() {} }
      public class A { public [static|] void m() {} }
      public class A { public native [Object|String] m(); }
      public class A { public native List<[String|Long]> m(); }
      public class A { public void m([int|long] i) {} }
      public class A { public void m(List<[String|Long]> i) {} }
      public class A { public <T [|extends Number]> void m(T t) {} }
      public class A { public void m(int[...|[]] i) {} }
      public class A { public void m() [|throws Exception] {} }
      public class A { public void m() [throws Exception|] {} }
      public class A extends B {} class B { [public void m() {}|] }
      public class A extends B {} class B { [protected void m() {}|] }
      public class A extends B { [|public final void m() {}] } public class B { public void m() {} }
      public abstract class A { public [void m() {}|abstract void m();] }
      public abstract class A { [|protected abstract void m();] }
      public abstract class A extends B {} abstract class B { [|public abstract void m();] }
      public abstract class A [|implements Runnable] {}
      public interface A { [|void m();] }
      public interface A { [default void m() {}|void m();] }
      public interface A { [void m();|default void m() {}] }
      public class A { public [void m() {}|native void m();] }
      public interface A { [default|static] void m() {} }
      public interface A { [static|default] void m() {} }
      public interface A extends B {} interface B { [|void m();] }
      public @interface A { [|int i();] }
      public @interface A { int i() [default 1|]; }
      public class A { [public int i;|] }
      public class A { [public|protected] int i; }
      public class A { public [|final] int i = 0; }
      public class A { public [|static] int i; }
      public class A { public [static|] int i; }
      public class A { public [int|long] i; }
      public class A { public List<[String|Long]> i; }
      public class A extends B {} class B { [public int i;|] }
      public class A extends B { [|private int i;] } class B { public int i; }
      public class A extends B { [|public static int i;] } class B { public static int i; }
      """;

  private static final String COMPATIBLE =
      """
      public class A { public A() {} [|public A(int i) {} public int i; public void m() {}] }
      public class A { [private int i; void m() {}|] }
      public [final|] class A { [protected final|public synchronized] void m() {} }
      public [abstract|] class A [|implements Cloneable] {}
      public class A extends [RuntimeException|IllegalStateException] {}
      public class A { [public String toString() { return ""; }|] }
      public class A extends B { [public void m() {}|] } public class B { [|public void m() {}] }
      public interface A extends Runnable { [|default void m() {}] }
      public record A(int i [|, int j]) { [|public A(int i) { this(i, 0); }] }
      public [final|sealed] class A {} [|final class B extends A {}]
      public enum A { X [|, Y] }
      """;

  @TempDir Path directory;

  @Test
  void reportsEachKindOfBreak() throws Exception {
    assertEquals(List.of(), misjudged(BREAKING.lines().toList(), true));
  }

  @Test
  void allowsCompatibleChanges() throws Exception {
    assertEquals(List.of(), misjudged(COMPATIBLE.lines().toList(), false));
  }

  private List<String> misjudged(List<String> changes, boolean breaking) throws Exception {
    List<String> misjudged = new ArrayList<>();
    try (URLClassLoader before = compile(changes, 1);
        URLClassLoader after = compile(changes, 2)) {
      for (int i = 0; i < changes.size(); i++) {
        String text =
            ApiSignature.of(List.of("io.castellan.Case" + i + "$A"), before)
                .textWithout(new ApiSignature());
        ApiSignature signature = new ApiSignature().add(text);
        assertEquals(List.of(), signature.breaksIn(before));
        if (signature.breaksIn(after).isEmpty() == breaking) {
          misjudged.add(changes.get(i));
        }
      }
    }
    return misjudged;
  }

  private URLClassLoader compile(List<String> changes, int version) throws IOException {
    StringBuilder source = new StringBuilder("package io.castellan; import java.util.*;\n");
    for (int i = 0; i < changes.size(); i++) {
      String types = changes.get(i).replaceAll("\\[(.*?)\\|((?:\\[]|.)*?)]", "$" + version);
      source.append("class Case%d { %s }\n".formatted(i, types));
    }
    Path classes = Files.createDirectory(directory.resolve("version" + version));
    Path file = Files.writeString(classes.resolve("Cases.java"), source);
    String path = classes.toString();
    assertEquals(
        0,
        ToolProvider.findFirst("javac")
            .orElseThrow()
            .run(System.out, System.err, "-proc:none", "-cp", path, "-d", path, file.toString()));
    return new URLClassLoader(new URL[] {classes.toUri().toURL()}, null);
  }
}
