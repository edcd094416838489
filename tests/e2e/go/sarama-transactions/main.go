// The scenario of transactions_test.py with sarama.
package main

import (
	"fmt"
	"os"
	"strings"

	"github.com/IBM/sarama"

	"weir/tests/e2e/scenario"
)

const partitions = 3

func must(what string, err error) {
	if err != nil {
		scenario.Die(what, err)
	}
}

func main() {
	brokers, topic := strings.Split(os.Args[1], ","), os.Args[2]
	c := sarama.NewConfig()
	c.Version = sarama.V3_6_0_0
	c.Producer.RequiredAcks = sarama.WaitForAll
	c.Producer.Idempotent = true
	c.Net.MaxOpenRequests = 1
	c.Producer.Return.Successes = true
	c.Producer.Partitioner = sarama.NewManualPartitioner
	c.Producer.Transaction.ID = topic
	c.Consumer.IsolationLevel = sarama.ReadCommitted

	producer, err := sarama.NewSyncProducer(brokers, c)
	must("producer", err)
	for i, value := range []string{"committed", "aborted", "last"} {
		must("begin", producer.BeginTxn())
		for p := range int32(partitions) {
			message := sarama.ProducerMessage{Topic: topic, Partition: p, Value: sarama.StringEncoder(value)}
			_, _, err := producer.SendMessage(&message)
			must("send", err)
		}
		if value != "last" {
			offsets := map[string][]*sarama.PartitionOffsetMetadata{topic: {{Partition: 0, Offset: int64(i + 1)}}}
			must("offsets", producer.AddOffsetsToTxn(offsets, topic))
		}
		if value == "aborted" {
			must("abort", producer.AbortTxn())
		} else {
			must("commit", producer.CommitTxn())
		}
	}
	must("close", producer.Close())

	consumer, err := sarama.NewConsumer(brokers, c)
	must("consumer", err)
	for p := range int32(partitions) {
		reader, err := consumer.ConsumePartition(topic, p, sarama.OffsetOldest)
		must("consume", err)
		for message := range reader.Messages() {
			fmt.Println(p, string(message.Value))
			if string(message.Value) == "last" {
				break
			}
		}
	}
}
