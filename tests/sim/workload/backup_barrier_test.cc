// Takes cuts without pause beside transactions of both protocols and a chain of dependent writes, while nodes die.
#include <gtest/gtest.h>

#include <iostream>

#include "base/text/diag.h"
#include "base/util/flatten.h"
#include "base/wire/messages/fetch.h"
#include "base/wire/messages/offset_fetch.h"
#include "base/wire/messages/produce.h"
#include "base/wire/messages/weir_backup.h"
#include "broker/context/faults.h"
#include "broker/context/topic_creator.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/sim_net.h"
#include "tests/sim/workload/transactor.h"

namespace weir::sim {
namespace {

constexpr const char* kChainTopic = "chain";
constexpr std::array kCutWriters{"old", "new"};

class Cutter final : public ScriptedClient {
 public:
  using Step = wire::WeirBackupRequest;
  Cutter(SimWorld& world, Ledger& ledger) : ScriptedClient(world, ledger, "cutter", 3) {
    want(kChainTopic);
    want(Transactor::kTopic);
    spawn(cut_on());
    spawn(write_chain());
  }
  bool settled(std::string&) override { return checked_; }

  int cuts = 0, torn = 0, ahead = 0;

 private:
  struct Taken {
    std::map<TopicPartition, Offset> ends;
    std::array<Offset, 2> groups{};
  };

  /// As in a chain of jobs, each record is written because the one before it is committed.
  Script write_chain() {
    while (!finishing_) {
      const TopicPartition tp{kChainTopic, static_cast<PartitionId>(chain_.size() % 3)};
      wire::RecordBatchBuilder batch;
      batch.append(runtime().wall_now(), std::nullopt, std::nullopt);
      wire::ProduceRequest request{.transactional_id = std::nullopt, .acks = -1, .timeout_ms = 5000};
      request.topic_data.push_back({tp.topic, {}, {{tp.partition, BufferChain{batch.build()}}}});
      wire::ProduceResponse response;
      const Code code = co_await ask(leader_of(tp), Lane::append, request, 11, response);
      if (code == Code::none && response.responses.at(0).partition_responses.at(0).error_code == 0) {
        chain_.emplace_back(tp, response.responses[0].partition_responses[0].base_offset);
      } else {
        refresh();
        co_await pause(50ms);
      }
    }
    co_return Code::none;
  }

  Script cut_on() {
    while (!finishing_) {
      co_await pause(30ms);
      co_await cut();
    }
    for (const Taken& taken : taken_)
      ahead += !std::ranges::is_partitioned(chain_,
                                            [&](const auto& at) { return at.second < taken.ends.at(at.first); });
    for (PartitionId p = 0; p < Transactor::kPartitions; ++p) co_await check_transactions(p);
    checked_ = true;
    co_return Code::none;
  }

  Script cut() {
    Step request{Step::kHold, static_cast<int64_t>(random().next()), 1000};
    wire::WeirBackupResponse response;
    Code code = co_await ask(any_broker(), Lane::call, request, 0, response);
    if (code != Code::none || response.error_code != 0) co_return code;
    if (random().chance(1, 60)) co_return code;  // the command is killed
    Taken taken;
    for (size_t w = 0; w < kCutWriters.size() && code == Code::none; ++w)
      code = co_await read_group(w, taken.groups[w]);
    if (random().chance(1, 60)) co_await pause(1s);  // or it outlasts its lease
    request.step = Step::kCut;
    const Code answered = co_await ask(any_broker(), Lane::call, request, 0, response);
    if (code != Code::none || answered != Code::none || response.error_code != 0) co_return code;
    for (const auto& p : response.partitions) taken.ends[{p.topic, p.partition}] = p.end;
    taken_.push_back(std::move(taken));
    ++cuts;
    co_return code;
  }

  Script read_group(size_t writer, Offset& offset) {
    wire::OffsetFetchRequest request;
    request.group_id = kCutWriters[writer];
    request.topics->push_back({Transactor::kTopic, {0}});
    wire::OffsetFetchResponse response;
    BrokerId coordinator = kNoBroker;
    co_await find(Coordinator::group, request.group_id, coordinator);
    const Code code = co_await ask(coordinator, Lane::quorum, request, 7, response);
    if (code != Code::none || response.error_code != 0) co_return Code::not_coordinator;
    offset = std::max<Offset>(0, response.topics.at(0).partitions.at(0).committed_offset);
    co_return static_cast<Code>(response.topics[0].partitions[0].error_code);
  }

