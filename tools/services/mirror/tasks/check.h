#pragma once
#include "tools/admin/copy/catalog.h"

/// What a move would copy, and what would be different afterwards. It changes nothing in either cluster.
namespace weir::mirror {

struct CheckedTopic {
  std::string name;
  int32_t partitions = 0, replication_factor = 0;  // The copy will have these.
  int64_t offsets = 0;                             // includes markers and gaps
  std::optional<int64_t> bytes{};                  // Counts one replica of each partition.
  void fields(auto& v) const {
    v.field("name", name).field("partitions", partitions).field("replication_factor", replication_factor);
    v.field("offsets", offsets).field("bytes", bytes);
  }
};

struct CheckReport {
  std::string source_cluster_id;
  bool compared = false;  // with a cluster of Weir
  std::vector<CheckedTopic> topics;
  std::vector<std::string> groups;
  int64_t acls = 0, quotas = 0, schemas = 0;
  std::optional<int64_t> disk_bytes, free_bytes;  // for all replicas; on all nodes
  copy::Notes notes;                              // the worst first

  bool ok() const { return notes.empty() || notes.front().level != copy::Note::Level::blocks; }
  void fields(auto& v) const {
    v.field("ok", ok())
        .field("source_cluster_id", source_cluster_id)
        .field("compared", compared)
        .field("topics", topics);
    v.field("groups", groups).field("acls", acls).field("quotas", quotas).field("schemas", schemas);
    v.field("disk_bytes", disk_bytes).field("free_bytes", free_bytes).field("notes", notes);
  }
};

/// `local` may be null, and `registry` empty. `progress` gets the name of each step.
Result<CheckReport> check_move(client::Client& source, client::Client* local, const copy::TopicPattern& pattern,
                               const schema::Transport& registry, bool allow_public,
                               const std::function<void(const std::string&)>& progress);

/// For what a node of each cluster has set.
copy::Notes compare_node_settings(const manage::SettingValues& source, const manage::SettingValues& local);

}  // namespace weir::mirror
