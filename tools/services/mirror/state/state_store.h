#pragma once
#include <memory>

#include "base/service/node.h"
#include "base/util/lifetime.h"
#include "tools/services/mirror/state/records.h"

namespace weir::mirror {

/// Follows `__weir_mirrors`. The leader applies its records when it appends them, and starts over if a write fails.
/// Lives on the event loop.
class StateStore final : private service::StateLog::Follower {
 public:
  using Done = service::StateLog::Done;
  using Snapshot = std::map<std::string, std::shared_ptr<const State>>;

  /// `changed` follows each change of a definition, a topic or the leadership, and each divergence.
  StateStore(service::Node& node, std::function<void()> changed);
  void start() { log_->start(); }
  void stop();

  /// Null if there is no such mirror.
  const State* find(const std::string& name) const;
  /// Returns the state of all mirrors, for other threads. It copies the mirrors that have changed.
  const Snapshot& snapshot();
  std::optional<WallMillis> backup_ms() const { return stored_.backup_ms; }

  bool leads() const { return leads_; }
  /// Whether all that find() shows is committed.
  bool settled(const std::string& name) const { return !writing_.contains(name); }
  /// `name` is the mirror that the records concern. Errors: not_leader_or_follower.
  void write(const std::string& name, const Records& records, const Done& done);
  /// Errors also: limit_reached, not_found.
  void save(const std::string& name, const Change& change, const Done& done);
  void check_invariants() const;

 private:
  Status apply(std::string_view key, std::optional<ConstBytes> value);
  void on_reset() override {
    stored_ = {};
    snapshot_ = {};
    untold_ = true;
  }
  Status replay(const wire::RecordView& record, bool again) override;
  void on_replayed() override;
  void on_lead() override {
    leads_ = true;
    changed_();
  }
  void on_resigned() override {
    leads_ = false;
    changed_();
  }
  void write_state(Done done) override;

  io::Runtime& loop_;
  const std::function<void()> changed_;
  const std::unique_ptr<service::StateLog> log_;
  Stored stored_;
  Snapshot snapshot_;
  std::multiset<std::string> writing_;
  bool leads_ = false, untold_ = false;
  Lifetime lifetime_;
};

Error no_such_mirror(const std::string& name);
Error mirrors_unavailable();
/// Whether the mirror's owner still has Alter on the cluster. Nothing is copied without it.
bool is_authorized(const service::Node& node, const Definition& definition);
auth::Rights rights_of_owner(const service::Node& node, const Definition& definition);

}  // namespace weir::mirror
