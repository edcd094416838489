#pragma once
#include <atomic>
#include <memory>
#include <mutex>
#include <vector>

#include "base/util/types.h"
#include "broker/security/rights/authorizer.h"

namespace weir::broker {

/// The authorizer with the node's newest ACLs, for all threads. Each decision sees one version of them.
class NodeAuthority final : public auth::Authority {
 public:
  static constexpr size_t kRefusalsPerMinute = 100;

  explicit NodeAuthority(Authorizer authorizer) : authorizer_(std::move(authorizer)) {}

  /// Until the first call only super users pass, so call it once the node has caught up with the metadata.
  void set_acls(std::shared_ptr<const auth::AclTable> acls);

  const Authorizer& authorizer() const { return authorizer_; }
  bool enforces() const override { return authorizer_.enforces(); }
  bool allows_all(const auth::Identity& who) const override { return authorizer_.allows_all(who); }
  bool allows(const auth::Identity& who, auth::Operation operation, auth::ResourceType type,
              std::string_view name) const override;
  bool allows_some(const auth::Identity& who, auth::Operation operation, auth::ResourceType type) const override;
  bool allows_prefix(const auth::Identity& who, auth::Operation operation, std::string_view prefix) const override;
  uint64_t version() const override { return version_; }
  void refused(auth::Refusal refusal) override;

  struct Refusals {
    std::vector<auth::Refusal> noted;
    uint64_t left_out = 0;  // in the minute that has just ended: repetitions, and those beyond the limit
  };
  /// Those since the last call. One host gets a quarter of a minute's and each user a share, so that none can hide the
  /// others.
  Refusals take_refusals(MonoTime now);
  uint64_t denials() const { return denials_; }
  uint64_t failed_logins() const { return failed_logins_; }

 private:
  std::shared_ptr<const auth::AclTable> acls() const;

  const Authorizer authorizer_;
  std::atomic<uint64_t> version_{0}, denials_{0}, failed_logins_{0};
  mutable std::mutex mutex_;
  std::shared_ptr<const auth::AclTable> acls_;
  std::vector<auth::Refusal> minute_;
  size_t taken_ = 0;  // This many entries of `minute_` have been taken.
  uint64_t left_out_ = 0;
  MonoTime minute_ends_{0};
};

}  // namespace weir::broker
