// bench_load runs one load on one topic with librdkafka and prints one line of JSON. It works with every broker that
// speaks Kafka's protocol.
// `bench_load --help` and `bench_load MODE --help` list the options.
#include <librdkafka/rdkafka.h>
#include <sys/resource.h>

#include <CLI/CLI.hpp>
#include <atomic>
#include <cstdio>
#include <cstring>
#include <string>
#include <thread>
#include <vector>

#include "bench/load/client.h"
#include "bench/load/histogram.h"
#include "bench/load/steady.h"

namespace {

using namespace weir::bench;

/// Filled in by the delivery callback: acknowledgements, failures, and the latency of records sent since count_from_ns.
struct Acks {
  std::atomic<uint64_t> acknowledged{0}, failed{0};
  uint64_t count_from_ns = 0;
  Histogram latency;
};

void on_delivery(rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) {
  Acks& acks = *static_cast<Acks*>(opaque);
  if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
    if (acks.failed++ == 0) std::fprintf(stderr, "bench_load: %s\n", rd_kafka_err2str(message->err));
    return;
  }
  ++acks.acknowledged;
  const auto sent_ns = reinterpret_cast<uintptr_t>(message->_private);
  if (sent_ns != 0 && sent_ns >= acks.count_from_ns) acks.latency.add(now_ns() - sent_ns);
}

Outcome create(const Options& options) {
  rd_kafka_t* client = make_client(RD_KAFKA_PRODUCER, options);
  rd_kafka_queue_t* queue = rd_kafka_queue_new(client);
  char error[256];
  rd_kafka_NewTopic_t* topic = rd_kafka_NewTopic_new(options.topic.c_str(), options.partitions, options.rf, error,
                                                     sizeof error);
  if (topic == nullptr) die(error);
  rd_kafka_AdminOptions_t* wait = rd_kafka_AdminOptions_new(client, RD_KAFKA_ADMIN_OP_CREATETOPICS);
  rd_kafka_AdminOptions_set_operation_timeout(wait, 30000, error, sizeof error);
  const uint64_t start_ns = now_ns();
  rd_kafka_CreateTopics(client, &topic, 1, wait, queue);
  rd_kafka_event_t* event = rd_kafka_queue_poll(queue, 60000);
  if (event == nullptr) die("create: no answer");
  if (rd_kafka_event_error(event) != RD_KAFKA_RESP_ERR_NO_ERROR) die(rd_kafka_event_error_string(event));
  size_t count = 0;
  const rd_kafka_topic_result_t** results = rd_kafka_CreateTopics_result_topics(
      rd_kafka_event_CreateTopics_result(event), &count);
  for (size_t i = 0; i < count; ++i) {
    if (rd_kafka_topic_result_error(results[i]) != RD_KAFKA_RESP_ERR_NO_ERROR)
      die(rd_kafka_err2str(rd_kafka_topic_result_error(results[i])));
  }
  Outcome outcome;
  outcome.seconds = static_cast<double>(now_ns() - start_ns) / 1e9;
  rd_kafka_event_destroy(event);
  rd_kafka_AdminOptions_destroy(wait);
  rd_kafka_NewTopic_destroy(topic);
  rd_kafka_queue_destroy(queue);
  rd_kafka_destroy(client);
  return outcome;
}

