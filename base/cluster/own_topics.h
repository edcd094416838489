#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

/// The topics in which a cluster keeps its own data: those of Kafka's coordinators, and Weir's (own_topics.def).
namespace weir {

inline constexpr const char* kOffsetsTopic = "__consumer_offsets";
inline constexpr const char* kTransactionsTopic = "__transaction_state";
inline constexpr const char* kShareStateTopic = "__share_group_state";

inline constexpr const char* kOwnTopicPrefix = "__weir_";
#define OWN_TOPIC(constant, name, ...) inline constexpr const char* constant = name;
#include "base/cluster/own_topics.def"

/// Backups and restores go to the topics above as clients, under this name.
inline constexpr const char* kBackupClientId = "weir-backup";
/// The cause and the remedy, for a cluster without an authorizer.
inline constexpr const char* kOwnTopicDenial =
    "without a login, only a node's own machine reads Weir's topics with secrets or writes to its topics; "
    "super.users=User:ANONYMOUS opens them to all";

/// It can be neither deleted nor given more partitions or another cleanup policy. Clients with ClusterAction may
/// write to it, as a restore does, unless is_closed_topic().
struct OwnTopic {
  enum class Kind : uint8_t {
    state,  // compacted; no record may expire
    log     // the operator may change its retention
  };
  /// What reading takes besides the topic's ACL.
  enum class Readers : uint8_t {
    cluster,  // ClusterAction
    secret,   // the same, and no route, job or stranger gets it, because it may hold passwords
    auditors  // Describe on auth::kAudit
  };
  std::string_view name;
  Kind kind;
  Readers readers;
  std::string_view settings, holds;

  const char* cleanup_policy() const { return kind == Kind::state ? "compact" : "delete"; }
};

/// Null if the table lacks the name.
const OwnTopic* find_own_topic(std::string_view name);
bool is_state_topic(std::string_view name);
OwnTopic::Readers readers_of_topic(std::string_view name);
inline bool is_secret_topic(std::string_view name) { return readers_of_topic(name) == OwnTopic::Readers::secret; }
/// The settings with which a node creates it. Precondition: is_own_topic().
std::map<std::string, std::string> own_topic_settings(std::string_view name);
inline int32_t own_topic_partitions(std::string_view name) { return name == kJobStateTopic ? 24 : 1; }

/// Includes names that the table lacks: they are reserved for later releases.
inline bool is_own_topic(std::string_view name) { return name.starts_with(kOwnTopicPrefix); }
/// Only its coordinators write to it.
inline bool is_coordinator_topic(std::string_view name) {
  return name == kOffsetsTopic || name == kTransactionsTopic || name == kShareStateTopic;
}
/// Neither clients nor jobs may write to it.
inline bool is_closed_topic(std::string_view name) {
  return is_coordinator_topic(name) || name == kSchemasTopic || name == kMirrorsTopic;
}
inline bool is_internal_topic(std::string_view name) { return is_own_topic(name) || is_coordinator_topic(name); }
/// Lists omit it or put it last. Besides the internal topics, that goes for those which other tools name alike.
inline bool is_unlisted_topic(std::string_view name) { return name.starts_with("__"); }

}  // namespace weir
