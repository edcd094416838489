// Whole clusters whose disks have every record somewhere, or all but one batch.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/util/rng.h"
#include "broker/diagnosis/losses/loss_ledger.h"
#include "log/batch.h"
#include "tests/broker/node_world.h"

namespace weir::broker {
namespace {

/// Three nodes, of which the first two or all have the topic "t". The seed decides that, too.
class IntactCopies : public ::testing::TestWithParam<uint64_t> {
 protected:
  static constexpr int kBatches = 12, kRecords = 4;  // Each batch has kRecords records.

  void create(int replicas) {
    replicas_ = replicas;
    std::vector<BrokerId> ids{1, 2, 3};
    ids.resize(static_cast<size_t>(replicas));
    wire::CreateTopicsRequest request;
    const char* segment_ms = dice_.chance(1, 2) ? "1000" : "1000000";
    request.topics.push_back({"t", -1, -1, {{0, ids}}, {{"min.insync.replicas", "1"}, {"segment.ms", segment_ms}}});
    ASSERT_EQ(w_.call<wire::CreateTopicsResponse>(request, 7).topics.at(0).error_code, 0);
    w_.world.run_for(1s);
    for (int i = 0; i < kBatches; ++i) {
      ASSERT_EQ(w_.produce("t", kRecords), 0);
      w_.world.run_for(250ms);
    }
    w_.world.run_for(7s);  // the journal no longer has them
  }
  sim::SimFs& fs(int node) { return w_.cluster.machine(node).fs(); }
  void end_all(bool clean) {
    for (int i = 0; clean && i < 3; ++i) w_.cluster.stop(i);
    w_.world.run_for(clean ? 6s : 0s);
    for (int i = 0; i < 3; ++i) w_.cluster.kill(i);
  }
  void start_all() {
    w_.cluster.start_all();
    w_.world.run_for(3s);
  }
  void move_all(const char* from, const char* to) {
    for (int i = 0; i < replicas_; ++i) ASSERT_TRUE(fs(i).rename(from, to).ok() && fs(i).sync_dir("/data").ok());
  }
  /// In any byte of the batch.
  void flip(int node, int batch) {
    const auto files = fs(node).list("/data/t-0").value();
    for (const io::DirEntry& file : files) {
      if (!file.name.ends_with(".log")) continue;
      const std::string path = "/data/t-0/" + file.name;
      const auto& bytes = fs(node).open(path, false).value()->data();
      const std::vector<uint8_t>& intact = intact_.try_emplace({node, path}, bytes.begin(), bytes.end()).first->second;
      size_t at = 0;
      while (const auto b = log::frame_batch(intact, at)) {
        if (b->base_offset() == Offset{batch} * kRecords) {
          const auto bit = static_cast<uint8_t>(1U << dice_.below(8));
          ASSERT_TRUE(fs(node).rot(path, at + dice_.below(b->size()), bit).ok());
          return;
        }
        at += b->size();
      }
    }
    FAIL() << "no batch " << batch;
  }
  /// For each batch, whether the replica serves it: "+" or "-".
  std::string served_by(int node) {
    replication::Partition* replica = w_.cluster.node(node)->services().replicas.find({"t", 0});
    std::string out;
    for (Offset at = 0; replica && replica->leader() != kNoBroker && at < replica->high_watermark(); at += kRecords) {
      std::optional<bool> read;
      replica->read(at, 1, true, replication::Isolation::read_uncommitted,
                    [&](const Result<log::ReadResult>& r) { read = r && r->next_offset == at + kRecords; });
      w_.world.run_until([&] { return read.has_value(); });
      out += read == true ? '+' : '-';
    }
    return out;
  }
  std::string losses() {
    service::Findings findings;
    ledgers_.at(2)->add_findings(findings);
    std::string out;
    for (const service::Finding& f : findings.found) out += fmt::format("{} {} {};", f.kind, f.subject, f.count);
    return out;
  }
  /// Waits until all replicas are in sync and serve `batches`, and until these `lost` are shown.
  void expect(const std::string& batches, const std::string& lost) {
    const auto found = [&] {
      const replication::PartitionImage* p = w_.node().services().image().partition({"t", 0});
      std::string out = fmt::format("{} in sync, {}", p ? p->isr.size() : 0, losses());
      for (int i = 0; i < replicas_; ++i) out += " " + served_by(i);
      return out;
    };
    std::string wanted = fmt::format("{} in sync, {}", replicas_, lost);
    for (int i = 0; i < replicas_; ++i) wanted += " " + batches;
    for (int seconds = 0; seconds < 25 && found() != wanted; ++seconds) w_.world.run_for(1s);
    w_.world.run_for(2s);
    EXPECT_EQ(found(), wanted);
  }
  /// Each replica gets damage in a batch of its own, and all in the `common` one.
  void damage_all(std::optional<int> common) {
    const bool running = dice_.chance(1, 3);
    if (running) {
      end_all(false);  // so that no batch is in memory
      start_all();
    } else {
      end_all(dice_.chance(1, 2));
    }
    std::vector<int> taken{common.value_or(-1)};
    for (int node = 0; node < replicas_; ++node) {
      int batch = taken.front();
      while (std::ranges::count(taken, batch) > 0) batch = static_cast<int>(dice_.below(kBatches));
      taken.push_back(batch);
      flip(node, batch);
      if (common) flip(node, *common);
    }
    running ? w_.world.run_for(dice_.chance(1, 2) ? 6s : 0s) : start_all();  // the scrubber finds it, or a read
  }

