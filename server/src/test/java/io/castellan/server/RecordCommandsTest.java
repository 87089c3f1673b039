package io.castellan.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTimeout;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import io.castellan.server.cli.Terminal;
import io.castellan.server.main.KafkaTools;
import io.castellan.server.ops.ApiJson;
import io.castellan.server.tool.commandtree.CommandRun;
import io.castellan.server.tool.commandtree.CommandTree;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.internals.BuiltInPartitioner;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs {@code produce}, {@code consume} and {@code schema}, with Apache's clients on the other
 * side.
 */
@Tag("slow")
@Timeout(120)
class RecordCommandsTest {
  private static final String ORDER =
      "{\"type\":\"record\",\"name\":\"Order\",\"fields\":[{\"name\":\"total\",\"type\":[\"int\",\"long\"]}]}";

  private static KraftTestCluster cluster;
  private static Admin admin;
  private static String registry;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {

    cluster = new KraftTestCluster(directory, 1);
    registry = "127.0.0.1:" + FreePorts.free();
    cluster.define(
        1,
        KraftTestCluster.COMBINED,
        Map.of(
            "castellan.schema.registry.listener",
            registry,
            "offsets.topic.replication.factor",
            "1",
            "offsets.topic.num.partitions",
            "1",
            "transaction.state.log.replication.factor",
            "1",
            "transaction.state.log.min.isr",
            "1",
            "transaction.state.log.num.partitions",
            "1",
            "group.initial.rebalance.delay.ms",
            "0",
            "log.retention.ms",
            "-1"));
    cluster.start(1);
    admin = cluster.admin();
  }

