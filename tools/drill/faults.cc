#include "tools/drill/faults.h"

#include <signal.h>

#include <fstream>
#include <random>

#include <fmt/ranges.h>

#include "base/io/child_process.h"
#include "tools/cluster/local_store.h"
#include "tools/drill/flood.h"

namespace weir::drill {
namespace {

using namespace std::chrono_literals;
namespace fs = std::filesystem;

class NodeFault : public Fault {
 public:
  NodeFault(const Stage& stage, std::vector<int> victims) : stage_(stage), victims_(std::move(victims)) {}

 protected:
  Status signal_all(int number) const {
    for (int node : victims_) TRY(stage_.cluster->signal(node, number));
    return {};
  }
  Status await_end_of_all() const {
    for (int node : victims_) {
      if (!stage_.cluster->await_end(node, 30s))
        return Error::complete(ErrorCode::request_timed_out, "drill",
                               fmt::format("node {} did not end within 30 s", node));
    }
    return {};
  }
  /// Starts all nodes before waiting for any: the first may need the others to become ready.
  Status start_all() const {
    for (int node : victims_) {
      if (!stage_.cluster->pid(node)) TRY(stage_.cluster->start(node));
    }
    for (int node : victims_) TRY(stage_.cluster->await_ready(node));
    return {};
  }

  const Stage& stage_;
  const std::vector<int> victims_;
};

class Kill : public NodeFault {
 public:
  using NodeFault::NodeFault;
  Status begin() override {
    TRY(signal_all(SIGKILL));
    return await_end_of_all();
  }
  Status end() override { return start_all(); }
};

class Pause : public NodeFault {
 public:
  using NodeFault::NodeFault;
  Status begin() override { return signal_all(SIGSTOP); }
  Status end() override { return signal_all(SIGCONT); }
};

class Restart : public NodeFault {
 public:
  using NodeFault::NodeFault;
  Status begin() override {
    TRY(signal_all(SIGTERM));
    return await_end_of_all();
  }
  Status end() override { return start_all(); }
};

class LostDirectory : public Kill {
 public:
  using Kill::Kill;
  Status begin() override {
    TRY(Kill::begin());
    for (int node : victims_) {
      std::error_code code;
      fs::remove_all(stage_.cluster->properties(node)["log.dirs"], code);
      if (code) return Error::complete(ErrorCode::io_error, "drill", code.message());
    }
    return {};
  }
};

/// Ends by the steps of docs/operate/lost-machines.md.
class LostMajority : public LostDirectory {
 public:
  using LostDirectory::LostDirectory;
  Status end() override {
    const cluster::LocalCluster& cluster = *stage_.cluster;
    for (int node : victims_)
      TRY(type(
          {"weir", "format", "-c", cluster.file(node, ".properties"), "--cluster-id=" + cluster.stored_cluster_id()}));
    TRY(type({"weir", "quorum", "admit", "-c", cluster.file(victims_.at(0), ".properties"), "--yes"}));
    return start_all();
  }

 private:
  static Status type(const std::vector<std::string>& words) {
    constexpr int kNowhere = SpawnOptions::kDevNull;
    TRY_ASSIGN(const pid_t child,
               spawn(words, {.program = own_program(), .input = kNowhere, .output = kNowhere, .errors = kNowhere}));
    if (wait_for_exit(child) == 0) return {};
    return Error::complete(ErrorCode::io_error, "drill", fmt::format("`{}` failed", fmt::join(words, " ")));
  }
};

/// Kills a node and overwrites the end of the topic's files with noise, as after a write interrupted by a power cut.
class CorruptTail : public Kill {
 public:
  using Kill::Kill;
  Status begin() override {
    TRY(Kill::begin());
    int damaged = 0;
    for (int node : victims_) {
      std::error_code code;
      const fs::path data = stage_.cluster->properties(node)["log.dirs"];
      for (fs::directory_iterator it(data, code), end; !code && it != end; it.increment(code)) {
        const std::string name = it->path().filename().string();
        if (name.substr(0, name.rfind('-')) == stage_.topic) damaged += damage_last_segment(it->path());
      }
    }
    if (damaged > 0) return {};
    return Error::complete(ErrorCode::io_error, "drill", "there was no segment with records to damage");
  }

