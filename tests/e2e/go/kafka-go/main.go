// The scenario with kafka-go: Client, Writer with acks=all, and ConsumerGroup with a commit at each generation's end.
package main

import (
	"context"
	"sync"
	"time"

	"github.com/segmentio/kafka-go"

	"weir/tests/e2e/scenario"
)

func main() {
	run := scenario.New()
	run.Watchdog(100 * time.Second)
	client := &kafka.Client{Addr: kafka.TCP(run.Brokers...)}
	created, err := client.CreateTopics(context.Background(), &kafka.CreateTopicsRequest{
		Topics: []kafka.TopicConfig{{Topic: run.Topic, NumPartitions: run.Partitions, ReplicationFactor: len(run.Brokers)}}})
	if err == nil {
		err = created.Errors[run.Topic]
	}
	if err != nil {
		scenario.Die("create", err)
	}
	produce(run)
	var members sync.WaitGroup
	members.Go(func() { join(run, "a", run.Done) })
	members.Go(func() { <-run.BJoin; join(run, "b", run.BLeave) })
	members.Wait()
	run.Finish()
}

func produce(run *scenario.Run) {
	// The transport of the Client above has cached the cluster's topics from before this one was created.
	writer := &kafka.Writer{Addr: kafka.TCP(run.Brokers...), Topic: run.Topic, RequiredAcks: kafka.RequireAll, BatchSize: 1000,
		BatchTimeout: 10 * time.Millisecond, Transport: &kafka.Transport{MetadataTTL: 100 * time.Millisecond}}
	if err := writer.Compression.UnmarshalText([]byte(run.Codec)); err != nil {
		scenario.Die("codec", err)
	}
	messages := make([]kafka.Message, run.Count)
	for i := range messages {
		messages[i].Value = scenario.Value(i)
	}
	// The node that is asked for metadata may not know the topic yet. Nothing has been sent then.
	err := writer.WriteMessages(context.Background(), messages...)
	for err == kafka.UnknownTopicOrPartition {
		time.Sleep(100 * time.Millisecond)
		err = writer.WriteMessages(context.Background(), messages...)
	}
	if err != nil {
		scenario.Die("produce", err)
	}
	if err := writer.Close(); err != nil {
		scenario.Die("close", err)
	}
}

func join(run *scenario.Run, name string, leave <-chan struct{}) {
	group, err := kafka.NewConsumerGroup(kafka.ConsumerGroupConfig{ID: "group-" + run.Topic, Brokers: run.Brokers,
		Topics: []string{run.Topic}, HeartbeatInterval: 300 * time.Millisecond, JoinGroupBackoff: 100 * time.Millisecond})
	if err != nil {
		scenario.Die("group", err)
	}
	closed := make(chan struct{})
	go func() { <-leave; group.Close(); close(closed) }()
	var turn sync.Mutex // the member processes one record at a time
	for {
		generation, err := group.Next(context.Background())
		if err == kafka.ErrGroupClosed {
			<-closed
			return
		}
		if e, ok := err.(kafka.Error); ok && (e.Temporary() || e == kafka.RebalanceInProgress) {
			continue
		}
		if err != nil {
			scenario.Die("join", err)
		}
		var partitions []int32
		for _, assigned := range generation.Assignments[run.Topic] {
			partitions = append(partitions, int32(assigned.ID))
		}
		run.Joined(name, partitions)
		for _, assigned := range generation.Assignments[run.Topic] {
			generation.Start(func(ctx context.Context) { consume(ctx, run, name, &turn, generation, assigned) })
		}
	}
}

// consume reads one partition until the generation ends, and commits how far it got.
func consume(ctx context.Context, run *scenario.Run, name string, turn *sync.Mutex, generation *kafka.Generation,
	assigned kafka.PartitionAssignment) {
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: run.Brokers, Topic: run.Topic, Partition: assigned.ID,
		MaxWait: 500 * time.Millisecond})
	defer reader.Close()
	next := assigned.Offset
	if err := reader.SetOffset(next); err != nil {
		scenario.Die("seek", err)
	}
	for ctx.Err() == nil {
		m, err := reader.ReadMessage(ctx)
		if ctx.Err() != nil {
			break
		}
		if err != nil {
			scenario.Die("consume", err)
		}
		turn.Lock()
		time.Sleep(run.Record(name, int32(m.Partition), m.Offset, m.Value))
		turn.Unlock()
		next = m.Offset + 1
	}
	if next < 0 {
		return // it has read nothing, and the group has no offset yet
	}
	if err := generation.CommitOffsets(map[string]map[int]int64{run.Topic: {assigned.ID: next}}); err != nil {
		scenario.Die("commit", err)
	}
}
