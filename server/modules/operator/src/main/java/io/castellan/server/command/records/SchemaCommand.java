package io.castellan.server.command.records;

import static java.util.Objects.requireNonNull;

import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Confirmation;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Terminal;
import io.castellan.server.cli.TextTable;
import io.castellan.server.command.OutputOptions;
import io.castellan.server.config.ConfigNameTypoSuggester;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.schemas.RegistryClient;
import io.castellan.server.ops.schemas.RegistryConnection;
import io.castellan.server.ops.schemas.SchemaVerdict;
import io.castellan.server.schemas.CompatibilityLevel;
import io.castellan.server.schemas.SchemaReference;
import io.castellan.server.schemas.SchemaText;
import io.castellan.server.schemas.SchemaType;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code castellan schema}. */
@Command(
    name = "schema",
    description = "List, register, check and delete schemas",
    subcommands = {
      SchemaCommand.Listing.class,
      SchemaCommand.Get.class,
      SchemaCommand.Create.class,
      SchemaCommand.Check.class,
      SchemaCommand.Delete.class,
      SchemaCommand.Compatibility.class
    })
public final class SchemaCommand {
  record Summary(String subject, int version, int id, SchemaType type) {
    static Summary of(RegistryClient.Version found) {
      return new Summary(found.subject(), found.version(), found.id(), found.schema().type());
    }
  }

  record Details(
      @Nullable String subject,
      @Nullable Integer version,
      int id,
      SchemaType type,
      List<SchemaReference> references,
      String schema) {}

  record Deletion(String subject, List<Integer> versions, boolean permanent) {}

  record Setting(@Nullable String subject, String compatibility) {}

  /** Returns the subject that the user may have meant, as a sentence after a space, or nothing. */
  private static String suggestion(RegistryClient registry, String subject) {
    List<String> others;
    try {
      others = registry.subjects().stream().filter(name -> !name.equals(subject)).toList();
    } catch (OperationException notAllowed) {
      return "";
    }
    String nearest =
        others.contains(subject + "-value")
            ? subject + "-value"
            : ConfigNameTypoSuggester.nearest(subject, others);
    return nearest == null ? "" : " Did you mean " + nearest + "?";
  }

  /** Returns false if the user may not read the subject, which need not prevent a change. */
  private static boolean isNew(RegistryClient registry, String subject) {
    try {
      return registry.findLatest(subject) == null;
    } catch (OperationException unknown) {
      return false;
    }
  }

  @Command(
      name = "list",
      description = "List the latest version of each subject, or all versions of one")
  static final class Listing implements CommandAction {
    @Parameters(
        paramLabel = "SUBJECT",
        arity = "0..1",
        description = "The subject whose versions to list")
    @Nullable String subject;

    @Mixin RegistryOptions servers = new RegistryOptions();
    @Mixin OutputOptions output = new OutputOptions();

    @Override
    public int run(Invocation call) {
      Terminal terminal = call.terminal();
      RegistryClient registry = servers.require(call).client();
      String name = subject;
      List<Summary> rows =
          (name == null
                  ? registry.subjects().stream()
                      .flatMap(each -> Stream.ofNullable(registry.findLatest(each)))
                  : registry.versions(name).stream().map(each -> registry.version(name, each)))
              .map(Summary::of)
              .toList();
      var table = new TextTable("SUBJECT", "VERSION", "ID", "TYPE");
      rows.forEach(row -> table.add(row.subject, row.version, row.id, row.type));
      output.print(terminal, rows, () -> table.print(terminal));
      return 0;
    }
  }

  @Command(name = "get", description = "Print a schema")
  static final class Get implements CommandAction {
    @Parameters(
        paramLabel = "SUBJECT",
        arity = "0..1",
        description = "The subject, unless --id is given")
    @Nullable String subject;

    @Option(
        names = "--version",
        paramLabel = "VERSION",
        description = "A number, or latest (the default)")
    @Nullable String version;

    @Option(names = "--id", paramLabel = "ID", description = "The id that records name")
    @Nullable Integer id;

    @Mixin RegistryOptions servers = new RegistryOptions();
    @Mixin OutputOptions output = new OutputOptions();

    @Override
    public int run(Invocation call) {
      Terminal terminal = call.terminal();
      RecordOptions.refuseIf(
          (subject == null) == (id == null) || (id != null && version != null),
          "Give either a subject, with or without --version, or --id");
      Integer number = SchemaFileOptions.version(version);
      RegistryClient registry = servers.require(call).client();
      RegistryClient.Version found = subject == null ? null : registry.version(subject, number);
      int schemaId = found == null ? requireNonNull(id) : found.id();
      SchemaText schema = found == null ? registry.text(schemaId) : found.schema();
      output.print(
          terminal,
          new Details(
              subject,
              found == null ? null : found.version(),
              schemaId,
              schema.type(),
              schema.references(),
              schema.text()),
          () -> {
            if (terminal.displayed()) {
              registry.pretty(schema).lines().forEach(terminal::print);
            } else {
              terminal.out().println(schema.text().stripTrailing());
            }
            schema
                .references()
                .forEach(each ->
                    terminal.notice(
                        "It references "
                            + each.name()
                            + "="
                            + each.subject()
                            + ":"
                            + each.version()));
          });
      return 0;
    }
  }

  @Command(
      name = "create",
      description = "Register a schema as a subject's next version, unless it has it")
  static final class Create implements CommandAction {
    @Option(names = "--normalize", description = "Have the registry normalize the schema")
    boolean normalize;