 private:
  static bool damage_last_segment(const fs::path& partition) {
    fs::path last;
    std::error_code code;
    for (fs::directory_iterator it(partition, code), end; !code && it != end; it.increment(code)) {
      if (it->path().extension() == ".log") last = std::max(last, it->path());
    }
    const auto size = last.empty() ? 0 : fs::file_size(last, code);
    if (code || size < 1024) return false;
    std::fstream file(last, std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(static_cast<std::streamoff>(size - 777));
    std::mt19937 random(static_cast<unsigned>(size));
    for (int i = 0; i < 777; ++i) file.put(static_cast<char>(random()));
    return file.good();
  }
};

/// Cuts links between nodes; clients reach every node all the time.
class Cut : public Fault {
 public:
  /// `is_cut(from, to)`: whether data from the first node no longer reaches the second.
  Cut(const Stage& stage, std::function<bool(int, int)> is_cut) : stage_(stage), is_cut_(std::move(is_cut)) {}
  Status begin() override {
    if (stage_.relay->unknown() > 0) {
      return Error::complete(ErrorCode::permission_denied, "drill",
                             "links cannot be cut: /proc does not tell which node a connection belongs to");
    }
    const int nodes = static_cast<int>(stage_.cluster->nodes().size());
    for (int from = 1; from <= nodes; ++from) {
      for (int to = 1; to <= nodes; ++to) {
        if (from != to && is_cut_(from, to)) stage_.relay->cut(from, to);
      }
    }
    return {};
  }
  Status end() override {
    stage_.relay->heal();
    return {};
  }

 private:
  const Stage& stage_;
  const std::function<bool(int, int)> is_cut_;
};

class FullDisk : public Fault {
 public:
  explicit FullDisk(const Stage& stage) : disk_(*stage.disk) {}
  Status begin() override { return disk_.fill(); }
  Status end() override {
    disk_.make_room();
    return {};
  }

 private:
  SmallDisk& disk_;
};

class SlowDisk : public Fault {
 public:
  explicit SlowDisk(const Stage& stage) : disk_(*stage.disk) {}
  Status begin() override { return disk_.slow_down(); }
  Status end() override {
    disk_.speed_up();
    return {};
  }

 private:
  SmallDisk& disk_;
};

class Flooding : public Fault {
 public:
  explicit Flooding(const Stage& stage) : flood_(*stage.flood) {}
  Status begin() override { return flood_.begin(); }
  Status end() override { return flood_.end(); }

 private:
  Flood& flood_;
};

class StoreOutage : public Fault {
 public:
  explicit StoreOutage(const Stage& stage) : dir_(stage.cluster->dir()) {}
  Status begin() override { return cluster::hide_store(dir_); }
  Status end() override { return cluster::put_store_back(dir_); }

