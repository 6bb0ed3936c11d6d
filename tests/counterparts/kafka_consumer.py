"""Prints the id of each event in the topic `orders`, until it is ended: kafka_consumer.py LIBRARY ADDRESS [GROUP]. KEY has the API key."""

import json
import os
import sys

library, address, *group = sys.argv[1:]
key = os.environ["KEY"]


def show(value):
    print(json.loads(value)["id"], flush=True)


def confluent():
    from confluent_kafka import OFFSET_BEGINNING, Consumer, TopicPartition

    consumer = Consumer({"bootstrap.servers": address, "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN", "sasl.username": "key",
                         "sasl.password": key, "group.id": group[0] if group else "unused", "auto.offset.reset": "earliest",
                         "enable.auto.commit": bool(group)})
    if group:
        consumer.subscribe(["orders"])
    else:
        partitions = consumer.list_topics("orders").topics["orders"].partitions
        consumer.assign([TopicPartition("orders", number, OFFSET_BEGINNING) for number in partitions])
    while True:
        record = consumer.poll(1)
        if record is not None and record.error():
            print(record.error(), file=sys.stderr)
        elif record is not None:
            show(record.value())


def kafka_python():
    from kafka import KafkaConsumer

    for record in KafkaConsumer("orders", bootstrap_servers=address, security_protocol="SASL_PLAINTEXT", sasl_mechanism="PLAIN",
                                sasl_plain_username="key", sasl_plain_password=key, group_id=group[0] if group else None,
                                auto_offset_reset="earliest"):
        show(record.value)


{"confluent-kafka": confluent, "kafka-python": kafka_python}[library]()
