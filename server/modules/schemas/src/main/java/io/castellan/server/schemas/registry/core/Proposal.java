package io.castellan.server.schemas.registry.core;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.schemas.CompatibilityLevel;
import io.castellan.server.schemas.InvalidSchemaException;
import io.castellan.server.schemas.ParsedSchema;
import io.castellan.server.schemas.SchemaLimits;
import io.castellan.server.schemas.SchemaReference;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A schema that a client has sent for a subject: to look it up, to test it or to register it. */
public final class Proposal {
  private static final int MAX_SUBJECT_CHARS = 1024;

  private final RegistryState state;
  private final ResolvingParser parser;
  private final String subject;
  private final ObjectNode config;
  private final boolean normalize;

  /** The id and the version that the client asks for, or 0. */
  private final int wantedId;

  private final int wantedVersion;

  /** As the client has sent it, but with a number for each reference to a latest version. */
  private final Schema sent;

  private @Nullable ParsedSchema parsed;

  /** Reads a request. The schema is parsed only when it is needed. */
  public Proposal(RegistryState state, String subject, ObjectNode request, boolean normalize) {
    this.state = state;
    this.parser = new ResolvingParser(state);
    this.subject = subject;
    this.config = new Configs(state).effective(subject);
    this.normalize = normalize || config.path("normalize").asBoolean();
    try {
      wantedId = request.hasNonNull("id") ? Math.max(0, RegistryJson.integer(request, "id")) : 0;
      wantedVersion =
          request.hasNonNull("version") ? Math.max(0, RegistryJson.integer(request, "version")) : 0;
      sent = withFixedReferences(Schema.read(withSchema(request)));
    } catch (IllegalArgumentException e) {
      throw invalid(e.getMessage());
    }
    if (sent.text.length() > SchemaLimits.MAX_SCHEMA_CHARS) {
      throw tooLarge();
    }
  }

  /** A request that has only metadata or rules changes those of the latest version. */
  private ObjectNode withSchema(ObjectNode request) {
    if (!request.path("schema").asText("").isBlank() || request.path("schema").isContainerNode()) {
      return request;
    }
    Version latest = state.latest(subject, false);
    if (latest == null || !(request.hasNonNull("metadata") || request.hasNonNull("ruleSet"))) {
      throw invalid("Empty schema");
    }
    return latest
        .schema()
        .writeTo(JsonMappers.object())
        .setAll(request.deepCopy().retain("metadata", "ruleSet"));
  }

  private Schema withFixedReferences(Schema schema) {
    List<SchemaReference> references = new ArrayList<>();
    for (SchemaReference reference : schema.references) {
      String target = Contexts.qualify(Contexts.of(subject), reference.subject());
      Version latest = reference.version() == -1 ? state.latest(target, false) : null;
      references.add(
          latest == null
              ? reference
              : new SchemaReference(reference.name(), reference.subject(), latest.number()));
    }
    if (normalize) {
      references.sort(SchemaReference.ORDER);
    }
    return new Schema(schema.type, schema.text, references, schema.metadata, schema.ruleSet);
  }

  /** Returns the references, with the full names of their subjects. */
  public List<SchemaReference> references() {
    return sent.referencesFrom(subject);
  }

  /** Returns whether a version has other metadata or rules than the client has sent. */
  public boolean differsFrom(Version version) {
    return !version.schema().contract().equals(sent.contract());
  }

  private ParsedSchema parsed() {
    if (parsed == null) {
      parsed = parser.parse(subject, sent, "Invalid schema: ");
    }
    return parsed;
  }

  /** Returns the schema as it would be stored. */
  private Schema stored() {
    String text = normalize ? parsed().normalized() : parsed().canonical();
    Schema schema = new Schema(sent.type, text, sent.references, sent.metadata, sent.ruleSet);
    return isImport() ? schema : Contracts.complete(schema, state.latest(subject, false), config);
  }

  private boolean isImport() {
    return new Modes(state).effective(subject).equals(Modes.IMPORT);
  }

