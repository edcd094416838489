#include "processor/monitor/ingest/telemetry.h"

#include <algorithm>
#include <unordered_map>

#include "base/text/diag.h"
#include "processor/monitor/ingest/exposition_reader.h"
#include "processor/monitor/ingest/target_series.h"
#include "processor/monitor/series/series_store.h"

namespace weir::processor::monitor {

namespace {

constexpr int64_t kLeftOutIntervalMs = 5000;

std::string left_out_lines(std::string_view page) {
  constexpr std::string_view kStart = "\nweir_job_left_out_ratio{";
  std::string lines;
  for (size_t at = page.find(kStart); at != std::string_view::npos; at = page.find(kStart, at + 1)) {
    const std::string_view line = page.substr(at + 1, page.find('\n', at + 1) - at);
    if (!line.ends_with(" 0\n")) lines += line;
  }
  return lines;
}

}  // namespace

/// Decides what each round writes. Lives on the encoder's thread.
class Telemetry::Rounds {
 public:
  explicit Rounds(Label node) : node_(std::move(node)), series_(Labels{node_}) {}

  /// `continues`: readers get this round after all of the previous one.
  Round next(std::string_view page, int64_t time_ms, bool continues) {
    Metrics all = series_.update(read(page, time_ms), time_ms);
    if (!continues || time_ms <= previous_ms_) written_.clear();
    Round round{all.size(), {}, {}};
    std::unordered_map<uint64_t, Written> written;
    for (size_t i = 0; i < all.size(); ++i) {
      const auto bits = std::bit_cast<uint64_t>(all[i].sample.value);
      if (!label_value(all[i].labels, "topic").empty()) {
        const uint64_t series = hash_labels(all[i].labels);
        // New series are due one after the other, so that no round has to write them all again.
        Written now{bits, time_ms + kUnchangedMsMax * static_cast<int64_t>(i + 1) / static_cast<int64_t>(all.size())};
        const auto before = written_.find(series);
        const bool unchanged = before != written_.end() && before->second.bits == bits &&
                               time_ms < before->second.due_ms;
        if (before != written_.end()) now.due_ms = unchanged ? before->second.due_ms : time_ms + kUnchangedMsMax;
        written.emplace(series, now);
        if (unchanged) continue;
      }
      round.samples.push_back(std::move(all[i]));
    }
    // Few samples make one batch, which arrives as a whole. That saves a write to the disk.
    constexpr size_t kFewSamples = 500;
    Metrics& last = round.samples.size() < kFewSamples ? round.samples : round.end;
    if (round.samples.size() < all.size())
      last.push_back({{{kMetricName, kUnchangedSince}, node_}, {time_ms, static_cast<double>(previous_ms_)}, "gauge"});
    written_ = std::move(written);
    previous_ms_ = time_ms;
    return round;
  }

 private:
  struct Written {
    uint64_t bits;   // of the value
    int64_t due_ms;  // from then on it is written even if it is the same
  };

  /// Labels come from users, as the names of groups do. A line that cannot be a record must not cost the others.
  Metrics read(std::string_view page, int64_t time_ms) {
    if (auto all = parse_exposition(page, time_ms)) return std::move(*all);
    Metrics out;
    std::string type;
    while (!page.empty()) {
      const std::string_view line = page.substr(0, std::min(page.find('\n'), page.size() - 1) + 1);
      page.remove_prefix(line.size());
      if (line.starts_with("# TYPE ")) type = line;
      if (line.starts_with('#')) continue;
      if (auto one = parse_exposition(type + std::string(line), time_ms))
        out.insert(out.end(), one->begin(), one->end());
      else if (!std::exchange(warned_, true))
        WEIR_WARN("{} lacks a series of {}: {}", kMetricsTopic, line.substr(0, line.find_first_of("{ ")),
                  one.error().detail);
    }
    return out;
  }

  const Label node_;
  TargetSeries series_;
  std::unordered_map<uint64_t, Written> written_;  // by hash_labels()
  int64_t previous_ms_ = 0;
  bool warned_ = false;
};

Telemetry::Telemetry(service::Node& node, io::Runtime& encoder, Duration interval, Page page)
    : node_(node),
      encoder_(encoder),
      writes_all_(interval > Duration{0}),
      interval_ms_(writes_all_ ? interval / std::chrono::milliseconds(1) : kLeftOutIntervalMs),
      page_(std::move(page)),
      rounds_(std::make_shared<Rounds>(Label{"node", std::to_string(node.node_id())})),
      writer_(node, encoder, kMetricsTopic),
      timer_([this] { tick(); }) {}

void Telemetry::start() { arm(); }

void Telemetry::stop() {
  lifetime_.end();
  node_.runtime.disarm(timer_);
  writer_.stop();
}

/// All nodes take their samples at multiples of the interval, so sums over nodes add up values of the same time.
void Telemetry::arm() {
  const WallMillis now = node_.runtime.wall_now();
  armed_ms_ = slot_at(now) + interval_ms_;
  node_.runtime.arm_in(timer_, std::chrono::milliseconds(armed_ms_ - now));
}

/// Timers follow another clock, so one may fire just before its slot. Any other time means a delay or a new clock.
WallMillis Telemetry::slot_at(WallMillis now) const {
  return now < armed_ms_ && armed_ms_ - now <= interval_ms_ / 2 ? armed_ms_ : now - now % interval_ms_;
}

void Telemetry::tick() {
  const WallMillis time = slot_at(node_.runtime.wall_now());
  arm();
  if (busy_ || skip_-- > 0 || (!writes_all_ && !node_.topic(kJobsTopic))) return;
  busy_ = true;
  const auto topic = node_.topic(kMetricsTopic);
  const bool continues = topic && topic->partitions == 1 && topic->id == std::exchange(written_to_, {});
  page_([this, alive = lifetime_.watch(), &encoder = encoder_, &shard = node_.runtime, rounds = rounds_, time,
         continues, writes_all = writes_all_](std::string page) {
    if (!writes_all) page = left_out_lines(page);
    encoder.post([this, alive, &shard, rounds, time, continues, page = std::move(page)] {
      shard.post([this, alive, round = rounds->next(page, time, continues)]() mutable {
        if (!alive) return;
        skip_ = static_cast<int64_t>(round.series) * 1000 / kSamplesPerSecondMax / interval_ms_;
        busy_ = !round.samples.empty() || !round.end.empty();
        if (busy_) write(std::move(round.samples), std::move(round.end));
      });
    });
  });
}

/// One after the other, because the batches of one write may overtake each other.
void Telemetry::write(Metrics first, Metrics second) {
  writer_.write(std::move(first), lifetime_.guard([this, second = std::move(second)](const Status& written) {
    if (written && !second.empty()) return write(second, {});
    if (const auto topic = node_.topic(kMetricsTopic); topic && written) written_to_ = topic->id;
    busy_ = false;
  }));
}

}  // namespace weir::processor::monitor
