// What the modes of bench_load share: their options, their result, and clients with the same settings.
#pragma once

#include <librdkafka/rdkafka.h>

#include <cstdint>
#include <string>
#include <vector>

namespace weir::bench {

struct Options {
  std::string mode, brokers = "127.0.0.1:9092", topic = "bench", codec = "none", ca;
  size_t size = 1024, clients = 1, buffer_kib = 131072;
  int partitions = 1, rf = 1, in_flight = 0;
  uint64_t keys = 0, from_ns = 0;
  double seconds = 5, rate = 0, wait_seconds = 10;
  bool idempotent = false, to_consumer = false;
};

struct Outcome {
  uint64_t records = 0, bytes = 0, errors = 0;
  double seconds = 0;
  std::string more;  // This holds further JSON fields, each preceded by a comma.
};

using OnDelivery = void (*)(rd_kafka_t*, const rd_kafka_message_t*, void* opaque);

[[noreturn]] void die(const std::string& what);

/// Both use the monotonic clock, which all processes of a machine share.
uint64_t now_ns();
void wait_until(uint64_t when_ns);

rd_kafka_t* make_client(rd_kafka_type_t type, const Options& options, OnDelivery on_delivery = nullptr,
                        void* opaque = nullptr);
int partitions_of(rd_kafka_t* client, rd_kafka_topic_t* topic, const Options& options);

/// Retries, because the metadata of a new partition can name a leader that does not serve it yet.
int64_t end_offset(rd_kafka_t* client, const Options& options, int partition);

/// Random bytes, which do not compress, generated in advance so that they cost nothing during the measurement.
std::vector<std::string> make_pool(size_t size);

}  // namespace weir::bench
