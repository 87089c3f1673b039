"""The other side of castellan produce and consume. Usage: commands.py BOOTSTRAP REGISTRY write|read"""

import json
import sys

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from confluent_kafka.schema_registry import SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

kafka = {"bootstrap.servers": sys.argv[1]}
registry = SchemaRegistryClient({"url": sys.argv[2]})

AVRO = json.dumps({"type": "record", "name": "Item", "fields": [{"name": "name", "type": ["null", "string"]}]})
JSON = json.dumps({"type": "object", "title": "Item", "properties": {"name": {"type": "string"}}})
proto = descriptor_pb2.FileDescriptorProto(name="shop.proto", package="shop", syntax="proto3")
proto.message_type.add(name="First")
proto.message_type.add(name="Item").field.add(name="name", number=1, type="TYPE_STRING", label="LABEL_OPTIONAL")
pool = descriptor_pool.DescriptorPool()
pool.Add(proto)
Item = message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.Item"))


def serialize(name, context, conf):
    if context.topic == "avro":
        return AvroSerializer(registry, AVRO, conf=conf)({"name": name}, context)
    if context.topic == "json":
        return JSONSerializer(JSON, registry, conf=conf)({"name": name}, context)
    return ProtobufSerializer(Item, registry, conf)(Item(name=name), context)


def deserialize(data, context):
    if context.topic == "avro":
        return AvroDeserializer(registry)(data, context)["name"]
    if context.topic == "json":
        return JSONDeserializer(None, schema_registry_client=registry)(data, context)["name"]
    return ProtobufDeserializer(Item, None, registry)(data, context).name


def write(topic):
    admin = AdminClient(kafka)
    admin.create_topics([NewTopic(topic, 1, 1)])[topic].result()
    producer = Producer(kafka | {"enable.idempotence": True})
    for name, conf in ("prefix", None), ("header", {"schema.id.serializer": header_schema_id_serializer}):
        headers = []
        key = serialize("some key", SerializationContext(topic, MessageField.KEY, headers), conf)
        value = serialize(name, SerializationContext(topic, MessageField.VALUE, headers), conf)
        producer.produce(topic, value, key, headers=headers)
    assert producer.flush(30) == 0


def read(topic):
    consumer = Consumer(kafka | {"group.id": "unused", "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, 0, 0)])
    records = consumer.consume(5, 30)
    stored = [(record.key(), record.value(), record.headers()) for record in records]
    assert stored[:2] == stored[2:4], stored
    keys = [deserialize(key, SerializationContext(topic, MessageField.KEY, headers)) for key, _, headers in stored]
    values = [deserialize(value, SerializationContext(topic, MessageField.VALUE, headers)) for _, value, headers in stored]
    assert keys == ["some key"] * 5 and values == ["prefix", "header", "prefix", "header", "né"], (keys, values)
    consumer.close()


for kind in "avro", "json", "protobuf":
    {"write": write, "read": read}[sys.argv[3]](kind)
