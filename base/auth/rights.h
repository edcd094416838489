#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/auth/acl.h"
#include "base/util/result.h"

namespace weir::auth {

inline constexpr const char* kAnonymous = "User:ANONYMOUS";

/// In the list of topics that a job reads, "PREFIX* (prefix)" stands for every topic, present or future, that has it.
inline constexpr std::string_view kEachWithPrefix = "* (prefix)";

struct Identity {
  std::string principal = kAnonymous;
  std::string host{};  // the IP address that the request came from
  bool operator==(const Identity&) const = default;

  /// "alice" for "User:alice".
  std::string_view name() const { return std::string_view(principal).substr(principal.find(':') + 1); }
};

/// A denial or a failed login, for the audit log. It holds no secret.
struct Refusal {
  enum class Kind : uint8_t { denied, login };
  Kind kind = Kind::denied;
  Identity who;      // For a login, this is the user that the client claimed to be.
  std::string what;  // "Read on Topic orders", "SCRAM-SHA-256: wrong password"
  bool operator==(const Refusal&) const = default;
};

/// Decides by the node's newest ACLs; broker/security/auth implements it. Any thread may use it.
class Authority {
 public:
  virtual ~Authority() = default;
  /// Whether there is an authorizer at all.
  virtual bool enforces() const = 0;
  /// True for super users, and for everybody if there is no authorizer.
  virtual bool allows_all(const Identity& who) const = 0;
  virtual bool allows(const Identity& who, Operation operation, ResourceType type, std::string_view name) const = 0;
  /// Whether it allows the operation on some resource of the type.
  virtual bool allows_some(const Identity& who, Operation operation, ResourceType type) const = 0;
  /// Whether it allows the operation on every name of a topic that has the prefix. This visits all ACLs below it.
  virtual bool allows_prefix(const Identity& who, Operation, std::string_view) const { return allows_all(who); }
  /// Changes whenever a decision may have.
  virtual uint64_t version() const = 0;
  /// Notes it for the log and the audit log, up to a limit for each minute.
  virtual void refused(Refusal refusal) = 0;
};

/// What somebody may do, at the moment of each question. Any thread may use it, as long as the node exists.
class Rights {
 public:
  /// Those of the node itself, which may do everything.
  Rights() = default;
  Rights(Authority& authority, Identity who) : authority_(&authority), who_(std::move(who)) {}

  /// What both may do, for a stored text of `author` that this user triggers. Precondition: each is one user.
  Rights shared_with(const Rights& author) const;

  bool of_node() const { return authority_ == nullptr; }
  /// Precondition: !of_node().
  const Identity& who() const { return who_; }
  bool unlimited() const;
  uint64_t version() const { return of_node() ? 0 : authority_->version(); }

  /// For what is left out of a list: a "no" is not recorded.
  bool may(Operation operation, ResourceType type, std::string_view name) const;
  /// The same for a name that may end with kEachWithPrefix.
  bool may_each(Operation operation, ResourceType type, std::string_view name) const;
  bool may_some(Operation operation, ResourceType type) const;
  /// For what was asked for: a denial is recorded. Errors: denial_code(), with a text that names the missing ACL. Ask
  /// before looking the resource up, so that the error does not tell whether it exists.
  Status require(Operation operation, ResourceType type, std::string_view name) const;
  /// Records that denial, and returns its error. Precondition: !of_node().
  Error deny(Operation operation, ResourceType type, std::string_view name) const;

 private:
  template <class Allows>
  bool holds_for_each(const Allows& allows) const {
    return of_node() || (allows(who_) && (!author_ || allows(*author_)));
  }

  Authority* authority_ = nullptr;
  Identity who_;
  std::optional<Identity> author_;
};

struct MissingRight {
  std::string_view user, right;  // "User:alice", "Read on Topic orders"
};
/// Decodes the text of Rights::require(), if an ACL would help. A denial may have come from another node over Kafka's
/// protocol, which carries only a code and that text.
std::optional<MissingRight> missing_right(std::string_view denial);

/// topic_authorization_failed, or its like for the type.
ErrorCode denial_code(ResourceType type);
bool is_denial(ErrorCode code);

}  // namespace weir::auth
