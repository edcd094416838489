#pragma once
#include <array>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/objects/remote_store.h"
#include "replication/tier/store_access.h"
#include "tests/sim/sim_runtime.h"

namespace weir::sim {

/// A bucket or a shared folder for all machines of a world. A call takes effect after half of its latency, also if its
/// process has ended by then. It outlives the clusters that use it.
class SimStore {
 public:
  using Call = replication::StoreCall;
  using Bytes = std::shared_ptr<const std::string>;
  using Objects = std::map<std::string, Bytes>;
  static constexpr const char* kPlace = "/store";
  static constexpr Duration kGivesUpAfter = std::chrono::seconds(30), kLateMax = std::chrono::seconds(5);

  /// What becomes of the calls of one kind.
  struct Fault {
    enum class Kind : uint8_t {
      refused,
      hangs,       // has no effect, and fails after kGivesUpAfter
      unanswered,  // the same, but it has its effect
      late         // fails, and has its effect up to kLateMax later
    };
    Kind kind = Kind::refused;
    uint64_t percent = 0;
    uint64_t calls = UINT64_MAX;  // it ends after it has hit so many
  };

  SimStore(SimWorld& world, bool is_folder) : world_(world), is_folder_(is_folder) {}
  /// The way to it for one process.
  std::shared_ptr<objects::RemoteStore> open(SimRuntime& runtime);
  bool is_folder() const { return is_folder_; }

  // --- faults
  Duration latency = std::chrono::milliseconds(2);  // at least; up to twice as much
  std::set<const SimNode*> unmounted;               // each of these sees a folder of its own
  Fault& fault(Call call) { return faults_[static_cast<size_t>(call)]; }
  void fail_all(const Fault& fault) { faults_.fill(fault); }
  void lose(const std::string& name);
  /// As from a backup of the store.
  void put_back(const std::string& name) { objects_.emplace(name, written_.at(name)); }

  // --- for checkers
  const Objects& objects() const { return objects_; }
  /// The first bytes that any machine has sent under each name.
  const Objects& written() const { return written_; }
  /// The names that lose() has ever had.
  const std::set<std::string>& lost() const { return lost_; }
  uint64_t requests(Call call) const { return requests_[static_cast<size_t>(call)]; }
  /// Each is called in the turn that makes a request, with the name of its object or folder.
  std::vector<std::function<void(const SimNode& from, Call call, const std::string& name)>> watchers;

 private:
  class Line;

  SimWorld& world_;
  const bool is_folder_;
  Objects objects_, written_;
  std::map<uint32_t, Objects> private_;  // by machine
  std::set<std::string> lost_;
  std::array<Fault, replication::kStoreCalls.size()> faults_{};
  std::array<uint64_t, replication::kStoreCalls.size()> requests_{};
};

}  // namespace weir::sim
