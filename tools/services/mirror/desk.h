#pragma once
#include <list>

#include "tools/services/mirror/assessment.h"
#include "tools/services/mirror/state/host.h"
#include "tools/services/mirror/tasks/work.h"

namespace weir::mirror {

/// Decides when the leader's threads run: the tasks that users have submitted, and sync rounds between them. Lives on
/// the event loop, for one term of leadership.
class Desk {
 public:
  static constexpr size_t kTasksMax = 16;
  /// A task that nobody has asked about for so long is cancelled.
  static constexpr Duration kLease = std::chrono::seconds(15);

  Desk(service::Node& node, const Host& host, StateStore& store, AskNodes ask_nodes);
  ~Desk() { cancel_all(); }
  /// Returns the work whose threads may still be ending.
  std::vector<std::shared_ptr<Work>> cancel_all();

  /// The task acts with `rights`. Errors: not_found, limit_reached, policy_violation, topic_authorization_failed.
  Result<TaskView> submit(const std::string& mirror, const std::string& action, Order order,
                          const auth::Rights& rights);
  /// For the user who has submitted it. Errors: resource_not_found.
  Result<TaskView> poll(const std::string& mirror, const std::string& id, const auth::Rights& rights,
                        bool cancel = false);
  Activity activity(const std::string& mirror) const;
  void check_invariants() const;

 private:
  struct Memory;
  struct Submitted {
    std::string mirror, action, user;
    Order order;
    auth::Rights rights;
    MonoTime until;
    TaskView view{};
    std::shared_ptr<Work> work{};  // while it runs
  };
  struct Rounds {
    std::shared_ptr<Memory> memory{};  // belongs to the thread that has the turn
    std::shared_ptr<Work> work{};
    bool running = false;
    MonoTime due{}, synced_at{};
    std::shared_ptr<const SyncReport> synced{};
    std::string error{};
  };

  void dispatch();
  Rounds& rounds_of(const std::string& mirror);
  Result<std::shared_ptr<Work>> make_work(const std::string& mirror, const auth::Rights& rights, int retry_ms);
  void begin(Submitted& task);
  void begin_round(const Definition& definition, Rounds& rounds);
  void take_report(Rounds& rounds);

  service::Node& node_;
  const Host& host_;
  StateStore& store_;
  const AskNodes ask_nodes_;
  std::list<Submitted> tasks_;  // oldest first
  std::map<std::string, Rounds> rounds_;
  io::Timer timer_{[this] { dispatch(); }};
  Lifetime term_;
};

}  // namespace weir::mirror
