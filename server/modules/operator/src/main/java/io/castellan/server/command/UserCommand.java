package io.castellan.server.command;

import io.castellan.server.auth.ScramHash;
import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Confirmation;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.PasswordOptions;
import io.castellan.server.cli.Terminal;
import io.castellan.server.cli.TextTable;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.admin.ScramCalls.ScramUser;
import io.castellan.server.ops.access.NewPassword;
import io.castellan.server.ops.access.UserOperations;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code castellan user}. */
@Command(
    name = "user",
    description = "List, create, alter and delete SCRAM users",
    subcommands = {
      UserCommand.ListUsers.class,
      UserCommand.Create.class,
      UserCommand.Alter.class,
      UserCommand.Delete.class
    })
public final class UserCommand {
  /** The user with which the nodes of {@code castellan init} log in to each other. */
  public static final String NODE_USER = "castellan-node";

  private static final String MECHANISM_HELP = "Only SCRAM-SHA-256 or only SCRAM-SHA-512";

  @Command(name = "list", description = "List the users and their mechanisms")
  static final class ListUsers implements CommandAction {
    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      AdminSession session = options.open(call);
      List<ScramUser> users = UserOperations.list(session.kafka());
      session.print(users, () -> table(users).print(call.terminal()));
      return session.finish();
    }
  }

  /** The arguments that {@code create} and {@code alter} share. */
  static final class Credential {
    @Parameters(paramLabel = "USER", description = "The name, without User:")
    String name = "";

    @Option(names = "--mechanism", paramLabel = "NAME", description = MECHANISM_HELP)
    @Nullable String mechanism;

    @Option(
        names = "--iterations",
        paramLabel = "N",
        description = "From 4096 to 16384 (default: the present number, or 4096)")
    @Nullable Integer iterations;

    @Mixin PasswordOptions password = new PasswordOptions();

    /** Checks the arguments before a password is asked for, and returns what the user has now. */
    List<ScramUser> present(AdminSession session) {
      mechanisms(mechanism)
          .forEach(each -> AdminOptions.valid(() -> new NewPassword(name, each, "-", iterations)));
      return UserOperations.list(session.kafka()).stream()
          .filter(user -> user.name().equals(name))
          .toList();
    }

    void set(Terminal terminal, AdminSession session, List<ScramUser> present) throws IOException {
      Map<String, Integer> before = new TreeMap<>();
      present.forEach(user -> before.put(user.mechanism(), user.iterations()));
      Collection<String> chosen =
          mechanism == null && !before.isEmpty() ? before.keySet() : mechanisms(mechanism);
      String secret = password.read(terminal, name);
      AdminOptions.require(
          password.isGiven() || secret.equals(password.read(terminal, name + ", again")),
          "The two passwords differ");
      List<NewPassword> passwords = new ArrayList<>();
      for (String each : chosen) {
        Integer count = iterations == null ? before.get(each) : iterations;
        passwords.add(AdminOptions.valid(() -> new NewPassword(name, each, secret, count)));
      }
      session.change(
          present.isEmpty() ? "Created" : "Altered",
          "user",
          name,
          () -> operations(session).setPasswords(passwords, present));
      before.keySet().stream()
          .filter(each -> !chosen.contains(each))
          .forEach(each -> terminal.notice("The password for " + each + " stays as it was."));
    }
  }

  @Command(name = "create", description = "Create a user, by default for both SCRAM mechanisms")
  static final class Create implements CommandAction {
    @Mixin Credential user = new Credential();

    @Option(names = "--if-not-exists", description = "Leave an existing user as it is, and succeed")
    boolean ifNotExists;

    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      String objection = UserOperations.objection(user.name);
      AdminOptions.require(objection == null, String.valueOf(objection));
      AdminSession session = options.open(call);
      if (user.present(session).isEmpty()) {
        user.set(call.terminal(), session, List.of());
      } else if (ifNotExists) {
        session.unchanged(user.name, "User " + user.name + " already exists");
      } else {
        throw OperationException.conflict(
            "User "
                + user.name
                + " already exists. Change its password with castellan user alter.");
      }
      return session.finishChanges();
    }
  }

  @Command(
      name = "alter",
      description = "Change a user's password, by default for each mechanism that it has")
  static final class Alter implements CommandAction {
    @Mixin Credential user = new Credential();
    @Mixin Confirmation confirmation = new Confirmation();
    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      AdminSession session = options.open(call);
      List<ScramUser> present = user.present(session);
      if (present.isEmpty()) {
        throw OperationException.notFound("User " + user.name + " does not exist.");
      }
      if (warnOfLockout(call.terminal(), session, user.name)) {
        session.confirm(confirmation, "change the password of user " + user.name);
      }
      user.set(call.terminal(), session, present);
      return session.finishChanges();
    }
  }

  @Command(
      name = "delete",
      description = "Delete users. Their ACLs, quotas and open connections remain")
  static final class Delete implements CommandAction {
    @Parameters(paramLabel = "USER", arity = "1..*", description = "The names of the users")
    Set<String> names = new LinkedHashSet<>();

    @Option(names = "--mechanism", paramLabel = "NAME", description = MECHANISM_HELP)
    @Nullable String mechanism;

    @Option(names = "--if-exists", description = "Succeed if a user does not exist")
    boolean ifExists;

    @Mixin Confirmation confirmation = new Confirmation();
    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      List<String> chosen = mechanisms(mechanism);
      AdminSession session = options.open(call);
      List<ScramUser> all = UserOperations.list(session.kafka());
      Set<String> existing = all.stream().map(ScramUser::name).collect(Collectors.toSet());
      List<ScramUser> found =
          all.stream()
              .filter(user -> names.contains(user.name()) && chosen.contains(user.mechanism()))
              .toList();
      Map<String, List<String>> byUser = new TreeMap<>();
      found.forEach(user ->
          byUser.computeIfAbsent(user.name(), name -> new ArrayList<>()).add(user.mechanism()));
      for (String name : names) {
        if (!byUser.containsKey(name)) {
          if (!existing.contains(name)) {
            AdminOptions.refuseList("user", name, existing::contains);
            AdminOptions.require(
                !existing.contains(name.replaceFirst("^User:", "")),
                "Give the name without User:, which only an ACL's principal has");
          }
          session.absent(
              ifExists,
              name,
              "User "
                  + name
                  + (mechanism == null
                      ? " does not exist"
                      : " has no password for " + chosen.get(0)));
        }
      }
      String part = mechanism == null ? "" : "the " + chosen.get(0) + " password of ";
      if (!found.isEmpty()) {
        session.preview(table(found));
        call.terminal().notice("A user's ACLs, quotas and open connections remain.");
        byUser.keySet().forEach(name -> warnOfLockout(call.terminal(), session, name));
        session.confirm(
            confirmation, "delete " + part + AdminSession.subject("user", byUser.keySet()));
      }
      byUser.forEach((name, own) ->
          session.change(
              "Deleted", part + "user", name, () -> operations(session).delete(name, own)));
      return session.finishChanges();
    }
  }

  /** Warns, and returns true, if the nodes or this command log in as the user. */
  private static boolean warnOfLockout(Terminal terminal, AdminSession session, String name) {
    if (name.equals(NODE_USER)) {
      terminal.notice(
          "The nodes log in to each other as "
              + name
              + ". Without the password in their files, new connections between them fail, and replication stops.");
      return true;
    } else if (name.equals(session.user())) {
      terminal.notice(
          "You are logged in as "
              + name
              + ". Profiles and files with the present password will stop working.");
      return true;
    }
    return false;
  }

  private static List<String> mechanisms(@Nullable String chosen) {
    return chosen == null
        ? Stream.of(ScramHash.values()).map(ScramHash::mechanism).toList()
        : List.of(AdminOptions.valid(() -> NewPassword.hashOf(chosen)).mechanism());
  }

  private static UserOperations operations(AdminSession session) {
    return new UserOperations(session.kafka(), session.barrier());
  }

  private static TextTable table(List<ScramUser> users) {
    var table = new TextTable("USER", "MECHANISM", "ITERATIONS");
    users.forEach(user -> table.add(user.name(), user.mechanism(), user.iterations()));
    return table;
  }
}
