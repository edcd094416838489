#pragma once
#include <memory>

#include "base/util/lifetime.h"
#include "broker/diagnosis/losses/loss_book.h"
#include "broker/local/local_node.h"

namespace weir::broker {

/// Keeps a LossBook in `__weir_losses`, which every node follows and appends to. What is open or not there yet is also
/// kept in a cell of the log directory. Lives on the event loop.
class LossStore final : private service::StateLog::Follower {
 public:
  using Done = service::StateLog::Done;

  LossStore(LocalNode& node, LossBook& book, bool stored);
  void start();
  void stop();
  /// Saves what has changed. Call it every second.
  void tick();
  /// False for the first moments, in which the book may lack acknowledgements.
  bool loaded() const { return loaded_; }

  /// Calls `done` when the book has all that is committed, or with an error after a few seconds.
  void catch_up(const Done& done);
  /// Merges the account into the book once it is committed.
  void write(const LossAccount& account, const Done& done);
  /// Errors: invalid_request.
  static Result<LossAccount> parse(std::string_view json);

 private:
  void save_cell();

  void on_reset() override;
  Status replay(const wire::RecordView& record, bool again) override;
  void write_state(Done done) override;

  LocalNode& node_;
  LossBook& book_;
  const bool stored_;
  const std::unique_ptr<service::StateLog> log_;
  bool loaded_ = false;
  size_t writing_ = 0;
  MonoTime next_write_{0};
  Lifetime lifetime_;
};

}  // namespace weir::broker
