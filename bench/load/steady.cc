#include "bench/load/steady.h"

#include <algorithm>
#include <atomic>
#include <cstring>
#include <functional>
#include <future>
#include <span>
#include <thread>

namespace weir::bench {
namespace {

constexpr int kPollMs = 20;

uint64_t to_ns(double seconds) { return static_cast<uint64_t>(seconds * 1e9); }
uint64_t until_ns(const Options& options) { return options.from_ns + to_ns(options.seconds); }

/// A client and its handle of the topic.
struct Client {
  Client(rd_kafka_type_t type, const Options& options, OnDelivery on_delivery = nullptr, void* opaque = nullptr)
      : handle(make_client(type, options, on_delivery, opaque)),
        topic(rd_kafka_topic_new(handle, options.topic.c_str(), nullptr)),
        partitions(partitions_of(handle, topic, options)) {}
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;
  ~Client() {
    rd_kafka_topic_destroy(topic);
    rd_kafka_destroy(handle);
  }

  rd_kafka_t* handle;
  rd_kafka_topic_t* topic;
  int partitions;
};

/// A consumer of all partitions, which starts at the given offset in each.
class Reader {
 public:
  using OnMessage = std::function<void(const rd_kafka_message_t&)>;

  Reader(const Options& options, const std::vector<int64_t>& offsets, OnMessage on_message)
      : client_(RD_KAFKA_CONSUMER, options),
        queue_(rd_kafka_queue_new(client_.handle)),
        on_message_(std::move(on_message)) {
    for (int p = 0; p < client_.partitions; ++p) {
      if (rd_kafka_consume_start_queue(client_.topic, p, offsets.at(static_cast<size_t>(p)), queue_) != 0)
        die("cannot consume");
    }
  }
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;
  ~Reader() {
    for (int p = 0; p < client_.partitions; ++p) rd_kafka_consume_stop(client_.topic, p);
    rd_kafka_queue_destroy(queue_);
  }

  /// Passes on what has arrived, without waiting for a batch to fill.
  void poll() { rd_kafka_consume_callback_queue(queue_, kPollMs, deliver, this); }

 private:
  static void deliver(rd_kafka_message_t* message, void* self) {
    if (message->err != RD_KAFKA_RESP_ERR__PARTITION_EOF) static_cast<Reader*>(self)->on_message_(*message);
  }

  Client client_;
  rd_kafka_queue_t* queue_;
  OnMessage on_message_;
};

std::vector<int64_t> end_offsets(const Options& options) {
  const Client client(RD_KAFKA_CONSUMER, options);
  std::vector<int64_t> offsets(static_cast<size_t>(client.partitions));
  for (size_t p = 0; p < offsets.size(); ++p) offsets[p] = end_offset(client.handle, options, static_cast<int>(p));
  return offsets;
}

/// What one client has moved. Its loop calls `tick`, because reading the clock for each record would cost too much.
struct Tally {
  /// Returns false once the time is over.
  bool tick(const Options& options) {
    const uint64_t now = now_ns();
    is_counting = now >= options.from_ns && now < until_ns(options);
    return now < until_ns(options);
  }

  void add(const rd_kafka_message_t& message) {
    if (message.err != RD_KAFKA_RESP_ERR_NO_ERROR) {
      ++errors;
    } else if (is_counting) {
      ++records;
      bytes += message.len;
    }
  }

  bool is_counting = false;
  uint64_t records = 0, bytes = 0, errors = 0;
};

/// Runs each client in a thread of its own, and adds their tallies to the outcome.
void run_clients(const Options& options, const std::function<Tally()>& run, Outcome& outcome) {
  std::vector<std::future<Tally>> clients(options.clients);
  for (auto& client : clients) client = std::async(std::launch::async, run);
  for (auto& client : clients) {
    const Tally tally = client.get();
    outcome.records += tally.records;
    outcome.bytes += tally.bytes;
    outcome.errors += tally.errors;
  }
  outcome.seconds = options.seconds;
}

Tally produce_at_full_speed(const Options& options) {
  constexpr uint64_t kRun = 64;  // Without keys, so many records in a row go to one partition, as with a sticky
                                 // partitioner.
  Tally tally;
  std::vector<std::string> pool = make_pool(options.size);
  const auto on_delivery = [](rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) {
    static_cast<Tally*>(opaque)->add(*message);
  };
  const Client client(RD_KAFKA_PRODUCER, options, on_delivery, &tally);
  const auto send = [&](uint64_t i) {
    std::string& value = pool[i % pool.size()];
    if (options.keys > 0) {
      const uint64_t key = i % options.keys;
      return rd_kafka_produce(client.topic, RD_KAFKA_PARTITION_UA, 0, value.data(), value.size(), &key, sizeof key,
                              nullptr) == 0;
    }
    const auto partition = static_cast<int32_t>(i / kRun % static_cast<uint64_t>(client.partitions));
    return rd_kafka_produce(client.topic, partition, 0, value.data(), value.size(), nullptr, 0, nullptr) == 0;
  };
  for (uint64_t sent = 0; tally.tick(options);) {
    const uint64_t end = sent + 4 * kRun;
    while (sent < end && send(sent)) ++sent;
    const bool is_full = sent < end;
    if (is_full && rd_kafka_last_error() != RD_KAFKA_RESP_ERR__QUEUE_FULL) die(rd_kafka_err2str(rd_kafka_last_error()));
    rd_kafka_poll(client.handle, is_full ? kPollMs : 0);
  }
  return tally;
}

Tally read_once(const Options& options, const std::vector<int64_t>& ends) {
  Tally tally;
  int64_t left = 0;
  for (const int64_t end : ends) left += end;
  Reader reader(options, std::vector<int64_t>(ends.size(), 0), [&](const rd_kafka_message_t& message) {
    tally.add(message);
    if (message.err == RD_KAFKA_RESP_ERR_NO_ERROR) --left;
  });
  while (left > 0 && tally.tick(options)) reader.poll();
  return tally;
}

/// The delays of the records that count. Each record begins with its number, which is negative before `from_ns`.
/// One thread calls `arrive`, and any thread may call `fail`.
class Delays {
 public:
  explicit Delays(const Options& options)
      : options_(options), ms_(std::max<size_t>(5, static_cast<size_t>(options.rate * options.seconds)), kNeverMs) {}

