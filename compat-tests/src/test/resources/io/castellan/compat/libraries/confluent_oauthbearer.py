"""Produces one record with librdkafka over OAUTHBEARER and prints the outcome: BOOTSTRAP TOKEN"""

import sys
import time

from confluent_kafka import KafkaError, Producer

bootstrap, token = sys.argv[1], sys.argv[2]
outcomes = []


def on_error(error):
    if error.code() == KafkaError._AUTHENTICATION:
        outcomes.append(error.str())


producer = Producer(
    {
        "bootstrap.servers": bootstrap,
        "security.protocol": "SASL_PLAINTEXT",
        "sasl.mechanism": "OAUTHBEARER",
        # The stated expiry is always in the future, so that the broker sees expired tokens too.
        "oauth_cb": lambda config: (token, time.time() + 3600),
        "error_cb": on_error,
        "log_level": 0,
    }
)
producer.produce("oauthbearer", b"value", on_delivery=lambda error, _: outcomes.append(error or "delivered"))
while not outcomes:
    producer.poll(0.1)
print(outcomes[0])
