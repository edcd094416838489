#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/service/node_memory.h"
#include "base/util/result.h"

namespace weir::service {

/// The memory of one HTTP request or one scrape: its body, and all that is made from it. A credit never stops other
/// work. It grows only while these rules hold:
///
/// - All credits together have at most half of the node's figure, and the node really has that room. If it has not, the
///   caches give way for the next attempt.
/// - A body has at most a quarter of the figure. Bodies are taken only while credits hold less than the part for
///   requests, with a reserve for users' shares. That leaves room to decode them.
/// - A tiny body is always taken.
///
/// Errors of all verbs: message_too_large if an idle node would refuse too; otherwise broker_not_available. One thread
/// at a time may use a credit.
class MemoryCredit final : public MemoryAccount {
 public:
  /// The number of connections limits what such bodies hold together.
  static constexpr int64_t kTinyBodyBytes = 32 << 10;
  /// How long a request waits for room. OpenTelemetry's exporters wait twice as long for their response.
  static constexpr Duration kPatience = std::chrono::seconds(5);

  MemoryCredit(std::shared_ptr<NodeMemory> memory, std::string user);
  ~MemoryCredit() override;

  /// Raises the credit to a body of this size.
  Status take_body(size_t bytes);
  /// Counts what `work` allocates on this thread, and ends it with std::bad_alloc if the credit cannot grow. With
  /// `patience`, the thread then waits for room and starts `work` again. What `work` has not freed stays counted.
  Status spend(const std::function<void()>& work, Duration patience = {});
  /// The error for a node that has no room now.
  Error shortage() const;

  void add(int64_t bytes) noexcept override;
  void set(int64_t bytes) override { add(bytes - used_); }
  int64_t bytes() const override { return held_; }
  void admit(size_t bytes) override;
  size_t read_ahead_bytes() const override { return SIZE_MAX; }
  bool is_tight() const override { return memory_->is_tight(); }

 private:
  enum class Use : uint8_t { body, work };
  Status grow_to(int64_t bytes, Use use);
  void hold(int64_t bytes);
  /// False if the work was refused memory.
  bool attempt(const std::function<void()>& work);

  const std::shared_ptr<NodeMemory> memory_;
  const std::string user_;
  int64_t held_ = 0, used_ = 0;  // in the node's books, and allocated
  int64_t wanted_ = 0;           // when the work was refused
  std::optional<Error> refusal_;
};

/// MemoryCredit::spend() for work that returns a Result or Status. Without a credit, it just does the work.
template <class Work>
auto within_credit(MemoryCredit* credit, const Work& work, Duration patience = {}) -> decltype(work()) {
  if (credit == nullptr) return work();
  std::optional<decltype(work())> out;
  TRY(credit->spend([&] { out.emplace(work()); }, patience));
  return std::move(*out);
}

}  // namespace weir::service
