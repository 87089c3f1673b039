package io.castellan.compat.release;

import static java.util.stream.Collectors.joining;

import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.GenericDeclaration;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What programs may rely on in some types: for each, a line for its declaration, each supertype and
 * each member. A line that does not say {@code protected} is public. Names in {@code java.lang} and
 * in the type's own package are not qualified.
 */
final class ApiSignature {
  private static final String INDENT = "  ";
  private static final Pattern IN_EVERY_RECORD =
      Pattern.compile(".* (toString\\(|hashCode\\(|equals\\(java.lang.Object)\\)");

  /** The modifiers that a later version may drop. */
  private static final List<String> RESTRICTIONS =
      List.of("protected ", "final ", "sealed ", "abstract (?=(static )?class)");

  private final Map<String, Set<String>> linesByType = new TreeMap<>();

  static ApiSignature of(Collection<String> types, ClassLoader loader)
      throws ClassNotFoundException {
    ApiSignature signature = new ApiSignature();
    for (String name : types) {
      signature.linesByType.put(name, describe(loader.loadClass(name), false));
    }
    return signature;
  }

  /** Adds the result of {@link #textWithout}. */
  ApiSignature add(String text) {
    Set<String> lines = new TreeSet<>();
    for (String line : text.lines().toList()) {
      if (line.startsWith(INDENT)) {
        lines.add(line.strip());
      } else {
        lines = linesByType.computeIfAbsent(line, type -> new TreeSet<>());
      }
    }
    return this;
  }

  Set<String> types() {
    return linesByType.keySet();
  }

  /** Returns the lines that an earlier signature lacks. */
  String textWithout(ApiSignature earlier) {
    StringBuilder text = new StringBuilder();
    linesByType.forEach((type, lines) -> {
      Set<String> added = new LinkedHashSet<>(lines);
      added.removeAll(earlier.linesByType.getOrDefault(type, Set.of()));
      if (!added.isEmpty()) {
        text.append(type).append('\n');
        added.forEach(line -> text.append(INDENT).append(line).append('\n'));
      }
    });
    return text.toString();
  }

  /** Returns why a program for this signature might not link or compile with a later version. */
  List<String> breaksIn(ClassLoader later) {
    List<String> breaks = new ArrayList<>();
    linesByType.forEach((type, promised) -> {
      try {
        Set<String> present = describe(later.loadClass(type), true);
        promised.stream()
            .filter(line -> Collections.disjoint(present, compatibleForms(line)))
            .forEach(line -> breaks.add(type + " has lost: " + line));
        present.stream()
            .filter(
                line -> line.matches("(protected )?abstract .*\\(.*") && !promised.contains(line))
            .forEach(line -> breaks.add(type + " now requires: " + line));
      } catch (ClassNotFoundException e) {
        breaks.add(type + " is gone");
      }
    });
    return breaks;
  }

  private static Set<String> compatibleForms(String line) {
    Set<String> forms = new HashSet<>(List.of(line, line.replaceFirst("^(.*)final ", "sealed $1")));
    for (String modifier : RESTRICTIONS) {
      forms.addAll(forms.stream().map(form -> form.replaceFirst(modifier, "")).toList());
    }
    return forms;
  }

