package io.castellan.server.schemas.registry.api;

import static io.castellan.server.schemas.registry.api.MemoryRegistry.avro;
import static io.castellan.server.schemas.registry.api.MemoryRegistry.request;
import static io.castellan.server.schemas.registry.api.MemoryRegistry.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.SchemaRegistryConfig.Policy;
import io.castellan.server.schemas.SchemaLimits;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RegistryApiTest {
  private static final String STRING = request("'string'", "");
  private static final String REFERRER =
      request(
          "{'type':'record','name':'Cart','fields':[{'name':'order','type':'Order'}]}",
          ",'references':[{'name':'Order','subject':'order','version':-1}]");

  private final MemoryRegistry registry = new MemoryRegistry();

  private void expect(String response, String line) {
    assertEquals(response, registry.call(line), line);
  }

  private void expect(String response, String line, String body) {
    assertEquals(response, registry.call(line, body), line);
  }

  private void registers(String id, String subject, String request) {
    assertEquals(id, registry.register(subject, request), subject);
  }

  @Test
  void anIdNamesOneSchemaInEverySubject() {
    registers("1", "a", avro());
    registers("1", "a", avro().replace(":[", ": [ "));
    registers("2", "a", avro("x"));
    registers("1", "b%2Fc+d", avro());
    assertEquals(3, registry.log.size());
    expect("['a','b/c+d']", "GET /subjects");
    expect("['b/c+d']", "GET /subjects?subjectPrefix=b");
    expect("['b/c+d']", "GET /subjects/?offset=1&limit=1");
    expect("[1,2]", "GET /subjects/a/versions");
    expect("['a','b/c+d']", "GET /schemas/ids/1/subjects");
    expect("[{'subject':'a','version':2}]", "GET /schemas/ids/2/versions");
    assertEquals("2", registry.field("/version", "POST /subjects/a", avro("x")));
    assertEquals("2", registry.field("/id", "GET /subjects/a/versions/latest", ""));
    assertEquals("2", registry.field("/maxId", "GET /schemas/ids/1?fetchMaxId=true", ""));
    expect(registry.call("GET /schemas/ids/1/schema"), "GET /subjects/a/versions/1/schema");
    String guid = registry.field("/guid", "GET /subjects/a/versions/2", "");
    expect(registry.call("GET /schemas/ids/2"), "GET /schemas/guids/" + guid);
    expect(
        "[" + registry.call("GET /subjects/a/versions/2") + "]",
        "GET /schemas?subjectPrefix=a&latestOnly=true");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          40401 | GET /subjects/none/versions          |
          40401 | DELETE /subjects/none                |
          40401 | POST /subjects/none                  | {'schema':'\\'int\\''}
          40402 | GET /subjects/a/versions/2           |
          40402 | POST /compatibility/subjects/a/versions/2 | {'schema':'\\'int\\''}
          40403 | GET /schemas/ids/2                   |
          40403 | GET /schemas/ids/x                   |
          40403 | GET /schemas/guids/x                 |
          40403 | POST /subjects/a                     | {'schema':'\\'int\\''}
          40405 | DELETE /subjects/a?permanent=true    |
          40407 | DELETE /subjects/a/versions/1?permanent=true |
          40408 | GET /config/a                        |
          40409 | GET /mode/a                          |
          40901 | POST /subjects/a/versions            | {'schema':'\\'int\\''}
          42201 | POST /subjects/b/versions            | {'schema':'{'}
          42201 | POST /subjects/b/versions            | {}
          42201 | POST /subjects/b/versions            | {'schema':{'type':'int'}}
          42201 | POST /subjects/b/versions            | {'schema':'x','schemaType':'XML'}
          42201 | POST /subjects/b/versions            | {'schema':'\\'int\\'','references':[{'name':'n'}]}
          42201 | POST /subjects/b/versions            | {'schema':'\\'int\\'','version':3}
          42202 | GET /subjects/a/versions/0           |
          42202 | GET /subjects/a/versions/2147483648  |
          42203 | PUT /config                          | {'compatibility':'SIDEWAYS'}
          42203 | PUT /config                          | {}
          42204 | PUT /mode                            | {'mode':'OFF'}
          42205 | PUT /mode                            | {'mode':'IMPORT'}
          42205 | POST /subjects/b/versions            | {'schema':'\\'int\\'','id':9}
          42208 | POST /subjects/a%0Ab/versions        | {'schema':'\\'int\\''}
          42201 | POST /subjects/b/versions            | {'schema':'\\'int\\'','schemaTagsToAdd':[{}]}
          42201 | POST /subjects/a/versions            | {'schema':'\\'int\\'','schemaTagsToRemove':[{}]}
          42203 | PUT /config                          | {'compatibilityPolicy':'LAX'}
          42210 | PUT /config                          | {'defaultMetadata':{'tags':['PII']}}
          42210 | POST /subjects/b/versions            | {'schema':'\\'int\\'','metadata':{'properties':{'a':{}}}}
          42210 | POST /subjects/b/versions            | {'schema':'\\'int\\'','ruleSet':{'domainRules':[{'name':'r','kind':'CHECK'}]}}
          42210 | POST /subjects/b/versions            | {'schema':'\\'int\\'','ruleSet':{'domainRules':[{'name':'r','mode':'UPGRADE'}]}}
          42210 | POST /subjects/b/versions            | {'schema':'\\'int\\'','ruleSet':{'domainRules':[{'name':'r'},{'name':'r'}]}}
          42211 | DELETE /contexts/.                   |
          400   | POST /subjects/b/versions            | not JSON
          400   | GET /subjects/%zz/versions           |
          400   | GET /subjects?limit=many             |
          404   | GET /associations/resources/-/orders |
          405   | PUT /subjects                        |
          """)
  void refusalsHaveConfluentsCodesAndWriteNothing(int code, String line, @Nullable String body) {
    registers("1", "a", avro());
    expect("error " + code, line, body == null ? "" : body);
    assertEquals(1, registry.log.size());
  }

  @Test
  void illegalAvroNameIsImportedOrAllowedByTheConfig() {
    String schema = request("{'type':'fixed','name':'db-1.F','size':1}", "");
    registers("error 42201", "s", schema);
    registry.call("PUT /mode/s", "{'mode':'IMPORT'}");
    registers("5", "s", with(schema, "'id':5"));
    registry.call("DELETE /mode/s");
    registers("5", "s", schema);
    registry.call("PUT /config/t", "{'validateNewSchemas':false}");
    registers("5", "t", schema);
  }

  @Test
  void oversizedSchemaIsRefused() {
    registers("error 42209", "a", request("x".repeat(SchemaLimits.MAX_SCHEMA_CHARS + 1), ""));
  }

  /** Version 1 requires "a", version 2 gives it a default, and the new schema is one of these. */
  @ParameterizedTest
  @CsvSource({
    // level, drops a, adds a required field, has another type
    "NONE, true, true, true",
    "BACKWARD, true, false, false",
    "BACKWARD_TRANSITIVE, true, false, false",
    "FORWARD, true, true, false",
    "FORWARD_TRANSITIVE, false, true, false",
    "FULL, true, false, false",
    "FULL_TRANSITIVE, false, false, false"
  })
  void levelChoosesTheDirectionsAndTheVersions(
      String level, boolean drops, boolean adds, boolean retypes) {
    registers("1", "s", avro("a").replace(",\\'default\\':0", ""));
    registers("2", "s", avro("a"));
    expect(
        "{'compatibility':'" + level + "'}", "PUT /config/s", "{'compatibility':'" + level + "'}");
    String test = "POST /compatibility/subjects/s/versions";
    String required = avro("a", "b").replace(",\\'default\\':0", "");
    assertEquals(
        List.of(drops, adds, retypes).toString(),
        Stream.of(avro(), required, STRING)
            .map(schema -> registry.field("/is_compatible", test, schema))
            .toList()
            .toString());
    registers(drops ? "3" : "error 40901", "s", avro());
  }

  @Test
  void verboseCompatibilityNamesTheFieldAndTheVersion() {
    expect("{'is_compatible':true}", "POST /compatibility/subjects/s/versions/latest", avro());
    registers("1", "s", avro());
    String response =
        registry.call(
            "POST /compatibility/subjects/s/versions/1?verbose=True",
            avro("price").replace(",\\'default\\':0", ""));
    assertTrue(response.contains("price") && response.contains("oldSchemaVersion: 1"), response);
  }

  @Test
  void softDeletionHidesVersionsButKeepsTheirIds() {
    registers("1", "s", avro());
    registers("2", "s", avro("x"));
    expect("2", "DELETE /subjects/s/versions/latest");
    expect("error 40406", "DELETE /subjects/s/versions/2");
    expect("[1]", "GET /subjects/s/versions");
    expect("[2]", "GET /subjects/s/versions?deletedOnly=true");
    expect("error 40403", "POST /subjects/s", avro("x"));
    assertEquals("2", registry.field("/version", "POST /subjects/s?deleted=true", avro("x")));
    registry.call("PUT /config/s", "{'compatibility':'FULL'}");
    expect("[1]", "DELETE /subjects/s");
    expect("error 40404", "DELETE /subjects/s");
    expect("{'compatibilityLevel':'FULL'}", "GET /config/s");
    registry.compactAndRestart();
    expect("[]", "GET /subjects");
    expect("['s']", "GET /subjects?deleted=true");
    assertEquals("AVRO", registry.field("/schemaType", "GET /schemas/ids/2", ""));
    registers("3", "s", STRING);
    expect("[3]", "GET /subjects/s/versions");
    expect("[]", "GET /subjects?deletedOnly=true");
  }

  @Test
  void idIsNotReusedAfterPermanentDeletionAndCompaction() {
    registers("1", "s", avro());
    registers("2", "s", avro("x"));
    registry.call("PUT /config/s", "{'compatibility':'FULL'}");
    expect("[1,2]", "DELETE /subjects/s");
    expect("[1,2]", "DELETE /subjects/s?permanent=true");
    expect("error 40408", "GET /config/s");
    assertEquals(0, registry.state.bytes());
    registry.compactAndRestart();
    expect("error 40403", "GET /schemas/ids/2");
    registers("3", "s", STRING);
    expect("[1]", "GET /subjects/s/versions");
  }

  @Test
  void referencedVersionOutlivesItsReferrers() {
    registers("error 42201", "cart", REFERRER);
    registers("1", "order", avro());
    registers("2", "cart", REFERRER);
    assertEquals("1", registry.field("/references/0/version", "GET /schemas/ids/2", ""));
    expect("[2]", "GET /subjects/order/versions/1/referencedby");
    expect("error 42206", "DELETE /subjects/order");
    expect("[1]", "DELETE /subjects/cart");
    expect("1", "DELETE /subjects/order/versions/1");
    registers("error 42201", "other", REFERRER.replace("-1", "1"));
    registry.compactAndRestart();
    expect("error 42206", "DELETE /subjects/order?permanent=true");
    expect("1", "DELETE /subjects/cart/versions/1?permanent=true");
    expect("[1]", "DELETE /subjects/order?permanent=true");
  }

  @Test
  void normalizationIgnoresTheOrderOfProperties() {
    String one = request("{'type':'string','b':1,'a':2}", ",'schemaType':'JSON'");
    String other = request("{'type':'string','a':2,'b':1}", ",'schemaType':'JSON'");
    registers("1", "s", one);
    expect("error 40403", "POST /subjects/s", other);
    assertEquals("1", registry.field("/id", "POST /subjects/s?normalize=true", other));
    expect("{'normalize':true}", "PUT /config", "{'normalize':true}");
    registers("1", "s", other);
  }

  @Test
  void configIsInheritedByField() {
    expect("{'compatibilityLevel':'BACKWARD'}", "GET /config");
    expect("{'compatibility':'FULL'}", "PUT /config", "{'compatibility':'full'}");
    expect("{'compatibilityLevel':'FULL'}", "GET /config/s?defaultToGlobal=true");
    registry.call("PUT /config/s", "{'alias':'t'}");
    registers("1", "s", avro());
    assertTrue(registry.call("GET /schemas?aliases=true").endsWith("'aliases':['s']}]"));
    expect("['t']", "GET /subjects");
    expect("{'compatibilityLevel':'FULL','alias':'t'}", "DELETE /config/s");
    expect("{'compatibilityLevel':'FULL'}", "DELETE /config");
    expect("{'compatibilityLevel':'BACKWARD'}", "GET /config");
  }

  @Test
  void readOnlyModesRefuseChanges() {
    registers("1", "s", avro());
    expect("{'mode':'READONLY'}", "PUT /mode", "{'mode':'READONLY'}");
    registers("1", "s", avro());
    registers("error 42205", "s", avro("x"));
    expect("error 42205", "DELETE /subjects/s");
    expect("error 42205", "PUT /config", "{'compatibility':'NONE'}");
    registry.call("PUT /mode/s", "{'mode':'READWRITE'}");
    registers("2", "s", avro("x"));
    registry.call("PUT /mode", "{'mode':'READONLY_OVERRIDE'}");
    registers("error 42205", "s", avro("x", "y"));
    expect("{'mode':'READWRITE'}", "DELETE /mode/s");
  }

  @Test
  void importKeepsIdsAndVersionsAndNeverOverwrites() {
    registers("1", "old", avro());
    expect("{'mode':'IMPORT'}", "PUT /mode?force=true", "{'mode':'IMPORT'}");
    registers("error 42205", "s", avro("x"));
    registers("70", "s", with(avro("x"), "'id':70,'version':5"));
    registers("70", "s", with(avro("x"), "'id':70,'version':5"));
    registers("60", "s", with(STRING, "'id':60,'version':2"));
    registers("error 42205", "t", with(STRING, "'id':1"));
    registers("error 42205", "s", with(avro("y"), "'id':71,'version':5"));
    expect("[2,5]", "GET /subjects/s/versions");
    registry.call("PUT /mode", "{'mode':'READWRITE'}");
    registers("71", "s", avro("x", "y"));
  }

  @Test
  void contextsHaveTheirOwnSubjectsAndIds() {
    registers("1", "s", avro());
    registry.call("PUT /mode/:.prod:", "{'mode':'IMPORT'}");
    registers("1", ":.prod:t", with(STRING, "'id':1"));
    expect("['.','.prod']", "GET /contexts");
    expect("[':.prod:t','s']", "GET /subjects");
    expect("[':.prod:t']", "GET /contexts/.prod/subjects");
    expect("[1]", "GET /subjects/:.:s/versions");
    for (String target :
        List.of(
            "/contexts/prod/schemas/ids/1/schema",
            "/schemas/ids/1/schema?subject=:.prod:",
            "/schemas/ids/1/schema?subject=t")) {
      expect("'string'", "GET " + target);
    }
    expect(
        registry.call("GET /subjects/s/versions/1/schema"),
        "GET /schemas/ids/1/schema?subject=other");
    expect("{'mode':'READWRITE'}", "GET /mode");
  }

  @Test
  void metadataAndRulesAreStoredInheritedAndMerged() {
    String rules = "'ruleSet':{'domainRules':[{'name':'r','kind':'CONDITION','expr':'id > 0'}]}";
    registers("1", "s", with(avro(), "'metadata':{'properties':{'major':'1'}}," + rules));
    registers("1", "s", avro());
    registry.call(
        "PUT /config/s",
        "{'compatibilityGroup':'major','overrideMetadata':{'properties':{'owner':'ops'}}}");
    assertEquals(
        "id > 0",
        registry.field("/ruleSet/domainRules/0/expr", "POST /subjects/s/versions", avro("x")));
    assertEquals("ops", registry.field("/metadata/properties/owner", "GET /schemas/ids/2", ""));
    registers("error 40901", "s", STRING);
    registers("3", "s", with(STRING, "'metadata':{'properties':{'major':'2'}}"));
    registers(
        "3", "s", with(STRING, "'metadata':{'tags':{},'properties':{'major':'2'}},'ruleSet':null"));
    registers("4", "s", "{'metadata':{'properties':{'major':'3'}}}");
    assertEquals("2", registry.field("/version", "GET /subjects/s/metadata?key=major&value=1", ""));
  }

  @Test
  void avroSchemaWithItsReferencesWrittenOutIsTheSame() {
    String whole =
        "{'type':'record','name':'Cart','fields':[{'name':'order','type':{'type':'record','name':'Order','fields':[{'name':'id','type':'int'}]}}]}";
    registers("1", "order", avro());
    registers("2", "cart", REFERRER);
    assertEquals("2", registry.field("/id", "POST /subjects/cart", request(whole, "")));
    registers("2", "cart", request(whole, ""));
    expect(whole, "GET /schemas/ids/2/schema?format=resolved");
    for (String more : List.of("'doc':'d'", "'x':1")) {
      expect(
          "error 40403",
          "POST /subjects/cart",
          request(whole.replace("'int'", "'int'," + more), ""));
    }
    registers("3", "order", avro("x"));
    registers("4", "cart", REFERRER);
  }

  @Test
  void versionMinusOneMakesAnEarlierSchemaTheLatest() {
    registers("1", "s", avro());
    registers("2", "s", avro("x"));
    registers("2", "s", with(avro("x"), "'version':-1"));
    registers("3", "s", with(avro(), "'version':-1"));
    registers("3", "s", with(avro(), "'version':-1"));
    registers("1", "s", avro());
    registers("4", "s", avro("y"));
    registers("4", "s", avro("y"));
    assertEquals(
        "4", registry.field("/metadata/properties/confluent:version", "GET /schemas/ids/4", ""));
    String next = with(avro("y"), "'metadata':{'properties':{'confluent:version':'5'}}");
    expect("error 40403", "POST /subjects/s", next);
    registers("5", "s", next);
    registers("5", "s", next);
  }

  @Test
  void newDefaultRulesMakeANewVersionAndAnEmptyRuleSetRemovesThem() {
    registers("1", "s", avro());
    registry.call(
        "PUT /config/s",
        "{'validateRules':false,'defaultRuleSet':{'domainRules':[{'name':'e','type':'ENCRYPT'},{}]}}");
    assertEquals("1", registry.field("/id", "POST /subjects/s", avro()));
    registers("2", "s", avro());
    registers("2", "s", avro());
    expect(
        "[" + registry.call("GET /subjects/s/versions/2") + "]", "GET /schemas?ruleType=ENCRYPT");
    registry.call("PUT /config/s", "{'defaultRuleSet':null,'validateRules':null}");
    expect("{'compatibilityLevel':'BACKWARD'}", "GET /config/s");
    registers("3", "s", with(avro("x"), "'ruleSet':{}"));
    assertEquals("", registry.field("/ruleSet/domainRules/0/name", "GET /schemas/ids/3", ""));
  }

  private static String tags(String type, String path, String tag) {
    return "[{'schemaEntity':{'entityPath':'%s','entityType':'%s'},'tags':['%s']}]"
        .formatted(path, type, tag);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          AVRO     | sr_field  | B.b | n.B.b | {'type':'record','name':'n.A','fields':[{'name':'a','type':['null',{'type':'array','items':{'type':'record','name':'B','fields':[{'name':'b','type':'int'}]}}]}]}
          AVRO     | sr_record | n.A | n.A   | {'type':'record','name':'n.A','fields':[]}
          PROTOBUF | sr_field  | .A.B.o.b | A.B.b | package n; message A { message B { oneof o { bool b = 1 [deprecated = true, (confluent.field_meta) = {doc: 'd'}]; } } }
          PROTOBUF | sr_record | A   | A     | message A {}
          JSON     | sr_field  | object.a.oneof.1.array.object.b | object.a.array.object.b | {'properties':{'a':{'oneOf':[{'type':'null'},{'items':{'properties':{'b':{}}}}]}}}
          JSON     | sr_record | object.$defs.A.object | object.$defs.A.object | {'$defs':{'A':{'type':'object'}}}
          """)
  void tagsAreAddedFoundPropagatedAndRemoved(
      String format, String type, String path, String fullPath, String schema) {
    String plain = request(schema, ",'schemaType':'" + format + "'");
    String add = with(plain, "'schemaTagsToAdd':" + tags(type, path, "PII"));
    registers("1", "s", plain);
    String tagged = registry.call("POST /subjects/s/versions", add);
    expect(tagged, "GET /subjects/s/versions/2?findTags=OTHER");
    expect(
        with(tagged, "'schemaTags':" + tags(type, fullPath, "PII")),
        "GET /subjects/s/versions/2?findTags=*");
    registers("2", "s", add);
    String propagate = with(plain, "'propagateSchemaTags':true");
    expect(tagged, "POST /subjects/s/versions", propagate);
    registers("3", "s", with(propagate, "'schemaTagsToRemove':" + tags(type, path, "PII")));
    expect(registry.call("GET /schemas/ids/1/schema"), "GET /schemas/ids/3/schema");
    registers("error 42201", "s", with(plain, "'schemaTagsToAdd':" + tags(type, path + "x", "T")));
  }

  @Test
  void tagIsNeverDroppedOrMisplaced() {
    registers("1", "s", avro("x").replace(":0", ":0,\\'confluent:tags\\':[\\'PII\\']"));
    registers("error 42201", "s", with(avro("renamed"), "'propagateSchemaTags':true"));
    String twice = "{'oneOf':[{'properties':{'a':{}}},{'properties':{'a':{'title':'t'}}}]}";
    String add = ",'schemaType':'JSON','schemaTagsToAdd':" + tags("sr_field", "object.a", "PII");
    registers("error 42201", "t", request(twice, add));
    String wide = "{'properties':{'a':{},'" + "x".repeat(SchemaLimits.MAX_PATH_CHARS) + "':{}}}";
    registers("error 42201", "t", request(wide, add));
  }

  @Test
  void reservedFieldsStayReservedAndUnused() {
    registers("1", "s", with(avro(), "'metadata':{'properties':{'confluent:reserved':'x, y'}}"));
    registry.call("PUT /config/s", "{'validateFields':true}");
    registers("error 40901", "s", avro("y"));
    registers(
        "error 40901",
        "s",
        with(avro("z"), "'metadata':{'properties':{'confluent:reserved':'x'}}"));
    registers("2", "s", avro("z"));
    registry.call("PUT /config/s", "{'validateFields':false}");
    registers("3", "s", avro("y"));
  }

  @Test
  void lenientPolicyLetsAnOpenObjectGainOptionalProperties() {
    String type = ",'schemaType':'JSON'";
    String grown = "{'type':'object','properties':{'a':{'type':'string'}}}";
    registers("1", "s", request("{'type':'object'}", type));
    registers("error 40901", "s", request(grown, type));
    registry.call("PUT /config/s", "{'compatibility':'FULL','compatibilityPolicy':'LENIENT'}");
    registers("error 40901", "s", request(with(grown, "'required':['a']"), type));
    registers("2", "s", request(grown, type));
    registers("error 40901", "s", request(grown.replace("string", "null"), type));
    registers("3", "s", request("{'type':'object','title':'t'}", type));
  }

  @Test
  void invalidSchemaIsIncompatible() {
    for (String schema : List.of(request("{", ""), avro("x").replace(":0", ":null"))) {
      expect("{'is_compatible':false}", "POST /compatibility/subjects/s/versions", schema);
      registers("error 42201", "s", schema);
    }
  }

  @Test
  void serversPolicyAppliesUntilAClientSetsAConfig() {
    registry.policy = new Policy("FULL_TRANSITIVE", false, false, false);
    registry.compactAndRestart();
    expect("{'compatibilityLevel':'FULL_TRANSITIVE','validateNewSchemas':false}", "GET /config");
    registers("1", "s", request("'int'", ""));
    registers("error 40901", "s", request("'long'", ""));
    registry.call("PUT /config", "{'compatibility':'BACKWARD'}");
    registers("2", "s", request("'long'", ""));
    expect("error 42205", "PUT /mode", "{'mode':'READONLY'}");
    expect("error 42205", "DELETE /mode");
  }

  @Test
  void plainSubjectIsAlsoLookedUpInOtherContexts() {
    registers("1", ":.prod:order", avro());
    registers("2", ":.prod:cart", REFERRER);
    assertEquals(":.prod:cart", registry.field("/subject", "POST /subjects/cart", REFERRER));
    assertEquals(
        ":.prod:order",
        registry.field(
            "/references/0/subject",
            "GET /subjects/cart/versions/latest?referenceFormat=qualified",
            ""));
    expect("error 40401", "GET /subjects/:.:cart/versions/1");
    expect("error 40401", "GET /contexts/test/subjects/cart/versions/1");
    expect("error 40401", "DELETE /subjects/cart");
    registry.rights = Set.of("DESCRIBE cart");
    expect("error 40401", "GET /subjects/cart/versions/1");
    expect("['.']", "GET /contexts");
  }

  @Test
  void contextIsListedUntilItIsDeleted() {
    String guid = registry.field("/guid", "POST /subjects/:.prod:s/versions", avro());
    registers("2", "s", avro());
    expect(
        "[{'context':'.prod','id':1},{'context':'.','id':2}]",
        "GET /schemas/guids/" + guid + "/ids");
    registry.call("PUT /mode/:.prod:s", "{'mode':'READONLY'}");
    registry.call("DELETE /mode/:.prod:?recursive=true");
    expect("[1]", "DELETE /subjects/:.prod:s");
    expect("error 42211", "DELETE /contexts/.prod");
    expect("[1]", "DELETE /subjects/:.prod:s?permanent=true");
    expect("['.prod']", "GET /contexts?contextPrefix=pr");
    expect("", "DELETE /contexts/.prod");
    expect("['.']", "GET /contexts");
  }

  @Test
  void subjectsHaveTheAclsOfTheirTopics() {
    registers("1", "order", avro());
    registers("2", "pay-value", STRING);
    registry.rights = Set.of("DESCRIBE cart", "WRITE cart", "ALTER_CONFIGS cart");
    registers("3", "cart-key", request("'long'", ""));
    expect("['cart-key']", "GET /subjects");
    expect("'long'", "GET /schemas/ids/3/schema");
    registers("error 40301", "pay-value", STRING);
    registers("error 40301", "cart-value", REFERRER);
    for (String line :
        List.of(
            "GET /schemas/ids/2",
            "GET /subjects/none/versions",
            "GET /config/order",
            "DELETE /subjects/cart-key",
            "DELETE /config")) {
      expect("error 40301", line);
    }
    expect("{'mode':'IMPORT'}", "PUT /mode/cart-value", "{'mode':'IMPORT'}");
    registers("error 40301", "cart-value", with(STRING, "'id':2147483647"));
    expect("{'alias':'pay-value'}", "PUT /config/cart-value", "{'alias':'pay-value'}");
    expect("error 40301", "GET /subjects/cart-value/versions/1");
  }
}
