package io.castellan.server.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.simpleName;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import io.castellan.server.Castellan;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.main.ConsoleMain;
import io.castellan.server.main.LocalClusterMain;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.Timer;
import java.util.TreeSet;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Enforces the dependency rules between packages.
 *
 * <p>Two checks ensure that no rule passes merely because it matches no classes. Every package that
 * a rule names must exist, and every rule must reject a sample class that violates it.
 */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ArchitectureTest {
  private static final String ROOT = "io.castellan.";

  private static final JavaCompiler JAVAC = ToolProvider.getSystemJavaCompiler();

  /** Shared by the examples, because it indexes every jar of the class path. */
  private final StandardJavaFileManager files = JAVAC.getStandardFileManager(null, null, null);

  /** Not static, because it would fill much of the heap for the JVM's later tests. */
  private final JavaClasses production =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .withImportOption(location -> !location.contains("-tests.jar"))
          .withImportOption(location -> !location.contains("/io/castellan/testing/"))
          .importPackages("io.castellan");

  /**
   * An architecture rule and an example that violates it.
   *
   * @param violation the classes that break the rule, each given as its package and body
   */
  record Rule(String reason, ArchRule check, List<Example> violation) {
    Rule(String reason, ArchRule check, String examplePackage, String exampleBody) {
      this(reason, check, List.of(new Example(examplePackage, exampleBody)));
    }

    @Override
    public String toString() {
      return reason;
    }
  }

  /**
   * The source of a sample class that violates an architecture rule. It is compiled as a class
   * named {@code Example} in the given subpackage of {@code io.castellan}.
   */
  record Example(String packageName, String body) {}

  /** Makes a slice of each top-level class in the root package, with its nested classes. */
  private static final class RootClasses implements SliceAssignment {
    @Override
    public SliceIdentifier getIdentifierOf(JavaClass type) {
      return type.getPackageName().equals(ROOT + "server")
          ? SliceIdentifier.of(type.getName().replaceFirst("\\$.*", ""))
          : SliceIdentifier.ignore();
    }

    @Override
    public String getDescription() {
      return "the classes of the root package";
    }
  }

  @AfterAll
  void closeJars() throws IOException {
    files.close();
  }

  /** The protocol modules keep their specifications' names, such as two kinds of Heartbeat. */
  @Test
  void noTwoClassesOfTheServerShareAName() {
    Set<String> names = new HashSet<>();
    assertEquals(
        List.of(),
        production.that(in("server")).stream()
            .filter(JavaClass::isTopLevelClass)
            .map(JavaClass::getSimpleName)
            .filter(name -> !name.matches("package-info|Jte.*Generated") && !names.add(name))
            .toList());
  }

  /** A failure of ours has a type or a code, so that its message may be reworded. */
  @Test
  void onlyTheMessagesOfOtherSoftwareAreSearched() throws IOException {
    List<Path> sources = new ArrayList<>();
    for (Path file : SourceTreeHygieneTest.FILES) {
      if (file.toString().matches(".*/src/main/.*\\.java")
          && !file.toString().contains("/modules/testing/")
          && Files.readString(file).contains("getMessage()")) {
        sources.add(file);
      }
    }
    assertEquals(
        new TreeSet<>(
            List.of(
                "AvroSchema", // Avro
                "ConnectionDiagnosis", // The JDK's TLS
                "Dialer", // The kernel
                "FourLetterWordClient", // The kernel
                "Log4j2File", // Log4j
                "LogbackFile", // Logback
                "Mailer", // An SMTP server
                "ShovelPublisher", // RabbitMQ
                "StorageException", // The kernel
                "TlsRenegotiationGuard", // BoringSSL
                "UsageErrors")), // picocli
        MessageSearches.in(sources));
  }

  @Test
  void rulesSeeAllModulesAndCallsInsideLambdas() {
    assertTrue(production.containPackage(ROOT + "zk.protocol"));
    assertTrue(production.containPackage(ROOT + "kafka.protocol"));
    assertTrue(
        production.get(ROOT + "server.Castellan").getMethodCallsFromSelf().stream()
            .anyMatch(call -> call.isDeclaredInLambda()));
  }

  @ParameterizedTest
  @MethodSource("rules")
  void productionCodeFollowsEveryArchitectureRule(Rule rule) {
    rule.check().because(rule.reason()).check(production);
  }

  @ParameterizedTest
  @MethodSource("rules")
  void eachArchitectureRuleRejectsSampleCodeThatViolatesIt(Rule rule, @TempDir Path directory)
      throws IOException {
    assertTrue(rule.check().evaluate(compile(rule.violation(), directory)).hasViolation());
  }

  Stream<Rule> rules() {
    return Stream.of(layerRules(), plumbingRules(), coreRules(), threadRules())
        .flatMap(List::stream);
  }

  private List<Rule> layerRules() {
    return List.of(
        new Rule(
            "the protocol modules only convert between bytes and records",
            classes()
                .that(in("zk.protocol", "kafka.protocol"))
                .and()
                .resideOutsideOfPackage("..protocol.net..")
                .should()
                .onlyDependOnClassesThat(
                    in("zk.protocol", "kafka.protocol")
                        .or(
                            resideInAnyPackage(
                                "java..",
                                "io.netty.buffer..",
                                "io.netty.util..",
                                "org.jspecify..",
                                "com.github.luben.zstd..",
                                "org.xerial.snappy..",
                                "net.jpountz.."))),
            "zk.protocol",
            "io.netty.channel.Channel channel;"),
        forbid("the protocol modules are independent", "zk.protocol", "kafka.protocol"),
        forbid("the protocol modules are independent", "kafka.protocol", "zk.protocol"),
        forbid("the ZooKeeper server is independent of the broker", "server.zk", "server.kafka"),
        forbid("the console is only a client", "server.console", "server.kafka"),
        forbid("the console is only a client", "server.console", "server.zk"),
        forbid("the console is only a client", "server.console", "server.amqp"),
        new Rule(
            "the operations and the commands are only clients",
            noClasses()
                .that(in("server.ops", "server.command"))
                .should()
                .dependOnClassesThat(in("server.kafka", "server.zk", "server.amqp")),
            dependency("server.command", "server.kafka")),
        new Rule(
            "the operations know neither front end",
            noClasses()
                .that(in("server.ops"))
                .should()
                .dependOnClassesThat(
                    in("server.console", "server.command", "server.cli")
                        .or(resideInAnyPackage("picocli..", "gg.jte.."))),
            "server.ops",
            "picocli.CommandLine parser;"),
        forbid("no front end imports another", "server.mqtt", "server.amqp.connection"),
        forbid("no front end imports another", "server.stomp", "server.amqp.connection"),
        forbid("the copier is only a client", "server.copy", "server.kafka"),
        forbid("the balancer is only a client", "server.balance", "server.kafka"),
        forbid("the registry is only a client of the broker", "server.schemas", "server.kafka"),
        new Rule(
            "a schema format's libraries load only with a schema of that format",
            noClasses()
                .that(
                    not(
                        in(
                            "server.schemas.avro",
                            "server.schemas.protobuf",
                            "server.schemas.json")))
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                    "org.apache.avro..",
                    "com.google.protobuf..",
                    "com.squareup..",
                    "com.networknt.."),
            "server.schemas",
            "org.apache.avro.Schema schema;"),
        forbid("the broker works with any ZooKeeper server", "server.kafka", "server.zk"),
        new Rule(
            "only kafka.zk knows that the broker's metadata is in ZooKeeper",
            noClasses()
                .that(in("server.kafka").and(not(in("server.kafka.zk"))))
                .should()
                .dependOnClassesThat(in("server.kafka.zk", "server.zkclient", "zk.protocol")),
            dependency("server.kafka.handler", "server.kafka.zk.store")),
        new Rule(
            "the packages that ZooKeeper and the broker share depend on neither",
            noClasses()
                .that(
                    in(
                        "server.auth",
                        "server.cli",
                        "server.config",
                        "server.derived",
                        "server.failure",
                        "server.fault",
                        "server.health",
                        "server.heap",
                        "server.http",
                        "server.json",
                        "server.kafkaclient",
                        "server.lag",
                        "server.lane",
                        "server.lifecycle",
                        "server.logging",
                        "server.metrics",
                        "server.objectstore",
                        "server.net",
                        "server.storage",
                        "server.tls",
                        "server.zkclient"))
                .should()
                .dependOnClassesThat(in("server.zk", "server.kafka")),
            dependency("server.net", "server.kafka")),
        forbid(
            "the log layer is independent of replication",
            "server.kafka.log",
            "server.kafka.partition"),
        new Rule(
            "a log belongs to its storage lane, so handlers on event loops read its LogView",
            noClasses()
                .that(in("server.kafka.handler"))
                .should()
                .dependOnClassesThat(belongToAnyOf(PartitionLog.class)),
            "server.kafka.handler",
            PartitionLog.class.getName() + " log;"),
        new Rule(
            "a Kafka message only declares its fields and versions",
            classes()
                .that(in("kafka.protocol.message"))
                .and()
                .areTopLevelClasses()
                .should(
                    ArchCondition.from(
                        describe("hold records only", ArchitectureTest::holdsRecordsOnly))),
            "kafka.protocol.message",
            "void send() {}"),
        new Rule(
            "packages have no cycles",
            slices().matching(ROOT + "(**)").should().beFreeOfCycles(),
            List.of(
                new Example("server.net", ROOT + "server.lane.Example lane;"),
                new Example("server.lane", ROOT + "server.net.Example net;"))),
        new Rule(
            "the classes of the root package have no cycles",
            slices().assignedFrom(new RootClasses()).should().beFreeOfCycles(),
            "server",
            "Other other; } class Other { Example example;"),
        new Rule(
            "Apache Kafka and ZooKeeper are test dependencies only",
            noClasses()
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                    "org.apache.kafka..", "org.apache.zookeeper..", "org.apache.jute..", "kafka.."),
            "server.zkclient",
            "org.apache.kafka.common.Uuid id;"),
        new Rule(
            "Maven Resolver and its Apache dependencies are not on the server's class path",
            noClasses()
                .that(not(in("server.tool.clienttools")))
                .should()
                .dependOnClassesThat(
                    resideInAnyPackage(
                            "eu.maveniverse..",
                            "org.eclipse.aether..",
                            "org.apache..",
                            "org.codehaus.plexus..",
                            "com.google.gson..",
                            "org.objectweb.asm..")
                        .and(
                            not(
                                resideInAnyPackage(
                                    "org.apache.avro..",
                                    "org.apache.hc..",
                                    "org.apache.log4j..",
                                    "org.apache.logging..")))
                        .or(in("server.tool.clienttools"))),
            "server.net",
            "org.eclipse.aether.RepositorySystem resolver;"),
        onlyUsedIn(
            "Log4j loads only with a logging file for it",
            "org\\.apache\\.(log4j|logging)\\..*",
            describe(
                "adapt Log4j",
                type -> type.getName().matches(".*\\.(Log4j[12]File|LogConfigAdapter)(\\$.*)?")),
            "org.apache.log4j.Logger"),
        new Rule(
            "AWS's SDK loads only with the S3 store or an IAM login",
            noClasses()
                .that(not(in("server.aws", "server.objectstore.s3")))
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("software.amazon.."),
            "server.kafka.tier",
            "software.amazon.awssdk.regions.Region region;"),
        new Rule(
            "MapDB holds derived state only",
            noClasses()
                .that(not(in("server.derived")))
                .should()
                .dependOnClassesThat()
                .resideInAPackage("org.mapdb.."),
            "server.kafka.log",
            "org.mapdb.DB store;"));
  }

  /**
   * Returns the architecture rules that require packages such as Zab and the controller logic to be
   * pure state machines. Pure state machines let a simulation test be replayed from its random
   * seed.
   */
  private List<Rule> coreRules() {
    DescribedPredicate<JavaClass> cores =
        in(
            "server.zk.tree",
            "server.zk.txn",
            "server.zk.zab",
            "server.amqp.catalog.core",
            "server.balance.core",
            "server.copy.core",
            "server.kafka.replication.core",
            "server.kafka.controller.core",
            "server.kafka.raft.core",
            "server.kafka.membership.core",
            "server.kafka.metadata",
            "server.kafka.group",
            "server.kafka.share.partition",
            "server.kafka.share.coordinator",
            "server.kafka.txn.core",
            "server.schemas.registry.core");
    DescribedPredicate<JavaClass> harmless =
        describe(
            "are plain values or exceptions",
            type ->
                type.isEquivalentTo(java.io.Serializable.class)
                    || type.isEquivalentTo(TimeUnit.class)
                    || type.isAssignableTo(IOException.class)
                    || type.isAssignableTo(UncheckedIOException.class));
    return List.of(
        new Rule(
            "core state machines do no I/O and use no executors",
            noClasses()
                .that(cores)
                .should()
                .dependOnClassesThat(
                    resideInAnyPackage(
                            "io.netty.channel..",
                            "java.io..",
                            "java.nio.file..",
                            "java.nio.channels..",
                            "java.util.concurrent..")
                        .or(in("server.lane", "server.net", "server.storage"))
                        .and(not(harmless))),
            "server.zk.tree",
            "java.nio.file.Path file;"),
        new Rule(
            "core state machines have no thread, clock or random generator of their own",
            noClasses()
                .that(cores)
                .should()
                .dependOnClassesThat(
                    belongToAnyOf(Thread.class, Random.class, SecureRandom.class, Clock.class)),
            "server.kafka.group",
            "java.util.Random random;"),
        new Rule(
            "core state machines receive time and randomness as arguments",
            noClasses()
                .that(cores)
                .should()
                .callMethod(System.class, "currentTimeMillis")
                .orShould()
                .callMethod(System.class, "nanoTime")
                .orShould()
                .callMethod(Math.class, "random"),
            "server.zk.txn",
            "long now = System.nanoTime();"));
  }

  /**
   * Returns the rules for thread use. Every mutable object belongs to one lane or event loop, and
   * only lanes and event loops may create threads.
   */
  private List<Rule> threadRules() {
    // A main class may create a Thread, because the JVM's shutdown hook has to be one.
    DescribedPredicate<JavaClass> nonThreadOwners =
        not(
            in("server.lane", "server.net")
                .or(belongToAnyOf(Castellan.class, ConsoleMain.class, LocalClusterMain.class)));
    return List.of(
        new Rule(
            "only lanes and event loops create threads",
            noClasses()
                .that(nonThreadOwners)
                .should()
                .callConstructorWhere(
                    describe(
                        "the target is a Thread",
                        call -> call.getTargetOwner().isAssignableTo(Thread.class))),
            "server.kafka.log",
            "Object thread = new Thread(null, null, \"name\");"),
        new Rule(
            "only lanes and event loops use thread pools",
            noClasses()
                .that(nonThreadOwners)
                .should()
                .dependOnClassesThat(
                    belongToAnyOf(
                        Executors.class,
                        ThreadPoolExecutor.class,
                        ForkJoinPool.class,
                        Timer.class)),
            "server.kafka.log",
            "Object pool = java.util.concurrent.Executors.newCachedThreadPool();"),
        new Rule(
            "threads exchange messages instead of sharing locks",
            noClasses()
                .that(nonThreadOwners)
                .should()
                .dependOnClassesThat()
                .resideInAPackage("java.util.concurrent.locks.."),
            "server.kafka.log",
            "java.util.concurrent.locks.Lock lock;"));
  }

  /** Returns the rules that keep a server from bringing a second copy of what all of them share. */
  private List<Rule> plumbingRules() {
    String messages = "io.castellan.kafka.protocol.message.";
    return List.of(
        // Raft asks for a new voter's features.
        onlyCreatedIn(
            "BrokerClient negotiates API versions",
            messages + "ApiVersions\\$Request",
            in("server.kafkaclient").or(simpleName("RequestEncoder")),
            "new " + messages + "ApiVersions.Request(null, null, null, 0)"),
        // Replicas fetch as replicas, and the training run imitates the newest Java client.
        onlyCreatedIn(
            "TopicCalls reads and writes topics",
            messages + "(Produce|Fetch|ListOffsets)\\$Request",
            in("server.kafkaclient", "server.kafka.replication.fetcher")
                .or(simpleName("RequestEncoder"))
                .or(simpleName("ClassArchiveKafkaWorkload")),
            "new " + messages + "Produce.Request(null, (short) 0, 0, null)"),
        // Two handlers and the forwarder pass on a part of a client's request.
        onlyCreatedIn(
            "kafkaclient builds the admin requests",
            messages
                + "(?!(ListOffsets|AlterPartition|DeleteShareGroupState)\\$)"
                + "((Create|Delete|Describe|List|Alter|Incremental|Elect|Unregister)\\w+"
                + "|\\w+(GroupDescribe|DelegationToken)|Offset(Commit|Fetch|Delete)"
                + "|Metadata|FindCoordinator|UpdateFeatures)\\$Request",
            in("server.kafkaclient")
                .or(simpleName("DeleteRecordsHandler"))
                .or(simpleName("AlterUserScramCredentialsHandler"))
                .or(simpleName("ConfigForwarder"))
                .or(simpleName("ClassArchiveKafkaWorkload"))
                .or(simpleName("ClassArchiveGroupWorkload")),
            "new " + messages + "DeleteGroups.Request(null)"),
        onlyUsedIn(
            "BlockingHttpClient is the HTTP client",
            "org\\.apache\\.hc\\..*|java\\.net\\.http\\..*|.*\\.Https?URLConnection",
            in("server.http", "server.aws"),
            "java.net.http.HttpClient"),
        onlyUsedIn(
            "one package parses HTTP requests and their targets",
            "io\\.netty\\.handler\\.codec\\.http\\.[A-Z].*",
            in("server.http"),
            "io.netty.handler.codec.http.QueryStringDecoder"),
        // A second router would need the path. These classes pass it to HttpRouter, log it, or
        // compare it with a prefix or a few fixed paths.
        new Rule(
            "HttpRouter matches paths to routes",
            noClasses()
                .that(not(in("server.http")))
                .and()
                .haveNameNotMatching(
                    ".*\\.(AdminServer|PrometheusEndpoint|ControlRoutes|SchemaRegistry|RegistryRequest|StrimziAgent"
                        + "|Management(Handler|Request|Console)?|AmqpScrape"
                        + "|ClusterMounts|ConsoleServer|RequestWorkers|WebRequest)")
                .should()
                .accessTargetWhere(
                    describe(
                        "reads a request's path",
                        access ->
                            access.getTargetOwner().getSimpleName().startsWith("Http")
                                && access
                                    .getTarget()
                                    .getFullName()
                                    .matches(
                                        ".*\\.(HttpCall\\.(path|uri)|HttpTarget\\.(segments|nonEmptySegments))\\(\\)"))),
            "server.amqp",
            "String route(io.castellan.server.http.HttpCall call) { return call.path(); }"),
        onlyUsedIn(
            "ZooKeeper and the broker do not load Jackson's data binding",
            ".*\\.jackson\\.databind\\..*|.*\\.JsonMappers",
            in(
                "server.json",
                "server.auth.oauth", // Only for a Strimzi option that has JsonPath.
                "server.amqp",
                "server.amqpnode",
                "server.mqtt",
                "server.console",
                "server.command",
                "server.copy.backup",
                "server.copy.restore",
                "server.copy.store",
                "server.ops",
                "server.schemas"),
            "com.fasterxml.jackson.databind.JsonNode"),
        onlyCreatedIn(
            "one package configures Jackson",
            "com\\.fasterxml\\..*\\.(JsonFactory(Builder)?|ObjectMapper|JsonMapper)",
            in("server.json"),
            "com.fasterxml.jackson.databind.json.JsonMapper.builder()"));
  }

  private Rule onlyUsedIn(
      String reason, String typeRegex, DescribedPredicate<JavaClass> owners, String violation) {
    return new Rule(
        reason,
        noClasses().that(not(owners)).should().dependOnClassesThat().haveNameMatching(typeRegex),
        "server.kafka",
        violation + " used;");
  }

  private Rule onlyCreatedIn(
      String reason, String typeRegex, DescribedPredicate<JavaClass> owners, String violation) {
    return new Rule(
        reason,
        noClasses()
            .that(in("server").and(not(owners)))
            .should()
            .callCodeUnitWhere(
                describe(
                    "creates " + typeRegex,
                    call ->
                        (call.getName().equals("<init>") || call.getName().equals("builder"))
                            && call.getTargetOwner().getName().matches(typeRegex))),
        "server.amqp",
        "Object value = " + violation + ";");
  }

  private Rule forbid(String reason, String from, String to) {
    return new Rule(
        reason + " (" + from + " must not use " + to + ")",
        noClasses().that(in(from)).should().dependOnClassesThat(in(to)),
        dependency(from, to));
  }

  private static List<Example> dependency(String from, String to) {
    return List.of(new Example(from, ROOT + to + ".Example used;"), new Example(to, ""));
  }

  /**
   * Returns a predicate that matches classes in the given packages, named relative to {@code
   * io.castellan}, and in their subpackages. Fails if one of the packages does not exist.
   */
  private DescribedPredicate<JavaClass> in(String... packages) {
    Set<String> names = new HashSet<>();
    for (String name : packages) {
      assertTrue(production.containPackage(ROOT + name), "no package " + name);
      names.add(ROOT + name);
      production
          .getPackage(ROOT + name)
          .getSubpackagesInTree()
          .forEach(subpackage -> names.add(subpackage.getName()));
    }
    return describe(
        "reside in " + List.of(packages), type -> names.contains(type.getPackageName()));
  }

  private static boolean holdsRecordsOnly(JavaClass type) {
    return type.isRecord()
        || type.isEnum()
        || type.getMethods().stream().allMatch(method -> method.getName().startsWith("lambda"));
  }

  private JavaClasses compile(List<Example> examples, Path directory) throws IOException {
    Path classes = Files.createDirectory(directory.resolve("classes"));
    files.setLocationFromPaths(StandardLocation.CLASS_OUTPUT, List.of(classes));
    List<Path> sources = new ArrayList<>();
    for (Example example : examples) {
      Path source =
          Files.createDirectory(directory.resolve(example.packageName())).resolve("Example.java");
      Files.writeString(
          source,
          "package %s%s; public class Example { %s }"
              .formatted(ROOT, example.packageName(), example.body()));
      sources.add(source);
    }
    var units = files.getJavaFileObjectsFromPaths(sources);
    assertTrue(JAVAC.getTask(null, files, null, List.of("-proc:none"), null, units).call());
    return new ClassFileImporter().importPath(classes);
  }
}