  /**
   * Returns a type's lines.
   *
   * @param complete whether to include all that it inherits from the JDK and from libraries, which
   *     varies with their versions
   */
  private static Set<String> describe(Class<?> type, boolean complete) {
    Set<String> supertypes = new TreeSet<>();
    Set<Class<?>> hierarchy = new LinkedHashSet<>();
    walk(type, complete, hierarchy, supertypes);
    List<String> lines = new ArrayList<>(List.of(declaration(type)));
    lines.addAll(supertypes);
    lines.addAll(fields(hierarchy));
    Stream.concat(Stream.of(type.getDeclaredConstructors()), methods(type))
        .filter(member -> PublicApiScanner.isVisible(member.getModifiers()))
        .filter(member ->
            hierarchy.contains(member.getDeclaringClass())
                || Modifier.isAbstract(member.getModifiers()))
        .map(ApiSignature::signature)
        .filter(line -> !type.isRecord() || !IN_EVERY_RECORD.matcher(line).matches())
        .sorted()
        .forEach(lines::add);
    Pattern implied =
        Pattern.compile("(java\\.lang|" + Pattern.quote(type.getPackageName()) + ")\\.(?=[A-Z])");
    return lines.stream()
        .map(line -> implied.matcher(line).replaceAll(""))
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  private static void walk(
      Class<?> type, boolean complete, Set<Class<?>> hierarchy, Set<String> supertypes) {
    if ((complete || type.getName().startsWith("io.castellan.")) && hierarchy.add(type)) {
      for (Type parent :
          Stream.concat(
                  Stream.ofNullable(type.getGenericSuperclass()),
                  Stream.of(type.getGenericInterfaces()))
              .toList()) {
        Class<?> raw =
            (Class<?>)
                (parent instanceof ParameterizedType generic ? generic.getRawType() : parent);
        if (raw != Object.class && raw != Record.class) {
          supertypes.add("extends " + parent.getTypeName());
        }
        walk(raw, complete, hierarchy, supertypes);
      }
    }
  }

  private static String declaration(Class<?> type) {
    String kind = "class";
    if (type.isInterface()) {
      kind = type.isAnnotation() ? "@interface" : "interface";
    } else if (type.isEnum() || type.isRecord()) {
      kind = type.isEnum() ? "enum" : "record";
    } else if (Throwable.class.isAssignableFrom(type)) {
      kind = "class, throwable";
    }
    return ((type.isSealed() ? "sealed " : "")
            + modifiers(type.getModifiers())
            + kind
            + " "
            + typeParameters(type))
        .strip();
  }

  private static Collection<String> fields(Set<Class<?>> hierarchy) {
    Set<String> names = new HashSet<>();
    Map<String, String> visible = new TreeMap<>();
    for (Class<?> owner : hierarchy) {
      for (Field field : owner.getDeclaredFields()) {
        String name = field.getName();
        boolean hidden = !names.add(name);
        if (PublicApiScanner.isVisible(field.getModifiers())) {
          if (hidden) {
            visible.computeIfPresent(name, (key, line) -> line + ", which hides another");
          } else {
            visible.put(
                name,
                modifiers(field.getModifiers())
                    + field.getGenericType().getTypeName()
                    + " "
                    + name);
          }
        }
      }
    }
    return visible.values();
  }

  /** Returns the declared and inherited methods, without those that are overridden. */
  private static Stream<Method> methods(Class<?> type) {
    Map<String, Method> nearest = new HashMap<>();
    for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
      for (Method method : owner.getDeclaredMethods()) {
        String descriptor =
            method.getName() + List.of(method.getParameterTypes()) + method.getReturnType();
        nearest.putIfAbsent(descriptor, method);
      }
    }
    return Stream.concat(nearest.values().stream(), Stream.of(type.getMethods()));
  }

  private static String signature(Executable member) {
    String name = "new";
    String defaultValue = "";
    if (member instanceof Method method) {
      name = method.getGenericReturnType().getTypeName() + " " + method.getName();
      defaultValue = method.getDefaultValue() == null ? "" : " default";
    }
    String parameters = names(member.getGenericParameterTypes(), ", ");
    String thrown =
        Stream.of(member.getGenericExceptionTypes())
            .map(Type::getTypeName)
            .sorted()
            .collect(joining(", "));
    return modifiers(member.getModifiers())
        + typeParameters(member)
        + name
        + "("
        + (member.isVarArgs() ? parameters.replaceFirst("\\[]$", "...") : parameters)
        + ")"
        + (thrown.isEmpty() ? "" : " throws " + thrown)
        + defaultValue;
  }

  private static String modifiers(int all) {
    int shown =
        all
            & (Modifier.PROTECTED
                | Modifier.ABSTRACT
                | Modifier.STATIC
                | Modifier.FINAL
                | Modifier.NATIVE);
    return (PublicApiScanner.isVisible(all) ? "" : "private ")
        + (shown == 0 ? "" : Modifier.toString(shown) + " ");
  }

  private static String typeParameters(GenericDeclaration declaration) {
    StringJoiner text = new StringJoiner(", ", "<", "> ").setEmptyValue("");
    for (TypeVariable<?> variable : declaration.getTypeParameters()) {
      text.add(variable.getName() + " extends " + names(variable.getBounds(), " & "));
    }
    return text.toString();
  }

  private static String names(Type[] types, String separator) {
    return Stream.of(types).map(Type::getTypeName).collect(joining(separator));
  }
}