Outcome produce(const Options& options) {
  Acks acks;
  rd_kafka_t* client = make_client(RD_KAFKA_PRODUCER, options, on_delivery, &acks);
  rd_kafka_topic_t* topic = rd_kafka_topic_new(client, options.topic.c_str(), nullptr);
  const int partitions = partitions_of(client, topic, options);
  const std::vector<std::string> pool = make_pool(options.size);
  const uint64_t start_ns = now_ns(), end_ns = start_ns + static_cast<uint64_t>(options.seconds * 1e9);
  for (uint64_t i = 0;; ++i) {
    if (i % 256 == 0) {
      rd_kafka_poll(client, 0);
      if (now_ns() > end_ns) break;
    }
    const std::string& record = pool[i % pool.size()];
    // runs of 64 records per partition, as a sticky partitioner produces
    const auto partition = static_cast<int32_t>(i / 64 % static_cast<uint64_t>(partitions));
    const uint64_t key = options.keys > 0 ? i % options.keys : 0;
    while (rd_kafka_produce(topic, partition, 0, const_cast<char*>(record.data()), record.size(),
                            options.keys > 0 ? &key : nullptr, options.keys > 0 ? sizeof key : 0, nullptr) == -1) {
      if (rd_kafka_last_error() != RD_KAFKA_RESP_ERR__QUEUE_FULL) die(rd_kafka_err2str(rd_kafka_last_error()));
      rd_kafka_poll(client, 1);
    }
  }
  while (rd_kafka_outq_len(client) > 0) rd_kafka_poll(client, 100);
  Outcome outcome;
  outcome.seconds = static_cast<double>(now_ns() - start_ns) / 1e9;  // first record to last acknowledgement
  outcome.records = acks.acknowledged;
  outcome.errors = acks.failed;
  outcome.bytes = outcome.records * options.size;
  rd_kafka_topic_destroy(topic);
  rd_kafka_destroy(client);
  return outcome;
}

/// Reads all partitions through one queue. With `from_end`, reads new records until `stop` is set and measures the
/// latency of stamped ones; otherwise reads everything up to the end.
Outcome read(const Options& options, bool from_end, std::atomic<bool>* ready, std::atomic<bool>* stop,
             uint64_t count_from_ns, Histogram* latency) {
  rd_kafka_t* client = make_client(RD_KAFKA_CONSUMER, options);
  rd_kafka_topic_t* topic = rd_kafka_topic_new(client, options.topic.c_str(), nullptr);
  const int partitions = partitions_of(client, topic, options);
  rd_kafka_queue_t* queue = rd_kafka_queue_new(client);
  const uint64_t start_ns = now_ns();
  for (int p = 0; p < partitions; ++p) {
    const int64_t from = from_end ? end_offset(client, options, p) : RD_KAFKA_OFFSET_BEGINNING;
    if (rd_kafka_consume_start_queue(topic, p, from, queue) != 0) die("cannot consume");
  }
  if (ready != nullptr) *ready = true;
  Outcome outcome;
  std::vector<rd_kafka_message_t*> messages(4096);
  uint64_t last_ns = start_ns;
  for (int open = partitions; open > 0 && (stop == nullptr || !*stop);) {
    const ssize_t got = rd_kafka_consume_batch_queue(queue, from_end ? 1 : 100, messages.data(),
                                                     from_end ? 64 : messages.size());
    const uint64_t arrived_ns = now_ns();
    for (ssize_t i = 0; i < got; ++i) {
      rd_kafka_message_t* message = messages[static_cast<size_t>(i)];
      if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
        if (!from_end) --open;
      } else if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
        ++outcome.errors;
      } else {
        ++outcome.records;
        outcome.bytes += message->len;
        last_ns = arrived_ns;
        uint64_t due_ns = 0;
        if (latency != nullptr && message->len >= sizeof due_ns) {
          std::memcpy(&due_ns, message->payload, sizeof due_ns);
          if (due_ns >= count_from_ns && due_ns <= arrived_ns) latency->add(arrived_ns - due_ns);
        }
      }
      rd_kafka_message_destroy(message);
    }
  }
  outcome.seconds = static_cast<double>(last_ns - start_ns) / 1e9;
  for (int p = 0; p < partitions; ++p) rd_kafka_consume_stop(topic, p);
  rd_kafka_queue_destroy(queue);
  rd_kafka_topic_destroy(topic);
  rd_kafka_destroy(client);
  return outcome;
}

