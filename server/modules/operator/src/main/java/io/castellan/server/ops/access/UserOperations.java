package io.castellan.server.ops.access;

import io.castellan.server.auth.ScramHash;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.MetadataCalls;
import io.castellan.server.kafkaclient.admin.ChangeBarrier;
import io.castellan.server.kafkaclient.admin.ScramCalls;
import io.castellan.server.kafkaclient.admin.ScramCalls.ScramUser;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Lists and changes SCRAM credentials (KIP-554). A change returns when the brokers list it. */
public record UserOperations(KafkaClusterClient kafka, ChangeBarrier barrier) {

  public static List<ScramUser> list(KafkaClusterClient kafka) {
    return kafka.admin().scramUsers().stream()
        .sorted(Comparator.comparing(ScramUser::name).thenComparing(ScramUser::mechanism))
        .toList();
  }

  /** Returns why nobody would mean this name for a new user, or null. Brokers take any name. */
  public static @Nullable String objection(String name) {
    if (name.startsWith("User:")) {
      return "Give the name without User:, which only an ACL's principal has.";
    } else if (name.matches(".*[,;].*") && !AclNames.isSubject(name)) {
      return "'" + name + "' looks like a list. Create each user by itself.";
    } else if (name.equals("*")) {
      return "* is no wildcard here, and in an ACL it would stand for every user.";
    }
    try {
      NameValidator.checkMeant(name);
      return null;
    } catch (OperationException e) {
      return e.getMessage();
    }
  }

  /**
   * Sets one user's password for some mechanisms.
   *
   * @param present the user's credentials, as far as the caller wants to wait for their replacement
   */
  public void setPasswords(List<NewPassword> passwords, List<ScramUser> present) {
    for (String name : passwords.stream().map(NewPassword::name).distinct().toList()) {
      String objection = objection(name);
      if (objection != null && list(kafka).stream().noneMatch(user -> user.name().equals(name))) {
        throw OperationException.badRequest(objection);
      }
    }
    changeEach(
        passwords,
        NewPassword::mechanism,
        each -> {
          int iterations =
              Objects.requireNonNullElse(each.iterations(), NewPassword.MIN_ITERATIONS);
          // Brokers show only the iterations, so another number must mark the new password's
          // arrival.
          if (present.contains(new ScramUser(each.name(), each.mechanism(), iterations))) {
            set(each, iterations == NewPassword.MIN_ITERATIONS ? iterations + 1 : iterations - 1);
            try {
              set(each, iterations);
            } catch (OperationException e) {
              throw e.withMessage(
                  e.getMessage()
                      + " The new password is already valid for "
                      + each.mechanism()
                      + ".");
            }
          } else {
            set(each, iterations);
          }
        });
  }

  private void set(NewPassword password, int iterations) {
    ScramHash hash = NewPassword.hashOf(password.mechanism());
    kafka.admin().setPassword(password.name(), hash, password.password(), iterations);
    await(
        users -> users.contains(new ScramUser(password.name(), password.mechanism(), iterations)));
  }

  public void delete(String name, List<String> mechanisms) {
    NameValidator.checked("user name", name);
    changeEach(
        mechanisms,
        mechanism -> mechanism,
        mechanism -> {
          kafka.admin().deletePassword(name, NewPassword.hashOf(mechanism));
          await(users ->
              users.stream()
                  .noneMatch(
                      user -> user.name().equals(name) && user.mechanism().equals(mechanism)));
        });
  }

  /** Each mechanism takes a request of its own, so a failure says what was done before it. */
  private <T> void changeEach(
      List<T> credentials, Function<T, String> mechanism, Consumer<T> change) {
    // Connect to every broker now. Users who change their own credential cannot log in afterwards.
    barrier.await(MetadataCalls.brokers(), connected -> true);
    StringBuilder done = new StringBuilder();
    for (T credential : credentials) {
      try {
        change.accept(credential);
      } catch (OperationException e) {
        throw e.withMessage(e.getMessage() + done);
      }
      done.append(" The change was made for ").append(mechanism.apply(credential)).append('.');
    }
  }

  private void await(Predicate<List<ScramUser>> shows) {
    barrier.await(
        ScramCalls.describe(), users -> users.error().failed() || shows.test(users.value()));
  }
}
