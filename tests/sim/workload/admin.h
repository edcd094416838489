#pragma once
#include <optional>

#include "tests/sim/workload/client.h"

namespace weir::sim {

/// Creates the workload's topics, adds partitions to some, and creates and deletes others. At the end the cluster must
/// have what was promised, and nothing that was deleted.
class Admin final : public Client {
 public:
  struct Wanted {
    std::string name;
    int partitions;
    std::map<std::string, std::string> configs{};
  };
  Admin(SimWorld& world, Ledger& ledger, const std::string& name, int brokers, std::vector<Wanted> topics);
  /// Set before start(), it tiers each topic that can be tiered.
  bool tiers_topics = false;
  void start();
  /// Starts no new work.
  void finish() { finishing_ = true; }
  /// Whether everything requested is done and visible in the metadata. `why`: what is not.
  bool settled(std::string& why);

 private:
  enum class State { unknown, present, absent };
  struct Known {
    State state = State::unknown;        // what the last acknowledged request promised
    int partitions = 0;                  // at least
    bool asked = false;                  // a request is in flight
    bool unsure = false;                 // a request got no response and may still take effect: nothing is promised
    std::optional<MonoTime> refused_at;  // when a controller first answered that there was nothing to do
  };
  void create(const std::string& name, int partitions);
  void remove(const std::string& name);
  void grow(const std::string& name, int to);
  void churn();
  void look();
  bool may_be_deposed(const std::string& name);
  /// A request about `name` failed: it is retried for permanent topics and dropped for others.
  void failed(const std::string& name, std::function<void()> retry);

  std::vector<Wanted> topics_;
  std::map<std::string, Known> known_;
  std::map<std::string, int> seen_;  // number of partitions in the last metadata
  bool finishing_ = false;
  int next_ = 0;
};

}  // namespace weir::sim