Outcome end_to_end(const Options& options) {
  constexpr double kWarmSeconds = 2;
  Acks acks;
  Histogram arrival;
  rd_kafka_t* client = make_client(RD_KAFKA_PRODUCER, options, on_delivery, &acks);
  rd_kafka_topic_t* topic = rd_kafka_topic_new(client, options.topic.c_str(), nullptr);
  const int partitions = partitions_of(client, topic, options);
  std::atomic<bool> ready{false}, stop_reading{false}, stop_polling{false};
  const uint64_t start_ns = now_ns() + 1500000000u;  // gives the consumer time to reach the end of the topic
  acks.count_from_ns = start_ns + static_cast<uint64_t>(kWarmSeconds * 1e9);
  Outcome consumed;
  std::thread reader([&] { consumed = read(options, true, &ready, &stop_reading, acks.count_from_ns, &arrival); });
  std::thread poller([&] {
    while (!stop_polling) rd_kafka_poll(client, 50);
  });
  const std::vector<std::string> pool = make_pool(std::max<size_t>(options.size, 16));
  const auto total = static_cast<uint64_t>(options.rate * (options.seconds + kWarmSeconds));
  std::string record;
  for (uint64_t i = 0; i < total; ++i) {
    const uint64_t due_ns = start_ns + static_cast<uint64_t>(static_cast<double>(i) / options.rate * 1e9);
    if (due_ns > now_ns()) wait_until(due_ns);
    record = pool[i % pool.size()];
    std::memcpy(record.data(), &due_ns, sizeof due_ns);
    while (rd_kafka_produce(topic, static_cast<int32_t>(i % static_cast<uint64_t>(partitions)), RD_KAFKA_MSG_F_COPY,
                            record.data(), record.size(), nullptr, 0,
                            reinterpret_cast<void*>(static_cast<uintptr_t>(due_ns))) == -1) {
      wait_until(now_ns() + 100000);
    }
  }
  for (int i = 0; i < 3000 && rd_kafka_outq_len(client) > 0; ++i) wait_until(now_ns() + 10000000);
  const double seconds = static_cast<double>(now_ns() - start_ns) / 1e9;
  wait_until(now_ns() + 1000000000);
  stop_reading = true;
  stop_polling = true;
  reader.join();
  poller.join();
  Outcome outcome{acks.acknowledged, acks.acknowledged * options.size, acks.failed + consumed.errors, seconds, ""};
  outcome.more = ",\"consumed\":" + std::to_string(consumed.records) + ",\"ack_us\":" + acks.latency.json() +
                 ",\"e2e_us\":" + arrival.json();
  rd_kafka_topic_destroy(topic);
  rd_kafka_destroy(client);
  return outcome;
}

