"""Uses stomp.py as its manual does. Arguments: the server's port and the vhost."""

import queue
import sys
import unittest

import stomp

ADDRESS = [("127.0.0.1", int(sys.argv[1]))]
VHOST = sys.argv[2]
TIMEOUT = 60


class Inbox(stomp.ConnectionListener):
    def __init__(self):
        self.frames = queue.Queue()
        self.beats = queue.Queue()

    def on_message(self, frame):
        self.frames.put(frame)

    on_receipt = on_error = on_message

    def on_heartbeat(self):
        self.beats.put(True)

    def expect(self, command):
        frame = self.frames.get(timeout=TIMEOUT)
        assert frame.cmd == command, frame
        return frame


class Scenarios(unittest.TestCase):
    def connect(self, version=stomp.Connection12, **options):
        if version is not stomp.Connection10:
            options["vhost"] = VHOST
        connection = version(ADDRESS, auto_decode=False, **options)
        inbox = Inbox()
        connection.set_listener("inbox", inbox)
        connection.connect("guest", "guest", wait=True, headers={"host": VHOST})
        self.addCleanup(connection.disconnect)
        return connection, inbox

    def test_every_version_acknowledges(self):
        for version, ack_headers in [
            (stomp.Connection10, ["message-id"]),
            (stomp.Connection11, ["message-id", "subscription"]),
            (stomp.Connection12, ["ack"]),
        ]:
            connection, inbox = self.connect(version)
            destination = "/queue/" + version.__name__
            bodies = [b"text", bytes(range(256)) * 1000, b""]
            for body in bodies:
                connection.send(destination, body, persistent=True)
            connection.subscribe(destination, id=1, ack="client", headers={"prefetch-count": 1})
            for body in bodies:
                message = inbox.expect("MESSAGE")
                self.assertEqual(body, message.body)
                connection.ack(*[message.headers[name] for name in ack_headers])

    def test_transactions_and_nacks(self):
        connection, inbox = self.connect()
        connection.subscribe("/topic/orders.#", id=1, ack="client-individual")
        for end in [connection.abort, connection.commit]:
            transaction = connection.begin()
            connection.send("/topic/orders.eu", end.__name__, transaction=transaction, note="a:b\né")
            end(transaction)
        message = inbox.expect("MESSAGE")
        self.assertEqual((b"commit", "a:b\né"), (message.body, message.headers["note"]))
        connection.nack(message.headers["ack"])
        self.assertEqual("true", inbox.expect("MESSAGE").headers["redelivered"])

    def test_durable_subscription_outlives_its_connection(self):
        durable = {"durable": True, "auto-delete": False}
        connection, inbox = self.connect()
        connection.subscribe("/topic/news", id="reader", ack="client", headers=durable)
        connection.disconnect(receipt="bye")
        inbox.expect("RECEIPT")
        connection, inbox = self.connect()
        connection.send("/topic/news", "missed")
        connection.subscribe("/topic/news", id="reader", headers=durable)
        self.assertEqual(b"missed", inbox.expect("MESSAGE").body)

    def test_heartbeats_keep_an_idle_connection_open(self):
        connection, inbox = self.connect(heartbeats=(1000, 1000), heart_beat_receive_scale=10)
        for _ in range(5):
            inbox.beats.get(timeout=TIMEOUT)
        connection.begin(receipt="alive")
        inbox.expect("RECEIPT")

    def test_wrong_password(self):
        with self.assertRaises(stomp.exception.ConnectFailedException):
            stomp.Connection12(ADDRESS, vhost=VHOST).connect("guest", "wrong", wait=True)


unittest.main(argv=sys.argv[:1])