    @Mixin SchemaFileOptions proposal = new SchemaFileOptions();
    @Mixin RegistryOptions servers = new RegistryOptions();
    @Mixin OutputOptions output = new OutputOptions();

    @Override
    public int run(Invocation call) {
      Terminal terminal = call.terminal();
      SchemaText schema = proposal.read(terminal, () -> servers.require(call).client());
      RegistryConnection registry = servers.require(call);
      String similar =
          isNew(registry.client(), proposal.subject)
              ? suggestion(registry.client(), proposal.subject)
              : "";
      Summary created = Summary.of(registry.client().register(proposal.subject, schema, normalize));
      if (!similar.isEmpty()) {
        terminal.notice("Subject " + proposal.subject + " is new." + similar);
      }
      output.print(
          terminal,
          created,
          () ->
              terminal.print(
                  "The schema is version "
                      + created.version
                      + " of "
                      + created.subject
                      + " on "
                      + registry
                      + ", with id "
                      + created.id
                      + "."));
      return 0;
    }
  }

  @Command(
      name = "check",
      description = "Exit with 0 if a schema could be a subject's next version")
  static final class Check implements CommandAction {
    @Option(
        names = "--allow-new",
        description = "Accept any valid schema if the subject has no version yet")
    boolean allowNew;

    @Mixin SchemaFileOptions proposal = new SchemaFileOptions();
    @Mixin RegistryOptions servers = new RegistryOptions();
    @Mixin OutputOptions output = new OutputOptions();

    @Override
    public int run(Invocation call) {
      Terminal terminal = call.terminal();
      SchemaText schema = proposal.read(terminal, () -> servers.require(call).client());
      RegistryClient registry = servers.require(call).client();
      boolean isNew = registry.findLatest(proposal.subject) == null;
      if (isNew) {
        registry.parse(schema);
        String problem = "Subject " + proposal.subject + " has no version to compare with.";
        if (!allowNew) {
          throw OperationException.notFound(
              problem + suggestion(registry, proposal.subject) + " If it is new, add --allow-new.");
        }
        terminal.notice(problem);
      }
      SchemaVerdict verdict =
          isNew ? new SchemaVerdict(true, List.of()) : registry.check(proposal.subject, schema);
      output.print(
          terminal,
          verdict,
          () -> {
            terminal.print(
                "The schema is "
                    + (verdict.compatible() ? "" : "not ")
                    + "compatible with "
                    + proposal.subject
                    + ".");
            verdict.reasons().forEach(reason -> terminal.print("  " + reason));
          });
      return verdict.compatible() ? 0 : 1;
    }
  }

  @Command(name = "delete", description = "Delete a subject, or one of its versions")
  static final class Delete implements CommandAction {
    @Parameters(paramLabel = "SUBJECT", description = "The subject")
    String subject = "";

    @Option(
        names = "--version",
        paramLabel = "VERSION",
        description = "A number, or latest (default: all versions)")
    @Nullable String version;

    @Option(
        names = "--permanent",
        description = "Also forget the schema, so that records with it can no longer be decoded")
    boolean permanent;

    @Mixin Confirmation confirmation = new Confirmation();
    @Mixin RegistryOptions servers = new RegistryOptions();
    @Mixin OutputOptions output = new OutputOptions();

    @Override
    public int run(Invocation call) throws IOException {
      Terminal terminal = call.terminal();
      Integer number = SchemaFileOptions.version(version);
      RegistryConnection registry = servers.require(call);
      if (version != null && number == null) {
        number = registry.client().version(subject, null).version();
      }
      String what =
          (number == null ? "all versions" : "version " + number)
              + " of subject "
              + subject
              + " on "
              + registry
              + (permanent ? " permanently" : "");
      confirmation.require(terminal, "delete " + what);
      output.print(
          terminal,
          new Deletion(subject, registry.client().delete(subject, number, permanent), permanent),
          () -> terminal.print("Deleted " + what + "."));
      return 0;
    }
  }

  @Command(name = "compatibility", description = "Show or set a compatibility level")
  static final class Compatibility implements CommandAction {
    @Parameters(
        paramLabel = "SUBJECT",
        arity = "0..1",
        description = "The subject (default: the level of subjects without their own)")
    @Nullable String subject;

    @Option(
        names = "--set",
        paramLabel = "LEVEL",
        description = "none, or backward, forward or full, each also with _transitive")
    @Nullable CompatibilityLevel level;

    @Mixin RegistryOptions servers = new RegistryOptions();
    @Mixin OutputOptions output = new OutputOptions();

    @Override
    public int run(Invocation call) {
      Terminal terminal = call.terminal();
      RegistryClient registry = servers.require(call).client();
      if (subject != null && isNew(registry, subject)) {
        terminal.notice("Subject " + subject + " has no version." + suggestion(registry, subject));
      }
      if (level != null) {
        registry.setCompatibilityLevel(subject, level);
      }
      String current = level == null ? registry.compatibilityLevel(subject) : level.name();
      output.print(
          terminal,
          new Setting(subject, current),
          () ->
              terminal.print(
                  level == null
                      ? current
                      : "Set the "
                          + (subject == null
                              ? "default compatibility"
                              : "compatibility of " + subject)
                          + " to "
                          + current
                          + " on "
                          + servers.require(call)
                          + "."));
      return 0;
    }
  }
}