/// One subcommand per mode, with the options that apply to it.
void add_modes(CLI::App& app, Options& options) {
  app.require_subcommand(1);
  auto add = [&](const char* mode, const char* help) {
    CLI::App* sub = app.add_subcommand(mode, help);
    sub->add_option("--brokers", options.brokers, "HOST:PORT,…")->capture_default_str();
    sub->add_option("--topic", options.topic, "Topic")->capture_default_str();
    sub->add_option("--ca", options.ca, "Connect with TLS, and trust the authority in this PEM file");
    sub->callback([&options, mode] { options.mode = mode; });
    return sub;
  };
  auto writes = [&](CLI::App* sub) {
    sub->add_option("--size", options.size, "Bytes of a record")
        ->capture_default_str()
        ->check(CLI::Range(1, 1'000'000));
    sub->add_option("--seconds", options.seconds, "How long")->capture_default_str()->check(CLI::Range(0.001, 1e9));
    sub->add_option("--codec", options.codec, "none, gzip, snappy, lz4 or zstd")->capture_default_str();
    sub->add_flag("--idempotent", options.idempotent, "With an idempotent producer");
  };
  CLI::App* create = add("create", "Create the topic");
  create->add_option("--partitions", options.partitions, "How many")
      ->capture_default_str()
      ->check(CLI::Range(1, 1'000'000));
  create->add_option("--rf", options.rf, "Replicas of each")->capture_default_str()->check(CLI::Range(1, 1'000'000));
  CLI::App* producer = add("produce", "Write as fast as acks=all allows");
  writes(producer);
  producer->add_option("--keys", options.keys, "Give the records this many different keys, in turn");
  add("consume", "Read from the beginning to the end");
  // Each record carries the time at which it was due, so delays in the sender count as latency.
  CLI::App* e2e = add("e2e", "Latency from producer to consumer at a fixed rate, without the first two seconds");
  writes(e2e);
  e2e->add_option("--rate", options.rate, "Records a second")->required()->check(CLI::Range(0.001, 1e9));

  auto steady = [&](const char* mode, const char* help) {
    CLI::App* sub = add(mode, help);
    sub->add_option("--from-ns", options.from_ns, "Count from this time of the monotonic clock")->required();
    sub->add_option("--seconds", options.seconds, "How long to count")->required()->check(CLI::Range(0.001, 3600.0));
    return sub;
  };
  CLI::App* flood = steady("flood", "Producers at full speed");
  CLI::App* paced = steady("paced", "Latencies of a producer at a fixed rate, from the planned times");
  CLI::App* reread = steady("reread", "New consumers read the whole topic, again and again");
  for (CLI::App* sub : {flood, paced}) {
    sub->add_option("--size", options.size, "Bytes of a record")
        ->capture_default_str()
        ->check(CLI::Range(8, 1'000'000));
    sub->add_option("--in-flight", options.in_flight, "Limit on the requests in flight on a connection");
  }
  for (CLI::App* sub : {flood, reread}) {
    sub->add_option("--clients", options.clients, "How many at once")
        ->capture_default_str()
        ->check(CLI::Range(1, 1000));
  }
  flood->add_option("--keys", options.keys, "Choose the partitions by this many different keys");
  flood->add_option("--buffer-kib", options.buffer_kib, "The buffer of each producer")->capture_default_str();
  paced->add_option("--rate", options.rate, "Records a second")->required()->check(CLI::Range(1.0, 1e5));
  paced->add_flag("--to-consumer", options.to_consumer,
                  "Measure until a consumer has the record, not until its acknowledgement");
  paced->add_option("--wait", options.wait_seconds, "Seconds to wait for the last records")
      ->capture_default_str()
      ->check(CLI::Range(0.0, 3600.0));
}

}  // namespace

int main(int argc, char** argv) {
  CLI::App app{"One load on one topic with librdkafka; one line of JSON on stdout.", "bench_load"};
  Options options;
  add_modes(app, options);
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& e) {
    return app.exit(e) == 0 ? 0 : 2;
  }
  Outcome outcome;
  if (options.mode == "create") {
    outcome = create(options);
  } else if (options.mode == "produce") {
    outcome = produce(options);
  } else if (options.mode == "consume") {
    outcome = read(options, false, nullptr, nullptr, 0, nullptr);
  } else if (options.mode == "flood") {
    outcome = flood(options);
  } else if (options.mode == "paced") {
    outcome = paced(options);
  } else if (options.mode == "reread") {
    outcome = reread(options);
  } else {
    outcome = end_to_end(options);
  }
  rusage usage;
  getrusage(RUSAGE_SELF, &usage);
  const double cpu_s = static_cast<double>(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
                       static_cast<double>(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
  const double rate = outcome.seconds > 0 ? static_cast<double>(outcome.records) / outcome.seconds : 0;
  const size_t size = options.mode == "consume" && outcome.records > 0 ? outcome.bytes / outcome.records : options.size;
  std::printf(
      "{\"mode\":\"%s\",\"size\":%zu,\"records\":%llu,\"bytes\":%llu,\"seconds\":%.3f,\"records_s\":%.0f,\"mb_s\":%.2f,"
      "\"errors\":%llu,\"client_cpu_s\":%.2f%s}\n",
      options.mode.c_str(), size, static_cast<unsigned long long>(outcome.records),
      static_cast<unsigned long long>(outcome.bytes), outcome.seconds, rate,
      outcome.seconds > 0 ? static_cast<double>(outcome.bytes) / outcome.seconds / 1e6 : 0,
      static_cast<unsigned long long>(outcome.errors), cpu_s, outcome.more.c_str());
  return outcome.errors == 0 ? 0 : 1;
}