 private:
  const std::string dir_;
};

template <class T>
std::unique_ptr<Fault> make_node_fault(const Stage& stage, std::vector<int> victims) {
  return std::make_unique<T>(stage, std::move(victims));
}

template <class T>
std::unique_ptr<Fault> make_stage_fault(const Stage& stage, std::vector<int>) {
  return std::make_unique<T>(stage);
}

std::unique_ptr<Fault> make_cut(const Stage& stage, std::vector<int> victims) {
  const int victim = victims.at(0);
  return std::make_unique<Cut>(stage, [victim](int from, int to) { return from == victim || to == victim; });
}

std::unique_ptr<Fault> make_one_way_cut(const Stage& stage, std::vector<int> victims) {
  const int victim = victims.at(0);
  return std::make_unique<Cut>(stage, [victim](int from, int) { return from == victim; });
}

std::unique_ptr<Fault> make_ring(const Stage& stage, std::vector<int>) {
  const int nodes = static_cast<int>(stage.cluster->nodes().size());
  return std::make_unique<Cut>(stage, [nodes](int from, int to) {
    const int apart = (to - from + nodes) % nodes;
    return apart != 1 && apart != nodes - 1;
  });
}

}  // namespace

const std::vector<FaultKind>& fault_kinds() {
  static const std::vector<FaultKind> all{
      {.name = "kill",
       .what = "kill -9 of the node that leads most partitions; it starts again after 3 s",
       .record = "node {} is killed",
       .hold = 3s,
       .make = make_node_fault<Kill>},
      {.name = "kill-all",
       .what = "kill -9 of all nodes at once; they start again immediately",
       .record = "nodes {} are killed",
       .victims = Victims::all,
       .make = make_node_fault<Kill>},
      {.name = "pause",
       .what = "a node freezes for 5 s and keeps its connections (SIGSTOP)",
       .record = "node {} is frozen",
       .hold = 5s,
       .make = make_node_fault<Pause>},
      {.name = "rolling",
       .what = "an orderly restart of one node after the other, as for an upgrade",
       .record = "node {} is restarted",
       .make = make_node_fault<Restart>,
       .every_node = true},
      {.name = "overload",
       .what = "for 15 s, 30 producers send as fast as they can, beside quiet clients",
       .record = "30 producers send at full speed",
       .victims = Victims::none,
       .hold = 15s,
       .make = make_stage_fault<Flooding>,
       .floods = true},
      {.name = "store-outage",
       .what = "for 15 s the store of tiered topics is gone, beside a reader of old records",
       .record = "the store is gone",
       .victims = Victims::none,
       .hold = 15s,
       .make = make_stage_fault<StoreOutage>,
       .hides_store = true},
      {.name = "cut",
       .what = "a node is cut off from the other nodes for 5 s; clients still reach it",
       .record = "node {} is cut off",
       .needs = Needs::relay,
       .hold = 5s,
       .make = make_cut},
      {.name = "one-way-cut",
       .what = "for 5 s a node hears the others, and nothing it sends reaches them",
       .record = "nothing that node {} sends arrives",
       .needs = Needs::relay,
       .hold = 5s,
       .make = make_one_way_cut},
      {.name = "ring",
       .what = "for 5 s each of 5 nodes reaches its two neighbours only: all see a majority, and no two the same",
       .record = "each node reaches its two neighbours only",
       .victims = Victims::none,
       .needs = Needs::relay,
       .hold = 5s,
       .make = make_ring,
       .nodes = 5},
      {.name = "lost-directory",
       .what = "a node is killed and starts again on an empty disk",
       .record = "node {} is killed and loses its data",
       .needs = Needs::own_cluster,
       .make = make_node_fault<LostDirectory>},
      {.name = "lost-majority",
       .what = "two of three nodes lose their disks; after 3 s they are replaced by the steps of the manual",
       .record = "nodes {} are killed and lose their data",
       .victims = Victims::majority,
       .needs = Needs::spare_cluster,
       .hold = 3s,
       .make = make_node_fault<LostMajority>},
      {.name = "corrupt-tail",
       .what = "a node is killed, and the end of its partitions' files is noise",
       .record = "node {} is killed, its files end in noise",
       .needs = Needs::own_cluster,
       .make = make_node_fault<CorruptTail>},
      {.name = "slow-disk",
       .what = "for 5 s every write of a node takes up to 0.2 s (needs root)",
       .record = "the disk of node {} is slow",
       .needs = Needs::small_disk,
       .hold = 5s,
       .make = make_stage_fault<SlowDisk>},
      {.name = "full-disk",
       .what = "for 5 s no byte is free on a node's disk (needs root)",
       .record = "the disk of node {} is full",
       .needs = Needs::small_disk,
       .hold = 5s,
       .make = make_stage_fault<FullDisk>},
  };
  return all;
}

const FaultKind* find_fault_kind(std::string_view name) {
  auto it = std::ranges::find(fault_kinds(), name, &FaultKind::name);
  return it == fault_kinds().end() ? nullptr : &*it;
}

}  // namespace weir::drill
