#include "broker/admission/admission.h"

#include <gtest/gtest.h>

#include "base/util/rng.h"

namespace weir::broker {
namespace {

/// Senders with one waiting request each, and lanes that finish requests in order at a fixed rate.
class AdmittedLoad {
 public:
  struct Source {
    Admission::Lane lane;
    size_t bytes;
    Duration pause{0};  // after the end of a request; without one, the next asks as soon as one has begun
    Admission::Sender sender{};
    MonoTime asked{0};
    uint64_t finished = 0;
    Duration longest_wait{0};
  };
  void run(Duration time) {
    for (size_t i = started_; i < sources.size(); ++i) events_.emplace(now_, [this, i] { ask(i); });
    started_ = sources.size();
    for (Source& source : sources) {
      source.finished = 0;
      source.longest_wait = {};
    }
    for (const MonoTime end = now_ + time; !events_.empty() && events_.begin()->first < end;) {
      const auto event = events_.extract(events_.begin());
      now_ = event.key();
      event.mapped()();
      while (const auto request = admission.next(now_)) begin(*request);
      ASSERT_EQ(admission.check_invariants(), "");
    }
  }

  Admission admission;
  std::vector<Source> sources;
  std::map<Admission::Lane, uint64_t> rates;  // 0: nothing ever finishes

 private:
  void ask(size_t i) {
    Admission::Request request{.id = i, .lane = sources[i].lane, .bytes = sources[i].bytes};
    sources[i].asked = now_;
    if (admission.ask(request, sources[i].sender, now_)) begin(request);
  }
  void begin(const Admission::Request& request) {
    Source& source = sources[request.id];
    source.longest_wait = std::max(source.longest_wait, now_ - source.asked);
    const auto again = [this, i = request.id] { ask(i); };
    if (source.pause == Duration{0}) events_.emplace(now_ + 10us, again);
    if (rates[request.lane] == 0) return;
    MonoTime& free_at = free_at_[request.lane];
    free_at = std::max(free_at, now_) + Duration(request.bytes * 1'000'000'000 / rates[request.lane]);
    if (source.pause > Duration{0}) events_.emplace(free_at + 2ms + source.pause, again);
    events_.emplace(free_at + 2ms, [this, request] {
      sources[request.id].finished += request.bytes;
      admission.finished(request, now_);
    });
  }

  std::multimap<MonoTime, std::function<void()>> events_;
  std::map<Admission::Lane, MonoTime> free_at_;
  MonoTime now_{0};
  size_t started_ = 0;
};

TEST(Admission, SendersShareTheFullRateByBytesAndQuietOnesGoFirst) {
  for (uint64_t seed = 0; seed < 30; ++seed) {
    SplitMix64 random(seed);
    AdmittedLoad load;
    const uint64_t rate = load.rates[1] = 10'000'000 << random.below(3), loud = 2 + random.below(30);
    for (uint64_t i = 0; i < loud; ++i) load.sources.push_back({1, 30'000ul << random.below(6)});
    load.sources.push_back({1, 40'000, 1s});
    load.sources.push_back({1, 500, 10ms});
    load.run(5s);
    load.run(20s);
    uint64_t finished = 0;
    for (uint64_t i = 0; i < loud; ++i) {
      finished += load.sources[i].finished;
      EXPECT_GE(load.sources[i].finished, rate * 20 / loud * 4 / 5) << seed;
    }
    EXPECT_GE(finished, rate * 20 / 100 * 95) << seed;
    EXPECT_LE(load.admission.unfinished_bytes(), rate / 2 + 2'000'000) << seed;
    EXPECT_LE(load.sources[loud].longest_wait, 500ms) << seed;
    EXPECT_EQ(load.sources[loud + 1].longest_wait, Duration{0}) << seed;
  }
}

TEST(Admission, ALaneThatFinishesNothingStaysSmallAndHoldsUpNoOther) {
  AdmittedLoad load;
  load.rates = {{1, 0}, {2, 20'000'000}};
  for (int i = 0; i < 20; ++i) load.sources.push_back({1, 500'000});
  load.sources.push_back({2, 500'000});
  load.run(10s);
  EXPECT_GE(load.sources.back().finished, 190'000'000u);
  EXPECT_LE(load.admission.unfinished_bytes(), 10'000'000u);
  EXPECT_EQ(load.admission.full_lanes().front(), 1u);
}

TEST(Admission, ALaneHoldsMoreIfOneOfItsNodesSaysThatItTakesLong) {
  for (const size_t slow_bit : {1U, 2U}) {
    AdmittedLoad load;
    load.admission.set_latency(slow_bit, 250ms);
    load.rates = {{0b11, 10'000'000}};
    for (int i = 0; i < 4; ++i) load.sources.push_back({0b11, 100'000});
    load.run(10s);
    EXPECT_NEAR(static_cast<double>(load.admission.unfinished_bytes()), slow_bit == 1 ? 10.3e6 : 2.8e6, 5e5);
  }
}

TEST(Admission, AQuietSenderFindsRoomAfterAnotherLaneHasHalvedTheAllowance) {
  Admission admission;
  admission.set_bytes_max(1'200'000);
  uint64_t requests = 0;
  const auto begins = [&](Admission::Lane lane, size_t bytes) {
    Admission::Request request{.id = ++requests, .lane = lane, .bytes = bytes};
    Admission::Sender sender;
    return admission.ask(request, sender, MonoTime{0});
  };
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(begins(1, 8'000));
  ASSERT_TRUE(begins(2, 8'000));
  EXPECT_TRUE(begins(1, 200));
  EXPECT_FALSE(begins(1, 8'000));
}

TEST(Admission, StaysWithinItsMemoryHoweverFastTheDisksAre) {
  AdmittedLoad load;
  load.admission.set_bytes_max(4'000'000);
  load.rates = {{1, 500'000'000}, {2, 500'000'000}};
  for (Admission::Lane lane : {1, 1, 2, 2}) load.sources.push_back({lane, 100'000});
  load.run(1s);
  EXPECT_LE(load.admission.unfinished_bytes(), 4'200'000u);
}

}  // namespace
}  // namespace weir::broker
