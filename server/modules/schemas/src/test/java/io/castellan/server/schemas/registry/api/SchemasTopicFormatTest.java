package io.castellan.server.schemas.registry.api;

import static io.castellan.server.schemas.registry.api.MemoryRegistry.avro;
import static io.castellan.server.schemas.registry.api.MemoryRegistry.request;
import static io.castellan.server.schemas.registry.api.MemoryRegistry.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The records of {@code _schemas}, which other registries also read and write. */
class SchemasTopicFormatTest {
  private static final String KEY = "{'keytype':'SCHEMA','subject':'s','version':1,'magic':1}";
  private static final String VALUE =
      "{'subject':'s','version':1,'id':7,'schema':'\\'int\\'','deleted':false}";
  private static final String CONTEXT =
      "{'keytype':'CONTEXT','tenant':'default','context':'.c','magic':0} {'tenant':'default','context':'.c'}";
  private static final String LONG = request("'long'", "");

  private final MemoryRegistry registry = new MemoryRegistry();

  @Test
  void recordsAreConfluents() {
    registry.register("s", request("'int'", ""));
    registry.call("PUT /config", "{'compatibility':'FULL'}");
    registry.call("PUT /mode/s", "{'mode':'READWRITE'}");
    registry.call("DELETE /subjects/s");
    registry.call("DELETE /subjects/s?permanent=true");
    assertEquals(
        List.of(
            KEY + " " + VALUE.replace('7', '1'),
            "{'keytype':'CONFIG','subject':null,'magic':0} {'compatibilityLevel':'FULL'}",
            "{'keytype':'MODE','subject':'s','magic':0} {'subject':'s','mode':'READWRITE'}",
            "{'keytype':'DELETE_SUBJECT','subject':'s','magic':0} {'subject':'s','version':1}",
            "{'keytype':'NOOP','subject':'__castellan_max_id','magic':0} {'id':1}",
            KEY + " null",
            "{'keytype':'MODE','subject':'s','magic':0} null"),
        registry.records());
  }

  @Test
  void anotherRegistrysSchemasKeepTheirIdsInAnySpelling() {
    String sorted = "{'a':2,'b':1,'type':'string'}";
    registry.foreign("{'keytype':'NOOP','magic':0}", null);
    registry.foreign(KEY, request(sorted, ",'subject':'s','version':1,'id':7"));
    assertEquals("7", registry.register("s", request("{'type':'string','b':1,'a':2}", "")));
    assertEquals(sorted, registry.call("GET /schemas/ids/7/schema"));
    assertEquals("8", registry.register("t", avro()));
    registry.foreign(KEY, "");
    assertEquals("['t']", registry.call("GET /subjects?deleted=true"));
    assertEquals(List.of(), registry.problems);
  }

  @Test
  void deletionAlsoRemovesAKeyInAnotherSpelling() {
    registry.foreign("{'subject':'s','version':1,'magic':0,'keytype':'SCHEMA'}", VALUE);
    registry.call("DELETE /subjects/s/versions/1");
    registry.compactAndRestart();
    assertEquals("1", registry.call("DELETE /subjects/s/versions/1?permanent=true"));
    registry.compactAndRestart();
    assertEquals("[]", registry.call("GET /subjects?deleted=true"));
  }

  @Test
  void rewrittenRecordsKeepUnknownFields() {
    String guid = "11111111-2222-3333-4444-555555555555";
    registry.foreign(
        KEY, VALUE.replace("false", "false,'guid':'" + guid + "','schemaTags':[{'a':1}]"));
    registry.foreign("{'keytype':'CONFIG','subject':null,'magic':0}", "{'future':[1]}");
    registry.call("PUT /config", "{'compatibility':'NONE'}");
    registry.call("DELETE /subjects/s/versions/1");
    registry.compactAndRestart();
    assertTrue(registry.records().get(0).endsWith("{'future':[1],'compatibilityLevel':'NONE'}"));
    assertTrue(registry.records().get(1).endsWith("'deleted':true,'schemaTags':[{'a':1}]}"));
    assertEquals(guid, registry.field("/guid", "GET /schemas/guids/" + guid, ""));
  }

  @Test
  void unreadableRecordsAreReportedAndNeverOverwritten() {
    registry.foreign("{'keytype':'ASSOC','resourceName':'orders','magic':0}", "{}");
    registry.foreign("garbage", "garbage");
    registry.foreign(KEY, "{'id':7,'schema':{}}");
    registry.foreign("{'keytype':'CONFIG','subject':'t','magic':0}", "[");
    assertEquals(4, registry.problems.size(), registry.problems::toString);
    assertEquals("8", registry.register("s", LONG));
    assertEquals("[2]", registry.call("GET /subjects/s/versions"));
    assertEquals("error 42205", registry.call("PUT /config/t", "{'compatibility':'NONE'}"));
    registry.foreign("{'keytype':'CONFIG','subject':'t','magic':0}", null);
    assertEquals(
        "{'compatibility':'NONE'}", registry.call("PUT /config/t", "{'compatibility':'NONE'}"));
  }

