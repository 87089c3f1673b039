package io.castellan.server.console.access;

import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.ops.access.AclOperations;
import io.castellan.server.ops.access.NewAcls;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.List;

/** Creates and deletes ACLs. */
final class AclAdminActions {

  private AclAdminActions() {}

  static String create(UserSession session, NewAcls input) {
    List<AclBinding> acls = input.bindings();
    new AclOperations(session.kafka(), session.kafka().briefBarrier()).create(acls);
    return "Created " + NumberAndTimeFormatter.count(acls.size(), "ACL") + ".";
  }

  static String delete(UserSession session, AclBinding acl) {
    List<AclBinding> deleted = new ArrayList<>();
    new AclOperations(session.kafka(), session.kafka().briefBarrier())
        .delete(List.of(acl), deleted::add);
    if (deleted.isEmpty()) {
      throw OperationException.notFound("There is no such ACL. It may have been deleted already.");
    }
    return "Deleted the ACL.";
  }
}
