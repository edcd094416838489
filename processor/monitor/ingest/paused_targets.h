#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/service/node.h"
#include "base/util/lifetime.h"

namespace weir::processor::monitor {

/// The targets whose pages have crashed a node, so that no other node tries them. They are kept in the compacted topic
/// `__weir_targets`, which only exists once that has happened: a record's key is the URL, and its value the reason.
/// Lives on the event loop.
class PausedTargets final : private service::StateLog::Follower {
 public:
  using Done = std::function<void(Status)>;
  explicit PausedTargets(service::Node& node);
  void start() { log_->start(); }
  /// No callback comes after this.
  void stop();

  /// Waits until why() knows what all nodes have written so far.
  void refresh(const Done& done);
  /// Why the target is paused, or "".
  std::string why(const std::string& url) const;

  void pause(const std::string& url, const std::string& why, const Done& done);
  /// `done` gets the number of targets that were paused.
  void resume_all(const std::function<void(Result<size_t>)>& done);

 private:
  void on_reset() override { paused_.clear(); }
  Status replay(const wire::RecordView& record, bool again) override;
  /// Compaction alone keeps this log short.
  void write_state(Done done) override { done(ErrorCode::unsupported); }

  const std::unique_ptr<service::StateLog> log_;
  std::map<std::string, std::string> paused_;
  Lifetime lifetime_;
};

}  // namespace weir::processor::monitor
