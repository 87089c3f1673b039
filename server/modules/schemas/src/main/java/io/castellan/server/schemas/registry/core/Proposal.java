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
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A schema that a client has sent for a subject: to look it up, to test it or to register it. */
public final class Proposal {
  private static final int MAX_SUBJECT_CHARS = 1024;
  private static final int LATEST = -1;
  private static final String RESERVED = "confluent:reserved";

  private final RegistryState state;
  private final ResolvingParser parser;
  private final String subject;
  private final ObjectNode request;
  private final ObjectNode config;
  private final boolean normalize;

  /** The id and the version that the client asks for, or 0. The version may be {@link #LATEST}. */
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
    this.request = request;
    this.config = new Configs(state).effective(subject);
    this.normalize = normalize || config.path("normalize").asBoolean();
    try {
      wantedId = request.hasNonNull("id") ? Math.max(0, RegistryJson.integer(request, "id")) : 0;
      wantedVersion =
          request.hasNonNull("version")
              ? Math.max(LATEST, RegistryJson.integer(request, "version"))
              : 0;
      sent = withFixedReferences(Schema.read(withSchema(request)));
    } catch (IllegalArgumentException e) {
      throw invalid(e.getMessage());
    }
    if (sent.text.length() > SchemaLimits.MAX_SCHEMA_CHARS) {
      throw tooLarge();
    }
  }

  /** Returns the proposal with the tags that its request asks for, or this if it asks for none. */
  public Proposal tagged() {
    SchemaTags tags = new SchemaTags(request);
    boolean edits = !tags.isEmpty();
    Version latest = state.latest(subject, false);
    if (request.path("propagateSchemaTags").asBoolean()
        && latest != null
        && latest.schema().mayHaveTags()) {
      tags.inherit(parser.parse(latest));
    }
    if (tags.isEmpty()) {
      return this;
    }
    ObjectNode changed = withSchema(request).deepCopy().put("schema", tags.applyTo(parsed()));
    if (edits && wantedVersion == 0 && !isImport()) {
      // The edited schema becomes the latest, even if an earlier version had those tags.
      changed.put("version", LATEST);
    }
    return new Proposal(state, subject, changed, normalize);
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
    return new Schema(schema.type, schema.text, references, schema.contract);
  }

  /** Returns the references, with the full names of their subjects. */
  public List<SchemaReference> references() {
    return sent.referencesFrom(subject);
  }

  /** Returns whether a version has other metadata or rules than the client has sent. */
  public boolean differsFrom(Version version) {
    return !version.schema().contract.isSame(sent.contract);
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
    return new Schema(
        sent.type, text, sent.references, isImport() ? sent.contract : nextContract());
  }

  private Contract nextContract() {
    Version latest = state.latest(subject, false);
    Contract contract =
        sent.contract.complete(latest == null ? null : latest.schema().contract, config);
    return wantedVersion != 0 || contract.property(Contract.VERSION) != null
        ? contract.withVersion(state.nextVersion(subject))
        : contract;
  }

  /** Returns whether a version has the metadata and the rules that this would get in its place. */
  private boolean hasContract(Version version, ObjectNode defaults) {
    Contract own = version.schema().contract;
    return sent.contract.complete(own, defaults).withVersion(null).isSame(own.withVersion(null));
  }

  private boolean isImport() {
    return new Modes(state).effective(subject).equals(Modes.IMPORT);
  }

  /** Returns the subject's version with this schema. */
  public Version lookUp(boolean withDeleted) {
    state.require(subject, -1, withDeleted);
    String number = sent.property(Contract.VERSION);
    Predicate<Version> fits =
        version ->
            (hasContract(version, JsonMappers.object()) || hasContract(version, config))
                && (number == null
                    || number.equals(version.schema().property(Contract.VERSION))
                    || number.equals(Integer.toString(version.number())));
    Version found = find(fits.and(version -> !version.deleted()));
    if (found == null && withDeleted) {
      found = find(fits.and(Version::deleted));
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
    found = state.inSubject(subject, stored(), test);
    return found != null ? found : findEquivalent(test);
  }

  /**
   * Finds a version that is spelled differently, because it was not normalized or because another
   * registry printed it. Karapace, for one, sorts the properties of a JSON Schema. A schema without
   * references also finds a version that gets the same types from its references.
   */
  private @Nullable Version findEquivalent(Predicate<Version> test) {
    List<Version> versions = state.versions(subject);
    if (versions.isEmpty()) {
      return null;
    }
    Schema.Printed printed = ResolvingParser.print(parsed());
    List<SchemaReference> references = references();
    for (int i = versions.size() - 1; i >= 0; i--) {
      Version version = versions.get(i);
      boolean anyOrder = normalize || version.foreign();
      List<SchemaReference> other = version.schema().referencesFrom(subject);
      if (version.schema().type.equals(sent.type)
          && (references.isEmpty()
              || (anyOrder
                  ? Set.copyOf(references).equals(Set.copyOf(other))
                  : references.equals(other)))
          && test.test(version)
          && (printed.identity().equals(parser.printed(version).identity())
              || (anyOrder
                  && references.size() == other.size()
                  && printed.normalized().equals(parser.printed(version).normalized())))) {
        return version;
      }
    }
    return null;
  }

  /**
   * Returns why the subject would refuse this schema, which may be that it is invalid.
   *
   * @param only the version to compare with, or null for those that the subject's level names
   */
  public List<String> test(@Nullable Version only) {
    try {
      checkNew();
      return only == null ? incompatibilities() : incompatibilities(List.of(only));
    } catch (RegistryException invalid) {
      if (invalid.code() != RegistryException.INVALID_SCHEMA) {
        throw invalid;
      }
      return List.of(String.valueOf(invalid.getMessage()));
    }
  }

  private void checkNew() {
    ParsedSchema proposed = parsed();
    try {
      if (config.path("validateNewSchemas").asBoolean(true)) {
        proposed.checkNew();
      }
    } catch (InvalidSchemaException e) {
      throw invalid(
          e.getMessage()
              + ". To allow it, set validateNewSchemas to false in the subject's config");
    }
  }

  /** Returns why the subject would refuse this schema as its next version, or nothing. */
  private List<String> incompatibilities() {
    String group = config.path("compatibilityGroup").asText("");
    Contract contract = nextContract();
    String own = contract.property(group);
    List<Version> earlier = new ArrayList<>(state.versions(subject));
    earlier.removeIf(version ->
        version.deleted()
            || (!group.isEmpty() && !Objects.equals(own, version.schema().property(group))));
    Collections.reverse(earlier);
    boolean onlyLatest = !Configs.level(config).transitive() && !earlier.isEmpty();
    return incompatibilities(onlyLatest ? earlier.subList(0, 1) : earlier);
  }

  /** Returns the reasons for the first of these versions that the schema is incompatible with. */
  private List<String> incompatibilities(List<Version> earlier) {
    List<String> conflicts =
        config.path("validateFields").asBoolean() ? reservedConflicts(earlier) : List.of();
    if (!conflicts.isEmpty()) {
      return conflicts;
    }
    UnaryOperator<ParsedSchema> policy =
        config.path(Configs.POLICY).asText().equalsIgnoreCase("LENIENT")
            ? ParsedSchema::lenient
            : UnaryOperator.identity();
    ParsedSchema proposed = policy.apply(parsed());
    CompatibilityLevel level = Configs.level(config);
    for (Version version : level == CompatibilityLevel.NONE ? List.<Version>of() : earlier) {
      List<String> messages = new ArrayList<>();
      level
          .check(proposed, policy.apply(parser.parse(version)))
          .forEach(reason -> messages.add(reason.message()));
      if (!messages.isEmpty()) {
        messages.add("{oldSchemaVersion: " + version.number() + "}");
        messages.add("{compatibility: '" + level + "'}");
        return messages;
      }
    }
    return List.of();
  }

  /** A reserved name may not be that of a field, and stays reserved. */
  private List<String> reservedConflicts(List<Version> earlier) {
    Set<String> reserved = reserved(nextContract());
    Stream<String> used =
        reserved.stream()
            .filter(parsed()::hasField)
            .map(name ->
                "The new schema has a field that conflicts with the reserved field " + name);
    Stream<String> released =
        earlier.stream()
            .limit(1)
            .flatMap(version -> reserved(version.schema().contract).stream())
            .filter(name -> !reserved.contains(name))
            .map(name -> "The new schema's metadata no longer has the reserved field " + name);
    return Stream.concat(used, released)
        .limit(SchemaLimits.MAX_REASONS)
        .map(SchemaLimits::abbreviate)
        .toList();
  }

  private static Set<String> reserved(Contract contract) {
    return Stream.of(Objects.requireNonNullElse(contract.property(RESERVED), "").split(",", -1))
        .map(String::strip)
        .filter(name -> !name.isEmpty())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Registers the schema, unless the subject has it. The result is its version. */
  public RegistryChange<Version> register() {
    requireValidSubject(subject);
    ObjectNode defaults = isImport() ? JsonMappers.object() : config;
    Version latest = state.latest(subject, false);
    int number = wantedVersion == LATEST && latest != null ? latest.number() : wantedVersion;
    boolean asksForNext =
        !isImport()
            && Long.toString(state.nextVersion(subject)).equals(sent.property(Contract.VERSION));
    Version existing =
        find(version ->
            !version.deleted()
                && !asksForNext
                && (wantedId == 0 || version.id() == wantedId)
                && (number == 0 || version.number() == number)
                && hasContract(version, defaults));
    if (existing != null) {
      return RegistryChange.none(existing);
    }
    new Modes(state).requireWritable(subject);
    ContractValidator.checkMetadata(RegistryJson.parse(sent.contract.metadata()));
    ContractValidator.checkRules(
        RegistryJson.parse(sent.contract.ruleSet()),
        !isImport() && config.path("validateRules").asBoolean(true));
    Schema schema = stored();
    if (schema.text.length() > SchemaLimits.MAX_SCHEMA_CHARS) {
      throw tooLarge();
    }
    Version version = isImport() ? imported(schema) : next(schema);
    List<RegistryChange.Entry> records = new ArrayList<>(state.contextRecords(subject));
    records.addAll(state.records(version.key(), version.value()));
    return new RegistryChange<>(records, true, version);
  }

  private Version next(Schema schema) {
    long number = state.nextVersion(subject);
    if (wantedId != 0) {
      throw notPermitted("Subject " + subject + " is not in import mode");
    } else if (wantedVersion > 0 && wantedVersion != number) {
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
    checkNew();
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
    long number = wantedVersion <= 0 ? state.nextVersion(subject) : wantedVersion;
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
        || !other.contract.isSame(schema.contract)
        || !parser
            .printed(same)
            .normalized()
            .equals(SchemaGuids.fingerprint(parsed().normalized()))) {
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
        state.isTaken(schema.digest, isOther)
            ? SchemaGuids.substitute(subject, id, schema)
            : schema.digest;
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
