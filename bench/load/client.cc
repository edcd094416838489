#include "bench/load/client.h"

#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <random>

namespace weir::bench {
namespace {

void set(rd_kafka_conf_t* conf, const char* key, const std::string& value) {
  char error[256];
  if (rd_kafka_conf_set(conf, key, value.c_str(), error, sizeof error) != RD_KAFKA_CONF_OK) die(error);
}

}  // namespace

void die(const std::string& what) {
  std::fprintf(stderr, "bench_load: %s\n", what.c_str());
  std::exit(1);
}

uint64_t now_ns() {
  timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return static_cast<uint64_t>(t.tv_sec) * 1000000000u + static_cast<uint64_t>(t.tv_nsec);
}

void wait_until(uint64_t when_ns) {
  timespec t{static_cast<time_t>(when_ns / 1000000000u), static_cast<long>(when_ns % 1000000000u)};
  while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &t, nullptr) != 0) {
  }
}

rd_kafka_t* make_client(rd_kafka_type_t type, const Options& options, OnDelivery on_delivery, void* opaque) {
  rd_kafka_conf_t* conf = rd_kafka_conf_new();
  set(conf, "bootstrap.servers", options.brokers);
  set(conf, "broker.address.family", "v4");
  set(conf, "log_level", "3");
  if (!options.ca.empty()) {
    set(conf, "security.protocol", "SSL");
    set(conf, "ssl.ca.location", options.ca);
  }
  if (type == RD_KAFKA_PRODUCER) {
    set(conf, "acks", "all");
    set(conf, "enable.idempotence", options.idempotent ? "true" : "false");
    if (options.in_flight > 0) set(conf, "max.in.flight", std::to_string(options.in_flight));
    set(conf, "compression.type", options.codec);
    set(conf, "linger.ms", options.rate > 0 ? "0" : "5");
    set(conf, "batch.size", "1000000");
    set(conf, "queue.buffering.max.messages", "1000000");
    set(conf, "queue.buffering.max.kbytes", std::to_string(options.buffer_kib));
    rd_kafka_conf_set_dr_msg_cb(conf, on_delivery);
    rd_kafka_conf_set_opaque(conf, opaque);
  } else {
    set(conf, "enable.partition.eof", "true");
    set(conf, "fetch.wait.max.ms", "100");
    set(conf, "queued.min.messages", "200000");
  }
  set(conf, "socket.nagle.disable", "true");
  char error[256];
  rd_kafka_t* client = rd_kafka_new(type, conf, error, sizeof error);
  if (client == nullptr) die(error);
  return client;
}

int partitions_of(rd_kafka_t* client, rd_kafka_topic_t* topic, const Options& options) {
  for (int attempt = 0; attempt < 100; ++attempt) {
    const struct rd_kafka_metadata* metadata = nullptr;
    int count = 0;
    if (rd_kafka_metadata(client, 0, topic, &metadata, 5000) == RD_KAFKA_RESP_ERR_NO_ERROR) {
      if (metadata->topic_cnt == 1 && metadata->topics[0].err == RD_KAFKA_RESP_ERR_NO_ERROR)
        count = metadata->topics[0].partition_cnt;
      rd_kafka_metadata_destroy(metadata);
    }
    if (count > 0) return count;
    wait_until(now_ns() + 100000000u);
  }
  die("no such topic: " + options.topic);
}

int64_t end_offset(rd_kafka_t* client, const Options& options, int partition) {
  for (int attempt = 1;; ++attempt) {
    int64_t low = 0, high = 0;
    const auto error = rd_kafka_query_watermark_offsets(client, options.topic.c_str(), partition, &low, &high, 10000);
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return high;
    if (attempt == 100 || error == RD_KAFKA_RESP_ERR__TIMED_OUT)
      die(std::string("no end offset: ") + rd_kafka_err2str(error));
    wait_until(now_ns() + 100000000u);
  }
}

std::vector<std::string> make_pool(size_t size) {
  std::mt19937_64 random(1);
  std::vector<std::string> pool(256, std::string(size, '\0'));
  for (std::string& record : pool) {
    for (char& c : record) c = static_cast<char>(random());
  }
  return pool;
}

}  // namespace weir::bench
