// Readers that meet the moment at which records leave a log, and are then only in the tier.
#include "tests/log/log_test_util.h"
#include "tests/sim/workload/tier_scene.h"

namespace weir::sim {
namespace {

class TierTrim : public TierScene {
 protected:
  static constexpr int kController = 1;
  static constexpr Offset kSought = 5;

  TierTrim() { options.nodes = 1; }

  void begin_untrimmed() { begin({1}, {{"local.retention.bytes", "-1"}, {"retention.ms", "-1"}}); }
  /// Returns the timestamp of the record at kSought. It rises with the offsets.
  WallMillis write_rising_times() {
    const WallMillis first = client->machine().wall();
    for (int i = 0; i < 100; ++i) write_one({"t", 0}, "v", first + i);
    settle();
    return first + kSought;
  }
  void append(Buffer batch, log::PartitionLog::Origin origin) {
    cluster->machine(0).shard(0).post([this, batch = std::move(batch), origin] {
      leader()->produce(batch, -1, 5s, origin, [](const auto& outcome) { EXPECT_TRUE(outcome.ok()); });
    });
    world.run_for(100ms);
  }
  /// Lets `ask` begin, and deletes the local records of the tier while it waits for the disk.
  template <class T, class Ask>
  Result<T> overtake(const Ask& ask) {
    const auto answer = std::make_shared<std::optional<Result<T>>>();
    cluster->machine(0).shard(0).post([this, ask, answer] {
      ask([answer](Result<T> result) { *answer = std::move(result); });
      EXPECT_FALSE(answer->has_value()) << "it must wait for the disk";
      EXPECT_TRUE(leader()->log().advance_log_start(tier().end).ok());
    });
    if (!until([&] { return answer->has_value(); })) return Error(ErrorCode::request_timed_out, "test");
    return std::move(**answer);
  }
};

TEST_F(TierTrim, AReadThatIsOvertakenGetsRecordsAndAbortedTransactionsFromTheTier) {
  constexpr ProducerId kProducer = 7;
  begin_untrimmed();
  append(log::make_batch({.producer_id = kProducer, .sequence = 0, .transactional = true}),
         log::PartitionLog::Origin::checked);
  append(log::make_marker(kProducer, 0, /*commit=*/false), log::PartitionLog::Origin::coordinator);
  write_rising_times();
  restart(0);
  const auto ask = [this](const auto& done) {
    leader()->read({.from = 0, .max_bytes = 1000}, /*with_aborted=*/true, done);
  };
  const auto got = overtake<log::ReadResult>(ask);
  ASSERT_TRUE(got.ok()) << got.error().message();
  EXPECT_GT(got->next_offset, 2);
  ASSERT_EQ(got->aborted.size(), 1);
  EXPECT_EQ(got->aborted[0].producer_id, kProducer);
}

TEST_F(TierTrim, ASearchThatIsOvertakenGoesOnInTheTier) {
  begin_untrimmed();
  const WallMillis timestamp = write_rising_times();
  restart(0);
  const auto ask = [this, timestamp](const auto& done) { leader()->offset_for_timestamp(timestamp, INT64_MAX, done); };
  const auto found = overtake<log::TimestampOffset>(ask);
  ASSERT_TRUE(found.ok()) << found.error().message();
  EXPECT_EQ(found->offset, kSought);
}

TEST_F(TierTrim, ASearchFindsWhatLeftTheLogBeforeTheControllerHeardOfIt) {
  begin_untrimmed();
  const WallMillis timestamp = write_rising_times();
  ASSERT_EQ(configure({{"local.retention.ms", "20000"}}), ErrorCode::none);
  world.run_for(1s);
  cluster->kill(kController);
  ASSERT_TRUE(until([&] { return leader() && leader()->local_start_offset() > kSought; }));
  world.run_for(1s);
  ASSERT_EQ(tier().older_end, 0);
  cluster->kill(0);
  cluster->start_all();
  ASSERT_TRUE(until([&] { return is_led_by(1) && list_offset(kEnd).error_code == 0; }));
  EXPECT_EQ(list_offset(timestamp).offset, kSought);
}

}  // namespace
}  // namespace weir::sim
