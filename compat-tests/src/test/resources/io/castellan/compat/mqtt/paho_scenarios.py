"""Scenarios for Paho. Arguments: common or standard, the user, the TCP port and the WebSocket port."""

import queue
import sys

import paho.mqtt.client as mqtt
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties
from paho.mqtt.reasoncodes import ReasonCodes
from paho.mqtt.subscribeoptions import SubscribeOptions

SUITE, USER, PORT, WEB_PORT = sys.argv[1:]
TIMEOUT = 30


class Device:
    """A client with a lasting session, whose calls wait for their replies."""

    def __init__(self, name, version=mqtt.MQTTv5, web=False, will=None, inbox=None):
        self.replies = queue.Queue()
        self.inbox = inbox or queue.Queue()
        v5 = version == mqtt.MQTTv5
        client = self.client = mqtt.Client(
            client_id=name, clean_session=None if v5 else False, protocol=version, transport="websockets" if web else "tcp"
        )
        client.ws_set_options(path="/ws")
        client.username_pw_set(USER, "guest")
        client.on_connect = lambda _c, _u, flags, code, *_: self.replies.put((code, flags["session present"]))
        client.on_subscribe = lambda *_: self.replies.put("suback")
        client.on_message = lambda _c, _u, message: self.inbox.put((name, message))
        if will:
            client.will_set(will, "gone", 1)
        lasting = Properties(PacketTypes.CONNECT)
        lasting.SessionExpiryInterval = 60
        options = {"clean_start": False, "properties": lasting} if v5 else {}
        client.connect("127.0.0.1", int(WEB_PORT if web else PORT), **options)
        client.loop_start()
        code, self.present = self.replies.get(timeout=TIMEOUT)
        check(0, code)

    def subscribe(self, *arguments, **options):
        self.client.subscribe(*arguments, **options)
        check("suback", self.replies.get(timeout=TIMEOUT))

    def publish(self, messages, **options):
        for sent in [self.client.publish(topic, payload, **options) for topic, payload in messages]:
            sent.wait_for_publish(TIMEOUT)
            assert sent.is_published()

    def take(self, count):
        messages = [self.inbox.get(timeout=TIMEOUT)[1] for _ in range(count)]
        return [(message.topic, message.payload.decode()) for message in messages]

    def leave(self, *reason):
        self.client.disconnect(*reason)
        self.client.loop_stop()


def check(expected, actual):
    assert actual == expected, f"expected {expected}, but got {actual}"


def backlog(version, qos, web=False):
    name = f"backlog{version}"
    device = Device(name, version, web)
    check(0, device.present)
    device.subscribe(name + "/#", qos)
    device.leave()
    messages = [(name + "/t", str(i)) for i in range(50)]
    Device("source" + name, version).publish(messages, qos=qos)
    device = Device(name, version, web)
    check(1, device.present)
    check(messages, device.take(50))


def will_and_no_local():
    watcher = Device("watcher")
    watcher.subscribe("state", options=SubscribeOptions(qos=1, noLocal=True))
    watcher.publish([("state", "own")], qos=1)
    Device("mortal", will="state").leave(ReasonCodes(PacketTypes.DISCONNECT, identifier=4))
    check([("state", "gone")], watcher.take(1))


def many_retained():
    configs = [(f"homeassistant/sensor/{i:03}/config", "c" * 500) for i in range(300)]
    Device("bridge").publish(configs, qos=1, retain=True)
    for qos in (0, 1):
        home = Device(f"home{qos}", mqtt.MQTTv311)
        home.subscribe("homeassistant/+/+/config", qos)
        check(configs, sorted(home.take(300)))


def workers_share():
    inbox = queue.Queue()
    for name in "abc":
        Device(name, inbox=inbox).subscribe("$share/workers/jobs/+", 2)
    source = Device("source")
    for qos in (2, 1):
        source.publish([(f"jobs/{i}", i) for i in range(30)], qos=qos)
        done = [inbox.get(timeout=TIMEOUT) for _ in range(30)]
        check([(qos, i) for i in range(30)], sorted((message.qos, int(message.payload)) for _, message in done))
    # Castellan spreads a lasting session's QoS 2 messages by a hash, so only the others take strict turns.
    check(sorted("abc" * 10), sorted(name for name, _ in done))


if SUITE == "common":
    backlog(mqtt.MQTTv311, 1, web=True)
    backlog(mqtt.MQTTv5, 1)
    will_and_no_local()
else:
    backlog(mqtt.MQTTv311, 2)
    backlog(mqtt.MQTTv5, 2)
    many_retained()
    workers_share()