  @AfterAll
  static void stop() {
    admin.close();
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
  void keysGoWhereJavasProducerPutsThem(String codec) throws Exception {
    create(codec, 5, Map.of());
    String input =
        IntStream.range(0, 50)
            .mapToObj(i -> "ké" + i + "::a::" + i + "\r\n")
            .collect(Collectors.joining());
    ok(
        input + "gone::NULL\nNULL::",
        "produce " + codec + " -K :: --null-marker NULL -H a=b=c -z " + codec);

    List<String> found = new ArrayList<>();
    for (var record : read(codec)) {
      found.add(text(record.key()) + "::" + text(record.value()));
      assertEquals("b=c", text(record.headers().lastHeader("a").value()));
      assertTrue(
          record.key() == null
              || record.partition() == BuiltInPartitioner.partitionForKey(record.key(), 5));
    }
    assertEquals(sorted(input + "gone::(null)\n(null)::"), sorted(String.join("\n", found)));
    assertEquals(
        sorted(input + "gone::NULL\nNULL::\n"),
        sorted(ok("", "consume -e -K :: --null-marker NULL " + codec)));
    byte[] segment =
        Files.readAllBytes(cluster.logDir(1).resolve(codec + "-0/00000000000000000000.log"));
    assertEquals(
        codec,
        MemoryRecords.readableRecords(ByteBuffer.wrap(segment))
            .firstBatch()
            .compressionType()
            .name);
  }

  @Test
  void jsonCopiesAnyRecordExactly() throws Exception {
    create("original", 3, Map.of("max.message.bytes", "8000000"));
    create("copy", 3, Map.of("max.message.bytes", "8000000"));
    Random random = new Random(1);
    try (var producer = producer(Map.of("max.request.size", 8_000_000))) {
      for (int i = 0; i < 200; i++) {
        var record =
            new ProducerRecord<>(
                "original",
                random.nextInt(3),
                (long) random.nextInt(10_000),
                field(random),
                i == 100 ? new byte[5 << 20] : field(random));
        random
            .ints(random.nextInt(3), 0, 2)
            .forEach(name -> record.headers().add("é\n" + name, field(random)));
        producer.send(record).get();
      }
    }
    ok(ok("", "consume original -e --json"), "produce copy --json");
    assertEquals(200, dump("copy").size());
    assertEquals(dump("original"), dump("copy"));
  }

  @Test
  void aFrozenFirstServerDoesNotCostARequestTimeout() throws Exception {
    try (var frozen = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
      String first = "127.0.0.1:" + frozen.getLocalPort();
      for (String line :
          List.of(
              "topic list --bootstrap-server " + first + "," + cluster.bootstrapServers(),
              "schema list --schema-registry http://" + first + ",http://" + registry)) {
        CommandRun run =
            assertTimeout(Duration.ofSeconds(29), () -> CommandRun.of(line.split(" ")), line);
        assertEquals(0, run.exitCode(), run::toString);
      }
    }
  }

  @Test
  void anotherDelimiterKeepsLineFeedsInARecord() throws Exception {
    create("files", 1, Map.of());
    String file = "line\0\n".repeat(100_000);
    ok(file, "produce files --delimiter=");
    ok("a\nb\0c\0", "produce files -D \\0");
    assertEquals(
        List.of(file, "a\nb", "c"),
        read("files").stream().map(each -> text(each.value())).toList());
    assertEquals(file, ok("", "consume files -n 1 --delimiter="));
    assertEquals("a\nb;c;", ok("", "consume files -e --from 1 -D ;"));
  }

  @Test
  void lagIsPrintedAsJson() throws Exception {
    create("behind", 1, Map.of());
    ok("a\nb\nc\n", "produce behind");
    ok("", "consume behind -n 1 -g late");
    assertEquals(
        "[{\"group\":\"late\",\"topic\":\"behind\",\"partition\":0,\"lag\":2}]\n",
        ok("", "lag --group late --json"));
  }

  @Test
  void writtenJsonKeepsItsNumbers() throws Exception {
    create("written", 1, Map.of());
    ok(
        "{\"key\":7,\"partition\":9,\"value\": {\"a\": [1.10, \"é\"]} }",
        "produce written --json --repartition --key-format int64");
    assertEquals("0000000000000007", hex(read("written").get(0).key()));
    assertEquals(
        "7\t{\"a\": [1.10, \"é\"]}\n", ok("", "consume written -e -K \\t --key-format int64"));
    ok(
        ok("", "consume written -e --json --key-format int64 --value-format hex"),
        "produce written --json");
    assertEquals(dump("written").get(0), dump("written").get(1));
    exits(1, "has 8 bytes", "", "consume written -e -K : --key-format int32");
  }

  @Test
  void badLineIsNamedAfterThoseBeforeItAreSent() throws Exception {
    create("bad", 1, Map.of());
    List<String> lines =
        List.of(
            "",
            "x",
            "[]",
            "{}",
            "{\"valeu\":1}",
            "{\"value\":1} 2",
            "{\"value\":\"\\ud800\"}",
            "{\"value\":1,\"partition\":1}",
            "{\"value\":1,\"timestamp\":-1}",
            "{\"value\":\"*\",\"valueEncoding\":\"base64\"}",
            "{\"value\":1,\"headers\":{}}",
            "{\"value\":1,\"headers\":\"[\"}");
    for (String line : lines) {
      exits(
          1,
          "Line 2: .* Sent 1 record to bad",
          "{\"value\":1}\n" + line + "\n{\"value\":3}\n",
          "produce bad --json");
    }
    assertEquals(lines.size(), read("bad").size());
    exits(1, "Line 1: It has no key separator. Sent 0 records", "a", "produce bad -K :");
  }

  @Test
  void refusedLineIsFoundInItsBatch() throws Exception {
    create("strict", 1, Map.of("max.message.bytes", "500", "cleanup.policy", "compact"));
    String good = "k:value\n".repeat(300);
    exits(
        1,
        "Line 301: .*max.message.bytes.* Sent 300 records",
        good + "k:" + "x".repeat(600) + "\n" + good,
        "produce strict -K :");
    exits(
        1,
        "Line 301: .*key.* Sent 300 records",
        good + "NULL:x\n" + good,
        "produce strict -K : --null-marker NULL");
    assertEquals(600, read("strict").size());
  }

  @Test
  void lineOfASlowPipeReachesAFollowerAtOnce() throws Exception {
    create("slow", 1, Map.of());
    FutureTask<Integer> producing;
    try (var pipe = new PipedOutputStream()) {
      var in = new PipedInputStream(pipe);
      producing = new FutureTask<>(() -> run(in, OutputStream.nullOutputStream(), "produce slow"));
      new Thread(producing).start();
      pipe.write("one\ntw".getBytes(UTF_8));
      pipe.flush();
      assertEquals("one\n", ok("", "consume slow -n 1"));
      pipe.write('o');
    }
    assertEquals(0, producing.get());
    assertEquals("one\ntwo\n", ok("", "consume slow -e"));
  }

  @Test
  void registrysTopicIsRecognizedByItsRecords() throws Exception {
    create("renamed", 1, Map.of("cleanup.policy", "compact"));
    ok("{\"keytype\":\"NOOP\",\"magic\":0}=\n", "produce renamed --key-separator =");
    exits(1, "could lose its schemas", "a:b\n", "produce renamed -K :");
    assertEquals(1, read("renamed").size());
  }

  @Test
  void signalEndsProduceWithACountAndWithoutAPartialLine() throws Exception {
    create("signal", 1, Map.of());
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                KafkaTools.class.getName()));
    command.addAll(List.of(words("produce signal")));
    Process process = new ProcessBuilder(command).start();
    try {
      type(process.getOutputStream(), "one\ntwo\nthr");
      ok("", "consume signal -n 2");
      process.toHandle().destroy();
      String report = text(process.getErrorStream().readAllBytes());
      assertTrue(report.contains("Line 3: The command was interrupted. Sent 2 records"), report);
      assertNotEquals(0, process.waitFor());
      assertEquals(2, read("signal").size());
    } finally {
      process.destroyForcibly();
    }
  }

  @Test
  void runningCommandsFindNewPartitionsAndFailWhenTheTopicIsDeleted() throws Exception {
    create("changing", 1, Map.of());
    var printed = new ByteArrayOutputStream();
    ExecutorService threads = Executors.newCachedThreadPool();
    try (var pipe = new PipedOutputStream()) {
      var in = new PipedInputStream(pipe);
      var producing =
          threads.submit(() -> run(in, OutputStream.nullOutputStream(), "produce changing -K :"));
      var consuming =
          threads.submit(() ->
              run(InputStream.nullInputStream(), printed, "consume changing --print partition"));
      type(pipe, "a:\n");
      Await.until("the first record", Duration.ofSeconds(60), () -> printed.size() > 0);

      admin.createPartitions(Map.of("changing", NewPartitions.increaseTo(2))).all().get();
      assertEquals(1, BuiltInPartitioner.partitionForKey(new byte[] {'d'}, 2));
      Await.until(
          "a record in the new partition",
          Duration.ofSeconds(60),
          () -> {
            type(pipe, "d:\n");
            return printed.toString(UTF_8).contains("1");
          });

      admin.deleteTopics(List.of("changing")).all().get();
      assertEquals(1, consuming.get());
      type(pipe, "a:\n");
      assertEquals(1, producing.get());
      assertFalse(admin.listTopics().names().get().contains("changing"));
    } finally {
      threads.shutdownNow();
    }
  }

  /** Writes to a command's input, unless the command has ended. */
  private static void type(OutputStream pipe, String text) {
    try {
      pipe.write(text.getBytes(UTF_8));
      pipe.flush();
    } catch (IOException ended) {
      // The caller checks the outcome.
    }
  }

  @Test
  void rangesAndFiltersSelectRecords() throws Exception {
    create("range", 2, Map.of());
    try (var producer = producer(Map.of())) {
      for (int i = 0; i < 6; i++) {
        var record =
            new ProducerRecord<>(
                "range",
                0,
                1000L * i,
                ("k" + i).getBytes(UTF_8),
                ("{\"n\":" + i + "}").getBytes(UTF_8));
        record.headers().add("h", ("v" + i).getBytes(UTF_8));
        producer.send(record).get();
      }
    }
    for (String row :
        List.of(
            "--from 4;45",
            "--from end;",
            "--last 2;45",
            "--last 9;012345",
            "--last 2 --until 3;12",
            "--from @1500 --until 1970-01-01T00:00:04Z;23",
            "--from 1h;",
            "-p 1;",
            "-n 2;01",
            "-k k3;3",
            "--key-contains K2;2",
            "--value-contains :5;5",
            "--header-contains h=v1;1",
            "--regex k[14];14",
            "--where value.n>2 -n 2;34")) {
      String[] parts = row.split(";", -1);
      assertEquals(
          parts[1], ok("", "consume range -e --print offset " + parts[0]).replace("\n", ""), row);
    }
    exits(1, "beyond the end", "", "consume range --from 7");
    exits(0, "beyond the end, which is 6. Reading stops", "", "consume range --until 20270131");
    for (String place :
        List.of("--until 1738333800000", "--until 1738333800", "--from 1738333800000")) {
      assertEquals("", exits(1, "put @", "", "consume range " + place).out());
    }
    exits(1, "no partition 2", "", "consume range -p 2");
    admin
        .deleteRecords(Map.of(new TopicPartition("range", 0), RecordsToDelete.beforeOffset(4)))
        .all()
        .get();
    assertEquals(
        "4\n5\n",
        exits(
                1,
                "Offsets 1 to 3 of range-0 were deleted",
                "",
                "consume range -e --from 1 --print offset")
            .out());
  }

  @Test
  void onlyCommittedRecordsCount() throws Exception {
    create("txn", 1, Map.of());
    try (var producer = producer(Map.of("transactional.id", "t"))) {
      producer.initTransactions();
      for (String value : List.of("a", "aborted", "b", "c", "aborted", "open")) {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("txn", value.getBytes(UTF_8))).get();
        if (value.equals("aborted")) {
          producer.abortTransaction();
        } else if (!value.equals("open")) {
          producer.commitTransaction();
        }
      }
      assertEquals(
          "a\nb\nc\n",
          exits(0, "open transaction, at offset 10 .*transaction list", "", "consume txn -e")
              .out());
      assertEquals("b\nc\n", ok("", "consume txn -e --last 2"));
      assertEquals(
          "aborted\nopen\n", ok("", "consume txn -e --last 2 --isolation-level read_uncommitted"));
    }
  }

  @Test
  void groupAdvancesOnlyPastWhatWasWritten() throws Exception {
    create("jobs", 1, Map.of());
    ok("a\nb\nc\n", "produce jobs");
    assertEquals("a\n", ok("", "consume jobs -g g -n 1"));
    OutputStream closed = OutputStream.nullOutputStream();
    closed.close();
    assertEquals(0, run(InputStream.nullInputStream(), closed, "consume jobs -g g"));
    assertEquals(
        "b\n", exits(0, "--from does not apply", "", "consume jobs -g g -n 1 --from start").out());
    try (var member = consumer()) {
      member.subscribe(List.of("jobs"));
      assertEquals("c", text(member.poll(Duration.ofSeconds(60)).iterator().next().value()));
      assertEquals("", exits(1, "has members", "", "consume jobs -g g -e").out());
    }
    admin
        .alterConsumerGroupOffsets(
            "far", Map.of(new TopicPartition("jobs", 0), new OffsetAndMetadata(9)))
        .all()
        .get();
    exits(1, "beyond the end", "", "consume jobs -g far -e");
  }

  @Test
  void memberCommitsOnlyWhatItHasPrinted() throws Exception {
    create("tasks", 2, Map.of());
    ok("a\nb\nc\n", "produce tasks -p 1");
    assertEquals("a\n", ok("", "consume tasks -g workers --join -n 1"));
    OutputStream closed = OutputStream.nullOutputStream();
    closed.close();
    assertEquals(0, run(InputStream.nullInputStream(), closed, "consume tasks -g workers --join"));
    assertEquals(
        Map.of(new TopicPartition("tasks", 1), new OffsetAndMetadata(1)), offsets("workers"));
    assertEquals("b\nc\n", ok("", "topic consume tasks -g workers --join -e"));
    assertEquals("", ok("", "consume tasks -g workers -e"), "the member has left");
  }

  /** The command joins first, so it is the leader of a classic group. */
  @ParameterizedTest
  @ValueSource(strings = {"RangeAssignor", "CooperativeStickyAssignor"})
  void memberSharesATopicWithJavasConsumer(String assignor) throws Exception {
    String topic = "shared-" + assignor;
    create(topic, 2, Map.of());
    var printed = new ByteArrayOutputStream();
    var command =
        new FutureTask<>(() ->
            run(
                InputStream.nullInputStream(),
                printed,
                "consume " + topic + " --join -g " + topic));
    Thread thread = new Thread(command);
    thread.start();
    try {
      produceToBoth(topic, "1");
      Await.until("the first records", () -> printed.toString(UTF_8).equals("1\n1\n"));
      try (var other =
          consumer(
              cluster,
              Map.of(
                  "group.id",
                  topic,
                  "heartbeat.interval.ms",
                  100,
                  "auto.offset.reset",
                  "none",
                  "partition.assignment.strategy",
                  "org.apache.kafka.clients.consumer." + assignor))) {
        other.subscribe(List.of(topic));
        List<String> polled = new ArrayList<>();
        Runnable poll =
            () -> other.poll(Duration.ofMillis(50)).forEach(each -> polled.add(text(each.value())));
        Await.until(
            "a partition",
            () -> {
              poll.run();
              return other.assignment().size() == 1;
            });
        produceToBoth(topic, "2");
        Await.until(
            "a record each",
            () -> {
              poll.run();
              return !polled.isEmpty() && printed.size() > 4;
            });
        assertEquals(List.of("2"), polled);
      }
      produceToBoth(topic, "3");
      Await.until("both partitions again", () -> printed.toString(UTF_8).endsWith("3\n3\n"));
    } finally {
      thread.interrupt();
      command.get();
    }
    assertEquals("1\n1\n2\n3\n3\n", printed.toString(UTF_8));
    assertEquals("", ok("", "consume " + topic + " -e -g " + topic), "it has committed and left");
  }

  private static void produceToBoth(String topic, String value) throws Exception {
    ok(
        "{\"partition\":0,\"value\":#}\n{\"partition\":1,\"value\":#}".replace("#", value),
        "produce --json --value-format text " + topic);
  }

  private static Map<TopicPartition, OffsetAndMetadata> offsets(String group) throws Exception {
    return admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
  }

  @Test
  void templatePrintsEachField() throws Exception {
    create("template", 1, Map.of());
    ok("{\"timestamp\":1500,\"value\":\"é\"}", "topic produce template --json -H a=1 -H b=22");
    Map.of(
            "%t/%p@%o#%i\\t%k=%v\\n", "template/0@0#1\tnull=é\n",
            "%d,%d{iso}", "1500,1970-01-01T00:00:01.500Z",
            "%K,%V,%v{hex},%v{base64}", "-1,2,c3a9,w6k=",
            "%H:%h;%h{%k=%v{hex}(%V)%}}", "2:a=1,b=22;a=31(1)}b=3232(2)}",
            "{\"v\":%v%{%%\\x41\\\\😀}", "{\"v\":é{%A\\😀}")
        .forEach((template, expected) ->
            assertEquals(
                expected, assertDoesNotThrow(() -> ok("", "consume template -e -f " + template))));
    assertEquals(ok("", "consume template -e --json"), ok("", "consume template -e -f json"));
  }

  @Test
  void filesFromEditorsMeanWhatTheySay() throws Exception {
    create("edited", 1, Map.of());
    String produce = "produce edited -K : --null-marker NULL";
    String windows = "\ufeffa:NULL\r\nb:1\r\n\r\n \n";
    exits(
        0, "(?s)line 1: Its byte order mark.*line 2: .*carriage return.*Sent 2", windows, produce);
    exits(0, "^castellan: Sent 2", windows, produce + " -D \\r\\n");
    exits(0, "null marker in another case", "c: null", produce);
    exits(
        0,
        "^castellan: Sent 1",
        "\ufeff{\"key\":\"d\",\"value\":null}\r\n\r\n\n",
        "produce edited --json");
    exits(
        0, "line 2: The last line is empty", "e\n\n", "produce edited -k NULL --null-marker NULL");
    exits(0, "sent as text", "\ufefff:NULL\r\n", produce + " -D \\n");
    exits(1, "Line 1: .*UTF-16.* Sent 0", "a\0:\0b\0c\0\n\0", produce);
    assertEquals(
        List.of(
            "a=(null)",
            "b=1\r",
            "a=(null)",
            "b=1",
            "c= null",
            "d=(null)",
            "(null)=e",
            "(null)=",
            "\ufefff=NULL\r"),
        read("edited").stream().map(each -> text(each.key()) + "=" + text(each.value())).toList());
    exits(0, "line 2: It starts with a byte order mark", "a:1\n\ufeffb:NULL\n", produce);
    exits(0, "does not end a line", "a\rb\r", "produce edited");
    exits(0, "repeat --header", "", "produce edited -H a=1,b=2");
    exits(0, "same empty key", "", "produce edited --key=");
    exits(0, "add --json", ok("", "consume edited --from 1 -n 1 --json"), "produce edited");
  }

  @Test
  void copyAnnouncesItsSurprises() throws Exception {
    create("wider", 2, Map.of("retention.ms", "3600000"));
    String line = "{\"key\":\"d\",\"partition\":0,\"timestamp\":5,\"value\":1}";
    String err = exits(0, "add --repartition", line, "produce wider --json").err();
    assertTrue(err.contains("retention.ms of wider is 1 h"), err);
    exits(0, "^castellan: Sent 1", line, "produce wider --json --repartition --new-timestamps");
    exits(0, "no effect with --partition", "", "produce wider --json --repartition -p 0");
    assertEquals("1\n", ok("", "consume wider -e --from 10m --print partition"));
  }

  @Test
  void copyKeepsAnEventsTypeAndWhatJsonHides(@TempDir Path directory) throws Exception {
    String fields = "'fields':[{'name':'order','type':'int'}]}";
    String events =
        ("[{'type':'record','name':'Paid',"
                + fields
                + ",{'type':'record','name':'Cancelled',"
                + fields
                + "]")
            .replace('\'', '"');
    Path file =
        Files.writeString(
            directory.resolve("events.json"), events + "\r\n", StandardCharsets.UTF_16);
    exits(2, "Add --type avro", "", "schema create events-value " + file);
    int id = register("", "events-value " + file + " --type avro");
    create("events", 1, Map.of());
    ok("00%08x020e".formatted(id), "produce events --value-format hex");
    ok(ok("", "consume events -e --json"), "produce events --json --value-format schema");
    // As 0.5 printed the same record.
    String old =
        "{\"value\":{\"order\":7},\"valueEncoding\":\"schema\",\"valueSchemaId\":%d,\"valueBytes\":\"%s\"}"
            .formatted(id, Base64.getEncoder().encodeToString(read("events").get(0).value()));
    ok(old, "produce events --json");
    exits(1, "fits both Paid and Cancelled", old, "produce events --json --value-format schema");
    exits(0, "sent as the first type", "{\"order\":7}", "produce events --value-format schema");
    assertEquals(
        "{\"Cancelled\":{\"order\":7}}\n".repeat(3) + "{\"Paid\":{\"order\":7}}\n",
        ok("", "consume events -e --where value.order==7"));
    assertEquals("3\n", ok("", "consume events -e --where has(value.Paid) --print offset"));

    // A field that the schema does not know.
    int source =
        register(
            "// Old line ends\rmessage M { optional int32 a = 1; }", "hidden - --type protobuf");
    int target =
        register(
            "message M { optional int32 a = 1; } message N {}", "hidden-value - --type protobuf");
    create("hidden", 1, Map.of());
    ok("00%08x0008014803".formatted(source), "produce hidden --value-format hex");
    ok(ok("", "consume hidden -e --json"), "produce hidden --json --value-format schema");
    assertEquals("00%08x0008014803".formatted(target), hex(read("hidden").get(1).value()));
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void schemaComesFromAPipeButNotFromOtherJson(@TempDir Path directory) throws Exception {
    Path pipe = directory.resolve("pipe.json");
    assertEquals(0, new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor());
    var writing = new FutureTask<>(() -> Files.writeString(pipe, "{\"type\":\"string\"}\n\n"));
    new Thread(writing).start();
    register("", "piped-value " + pipe);
    writing.get();
    exits(
        0,
        "piped is new. Did you mean piped-value",
        "\"int\"",
        "schema create piped - --type avro");
    Path file = directory.resolve("other.json");
    exits(
        2,
        "in the field \"schema\"",
        "",
        "schema create s " + Files.writeString(file, "{\"schema\":\"{}\"}"));
    exits(2, "usual keywords", "", "schema create s " + Files.writeString(file, "{\"total\":1}"));
    register("", "map " + Files.writeString(file, "{\"additionalProperties\":false}"));
  }

  private static int register(String input, String arguments) throws Exception {
    return ApiJson.MAPPER
        .readTree(ok(input, "schema create --json " + arguments))
        .path("id")
        .asInt();
  }

  @Test
  void terminalGetsNoControlCharacterAndAPipeGetsAll() throws Exception {
    create("escape", 1, Map.of());
    ok("1b5b324a\nc29b\nff00\n", "produce escape --value-format hex -H \u001b=\u0007");
    var out = new ByteArrayOutputStream();
    assertEquals(0, run(InputStream.nullInputStream(), out, "consume escape -e"));
    assertEquals("1b5b324a0ac29b0aff000a", hex(out.toByteArray()));
    assertEquals(
        "\\u001b[2J\n\\u009b\n0xff00\n",
        CommandRun.of(Map.of(), "", true, words("consume escape -e")).out());
    for (String form : List.of("--json", "--print headers")) {
      String shown = CommandRun.of(Map.of(), "", true, words("consume escape -e " + form)).out();
      assertTrue(shown.matches("([ -~]+\n){3}"), shown);
    }
  }

  @Test
  void schemasEncodeAndSurviveACopy() throws Exception {
    create("orders", 1, Map.of());
    create("orders2", 1, Map.of());
    int id =
        ApiJson.MAPPER
            .readTree(ok(ORDER, "schema create orders-value - --type avro --json"))
            .path("id")
            .asInt();
    ok("{\"type\":\"string\"}", "schema create orders-key - --type json");
    exits(
        1,
        "Line 2: The value does not match.* Sent 1 record",
        "\"a\"={\"total\":1}\n\"b\"={}",
        "produce orders --key-separator = --key-format schema --value-format schema");
    // The union's second branch, which the number alone does not show.
    ok("00%08x0204".formatted(id), "produce orders --value-format hex");
    assertEquals("00%08x0002".formatted(id), hex(read("orders").get(0).value()));
    assertEquals(
        "\"a\"|{\"total\":1}\nnull|{\"total\":{\"long\":2}}\n", ok("", "consume orders -e -K |"));

    String json = ok("", "consume orders -e --json");
    ok(json, "produce orders2 --json");
    assertEquals(dump("orders"), dump("orders2"));
    ok(json.replace("\"long\":2", "\"long\":3"), "produce orders2 --json");
    assertEquals("{\"total\":{\"long\":3}}\n", ok("", "consume orders2 -e --where value.total>2"));

    String down = "http://127.0.0.1:" + FreePorts.free();
    assertEquals(
        "", exits(1, "did not respond", "", "consume orders -e --schema-registry " + down).out());
    ok("", "consume orders -e --raw --schema-registry " + down);
    assertEquals(
        json, ok("", "consume orders -e --json --schema-registry " + down + ",http://" + registry));
    exits(
        0,
        "without a schema, but the registry has the subject orders-value",
        "plain",
        "produce orders");
    assertFalse(
        exits(0, "", "plain", "produce orders --value-format text").err().contains("Warning"));
    exits(0, "^castellan: Sent 1 record", "plain", "produce orders --schema-registry " + down);
    exits(
        1,
        "Offset 2 of orders-0: .*names no schema",
        "",
        "consume orders -e --value-format schema");
  }

  @Test
  void subjectIsManagedFromCreationToDeletion() throws Exception {
    ok(
        "syntax = \"proto3\"; message Money { int32 cents = 1; }",
        "schema create money - --type protobuf");
    String bill = "syntax = \"proto3\"; import \"money.proto\"; message Bill { Money sum = 1; }";
    String changed = bill.replace("Money sum", "int32 sum");
    String rest = " a/b - --type protobuf --reference money.proto=money";
    exits(1, "no version to compare.* add --allow-new", bill, "schema check" + rest);
    exits(0, "no version to compare", bill, "schema check --allow-new" + rest);
    exits(1, "Did you mean money", bill, "schema check" + rest.replace("a/b", "monye"));
    exits(0, "no version. Did you mean money", "", "schema compatibility monye");
    exits(1, "not valid", "message", "schema check" + rest);
    assertEquals(ok(bill, "schema create" + rest), ok(bill, "schema create" + rest + ":1"));
    assertTrue(exits(1, "", changed, "schema check" + rest).out().contains("not compatible"));
    exits(1, "incompatible", changed, "schema create" + rest);
    ok("", "schema compatibility a/b --set none");
    assertEquals(
        "NONE\nBACKWARD\n", ok("", "schema compatibility a/b") + ok("", "schema compatibility"));
    ok(changed, "schema create" + rest);
    assertTrue(
        ok("", "schema list").lines().anyMatch(line -> line.matches("a/b +2 +\\d+ +PROTOBUF")));
    assertTrue(
        exits(0, "money.proto=money:1", "", "schema get a/b --version 1")
            .out()
            .contains("Money sum"));
    exits(1, "reference", "", "schema delete money --yes");
    exits(2, "--yes", "", "schema delete a/b");
    ok("", "schema delete a/b --version latest --yes");
    assertEquals(2, ok("", "schema list a/b").lines().count());
    assertEquals(
        "{\"subject\":\"a/b\",\"versions\":[1,2],\"permanent\":true}\n",
        ok("", "schema delete a/b --permanent --yes --json"));
    exits(1, "not found", "", "schema get a/b");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "produce a/b",
        "produce __consumer_offsets",
        "produce _schemas",
        "produce t -H a",
        "produce t -k a --json",
        "produce t --key-format schema",
        "consume t --from yesterday",
        "consume t --from 5 --until 2",
        "consume t -n 0",
        "consume t --join",
        "consume t -g g --join -p 0",
        "consume t -g g\r",
        "consume t --regex=",
        "consume t -f avro",
        "consume t -f %s",
        "consume t -f %v%",
        "consume t -f %v\\q",
        "consume t -f %v{json}",
        "consume t -f %h{%k",
        "consume t -f %h{%o}",
        "consume t -f %v --json",
        "produce t --new-timestamps",
        "schema create s\r - --type avro",
        "consume t --where value.",
        "consume t --regex (",
        "consume t --schema-registry localhost",
        "schema list --schema-registry http://a:secret@localhost",
        "schema get",
        "schema create s absent.avsc"
      })
  void invalidArgumentsAreRefused(String line) throws Exception {
    assertFalse(exits(2, "", "", line).err().contains("secret"));
  }

  @Test
  void registryIsNotGuessedForAnotherHost() throws Exception {
    // This test's broker, under a name that only a resolver knows to be this machine's.
    CommandRun run =
        CommandRun.of(
            "schema",
            "list",
            "--bootstrap-server",
            cluster.bootstrapServers().replace("127.0.0.1", "127.1"));
    assertEquals(1, run.exitCode());
    assertTrue(run.err().contains("No schema registry is known"), run::err);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "basic.auth.user.info=a:b",
        "basic.auth.credentials.source=SASL_INHERIT\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
            + "sasl.jaas.config=PlainLoginModule required username=a password=b;"
      })
  void loginOfAnUnnamedProfileGoesOnlyToItsOwnRegistry(String login, @TempDir Path home)
      throws Exception {
    HttpServer mock =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    mock.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(
                "Basic YTpi".equals(exchange.getRequestHeaders().getFirst("Authorization"))
                    ? 200
                    : 401,
                2);
            exchange.getResponseBody().write("[]".getBytes(UTF_8));
          }
        });
    mock.start();
    try {
      String url = "http://127.0.0.1:" + mock.getAddress().getPort();
      Files.write(
          Files.createDirectories(home.resolve("castellan/profiles")).resolve("p.properties"),
          List.of(
              "bootstrap.servers=" + cluster.bootstrapServers(),
              "schema.registry.url=" + url,
              login));
      var environment = Map.of("XDG_CONFIG_HOME", home.toString(), "CASTELLAN_PROFILE", "p");
      assertEquals("[]\n", CommandRun.of(environment, "", false, "schema", "list", "--json").out());
      CommandRun other =
          CommandRun.of(
              environment, "", false, "schema", "list", "--schema-registry", url + "/other");
      assertTrue(other.err().contains("needs a login"), other::err);
    } finally {
      mock.stop(0);
    }
  }

  @Test
  void missingTopicIsNotCreated() throws Exception {
    exits(1, "does not exist", "a", "produce typo");
    assertFalse(admin.listTopics().names().get().contains("typo"));
  }

  private static String ok(String input, String line) throws Exception {
    return exits(0, "", input, line).out();
  }

  private static CommandRun exits(int exitCode, String errorRegex, String input, String line)
      throws Exception {
    CommandRun run = CommandRun.of(Map.of(), input, false, words(line));
    assertEquals(exitCode, run.exitCode(), line + ": " + run.err());
    assertTrue(Pattern.compile(errorRegex).matcher(run.err()).find(), run.err());
    return run;
  }

  private static int run(InputStream in, OutputStream out, String line) throws Exception {
    var err = new PrintStream(OutputStream.nullOutputStream(), false, UTF_8);
    return CommandTree.run(
        List.of(words(line)),
        new Terminal(in, new PrintStream(out, false, UTF_8), err, false, false),
        Map.of());
  }

  private static String[] words(String line) {
    return (line + " --bootstrap-server " + cluster.bootstrapServers()).split(" ");
  }

  private static void create(String topic, int partitions, Map<String, String> config)
      throws Exception {
    admin
        .createTopics(List.of(new NewTopic(topic, partitions, (short) 1).configs(config)))
        .all()
        .get();
  }

  private static KafkaProducer<byte[], byte[]> producer(Map<String, Object> extra) {
    Map<String, Object> config = new HashMap<>(extra);
    config.putAll(Map.of("bootstrap.servers", cluster.bootstrapServers(), "linger.ms", 0));
    return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
  }

  private static KafkaConsumer<byte[], byte[]> consumer() {
    return consumer(cluster, Map.of("group.id", "g", "enable.auto.commit", false));
  }

  private static KafkaConsumer<byte[], byte[]> consumer(
      KraftTestCluster from, Map<String, Object> extra) {
    Map<String, Object> config = new HashMap<>(extra);
    config.putAll(Map.of("bootstrap.servers", from.bootstrapServers(), "fetch.max.wait.ms", 10));
    return new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  private static List<ConsumerRecord<byte[], byte[]>> read(String topic) {
    return read(cluster, topic);
  }

  /** Returns a topic's records by partition and offset. */
  static List<ConsumerRecord<byte[], byte[]>> read(KraftTestCluster from, String topic) {
    try (var consumer = consumer(from, Map.of("auto.offset.reset", "earliest"))) {
      consumer.assign(
          consumer.partitionsFor(topic).stream()
              .map(each -> new TopicPartition(topic, each.partition()))
              .toList());
      long total =
          consumer.endOffsets(consumer.assignment()).values().stream().mapToLong(end -> end).sum();
      List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
      while (records.size() < total) {
        consumer.poll(Duration.ofSeconds(1)).forEach(records::add);
      }
      records.sort(Comparator.comparingInt(ConsumerRecord::partition));
      return records;
    }
  }

  private static List<String> dump(String topic) {
    return read(topic).stream()
        .map(each ->
            each.partition()
                + " "
                + each.timestamp()
                + " "
                + hex(each.key())
                + " "
                + hex(each.value())
                + Stream.of(each.headers().toArray())
                    .map(header -> header.key() + "=" + hex(header.value()))
                    .toList())
        .toList();
  }

  private static byte @Nullable [] field(Random random) {
    byte[] binary = new byte[random.nextInt(8)];
    random.nextBytes(binary);
    return switch (random.nextInt(4)) {
      case 0 -> null;
      case 1 -> "null \"é\"\n\\😀".getBytes(UTF_8);
      default -> binary;
    };
  }

  private static List<String> sorted(String lines) {
    return Stream.of(lines.split("\n", -1)).sorted().toList();
  }

  private static String text(byte @Nullable [] bytes) {
    return bytes == null ? "(null)" : new String(bytes, UTF_8);
  }

  private static String hex(byte @Nullable [] bytes) {
    return bytes == null ? "(null)" : HexFormat.of().formatHex(bytes);
  }
}