  @Test
  void recordTooLargeToReadIsNotWrittenAndKeepsItsId() {
    String many = "{'a':[" + "1,".repeat(60_000) + "1]}";
    assertEquals("1", registry.register("t", request("'int'", ",'ruleSet':" + many)));
    assertEquals("error 42209", registry.register("t", request("'long'", ",'metadata':" + many)));

    registry.foreign(KEY, "{'metadata':" + many + ",'ruleSet':" + many + ",'id':7}");
    assertEquals("8", registry.register("u", LONG));
  }

  @Test
  void schemaOfAnUnknownTypeIsServed() {
    registry.foreign(KEY, "{'id':7,'schemaType':'XML','schema':'<a/>'}");
    assertEquals("XML", registry.field("/schemaType", "GET /schemas/ids/7", ""));
    assertEquals("error 42201", registry.register("s", LONG));
  }

  @Test
  void clearedSubjectMakesRoomForImportedIds() {
    registry.foreign(KEY, VALUE.replace("false", "true"));
    registry.foreign("{'keytype':'CLEAR_SUBJECT','subject':null,'magic':0}", "{'subject':null}");
    registry.foreign(KEY.replace("'s'", "'t'"), VALUE.replace("int", "long"));
    assertEquals("'long'", registry.call("GET /schemas/ids/7/schema"));
    assertEquals(List.of(), registry.problems);
    registry.foreign(KEY, VALUE);
    assertEquals(List.of("id 7 also names another schema, in subject t"), registry.problems);
  }

  @Test
  void idThatWasGivenTwiceKeepsItsEarlierSchema() {
    registry.foreign(KEY, VALUE);
    registry.foreign(KEY.replace("'s'", "'a'"), VALUE.replace("int", "long"));
    assertEquals("'int'", registry.call("GET /schemas/ids/7/schema"));
    assertEquals("8", registry.register("a", LONG));

    registry.call("DELETE /subjects/s/versions/latest");
    registry.compactAndRestart();
    assertEquals("'int'", registry.call("GET /schemas/ids/7/schema"));
    assertEquals("8", registry.register("a", LONG));
  }

  @Test
  void idThatWasGivenTwiceDoesNotPassToTheLaterSchema() {
    registry.foreign(KEY, VALUE);
    registry.foreign(KEY.replace("'s'", "'a'"), VALUE.replace("int", "long"));
    registry.call("DELETE /subjects/s");
    registry.call("DELETE /subjects/s?permanent=true");
    assertEquals("error 40403", registry.call("GET /schemas/ids/7"));
    registry.compactAndRestart();
    assertEquals("error 40403", registry.call("GET /schemas/ids/7"));
  }

  @Test
  void subjectChoosesBetweenTheReferencesOfOneId() {
    for (String subject : List.of("s", "a")) {
      registry.foreign(
          KEY.replace("'s'", "'" + subject + "'"),
          with(VALUE, "'references':[{'name':'n','subject':'" + subject + "-part','version':1}]"));
    }
    assertEquals(
        "s-part", registry.field("/references/0/subject", "GET /schemas/ids/7?subject=s", ""));
  }

