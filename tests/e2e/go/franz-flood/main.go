// A producer without a throttle for bench/compare/full_speed: franz-go with its defaults, under which a request may have
// 100 MiB. It prints its progress as kafka-producer-perf-test does.
package main

import (
	"context"
	"crypto/rand"
	"flag"
	"fmt"
	"log"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	bootstrap := flag.String("bootstrap", "", "brokers, separated by commas")
	topic := flag.String("topic", "", "topic to write to")
	records := flag.Int("records", 0, "number of records")
	recordBytes := flag.Int("record-bytes", 0, "size of a record")
	batchBytes := flag.Int("batch-bytes", 0, "limit of a batch, for records that exceed the default")
	reportEvery := flag.Duration("report-every", 0, "least time between two lines")
	flag.Parse()

	options := []kgo.Opt{kgo.SeedBrokers(strings.Split(*bootstrap, ",")...), kgo.DefaultProduceTopic(*topic)}
	if *batchBytes > 0 {
		options = append(options, kgo.ProducerBatchMaxBytes(int32(*batchBytes)))
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	// The client compresses by default, so no batch may hold the same bytes twice.
	noise := make([]byte, 16<<20)
	rand.Read(noise)
	values := len(noise) / *recordBytes

	var acknowledged, reported int
	var reportedAt time.Time
	delivered := func(_ *kgo.Record, err error) { // The client calls it from one goroutine at a time.
		if err != nil {
			fmt.Println(err)
			return
		}
		acknowledged++
		if time.Since(reportedAt) >= *reportEvery {
			fmt.Println(acknowledged-reported, "records sent")
			reported, reportedAt = acknowledged, time.Now()
		}
	}
	for i := range *records {
		from := (i % values) * *recordBytes
		client.Produce(context.Background(), kgo.SliceRecord(noise[from:from+*recordBytes]), delivered)
	}
	if err := client.Flush(context.Background()); err != nil {
		log.Fatal(err)
	}
	fmt.Println(acknowledged, "records sent in all")
}
