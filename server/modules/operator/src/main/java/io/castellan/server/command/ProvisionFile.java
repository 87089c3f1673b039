package io.castellan.server.command;

import static io.castellan.server.command.AdminOptions.require;

import io.castellan.server.auth.ScramHash;
import io.castellan.server.cli.PasswordOptions;
import io.castellan.server.cli.Terminal;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigFileCharsetDecoder;
import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.kafkaclient.admin.TopicDraft;
import io.castellan.server.ops.access.AclNames;
import io.castellan.server.ops.access.NewPassword;
import io.castellan.server.ops.provision.Provisioner;
import io.castellan.server.ops.topics.InternalTopics;
import io.castellan.server.ops.topics.TopicOperations;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;

/** Reads and validates the file of {@code castellan provision}, and the passwords that it names. */
final class ProvisionFile {
  private static final int MAX_PARTITIONS = 1_000_000;
  private static final int MAX_INPUT_BYTES = 4 << 20;

  private final Path file;
  private final Terminal terminal;
  private final Map<String, TopicDraft> topics = new LinkedHashMap<>();
  private final Map<String, List<NewPassword>> users = new LinkedHashMap<>();
  private final List<AclBinding> acls = new ArrayList<>();

  /** The name {@code -} stands for the terminal's input. */
  ProvisionFile(Path file, Terminal terminal) {
    this.file = file;
    this.terminal = terminal;
  }

  Provisioner.Wanted read() throws IOException {
    String text = text();
    try {
      List<YamlFields> documents = YamlFields.parse(text);
      require(!documents.isEmpty(), "It is empty. Expected the lists topics, users and acls");
      for (YamlFields root : documents) {
        root.allowAnchorsAnd(text, "topics", "users", "acls");
        root.forEach("topics", this::addTopic);
        root.forEach("users", this::addUser);
        root.forEach("acls", this::addAcls);
      }
    } catch (MarkedYAMLException e) {
      throw new ConfigException(
          file + ", line " + (e.getProblemMark().getLine() + 1) + ": " + e.getProblem());
    } catch (YAMLException | ConfigException e) {
      throw new ConfigException(file + ": " + e.getMessage());
    }
    AclNames.doubts(acls).forEach(terminal::notice);
    return new Provisioner.Wanted(List.copyOf(topics.values()), users, acls);
  }

  private String text() throws IOException {
    ConfigFileCharsetDecoder decoded;
    if (isInput()) {
      byte[] bytes = terminal.in().readNBytes(MAX_INPUT_BYTES + 1);
      require(bytes.length <= MAX_INPUT_BYTES, "The input is larger than 4 MiB");
      decoded = ConfigFileCharsetDecoder.of(bytes);
    } else {
      decoded = ConfigFileCharsetDecoder.read(file);
    }
    // YAML takes a tab on an otherwise empty line for indentation.
    return decoded.lines().stream()
        .map(line -> line.text().matches("[\\h\\x1a]*") ? "" : line.text())
        .collect(Collectors.joining("\n"));
  }

  private boolean isInput() {
    return file.toString().equals("-");
  }

  /** A pipe has no directory of its own. */
  private Path beside(String name) {
    boolean isPipe =
        isInput()
            || file.startsWith("/dev/fd")
            || file.equals(Path.of("/dev/stdin"))
            || !Files.isRegularFile(file);
    return isPipe ? Path.of(name) : file.resolveSibling(name);
  }

  private void addTopic(YamlFields topic) {
    topic.allow("name", "partitions", "replicationFactor", "config");
    String name = topic.text("name");
    TopicArguments.checkName(name);
    require(!InternalTopics.isBrokers(name), name + " is internal, and the brokers create it");
    var draft =
        new TopicDraft(
            name,
            topic.has("partitions")
                ? topic.count("partitions", MAX_PARTITIONS)
                : TopicDraft.DEFAULT,
            topic.has("replicationFactor")
                ? (short) topic.count("replicationFactor", Short.MAX_VALUE)
                : TopicDraft.DEFAULT,
            TopicOperations.withoutUnits(topic.settings("config")));
    require(topics.put(name, draft) == null, name + " is listed twice");
  }

  private void addUser(YamlFields user) {
    user.allow("name", "passwordFile", "iterations");
    String name = user.text("name");
    require(
        !name.startsWith("User:"),
        "Give the name without User:, which only an ACL's principal has");
    require(!name.equals(UserCommand.NODE_USER), name + " is reserved for the nodes");
    String password =
        PasswordOptions.read(
            beside(user.text("passwordFile")),
            "The passwordFile of " + name,
            warning -> terminal.notice("User " + name + ": " + warning));
    Integer iterations =
        user.has("iterations") ? user.count("iterations", NewPassword.MAX_ITERATIONS) : null;
    List<NewPassword> passwords =
        Stream.of(ScramHash.values())
            .map(hash -> new NewPassword(name, hash.mechanism(), password, iterations))
            .toList();
    require(users.put(name, passwords) == null, name + " is listed twice");
  }

  /** The keys are the options of {@code castellan acl create}. */
  private void addAcls(YamlFields acl) {
    acl.allow(
        "principal",
        "permission",
        "host",
        "operations",
        "producer",
        "consumer",
        "topic",
        "group",
        "transactionalId",
        "cluster",
        "prefix");
    var arguments = new AclArguments();
    require(!acl.texts("principal").isEmpty(), "principal is missing");
    boolean denies = acl.choice("permission", "allow", "deny").equals("deny");
    (denies ? arguments.denied : arguments.allowed).addAll(acl.texts("principal"));
    arguments.hosts = acl.texts("host");
    require(
        !acl.has("host") || !arguments.hosts.isEmpty(),
        "host is an empty list. For any host, leave it out");
    arguments.operations =
        acl.texts("operations").stream().flatMap(list -> AclNames.split(list).stream()).toList();
    arguments.producer = acl.flag("producer");
    arguments.consumer = acl.flag("consumer");
    arguments.topics = acl.texts("topic");
    arguments.groups = acl.texts("group");
    arguments.transactionalIds = acl.texts("transactionalId");
    arguments.cluster = acl.flag("cluster");
    arguments.prefix = acl.flag("prefix");
    try {
      acls.addAll(arguments.bindings());
      require(
          acls.size() <= AclArguments.MAX_ACLS,
          "The file makes more than " + AclArguments.MAX_ACLS + " ACLs");
    } catch (ConfigException e) {
      throw new ConfigException(
          String.valueOf(e.getMessage())
              .replace("--operation", "operations")
              .replaceAll("(^| )--", "$1"));
    }
  }
}