  /// A writer's offset counts its committed transactions, each of which has a record in every partition.
  Script check_transactions(PartitionId partition) {
    const TopicPartition tp{Transactor::kTopic, partition};
    wire::FetchRequest request;
    request.topics.emplace_back().topic = tp.topic;
    request.topics[0].partitions.push_back({.partition = partition, .partition_max_bytes = 1 << 20});
    std::map<ProducerId, uint8_t> open;
    std::array<std::vector<Offset>, 2> commits;
    for (Offset& next = request.topics[0].partitions[0].fetch_offset; next < taken_.back().ends.at(tp); refresh()) {
      wire::FetchResponse response;
      co_await pause(100ms);
      co_await ask(leader_of(tp), Lane::fetch, request, 12, response);
      if (response.responses.empty()) continue;
      const Buffer bytes = flatten(response.responses[0].partitions.at(0).records.value_or(BufferChain()));
      wire::BatchIterator batches(bytes);
      while (const auto batch = batches.next()) {
        next = batch->end_offset();
        const wire::RecordView record = *wire::RecordIterator::open(*batch)->next();
        const auto writer = open.extract(batch->producer_id());
        if (!batch->is_control()) {
          open[batch->producer_id()] = record.value->front();
        } else if (writer && *wire::parse_control_key(record) == wire::ControlType::commit) {
          commits.at(writer.mapped()).push_back(record.offset);
          const std::pair transaction(writer.mapped(), commits[writer.mapped()].size());
          EXPECT_EQ(marker_times_.try_emplace(transaction, record.timestamp).first->second, record.timestamp);
        }
      }
    }
    for (const Taken& taken : taken_)
      for (size_t w = 0; w < commits.size(); ++w)
        torn += std::ranges::lower_bound(commits[w], taken.ends.at(tp)) - commits[w].begin() != taken.groups[w];
    co_return Code::none;
  }

  std::vector<std::pair<TopicPartition, Offset>> chain_;
  std::vector<Taken> taken_;
  std::map<std::pair<uint8_t, size_t>, WallMillis> marker_times_;
  bool checked_ = false;
};

struct CutFaults {
  int torn, ahead;
};

CutFaults cut_under_faults(uint64_t seed, const broker::Faults& bugs = {}) {
  diag::set_level(diag::Level::off);
  broker::faults() = bugs;
  SimWorld world(seed);
  // With one replica, several records of the chain are committed while a step of a cut crosses the slow link.
  SimCluster cluster(world, {.config = {{"num.partitions", "3"},
                                        {"default.replication.factor", seed % 4 == 0 ? "1" : "3"},
                                        {"offsets.topic.num.partitions", "3"},
                                        {"transaction.state.log.num.partitions", "3"}}});
  cluster.start_all();
  world.run_for(5s);
  for (const char* topic : {kChainTopic, Transactor::kTopic})
    cluster.node(0)->services().topics.ensure(topic, [](ErrorCode) {});
  world.run_for(1s);
  Ledger ledger(world);
  Transactor old_writer(world, ledger, kCutWriters[0], 3, {0, false}),
      new_writer(world, ledger, kCutWriters[1], 3, {1, true});
  Cutter cutter(world, ledger);
  for (int node = 0; node < 3; ++node) {
    world.network().delay(0, 1, 5ms);  // so that the nodes take their steps at different times
    const int64_t cuts = cutter.cuts, old_count = old_writer.committed(), new_count = new_writer.committed();
    EXPECT_TRUE(world.run_until(
        [&] {
          return cutter.cuts > cuts + 30 && old_writer.committed() > old_count + 3 &&
                 new_writer.committed() > new_count + 3;
        },
        120s))
        << "cuts and transactions both go on";
    world.run_for(std::chrono::milliseconds(20 + seed * 37 % 80));
    if (seed % 2 == 0)
      cluster.kill(node);
    else
      world.network().isolate({static_cast<uint32_t>(node)});
    world.run_for(5s);
    world.network().heal_all();
    cluster.start_all();
  }
  cutter.finish();
  std::string why;
  EXPECT_TRUE(cutter.cuts > 0 && world.run_until([&] { return cutter.settled(why); }, 120s));
  EXPECT_EQ(world.failure(), "");
  for (Client* client : std::initializer_list<Client*>{&old_writer, &new_writer, &cutter}) client->shut();
  broker::faults() = {};
  return {cutter.torn, cutter.ahead};
}

TEST(BackupBarrier, HasWholeTransactionsAndNoEffectWithoutItsCause) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    const CutFaults found = cut_under_faults(seed + 4 * static_cast<uint64_t>(GTEST_FLAG_GET(random_seed)));
    EXPECT_EQ(found.torn, 0) << seed;
    EXPECT_EQ(found.ahead, 0) << seed;
  }
}

TEST(BackupBarrier, NeedsTheHoldAndTheFreeze) {
  const auto shows = [](const broker::Faults& bugs, int CutFaults::*count, uint64_t first) {
    for (uint64_t seed = first; seed < first + 40; ++seed) {
      if (cut_under_faults(seed, bugs).*count > 0) return true;
      std::cout << "seed " << seed << " does not show the bug; begin with a later one\n";
    }
    return false;
  };
  EXPECT_TRUE(shows({.cut_without_hold = true}, &CutFaults::torn, 1));
  EXPECT_TRUE(shows({.cut_without_freeze = true}, &CutFaults::ahead, 4));
}

}  // namespace
}  // namespace weir::sim
