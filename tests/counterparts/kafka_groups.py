"""Prints each group with its state: kafka_groups.py ADDRESS. KEY has the API key."""

import os
import sys

from confluent_kafka.admin import AdminClient

admin = AdminClient({"bootstrap.servers": sys.argv[1], "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN", "sasl.username": "key",
                     "sasl.password": os.environ["KEY"]})
names = [group.group_id for group in admin.list_consumer_groups().result().valid]
for name, described in admin.describe_consumer_groups(names).items():
    print(name, described.result().state.name)