  /** Returns the subject's version with this schema. */
  public Version lookUp(boolean withDeleted) {
    state.require(subject, -1, withDeleted);
    Version found = find(version -> !version.deleted());
    if (found == null && withDeleted) {
      found = find(Version::deleted);
    }
    if (found == null) {
      throw new RegistryException(RegistryException.NO_SCHEMA, "Schema not found");
    }
    return found;
  }

  private @Nullable Version find(Predicate<Version> test) {
    Version found = state.inSubject(subject, sent, test);
    if (found != null) {
      return found;
    }
    Schema schema = stored();
    found = state.inSubject(subject, schema, test);
    return found != null ? found : findEquivalent(schema, test);
  }

  /**
   * Finds a version that is spelled differently, because it was not normalized or because another
   * registry printed it. Karapace, for one, sorts the properties of a JSON Schema. A client that
   * sends no metadata or rules finds a version that has them.
   */
  private @Nullable Version findEquivalent(Schema schema, Predicate<Version> test) {
    UUID canonical = Schema.fingerprint(parsed().canonical());
    UUID normalized = Schema.fingerprint(parsed().normalized());
    Set<SchemaReference> references = Set.copyOf(references());
    String contract = sent.contract().isEmpty() ? null : schema.contract();
    List<Version> versions = state.versions(subject);
    for (int i = versions.size() - 1; i >= 0; i--) {
      Version version = versions.get(i);
      Schema other = version.schema();
      if (test.test(version)
          && other.type.equals(schema.type)
          && ((normalize || version.foreign())
              ? references.equals(Set.copyOf(other.referencesFrom(subject)))
                  && normalized.equals(parser.printed(version).normalized())
              : other.references.equals(schema.references)
                  && canonical.equals(parser.printed(version).canonical()))
          && (contract == null || contract.equals(other.contract()))) {
        return version;
      }
    }
    return null;
  }

  /** Returns why the subject would refuse this schema as its next version, or nothing. */
  public List<String> incompatibilities() {
    String group = config.path("compatibilityGroup").asText("");
    String own = stored().property(group);
    List<Version> earlier = new ArrayList<>(state.versions(subject));
    earlier.removeIf(
        version ->
            version.deleted()
                || (!group.isEmpty() && !Objects.equals(own, version.schema().property(group))));
    Collections.reverse(earlier);
    boolean onlyLatest = !Configs.level(config).transitive() && !earlier.isEmpty();
    return incompatibilities(onlyLatest ? earlier.subList(0, 1) : earlier);
  }

  /** Returns the reasons for the first of these versions that the schema is incompatible with. */
  public List<String> incompatibilities(List<Version> earlier) {
    ParsedSchema proposed = parsed();
    CompatibilityLevel level = Configs.level(config);
    for (Version version : level == CompatibilityLevel.NONE ? List.<Version>of() : earlier) {
      List<String> messages = new ArrayList<>();
      level
          .check(proposed, parser.parse(version))
          .forEach(reason -> messages.add(reason.message()));
      if (!messages.isEmpty()) {
        messages.add("{oldSchemaVersion: " + version.number() + "}");
        messages.add("{compatibility: '" + level + "'}");
        return messages;
      }
    }
    return List.of();
  }

  /** Registers the schema, unless the subject has it. The result is its version. */
  public RegistryChange<Version> register() {
    requireValidSubject(subject);
    Version existing =
        find(
            version ->
                !version.deleted()
                    && (wantedId == 0 || version.id() == wantedId)
                    && (wantedVersion == 0 || version.number() == wantedVersion));
    if (existing != null) {
      return RegistryChange.none(existing);
    }
    new Modes(state).requireWritable(subject);
    Schema schema = stored();
    if (schema.text.length() > SchemaLimits.MAX_SCHEMA_CHARS) {
      throw tooLarge();
    }
    Version version = isImport() ? imported(schema) : next(schema);
    return new RegistryChange<>(state.records(version.key(), version.value()), true, version);
  }

