package io.castellan.server.console.access;

import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.kafkaclient.admin.ScramCalls.ScramUser;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.access.NewPassword;
import io.castellan.server.ops.access.UserOperations;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One page of the cluster's SCRAM credentials (KIP-554), and the actions that change them. */
public record ScramUsers(ListPage<ScramUser> credentials) {
  /** The search text and pagination parameters for listing SCRAM users. */
  public record UserSearch(
      @OpenApiDescription("Text that the name must contain, ignoring case") @Nullable String search,
      @Nullable Integer page,
      @Nullable Integer pageSize) {}

  record CredentialId(
      String name, @OpenApiDescription("SCRAM-SHA-256 or SCRAM-SHA-512") String mechanism) {
    CredentialId {
      mechanism = NewPassword.hashOf(mechanism).mechanism();
    }
  }

  static ScramUsers fetch(UserSession session, UserSearch input) {
    String text = Objects.requireNonNullElse(input.search(), "").strip().toLowerCase(Locale.ROOT);
    List<ScramUser> matching =
        UserOperations.list(session.kafka()).stream()
            .filter(user -> user.name().toLowerCase(Locale.ROOT).contains(text))
            .toList();
    return new ScramUsers(ListPage.of(matching, input.page(), input.pageSize()));
  }

  static String setPassword(UserSession session, NewPassword input) {
    new UserOperations(session.kafka(), session.kafka().briefBarrier())
        .setPasswords(List.of(input), List.of());
    return "Set the " + input.mechanism() + " password.";
  }

  static String delete(UserSession session, CredentialId input) {
    new UserOperations(session.kafka(), session.kafka().briefBarrier())
        .delete(input.name(), List.of(input.mechanism()));
    return "Deleted the " + input.mechanism() + " credential.";
  }
}