  int64_t count() const { return static_cast<int64_t>(ms_.size()); }
  bool is_complete() const { return arrived_ + failed_ >= ms_.size(); }
  uint64_t planned_ns(int64_t number) const {
    const auto offset_ns = static_cast<int64_t>(static_cast<double>(number) / options_.rate * 1e9);
    return static_cast<uint64_t>(static_cast<int64_t>(options_.from_ns) + offset_ns);
  }

  void fail() { ++failed_; }
  void arrive(const rd_kafka_message_t& message) {
    int64_t number = -1;
    if (message.len >= sizeof number) std::memcpy(&number, message.payload, sizeof number);
    if (number < 0 || number >= count() || ms_[static_cast<size_t>(number)] < kNeverMs) return;
    ms_[static_cast<size_t>(number)] = static_cast<double>(now_ns() - planned_ns(number)) / 1e6;
    ++arrived_;
  }

  Outcome outcome() const {
    const std::span<const double> all(ms_);
    const size_t fifth = all.size() / 5;
    const std::string more = field("p50_ms", all, 0.5) + field("p99_ms", all, 0.99) + field("max_ms", all, 1) +
                             field("early_ms", all.first(fifth), 0.5) + field("late_ms", all.last(fifth), 0.5) +
                             ",\"missing\":" + std::to_string(all.size() - arrived_);
    return {arrived_, arrived_ * options_.size, failed_, options_.seconds, more};
  }

 private:
  static constexpr double kNeverMs = 1e9;

  static std::string field(const std::string& name, std::span<const double> values, double quantile) {
    std::vector<double> sorted(values.begin(), values.end());
    std::sort(sorted.begin(), sorted.end());
    const auto rank = static_cast<size_t>(quantile * static_cast<double>(sorted.size()));
    return ",\"" + name + "\":" + std::to_string(sorted[std::min(rank, sorted.size() - 1)]);
  }

  const Options& options_;
  std::vector<double> ms_;
  std::atomic<uint64_t> arrived_{0}, failed_{0};
};

void send_on_time(const Client& client, const Delays& delays, const Options& options, uint64_t give_up_ns) {
  std::string record = make_pool(options.size).front();
  const double lead_seconds = static_cast<double>(options.from_ns - std::min(options.from_ns, now_ns())) / 1e9;
  int32_t partition = 0;
  for (auto number = -static_cast<int64_t>(lead_seconds * options.rate); number < delays.count(); ++number) {
    wait_until(delays.planned_ns(number));
    std::memcpy(record.data(), &number, sizeof number);
    while (rd_kafka_produce(client.topic, partition, RD_KAFKA_MSG_F_COPY, record.data(), record.size(), nullptr, 0,
                            nullptr) != 0) {
      if (now_ns() > give_up_ns) return;
      wait_until(now_ns() + to_ns(0.001));
    }
    partition = (partition + 1) % client.partitions;
  }
}

}  // namespace

Outcome flood(const Options& options) {
  Outcome outcome;
  run_clients(
      options, [&] { return produce_at_full_speed(options); }, outcome);
  return outcome;
}

Outcome reread(const Options& options) {
  const std::vector<int64_t> ends = end_offsets(options);
  Outcome outcome;
  while (now_ns() < until_ns(options))
    run_clients(
        options, [&] { return read_once(options, ends); }, outcome);
  return outcome;
}

Outcome paced(const Options& options) {
  Delays delays(options);
  const uint64_t give_up_ns = until_ns(options) + to_ns(options.wait_seconds);
  const auto is_waiting = [&] { return !delays.is_complete() && now_ns() < give_up_ns; };
  const auto note = [&](const rd_kafka_message_t& message, bool has_arrived) {
    if (message.err != RD_KAFKA_RESP_ERR_NO_ERROR) {
      delays.fail();
    } else if (has_arrived) {
      delays.arrive(message);
    }
  };
  Reader::OnMessage on_acknowledged = [&](const rd_kafka_message_t& message) { note(message, !options.to_consumer); };
  const auto on_delivery = [](rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) {
    (*static_cast<Reader::OnMessage*>(opaque))(*message);
  };
  const Client producer(RD_KAFKA_PRODUCER, options, on_delivery, &on_acknowledged);
  std::vector<std::thread> threads;
  threads.emplace_back([&] {
    while (is_waiting()) rd_kafka_poll(producer.handle, kPollMs);
  });
  if (options.to_consumer) {
    threads.emplace_back([&, ends = end_offsets(options)] {
      Reader reader(options, ends, [&](const rd_kafka_message_t& message) { note(message, true); });
      while (is_waiting()) reader.poll();
    });
  }
  send_on_time(producer, delays, options, give_up_ns);
  for (std::thread& thread : threads) thread.join();
  return delays.outcome();
}

}  // namespace weir::bench
