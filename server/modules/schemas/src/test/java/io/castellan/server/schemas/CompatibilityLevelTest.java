package io.castellan.server.schemas;

import static io.castellan.server.schemas.TestSchemas.quoted;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.stream.Collectors;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Each row has an old schema, a new one, and the rules that the change breaks backward and forward.
 * A dash means none.
 */
class CompatibilityLevelTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'int'          | 'long'                | - | TYPE_MISMATCH
          'long'         | 'float'               | - | TYPE_MISMATCH
          'float'        | 'double'              | - | TYPE_MISMATCH
          'string'       | 'bytes'               | - | -
          'string'       | 'int'                 | TYPE_MISMATCH | TYPE_MISMATCH
          'int'          | ['null','long']       | - | TYPE_MISMATCH TYPE_MISMATCH
          ['null','int'] | ['int','null','bytes'] | - | MISSING_UNION_BRANCH
          'int'          | {'type':'int','logicalType':'date'} | - | -
          {'type':'array','items':'int'} | {'type':'array','items':'long'} | - | TYPE_MISMATCH
          {'type':'map','values':'int'}  | {'type':'map','values':'long'}  | - | TYPE_MISMATCH
          {'type':'map','values':'int'}  | {'type':'array','items':'int'}  | TYPE_MISMATCH | TYPE_MISMATCH
          R[]                        | R[{'name':'a','type':'int','default':0}]     | - | -
          R[]                        | R[{'name':'a','type':'int'}]                 | READER_FIELD_MISSING_DEFAULT_VALUE | -
          R[]                        | R[{'name':'a','type':['null','int']}]        | READER_FIELD_MISSING_DEFAULT_VALUE | -
          R[{'name':'a','type':'int'}] | R[]                                        | - | READER_FIELD_MISSING_DEFAULT_VALUE
          R[{'name':'a','type':'int'}] | R[{'name':'b','type':'int','aliases':['a']}] | - | READER_FIELD_MISSING_DEFAULT_VALUE
          R[{'name':'r','type':['null','R']}] | R[{'name':'r','type':['null','R']},{'name':'a','type':'int'}] | READER_FIELD_MISSING_DEFAULT_VALUE | -
          R[] | {'type':'record','name':'S','fields':[]}                 | NAME_MISMATCH | NAME_MISMATCH
          R[] | {'type':'record','name':'S','aliases':['R'],'fields':[]} | - | NAME_MISMATCH
          R[] | {'type':'record','name':'other.R','fields':[]}           | - | -
          {'type':'enum','name':'E','symbols':['A']}               | {'type':'enum','name':'E','symbols':['B','A']} | - | MISSING_ENUM_SYMBOLS
          {'type':'enum','name':'E','symbols':['A'],'default':'A'} | {'type':'enum','name':'E','symbols':['B','A']} | - | -
          {'type':'fixed','name':'F','size':1} | {'type':'fixed','name':'F','size':2} | FIXED_SIZE_MISMATCH | FIXED_SIZE_MISMATCH
          """)
  void avro(String before, String after, String backward, String forward) {
    String old = record(before);
    String proposed = record(after);
    check(SchemaType.AVRO, old, proposed, backward, forward);
    assertEquals(backward.equals("-"), avroSaysReads(proposed, old));
    assertEquals(forward.equals("-"), avroSaysReads(old, proposed));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          M{int32 a=1;}    | M{int32 a=1; string b=2;} | - | -
          M{int32 a=1;}    | M{int32 renamed=1;}       | - | -
          M{int32 a=1;}    | M{optional int32 a=1;}    | - | -
          M{int32 a=1; uint32 b=2; bool c=3;} | M{uint64 a=1; int64 b=2; E c=3; enum E{Z=0;}} | - | -
          M{sint32 a=1; fixed32 b=2; fixed64 c=3; string d=4;} | M{sint64 a=1; sfixed32 b=2; sfixed64 c=3; bytes d=4;} | - | -
          M{int32 a=1;}    | M{sint32 a=1;}            | FIELD_SCALAR_KIND_CHANGED | FIELD_SCALAR_KIND_CHANGED
          M{float a=1;}    | M{double a=1;}            | FIELD_SCALAR_KIND_CHANGED | FIELD_SCALAR_KIND_CHANGED
          M{bytes a=1;}    | M{M a=1;}                 | FIELD_KIND_CHANGED | FIELD_KIND_CHANGED
          M{string a=1; M m=2;} | M{repeated string a=1; repeated M m=2;} | - | -
          M{int32 a=1;}    | M{repeated int32 a=1;}    | - | -
          M{optional int32 a=1;} | M{repeated int32 a=1;} | FIELD_NUMERIC_LABEL_CHANGED | FIELD_NUMERIC_LABEL_CHANGED
          M{M a=1; message N{}} | M{N a=1; message N{}} | FIELD_NAMED_TYPE_CHANGED | FIELD_NAMED_TYPE_CHANGED
          M{}              | message N{} M{}           | - | MESSAGE_REMOVED
          M{message N{}}   | M{}                       | MESSAGE_REMOVED | -
          M{enum E{A=0;}}  | M{enum E{A=0; B=1;} enum F{C=0;}} | - | -
          M{map<string,int32> a=1;} | M{map<string,int64> b=1;}  | - | -
          M{map<string,int32> a=1;} | M{}                        | - | -
          M{map<string,int32> a=1;} | M{map<string,string> a=1;} | FIELD_SCALAR_KIND_CHANGED | FIELD_SCALAR_KIND_CHANGED
          M{oneof o{bool a=1;}}     | M{oneof o{bool a=1; bool b=2;}} | - | ONEOF_FIELD_REMOVED
          M{bool a=1;}              | M{oneof o{bool a=1; bool b=2;}} | - | -
          M{bool a=1; bool b=2;}    | M{oneof o{bool a=1; bool b=2;}} | MULTIPLE_FIELDS_MOVED_TO_ONEOF | -
          M{oneof o{bool a=1;} bool b=2;} | M{oneof o{bool a=1; bool b=2;}} | FIELD_MOVED_TO_EXISTING_ONEOF | ONEOF_FIELD_REMOVED
          package a; M{}            | package b; M{}        | PACKAGE_CHANGED | PACKAGE_CHANGED
          M{}                       | M{required bool a=1;} | REQUIRED_FIELD_ADDED | REQUIRED_FIELD_REMOVED
          M{required group G=1{}}   | M{required group G=1{required bool a=1;}} | REQUIRED_FIELD_ADDED | REQUIRED_FIELD_REMOVED
          M{required group G=1{}}   | M{required G g=1; message G{}} | FIELD_KIND_CHANGED | FIELD_KIND_CHANGED
          M{optional bool a=1;}     | M{required bool a=1;} | REQUIRED_FIELD_ADDED | -
          """)
  void protobuf(String before, String after, String backward, String forward) {
    String syntax = after.contains("required") ? "syntax='proto2';" : "syntax='proto3';";
    check(
        SchemaType.PROTOBUF,
        syntax + before.replace("M{", "message M{"),
        syntax + after.replace("M{", "message M{"),
        backward,
        forward);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'type':'integer'} | {'type':'number'}          | - | TYPE_NARROWED
          {'type':'string'}  | {'type':'integer'}         | TYPE_CHANGED | TYPE_CHANGED
          {'type':'string'}  | {}                         | - | TYPE_CHANGED
          false              | true                       | - | TYPE_CHANGED
          {'type':'string'}  | {'type':'string','title':'t','format':'date','default':''} | - | -
          {'type':'string'}  | {'type':['string','null']} | - | TYPE_CHANGED
          {'type':['string','null']} | {'oneOf':[{'type':'null'},{'type':'string'}]} | - | -
          {'anyOf':[{'type':'null'},{'type':'string'}]} | {'oneOf':[{'type':'string'},{'type':'boolean'},{'type':'null'}]} | - | SUM_TYPE_NARROWED
          {'allOf':[{'minimum':1},{'maximum':2}]} | {'allOf':[{'maximum':2}]} | - | MINIMUM_ADDED
          {'type':'object','oneOf':[{'required':['a']}]} | {'type':'object','oneOf':[{'required':['a']},{'required':['b']}]} | - | REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL
          {'not':{'type':'number'}} | {'not':{'type':'integer'}} | - | NOT_TYPE_EXTENDED
          {'if':{'minimum':1},'then':{'maximum':2}} | {'if':{'minimum':1},'then':{'maximum':3}} | - | CONSTRAINT_NARROWED
          {}                 | {'if':{'minimum':1},'then':false} | CONDITION_CHANGED | -
          {'enum':['a',1]}   | {'enum':[1.0,'a','b']}     | - | ENUM_ARRAY_NARROWED
          {'const':'a'}      | {'type':'string'}          | - | ENUM_ADDED
          {'type':['string','null'],'enum':['a',null]} | {'enum':['a',null]} | - | -
          {'maxLength':1,'minLength':1} | {'maxLength':2} | - | MIN_LENGTH_ADDED MAX_LENGTH_DECREASED
          {'pattern':'a'}    | {'pattern':'b'}            | PATTERN_CHANGED | PATTERN_CHANGED
          {'pattern':'a'}    | {}                         | - | PATTERN_ADDED
          {'minimum':1,'exclusiveMaximum':5} | {'minimum':0,'exclusiveMaximum':6} | - | MINIMUM_INCREASED EXCLUSIVE_MAXIMUM_DECREASED
          {'maximum':5,'exclusiveMaximum':true} | {'maximum':5} | - | EXCLUSIVE_MAXIMUM_ADDED
          {'multipleOf':4}   | {'multipleOf':2}           | - | MULTIPLE_OF_CHANGED
          {'maxItems':1,'uniqueItems':true} | {'maxItems':2} | - | MAX_ITEMS_DECREASED UNIQUE_ITEMS_ADDED
          {'items':{'type':'integer'}} | {'items':{'type':'number'}} | - | TYPE_NARROWED
          {'items':[]}       | {'items':[{'type':'null'}]} | ITEM_ADDED_TO_OPEN_CONTENT_MODEL | -
          {'items':[],'additionalItems':false} | {'prefixItems':[{'type':'null'}],'items':false} | - | ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL
          {'type':'object'}  | {'type':'object',A}        | PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL | -
          {'type':'object'}  | {'type':'object','properties':{'a':{'title':'t'}}} | - | -
          {CLOSED}           | {A,CLOSED}                 | - | PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL
          {CLOSED}           | {A,'required':['a']}       | REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL | PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL ADDITIONAL_PROPERTIES_REMOVED
          {'unevaluatedProperties':false} | {A,'unevaluatedProperties':false} | - | PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL
          {A}                | {A,'unevaluatedProperties':false} | ADDITIONAL_PROPERTIES_REMOVED | -
          {'allOf':[{A}],'unevaluatedProperties':false} | {'allOf':[{'properties':{'a':{'type':'null'}}}],'unevaluatedProperties':false} | PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL | PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL
          {'unevaluatedItems':false} | {'prefixItems':[{'type':'null'}],'unevaluatedItems':false} | - | ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL
          {A}                | {A,CLOSED}                 | ADDITIONAL_PROPERTIES_REMOVED | -
          {A}                | {A,'required':['a']}       | REQUIRED_ATTRIBUTE_ADDED | -
          {A}                | {'properties':{'a':{'type':'string','default':''}},'required':['a']} | - | -
          {'additionalProperties':{'type':'string'}} | {A,'additionalProperties':{'type':'string'}} | - | -
          {'additionalProperties':{'type':'null'}}   | {A,'additionalProperties':{'type':'null'}}   | PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL | PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL
          {'patternProperties':{'^a':{'type':'string'}},CLOSED} | {A,'patternProperties':{'^a':{'type':'string'}},CLOSED} | - | -
          {'minProperties':1,'dependencies':{'a':['b']}} | {} | - | MIN_PROPERTIES_ADDED DEPENDENCY_ARRAY_EXTENDED
          {A} | {'properties':{'a':{'$ref':'#/$defs/s'}},'$defs':{'s':{'type':'string'}}} | - | -
          {'items':{'$ref':'#'},'maxItems':1} | {'items':{'$ref':'#'},'maxItems':2} | - | MAX_ITEMS_DECREASED
          {'$ref':'#/$defs/s','maxLength':1,'$defs':{'s':{}}} | {} | - | -
          {'$schema':'https://json-schema.org/draft/2020-12/schema','$ref':'#/$defs/s','maxLength':1,'$defs':{'s':{}}} | {} | - | MAX_LENGTH_ADDED
          """)
  void json(String before, String after, String backward, String forward) {
    check(SchemaType.JSON, object(before), object(after), backward, forward);
  }

  @Test
  void reasonsNameTheFieldAndTheSides() {
    ParsedSchema old = TestSchemas.parse(SchemaType.AVRO, record("R[{'name':'a','type':'int'}]"));
    ParsedSchema proposed =
        TestSchemas.parse(SchemaType.AVRO, record("R[{'name':'b','type':'int'}]"));
    assertEquals(
        List.of(
            "The field b has no default value in the new schema, and is missing in the old schema",
            "The field a has no default value in the old schema, and is missing in the new schema"),
        CompatibilityLevel.FULL.check(proposed, old).stream()
            .map(Incompatibility::description)
            .toList());
  }

  @Test
  void changeInAnImportedMessageCounts() {
    String text = "syntax='proto3'; import 'n'; message M { N n = 1; }";
    ParsedSchema old =
        TestSchemas.parse(SchemaType.PROTOBUF, text, "n", "message N { optional bool a = 1; }");
    ParsedSchema proposed =
        TestSchemas.parse(SchemaType.PROTOBUF, text, "n", "message N { optional string a = 1; }");
    assertEquals(
        "The field N.a (number 1) is string in the new schema, but bool in the old schema",
        CompatibilityLevel.BACKWARD.check(proposed, old).get(0).description());
  }

  @ParameterizedTest
  @EnumSource
  void onlyNoneAllowsAnotherType(CompatibilityLevel level) {
    List<Incompatibility> reasons =
        level.check(
            TestSchemas.parse(SchemaType.JSON, "{}"), TestSchemas.parse(SchemaType.AVRO, "'int'"));
    assertEquals(level == CompatibilityLevel.NONE, reasons.isEmpty());
    assertEquals(level.name().endsWith("_TRANSITIVE"), level.transitive());
  }

  private static void check(
      SchemaType type, String before, String after, String backward, String forward) {
    ParsedSchema old = TestSchemas.parse(type, before);
    ParsedSchema proposed = TestSchemas.parse(type, after);
    for (CompatibilityLevel level : CompatibilityLevel.values()) {
      String expected =
          switch (level) {
            case NONE -> "";
            case BACKWARD, BACKWARD_TRANSITIVE -> backward;
            case FORWARD, FORWARD_TRANSITIVE -> forward;
            case FULL, FULL_TRANSITIVE -> backward + " " + forward;
          };
      List<Incompatibility> reasons = level.check(proposed, old);
      assertEquals(
          expected.replace("-", "").strip(),
          reasons.stream().map(Incompatibility::type).collect(Collectors.joining(" ")),
          level + " " + reasons);
    }
    assertEquals(
        List.of(),
        CompatibilityLevel.FULL.check(proposed, TestSchemas.parse(type, proposed.normalized())));
  }

  private static String record(String text) {
    return text.startsWith("R[")
        ? "{'type':'record','name':'R','fields':" + text.substring(1) + "}"
        : text;
  }

  private static String object(String text) {
    return text.replace("CLOSED", "'additionalProperties':false")
        .replaceAll("\\bA\\b", "'properties':{'a':{'type':'string'}}");
  }

  private static boolean avroSaysReads(String reader, String writer) {
    return SchemaCompatibility.checkReaderWriterCompatibility(
                new Schema.Parser().parse(quoted(reader)),
                new Schema.Parser().parse(quoted(writer)))
            .getType()
        == SchemaCompatibility.SchemaCompatibilityType.COMPATIBLE;
  }
}
