// Prints the id of each event in the topic `orders`, until it is ended: kafka_consumer.mjs ADDRESS GROUP. KEY has the API key.
import { createRequire } from "node:module";

const { Kafka } = createRequire(`${process.env.SHOPNODE_TEST_NODE_MODULES}/`)("kafkajs");
const [address, groupId] = process.argv.slice(2);
const kafka = new Kafka({
  brokers: address.split(","),
  sasl: { mechanism: "plain", username: "key", password: process.env.KEY },
  logCreator: () => (entry) => console.error(JSON.stringify(entry.log)),
});
const consumer = kafka.consumer({ groupId });
await consumer.connect();
await consumer.subscribe({ topic: "orders", fromBeginning: true });
await consumer.run({ eachMessage: async ({ message }) => console.log(JSON.parse(message.value).id) });
