package io.castellan.server.command;

import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Confirmation;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.TextTable;
import io.castellan.server.ops.access.ClientQuota;
import io.castellan.server.ops.access.ClientQuotaTarget;
import io.castellan.server.ops.access.QuotaOperations;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code castellan quota}. */
@Command(
    name = "quota",
    description = "List, set and delete the quotas of users, client ids and IP addresses",
    subcommands = {
      QuotaCommand.ListQuotas.class,
      QuotaCommand.SetQuotas.class,
      QuotaCommand.Delete.class
    })
public final class QuotaCommand {
  /** The options that name the clients. */
  static final class Clients {
    @Option(names = "--user", paramLabel = "USER", description = "A user's name, without User:")
    @Nullable String user;

    @Option(names = "--default-user", description = "Each user that has no quota of its own")
    boolean defaultUser;

    @Option(
        names = "--client-id",
        paramLabel = "ID",
        description = "A client.id, alone or together with a user")
    @Nullable String clientId;

    @Option(
        names = "--default-client-id",
        description = "Each client.id that has no quota of its own")
    boolean defaultClientId;

    @Option(names = "--ip", paramLabel = "ADDRESS", description = "An IP address")
    @Nullable String ip;

    @Option(names = "--default-ip", description = "Each IP address that has no quota of its own")
    boolean defaultIp;

    ClientQuotaTarget target() {
      return new ClientQuotaTarget(user, defaultUser, clientId, defaultClientId, ip, defaultIp);
    }

    ClientQuotaTarget required() {
      ClientQuotaTarget target = target();
      AdminOptions.require(
          !target.isEmpty(), "Give --user, --client-id or --ip, or one of their defaults");
      return AdminOptions.valid(target::validate);
    }
  }