  /** Each row has a contract, and what follows the text in the digest. The sign ^ is the byte 1. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'metadata':{}                                                          | ^
          'metadata':{'sensitive':['z','y'],'properties':{'z':'1','b':2},'tags':{'p':['U','T']}} | ^pTUb2z1yz
          'ruleSet':{'domainRules':[{'name':'b'},{'name':'a','disabled':true}],'enableAt':'CLIENT'} | ^bTRANSFORMWRITEREADaTRANSFORMWRITEREAD^CLIENT
          'ruleSet':{'encodingRules':[{'name':'e','mode':'READ'}],'migrationRules':[{'onFailure':'F','onSuccess':'S','expr':'x','params':{'k':'v'},'tags':['t'],'type':'T','mode':'UPGRADE','kind':'CONDITION','doc':'d','name':'m'}]},'metadata':{} | ^^mdCONDITIONUPGRADETtkvxSFeTRANSFORMREAD
          """)
  void guidIsConfluents(String contract, String digested) throws Exception {
    String guid = md5("'int'" + digested.replace('^', '\1'));
    assertEquals(
        guid,
        registry.field("/guid", "POST /subjects/t/versions", request("'int'", "," + contract)));
    assertTrue(registry.records().get(0).contains("'guid':'" + guid), "for release 0.3");
    assertFalse(registry.records().get(0).contains("md5"));

    MemoryRegistry takenOver = new MemoryRegistry();
    takenOver.foreign(KEY, with(VALUE, contract));
    assertEquals(guid, takenOver.field("/guid", "GET /schemas/ids/7", ""));
  }

  private static String md5(String text) throws NoSuchAlgorithmException {
    ByteBuffer digest =
        ByteBuffer.wrap(MessageDigest.getInstance("MD5").digest(MemoryRegistry.bytes(text)));
    return new UUID(digest.getLong(), digest.getLong()).toString();
  }

  @Test
  void recordsMd5IsItsGuid() {
    registry.foreign(KEY, with(VALUE, "'md5':'AAAAAAAAAAAAAAAAAAAAAQ=='"));
    registry.call("DELETE /subjects/s/versions/1");
    registry.compactAndRestart();
    assertEquals(new UUID(0, 1).toString(), registry.field("/guid", "GET /schemas/ids/7", ""));
  }

  @Test
  void guidOfAnotherSchemaWithTheSameTextNeverPassesOn() throws Exception {
    String text = "{'type':'array','items':{'type':'string','a':1}}";
    registry.register("avro", request(text, ""));
    String guid =
        registry.field(
            "/guid", "POST /subjects/json/versions", request(text, ",'schemaType':'JSON'"));
    assertEquals("JSON", registry.field("/schemaType", "GET /schemas/guids/" + guid, ""));
    assertTrue(registry.records().get(1).contains("'md5':"));
    assertEquals("AVRO", registry.field("/schemaType", "GET /schemas/guids/" + md5(text), ""));
    registry.call("DELETE /subjects/avro");
    registry.call("DELETE /subjects/avro?permanent=true");
    assertEquals("error 40403", registry.call("GET /schemas/guids/" + md5(text)));
  }

  @Test
  void guidsOfRelease03ResolveAndAreStoredForConfluent() throws Exception {
    String metadata = "'metadata':{'properties':{'a':'b'}}";
    String own = md5("'int'{" + metadata + "}");
    registry.released(
        KEY.replace("'s'", "':.c:s'"), with(VALUE, metadata + ",'guid':'" + own + "'"));
    registry.foreign(KEY, with(VALUE.replace("int", "long"), metadata));
    for (String guid :
        List.of(own, md5("'int'\1ab"), md5("'long'{" + metadata + "}"), md5("'long'\1ab"))) {
      assertEquals(guid, registry.field("/guid", "GET /schemas/guids/" + guid, ""));
    }

    registry.state.repairs().forEach(record -> registry.append(record, false));
    assertEquals(List.of(), registry.state.repairs());
    assertEquals(4, registry.log.size());
    assertEquals(CONTEXT, registry.records().get(3));
    MemoryRegistry confluent = new MemoryRegistry();
    String[] repaired = registry.records().get(2).split(" ", 2);
    confluent.foreign(repaired[0], repaired[1].replace("'guid'", "'unread'"));
    assertEquals(own, confluent.field("/guid", "GET /subjects/:.c:s/versions/1", ""));
  }

  @Test
  void firstSchemaOfAContextWritesItsRecord() {
    registry.register(":.c:s", LONG);
    registry.register(":.c:t", LONG);
    assertEquals(CONTEXT, registry.records().get(0));
    assertEquals(3, registry.log.size());
    assertEquals(List.of(), registry.problems);
  }

  @Test
  void encryptedMetadataIsNeverServed() {
    String key = "AQ" + "x".repeat(46);
    String plain = "'metadata':{'sensitive':['key'],'properties':{'key':'" + key + "'}}";
    String encrypted = plain.replace("{'key'", "{'__enc__':'true','key'");
    assertEquals("error 42210", registry.register("t", with(LONG, encrypted)));
    registry.foreign(KEY, with(VALUE, encrypted));
    assertEquals("error 50001", registry.call("GET /schemas/ids/7"));
    assertEquals("error 50001", registry.register("s", LONG));
    registry.foreign(KEY, null);
    assertEquals("[]", registry.call("GET /subjects"));
    // A secret may look like ciphertext.
    registry.foreign(KEY, with(VALUE, plain));
    assertEquals(key, registry.field("/metadata/properties/key", "GET /schemas/ids/7", ""));
  }

  @Test
  void importedIdIsServedAfterCompactionHasMovedTheClearingBehindIt() {
    registry.foreign(KEY, VALUE.replace("false", "true"));
    registry.foreign(KEY.replace("'s'", "'t'"), VALUE.replace("int", "long"));
    registry.foreign("{'keytype':'CLEAR_SUBJECT','subject':null,'magic':0}", "{'subject':null}");
    assertEquals("'long'", registry.call("GET /schemas/ids/7/schema"));
  }

  @Test
  void compactionNeverChangesTheStateNorFreesAnId() {
    Random random = new Random(1);
    Map<String, String> schemas = new HashMap<>();
    for (int step = 0; step < 1500; step++) {
      String subject = "s" + random.nextInt(3);
      String permanent = "?permanent=" + random.nextBoolean();
      switch (random.nextInt(6)) {
        case 0, 1 -> {
          String schema = avro("f" + random.nextInt(12));
          assertEquals(
              schema, schemas.computeIfAbsent(registry.register(subject, schema), id -> schema));
        }
        case 2 -> registry.call("DELETE /subjects/" + subject + permanent);
        case 3, 4 ->
            registry.call(
                "DELETE /subjects/" + subject + "/versions/" + (1 + random.nextInt(4)) + permanent);
        default -> {
          String before = registry.call("GET /schemas?deleted=true") + registry.state.bytes();
          registry.compactAndRestart();
          assertEquals(before, registry.call("GET /schemas?deleted=true") + registry.state.bytes());
        }
      }
    }
    assertTrue(schemas.size() > 12, "ids were retired");
  }
}