  private Version next(Schema schema) {
    long number = state.nextVersion(subject);
    if (wantedId != 0) {
      throw notPermitted("Subject " + subject + " is not in import mode");
    } else if (wantedVersion != 0 && wantedVersion != number) {
      throw invalid("Version is not one more than previous version");
    }
    for (SchemaReference reference : references()) {
      Version target = state.version(reference.subject(), reference.version());
      if (target == null || target.deleted()) {
        throw invalid(
            "The reference \"%s\" names version %d of subject \"%s\", which does not exist"
                .formatted(reference.name(), reference.version(), reference.subject()));
      }
    }
    try {
      parsed().checkNew();
    } catch (InvalidSchemaException e) {
      throw invalid(e.getMessage());
    }
    List<String> reasons = incompatibilities();
    if (!reasons.isEmpty()) {
      throw new RegistryException(
          RegistryException.INCOMPATIBLE,
          "Schema being registered is incompatible with an earlier schema for subject \"%s\", details: %s"
              .formatted(subject, reasons));
    }
    Version same = state.withSchema(Contexts.of(subject), schema);
    return same == null ? create(number, state.maxId() + 1L, schema) : share(number, same);
  }

  private Version imported(Schema schema) {
    if (wantedId == 0) {
      throw notPermitted("Subject " + subject + " is in import mode, so the request needs an id");
    }
    long number = wantedVersion == 0 ? state.nextVersion(subject) : wantedVersion;
    Version occupant = state.version(subject, (int) number);
    if (occupant != null && occupant.id() != wantedId) {
      throw notPermitted(
          "Version %d of subject %s already has the id %d"
              .formatted(number, subject, occupant.id()));
    }
    Version same = state.withId(Contexts.of(subject), wantedId, any -> true);
    if (same == null) {
      return create(number, wantedId, schema);
    }
    Schema other = same.schema();
    if (!other.type.equals(schema.type)
        || !Set.copyOf(other.references).equals(Set.copyOf(schema.references))
        || !other.contract().equals(schema.contract())
        || !parser.printed(same).normalized().equals(Schema.fingerprint(parsed().normalized()))) {
      throw notPermitted("Overwrite new schema with id " + wantedId + " is not permitted.");
    }
    return share(number, same);
  }

  private Version create(long number, long id, Schema schema) {
    // The digest covers neither the type nor the context of the references.
    String context = Contexts.of(subject);
    Predicate<Version> isOther =
        other ->
            !other.schema().isSame(schema)
                || !(schema.references.isEmpty() || Contexts.of(other.subject()).equals(context));
    UUID guid =
        state.withGuid(schema.digest, isOther) == null
            ? schema.digest
            : Schema.fingerprint(context + id + schema.type + schema.text);
    return new Version(subject, checked(number), checked(id), guid, schema, false, null, false);
  }

  private Version share(long number, Version same) {
    return new Version(
        subject, checked(number), same.id(), same.guid(), same.schema(), false, null, false);
  }

  private static int checked(long number) {
    if (number > Integer.MAX_VALUE) {
      throw notPermitted("No id or version is left, because an import has used the highest one");
    }
    return (int) number;
  }

  /** Refuses a name that no subject may have. */
  public static void requireValidSubject(String subject) {
    if (Contexts.isContext(subject)
        || subject.startsWith(Contexts.ANY)
        || subject.startsWith(Contexts.GLOBAL)
        || subject.length() > MAX_SUBJECT_CHARS
        || subject.chars().anyMatch(Character::isISOControl)) {
      throw new RegistryException(
          RegistryException.INVALID_SUBJECT,
          "The specified subject '" + SchemaLimits.abbreviate(subject) + "' is not valid.");
    }
  }

  private static RegistryException tooLarge() {
    return new RegistryException(
        RegistryException.TOO_LARGE,
        "The schema has more than " + SchemaLimits.MAX_SCHEMA_CHARS + " characters");
  }

  private static RegistryException invalid(@Nullable String reason) {
    return new RegistryException(RegistryException.INVALID_SCHEMA, "Invalid schema: " + reason);
  }

  private static RegistryException notPermitted(String reason) {
    return new RegistryException(RegistryException.NOT_PERMITTED, reason);
  }
}