  SplitMix64 dice_{GetParam()};
  const service::ServiceList no_services_;
  std::map<int, LossLedger*> ledgers_;
  NodeWorld w_{{{"weir.scrub.interval.ms", "5000"}}, 3, 0, {[this](LocalNode& node) {
                 auto made = std::make_unique<LossLedger>(node, no_services_, true);
                 ledgers_[node.node_id() - 1] = made.get();
                 return made;
               }}};
  int replicas_ = 0;
  std::map<std::pair<int, std::string>, std::vector<uint8_t>> intact_;
  const std::string all_ = std::string(kBatches, '+');
};
INSTANTIATE_TEST_SUITE_P(Seeds, IntactCopies, ::testing::Range<uint64_t>(1, 7));

TEST_P(IntactCopies, ReplicasWithDifferentDamageRepairEachOther) {
  ASSERT_NO_FATAL_FAILURE(create(2 + static_cast<int>(GetParam() % 2)));
  damage_all(std::nullopt);
  expect(all_, "");
}

TEST_P(IntactCopies, OnlyTheBatchThatIsDamagedEverywhereIsLost) {
  ASSERT_NO_FATAL_FAILURE(create(2 + static_cast<int>(GetParam() % 2)));
  const auto common = static_cast<int>(dice_.below(kBatches));
  damage_all(common);
  expect(std::string(all_).replace(static_cast<size_t>(common), 1, "-"), fmt::format("records_lost t {};", kRecords));
}

TEST_P(IntactCopies, DirectoriesThatArePutBackEndTheLossEachTime) {
  ASSERT_NO_FATAL_FAILURE(create(1 + static_cast<int>(GetParam() % 3)));
  for (int time = 0; time < 2; ++time) {
    end_all(dice_.chance(1, 2));
    move_all("/data/t-0", "/data/away");
    start_all();
    w_.world.run_for(3s);
    EXPECT_EQ(served_by(0), "");
    // With several replicas, the partition has no leader instead.
    EXPECT_EQ(losses(), replicas_ > 1 ? "" : fmt::format("records_lost t {};", kBatches * kRecords));
    end_all(dice_.chance(1, 2));
    move_all("/data/away", "/data/t-0");
    start_all();
    expect(all_, "");
  }
}

}  // namespace
}  // namespace weir::broker
