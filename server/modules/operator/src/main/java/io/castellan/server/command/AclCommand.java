package io.castellan.server.command;

import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Confirmation;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.TextTable;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.ops.access.AclNames;
import io.castellan.server.ops.access.AclOperations;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code castellan acl}. */
@Command(
    name = "acl",
    description = "List, create and delete ACLs",
    subcommands = {AclCommand.ListAcls.class, AclCommand.Create.class, AclCommand.Delete.class})
public final class AclCommand {
  /** The ACLs that a command has created or deleted. */
  record Changed(String cluster, List<AclBinding> acls) {}

  @Command(
      name = "list",
      description = "List ACLs. A resource also selects the prefixes and wildcards that cover it")
  static final class ListAcls implements CommandAction {
    @Mixin AclArguments arguments = new AclArguments();
    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      arguments.checkFilter();
      AdminSession session = options.open(call);
      List<AclBinding> acls = find(session, arguments, true);
      session.print(acls, () -> table(acls).print(call.terminal()));
      return session.finish();
    }
  }

  @Command(
      name = "create",
      description = "Create an ACL for each principal, host, resource and operation")
  static final class Create implements CommandAction {
    @Mixin AclArguments arguments = new AclArguments();
    @Mixin Confirmation confirmation = new Confirmation();
    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      arguments.ambiguousLists().forEach(call.terminal()::notice);
      List<AclBinding> acls = arguments.splitLists().bindings();
      AdminSession session = options.open(call);
      session.preview(table(acls));
      AclNames.doubts(acls).forEach(call.terminal()::notice);
      if (!arguments.denied.isEmpty()) {
        call.terminal().notice(AclOperations.DENIAL_RISK);
        session.confirm(confirmation, "create " + count(acls));
      }
      new AclOperations(session.kafka(), session.barrier()).create(acls);
      return finish(session, "Created", acls);
    }
  }

  @Command(name = "delete", description = "Delete the ACLs that match all given options")
  static final class Delete implements CommandAction {
    @Mixin AclArguments arguments = new AclArguments();

    @Option(names = "--if-exists", description = "Succeed if no ACL matches")
    boolean ifExists;

    @Mixin Confirmation confirmation = new Confirmation();
    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      AdminOptions.require(
          !arguments.selectsAll(), "Select the ACLs, for example with --principal or --topic");
      arguments.checkFilter();
      AdminSession session = options.open(call);
      List<AclBinding> acls = find(session, arguments, false);
      if (!acls.isEmpty()) {
        session.preview(table(acls));
        arguments
            .unmatched(acls)
            .forEach(name -> call.terminal().notice("None of them is for " + name + "."));
        acls.stream()
            .map(AclOperations::riskOfDeleting)
            .distinct()
            .forEach(call.terminal()::notice);
        session.confirm(confirmation, "delete " + count(acls));
      } else if (!ifExists) {
        throw OperationException.notFound(
            "No ACL matches on "
                + session.cluster()
                + ". A resource must be given as it was created, with or without --prefix.");
      }
      List<AclBinding> deleted = new ArrayList<>();
      try {
        new AclOperations(session.kafka(), session.barrier()).delete(acls, deleted::add);
      } catch (OperationException e) {
        session.fail(e.getMessage());
      }
      return finish(session, "Deleted", deleted);
    }
  }

  private static List<AclBinding> find(
      AdminSession session, AclArguments arguments, boolean covering) {
    List<AclBinding> all =
        AclOperations.list(session.kafka(), null, null, session::fail)
            .orElseThrow(() ->
                OperationException.conflict(
                    "The cluster has no authorizer, so it has no ACLs and allows every request. See authorizer.class.name."));
    arguments.resolve(all);
    return all.stream().filter(arguments.filter(covering)).toList();
  }

  private static int finish(AdminSession session, String verb, List<AclBinding> acls) {
    session.print(
        new Changed(session.cluster(), acls),
        () -> session.say(verb + " " + count(acls) + " on " + session.cluster() + "."));
    return session.finish();
  }

  private static String count(List<AclBinding> acls) {
    return NumberAndTimeFormatter.count(acls.size(), "ACL");
  }

  private static TextTable table(List<AclBinding> acls) {
    var table =
        new TextTable(
            "PRINCIPAL", "HOST", "PERMISSION", "OPERATION", "RESOURCE", "PATTERN", "NAME");
    for (AclBinding acl : acls) {
      table.add(
          acl.principal(),
          acl.host(),
          AdminSession.word(acl.permission()),
          AdminSession.word(acl.operation()),
          AdminSession.word(acl.resourceType()),
          AdminSession.word(acl.patternType()),
          acl.resourceName());
    }
    return table;
  }
}
