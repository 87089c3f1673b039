package io.castellan.compat.release;

import java.io.IOException;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.jspecify.annotations.Nullable;

/** Finds the public API of a build: its entry points and every type that their members expose. */
final class PublicApiScanner {
  /**
   * Matches the class names of the public API's entry points. Keep in sync with "Public API" in
   * docs/develop/architecture.md.
   */
  private static final Pattern ENTRY_POINTS =
      Pattern.compile(
          "io\\.castellan\\.((zk|kafka)\\.protocol\\..*|testkit\\.\\w+"
              + "|server\\.(Castellan|Node|StartException"
              + "|config\\.(ZooCfg|BrokerConfig|ConfigException)|main\\..*|logging\\.Logging))");

  private final Set<String> names = new TreeSet<>();

  private PublicApiScanner() {}

  /** Returns the binary names of the public API's types among the classes in a jar. */
  static Set<String> of(Path jar, ClassLoader loader) throws IOException, ClassNotFoundException {
    PublicApiScanner api = new PublicApiScanner();
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      for (String file :
          zip.stream().map(ZipEntry::getName).filter(f -> f.endsWith(".class")).toList()) {
        String name = file.replace(".class", "").replace('/', '.');
        if (ENTRY_POINTS.matcher(name).matches() && !name.contains("$")) {
          api.add(Class.forName(name, false, loader));
        }
      }
    }
    return api.names;
  }

  private void add(@Nullable Type type) {
    if (type instanceof ParameterizedType generic) {
      add(generic.getRawType());
      addAll(generic.getActualTypeArguments());
    } else if (type instanceof WildcardType wildcard) {
      addAll(wildcard.getUpperBounds());
      addAll(wildcard.getLowerBounds());
    } else if (type instanceof GenericArrayType array) {
      add(array.getGenericComponentType());
    } else if (type instanceof Class<?> raw) {
      add(raw.getComponentType());
      if (raw.getName().startsWith("io.castellan.")
          && isVisible(raw.getModifiers())
          && names.add(raw.getName())) {
        addMembers(raw);
      }
    }
  }

  private void addMembers(Class<?> type) {
    add(type.getGenericSuperclass());
    addAll(type.getGenericInterfaces());
    addAll(type.getDeclaredClasses());
    for (Field field : type.getDeclaredFields()) {
      if (isVisible(field.getModifiers())) {
        add(field.getGenericType());
      }
    }
    List<Executable> executables = new ArrayList<>(List.of(type.getDeclaredConstructors()));
    executables.addAll(List.of(type.getDeclaredMethods()));
    for (Executable executable : executables) {
      if (isVisible(executable.getModifiers())) {
        addAll(executable.getGenericParameterTypes());
        addAll(executable.getGenericExceptionTypes());
        if (executable instanceof Method method) {
          add(method.getGenericReturnType());
        }
      }
    }
  }

  private void addAll(Type[] types) {
    for (Type type : types) {
      add(type);
    }
  }

  static boolean isVisible(int modifiers) {
    return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
  }
}
