package io.castellan.server.ops.access;

import static io.castellan.server.failure.OperationException.badRequest;

import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.kafkaclient.admin.AclBinding.ResourceType;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;

/**
 * Reads the names in an ACL as people write them. Brokers store any text, and an ACL that matches
 * no one allows or denies nothing. A backslash makes a comma, a semicolon or a * part of a name.
 */
public final class AclNames {
  private static final Pattern COMMA = Pattern.compile("(?<!\\\\),");
  private static final Pattern SEPARATOR = Pattern.compile("(?<!\\\\)[,;\uff0c\uff1b]");
  private static final Pattern STAR = Pattern.compile("(?<!\\\\)\\*");
  private static final Pattern TYPED = Pattern.compile("(?s)\\s*[A-Za-z]\\w*:.*");

  /** The start of a certificate's subject, or of one of its parts, such as {@code CN=app}. */
  private static final Pattern ATTRIBUTE = Pattern.compile("(?s)\\s*[\\w.]+\\s*=[^=].*");

  private AclNames() {}

  /** Splits a list at its commas, and leaves the backslashes in. */
  public static List<String> split(String list) {
    return Stream.of(COMMA.split(list, -1)).map(String::strip).toList();
  }

  /** Splits a list of principals, and gives each its type. A certificate's subject stays whole. */
  public static List<String> splitPrincipals(String list) {
    List<String> names = new ArrayList<>();
    for (String part : COMMA.split(list, -1)) {
      int last = names.size() - 1;
      if (last >= 0 && isSubject(nameOf(names.get(last))) && !TYPED.matcher(part).matches()) {
        names.set(last, names.get(last) + "," + part);
      } else {
        names.add(withType(part.strip()));
      }
    }
    return names;
  }

  /** Returns {@code User:alice} for {@code alice}. */
  public static String withType(String principal) {
    return principal.contains(":") ? principal : "User:" + principal.strip();
  }

  /** Returns one principal as brokers compare it. */
  public static String principal(String text) {
    String principal = NameValidator.checked("principal", text.strip());
    if (!principal.matches("[^:\\s]+:\\S.*")) {
      throw badRequest("A principal has a type and a name, such as User:alice.");
    } else if (!principal.matches("(?!USER:)[A-Z]\\w*:.*")) {
      throw badRequest(
          "A principal with a colon starts with its type, which is case-sensitive, as in User:alice.");
    }
    String name = nameOf(principal);
    boolean isSubject = isSubject(name);
    // The subject of a wildcard certificate has a *.
    if (principal.startsWith("User:") && hasStar(name) && (!isSubject || name.endsWith("*"))) {
      throw badRequest("A * within a principal is not a wildcard. Name each user, or all with *.");
    } else if (name.matches("(?i)(.*[\\h,;|\uff0c\uff1b])?User:.*")) {
      throw badRequest(principal + " has User: twice. Give each principal by itself.");
    } else if (isSubject) {
      checkSubject(name);
      return principal;
    }
    return principal.substring(0, principal.length() - name.length()) + single(name);
  }

  /** Returns the name or prefix of one resource as brokers compare it. */
  public static String resource(ResourceType type, String text) {
    String name = NameValidator.checked("resource name", text.strip());
    if (name.equals("*")) {
      return name;
    } else if (type == ResourceType.USER) {
      return principal(name);
    } else if (hasStar(name)) {
      throw badRequest(
          "A * within a name is not a wildcard. Use a prefix, or * alone for all resources.");
    }
    String plain = single(name);
    if (type == ResourceType.TOPIC && !plain.matches("[a-zA-Z0-9._-]{1,249}")) {
      throw badRequest(
          "'%s' is not a topic name, which has up to 249 letters, digits, dots, underscores and hyphens."
              .formatted(plain));
    }
    return plain;
  }

  /** Returns one host as brokers compare it. */
  public static String host(String text) {
    String host = AclRules.host(NameValidator.checked("host", text.strip()));
    if (host == null) {
      throw badRequest("The host must be an IP address, a CIDR range or *, not " + text + ".");
    } else if (host.matches("[0.:]+")) {
      throw badRequest("No client has the address " + text + ". For any host, use *.");
    }
    return host;
  }

  /** Returns a sentence for each name that is valid, but that matches no one on most clusters. */
  public static List<String> doubts(List<AclBinding> acls) {
    List<String> doubts = new ArrayList<>();
    for (String principal : acls.stream().map(AclBinding::principal).distinct().toList()) {
      String name = nameOf(principal);
      if (!principal.startsWith("User:")) {
        doubts.add(principal + " matches no one, unless a plug-in of the brokers knows its type.");
      } else if (name.equalsIgnoreCase("ANONYMOUS") && !name.equals("ANONYMOUS")) {
        doubts.add("Clients without a login are User:ANONYMOUS, and not " + principal + ".");
      } else if (!isSubject(name) && name.matches(".*[ |].*")) {
        doubts.add("'" + name + "' is taken as the name of one user.");
      } else if (isSubject(name) && !asBrokersSpell(name).equals(name)) {
        doubts.add("Brokers spell a certificate's " + name + " as " + asBrokersSpell(name) + ".");
      }
    }
    acls.stream()
        .filter(acl -> acl.resourceType() != ResourceType.USER)
        .map(AclBinding::resourceName)
        .filter(name -> name.matches(".*[ |].*"))
        .distinct()
        .forEach(name -> doubts.add("'" + name + "' is taken as the name of one resource."));
    return doubts;
  }

  static boolean isSubject(String name) {
    return ATTRIBUTE.matcher(name).matches();
  }

  private static void checkSubject(String subject) {
    NameValidator.checkMeant(subject);
    List<String> parts = new ArrayList<>();
    for (String part : split(subject)) {
      if (!isSubject(part)) {
        throw badRequest(
            "'%s' is no part of a certificate's name. Write \\, for a comma within a part, or User: before a further principal."
                .formatted(part));
      }
      parts.add(part.replaceFirst("\\s*=\\s*", "="));
    }
    if (!String.join(",", parts).equals(subject)) {
      throw badRequest(
          "Brokers spell a certificate's name without those spaces. Write "
              + String.join(",", parts));
    }
  }

  private static String asBrokersSpell(String subject) {
    try {
      return new X500Principal(subject).getName();
    } catch (IllegalArgumentException unknownAttribute) {
      return subject;
    }
  }

  private static String single(String name) {
    NameValidator.checkMeant(name);
    if (SEPARATOR.matcher(name).find()) {
      throw badRequest(
          "'%s' looks like a list. Give each name by itself. If it is one name, put \\ before its commas and semicolons."
              .formatted(name));
    }
    return name.replaceAll("\\\\([,;*\uff0c\uff1b])", "$1");
  }

  private static boolean hasStar(String name) {
    return !name.equals("*") && STAR.matcher(name).find();
  }

  private static String nameOf(String principal) {
    return principal.substring(principal.indexOf(':') + 1);
  }
}
