package io.castellan.server.architecture;

import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreeScanner;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * Finds code that searches the result of {@code getMessage()}, directly or through local variables.
 * It reads the sources, because ArchUnit does not follow values.
 */
final class MessageSearches extends TreeScanner<Void, Void> {
  private static final Set<String> SEARCHES =
      Set.of("contains", "startsWith", "endsWith", "matches", "indexOf");

  private final Set<String> messages = new HashSet<>();
  private boolean found;

  /** Returns the names of the files that have such a search, without {@code .java}. */
  static Set<String> in(List<Path> sources) throws IOException {
    JavaCompiler javac = ToolProvider.getSystemJavaCompiler();
    Set<String> names = new TreeSet<>();
    try (StandardJavaFileManager files = javac.getStandardFileManager(null, null, null)) {
      var units = files.getJavaFileObjectsFromPaths(new ArrayList<>(sources));
      var task = (JavacTask) javac.getTask(null, files, null, List.of("-proc:none"), null, units);
      for (CompilationUnitTree unit : task.parse()) {
        var searches = new MessageSearches();
        searches.scan(unit, null);
        if (searches.found) {
          names.add(unit.getSourceFile().getName().replaceAll(".*/|\\.java$", ""));
        }
      }
    }
    return names;
  }

  @Override
  public Void visitMethod(MethodTree method, Void unused) {
    messages.clear();
    return super.visitMethod(method, null);
  }

  @Override
  public Void visitVariable(VariableTree variable, Void unused) {
    boolean isText = variable.getType() == null || variable.getType().toString().equals("String");
    if (isText && hasMessage(String.valueOf(variable.getInitializer()))) {
      messages.add(variable.getName().toString());
    }
    return super.visitVariable(variable, null);
  }

  @Override
  public Void visitMemberSelect(MemberSelectTree select, Void unused) {
    found |=
        SEARCHES.contains(select.getIdentifier().toString())
            && hasMessage(select.getExpression().toString());
    return super.visitMemberSelect(select, null);
  }

  private boolean hasMessage(String expression) {
    return expression.contains("getMessage()")
        || Stream.of(expression.split("\\W+", -1)).anyMatch(messages::contains);
  }
}