  /** Completes the quotas' names. */
  static final class Keys implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return ClientQuota.KEYS.iterator();
    }
  }

  @Command(name = "list", description = "List all quotas, or those that name the given clients")
  static final class ListQuotas implements CommandAction {
    @Mixin Clients clients = new Clients();
    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      ClientQuotaTarget filter = clients.target().isEmpty() ? clients.target() : clients.required();
      AdminSession session = options.open(call);
      List<ClientQuota> quotas =
          QuotaOperations.list(session.kafka()).stream()
              .filter(quota -> quota.entity().includes(filter))
              .toList();
      session.print(quotas, () -> table(quotas).print(call.terminal()));
      if (quotas.isEmpty() && !filter.isEmpty()) {
        call.terminal()
            .notice("No quota names " + filter.describe() + ". A default may still apply.");
      }
      return session.finish();
    }
  }

  @Command(
      name = "set",
      description = "Limit what some clients may use of each broker",
      footer = {
        "  producer_byte_rate        Bytes produced per second, such as 10MiB",
        "  consumer_byte_rate        Bytes fetched per second",
        "  request_percentage        Time for requests, in percent of one thread",
        "  controller_mutation_rate  Partitions created or deleted per second",
        "  connection_creation_rate  New connections per second, only for an IP address"
      })
  static final class SetQuotas implements CommandAction {
    @Parameters(
        paramLabel = "QUOTA=LIMIT",
        arity = "1..*",
        split = ",(?=[a-z_]+=)",
        splitSynopsisLabel = ",",
        completionCandidates = Keys.class,
        description = "The quotas, from the list below")
    List<String> limits = new ArrayList<>();

    @Mixin Clients clients = new Clients();
    @Mixin Confirmation confirmation = new Confirmation();
    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      ClientQuotaTarget target = clients.required();
      List<ClientQuota> wanted = new ArrayList<>();
      KeyValueOperands.parse(limits)
          .forEach((key, limit) ->
              wanted.add(AdminOptions.valid(() -> ClientQuota.parse(target, key, limit))));
      AdminSession session = options.open(call);
      List<ClientQuota> present = quotasOf(session, target);
      var table = new TextTable("QUOTA", "FROM", "TO");
      for (ClientQuota quota : wanted) {
        var old = present.stream().filter(each -> each.key().equals(quota.key())).findAny();
        table.add(
            quota.key(), old.map(ClientQuota::valueWithUnit).orElse(null), quota.valueWithUnit());
      }
      session.preview(table);
      wanted.stream()
          .filter(ClientQuota::seemsToLackUnit)
          .forEach(quota ->
              call.terminal()
                  .notice(
                      quota.key() + " allows almost nothing. For more, add a unit, as in 10MiB."));
      List<String> risks = new ArrayList<>();
      if (target.hasDefault()) {
        risks.add(QuotaOperations.DEFAULT_RISK);
      }
      if (target.user() != null) {
        Optional.ofNullable(QuotaOperations.doubtAbout(session.kafka(), target.user()))
            .ifPresent(risks::add);
      }
      if (!risks.isEmpty()) {
        risks.forEach(call.terminal()::notice);
        session.confirm(confirmation, "limit " + target.describe());
      }
      for (ClientQuota quota : wanted) {
        session.change("Set", "the quota", name(quota), () -> operations(session).set(quota));
      }
      return session.finishChanges();
    }
  }

  @Command(name = "delete", description = "Delete some clients' quotas")
  static final class Delete implements CommandAction {
    @Parameters(
        paramLabel = "QUOTA",
        split = ",",
        completionCandidates = Keys.class,
        description = "The quotas (default: all of these clients)")
    Set<String> keys = new LinkedHashSet<>();

    @Option(names = "--if-exists", description = "Succeed if a quota does not exist")
    boolean ifExists;

    @Mixin Clients clients = new Clients();
    @Mixin Confirmation confirmation = new Confirmation();
    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      ClientQuotaTarget target = clients.required();
      keys.forEach(key -> AdminOptions.valid(() -> ClientQuota.checkKey(target, key)));
      AdminSession session = options.open(call);
      List<ClientQuota> found =
          quotasOf(session, target).stream()
              .filter(quota -> keys.isEmpty() || keys.contains(quota.key()))
              .toList();
      if (keys.isEmpty() && found.isEmpty()) {
        session.absent(
            ifExists, target.describe(), "There is no quota for exactly " + target.describe());
      }
      for (String key : keys) {
        if (found.stream().noneMatch(quota -> quota.key().equals(key))) {
          String name = key + " of " + target.describe();
          session.absent(ifExists, name, "There is no quota " + name);
        }
      }
      if (!found.isEmpty()) {
        session.preview(table(found));
        call.terminal().notice(QuotaOperations.DELETION_RISK);
        session.confirm(
            confirmation, "delete " + NumberAndTimeFormatter.count(found.size(), "quota"));
      }
      for (ClientQuota quota : found) {
        session.change(
            "Deleted",
            "the quota",
            name(quota),
            () -> operations(session).delete(target, quota.key()));
      }
      return session.finishChanges();
    }
  }

  private static List<ClientQuota> quotasOf(AdminSession session, ClientQuotaTarget target) {
    return QuotaOperations.list(session.kafka()).stream()
        .filter(quota -> quota.entity().equals(target))
        .toList();
  }

  private static String name(ClientQuota quota) {
    return quota.key() + " of " + quota.entity().describe();
  }

  private static QuotaOperations operations(AdminSession session) {
    return new QuotaOperations(session.kafka(), session.barrier());
  }

  private static TextTable table(List<ClientQuota> quotas) {
    var table = new TextTable("USER", "CLIENT-ID", "IP", "QUOTA", "LIMIT");
    for (ClientQuota quota : quotas) {
      ClientQuotaTarget entity = quota.entity();
      table.add(
          entity.defaultUser() ? "(default)" : entity.user(),
          entity.defaultClientId() ? "(default)" : entity.clientId(),
          entity.defaultIp() ? "(default)" : entity.ip(),
          quota.key(),
          quota.valueWithUnit());
    }
    return table;
  }
}
