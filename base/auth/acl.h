#pragma once
#include <array>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/util/uuid.h"

/// Kafka's access control lists (KIP-140). The enumerators have their numbers on the wire.
namespace weir::auth {

enum class ResourceType : int8_t { unknown, any, topic, group, cluster, transactional_id, delegation_token, user };
enum class Pattern : int8_t { unknown, any, match, literal, prefixed };
enum class Effect : int8_t { unknown, any, deny, allow };
enum class Operation : int8_t {
  unknown,
  any,
  all,
  read,
  write,
  create,
  remove,
  alter,
  describe,
  cluster_action,
  describe_configs,
  alter_configs,
  idempotent_write,
  create_tokens,
  describe_tokens,
  two_phase_commit
};

/// As Kafka's tools spell them: "TransactionalId", "DescribeConfigs".
std::string_view name_of(ResourceType type);
std::string_view name_of(Operation operation);

inline constexpr const char* kCluster = "kafka-cluster";
/// What only Weir has is guarded by further resources of the type `cluster`, which no wildcard for topics reaches.
/// Describe lets a user see such things; Alter lets them manage or use them.
inline constexpr const char *kJobs = "weir:jobs", *kRules = "weir:rules", *kReceivers = "weir:receivers",
                            *kDrills = "weir:drills", *kPanels = "weir:panels", *kAudit = "weir:audit",
                            *kFiles = "weir:files", *kSecrets = "weir:secrets", *kNetwork = "weir:network";
inline constexpr std::array<std::string_view, 9> kOwnResources{kJobs,  kRules, kReceivers, kDrills, kPanels,
                                                               kAudit, kFiles, kSecrets,   kNetwork};

struct Acl {
  ResourceType type = ResourceType::unknown;
  Pattern pattern = Pattern::literal;
  std::string name{};       // literal "*": every resource of the type
  std::string principal{};  // "User:*": everybody
  std::string host{};       // an address, a range of them, or "*" for any
  Operation operation = Operation::unknown;
  Effect effect = Effect::unknown;
  auto operator<=>(const Acl&) const = default;

  /// Whether it is about the resource of its type with this name.
  bool covers(std::string_view resource) const;
  /// Whether it is about this address, or all of this range.
  bool covers_host(const std::string& other) const;
  /// Whether its host is meant as a range (KIP-1276).
  bool has_range() const { return host.find('/') != std::string::npos; }
  /// False for a malformed range.
  bool has_valid_host() const;
  /// "allow User:alice Read on Topic orders* from 10.0.0.1"
  std::string text() const;
};
/// With the id of each one's metadata record.
using AclTable = std::map<Acl, Uuid>;

/// What DescribeAcls and DeleteAcls select. A missing value, or `any`, matches everything.
struct AclFilter {
  ResourceType type = ResourceType::any;
  Pattern pattern = Pattern::any;
  std::optional<std::string> name{}, principal{}, host{};
  Operation operation = Operation::any;
  Effect effect = Effect::any;

  bool matches(const Acl& acl) const;
};

}  // namespace weir::auth
