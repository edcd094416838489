#pragma once
#include "tools/services/mirror/state/task.h"

/// The documents of the routes under /v1/mirrors, which mirrors.openapi.yaml describes.
namespace weir::mirror {

/// What a task is asked to do.
struct Order {
  std::string id{};  // chosen by the caller, so that a repeated request starts no second task
  TaskOptions options{};
  // For `start`. What is left out stays as it is.
  std::string from{};
  std::optional<int64_t> rate{};
  Properties secrets{};

  void fields(auto& v) const {
    options.fields(v);
    v.field("id", id).field("from", from).field("rate", rate);
    if constexpr (requires { v.begin_object(); })
      v.field("secrets", secrets);
    else
      v.field("secrets", secrets.all);
  }
};

struct TaskView {
  std::string id{}, step{};
  int64_t done = 0, total = 0;
  std::optional<TaskSummary> summary{};
  int32_t error_code = 0;
  std::string error{};

  bool ended() const { return summary || error_code != 0; }
  void fields(auto& v) const {
    v.field("id", id).field("step", step).field("done", done).field("total", total).field("outcome", summary);
    v.field("error_code", error_code).field("error", error);
  }
};

struct Remark {
  std::string kind{}, message{};  // the kind is one of the diagnosis
  std::string topic{}, group{};
  void fields(auto& v) const {
    v.field("kind", kind).field("message", message).field("topic", topic).field("group", group);
  }
};

/// Describes a topic or a mirror. The figures are unknown unless every partition that is being copied has them.
struct CopyStatus {
  std::string name{}, phase{};
  int64_t partitions = 0;
  std::optional<int64_t> lag{}, behind_ms{};
  std::optional<double> progress{};

  void fields(auto& v) const {
    v.field("name", name).field("phase", phase).field("partitions", partitions).field("lag", lag);
    v.field("behind_ms", behind_ms).field("progress", progress);
  }
};

struct MirrorStatus : CopyStatus {
  std::string from{}, pattern{}, registry{}, owner{};
  int64_t rate = 0, topic_count = 0;
  std::optional<double> bytes_rate{};
  std::optional<int64_t> sync_age_ms{};
  std::optional<int64_t> left_ms{};  // until the lag is worked off; unknown while it does not shrink
  bool ready = false;                // a cutover has only seconds left to copy, and nothing is known to stop it
  int64_t groups = 0, acls = 0, quotas = 0, schemas = 0;
  std::vector<std::string> tasks{};  // that are running
  std::vector<CopyStatus> topics{};
  std::vector<Remark> problems{}, notes{};

  void fields(auto& v) const {
    CopyStatus::fields(v);
    v.field("from", from)
        .field("pattern", pattern)
        .field("registry", registry)
        .field("owner", owner)
        .field("rate", rate);
    v.field("topic_count", topic_count).field("bytes_rate", bytes_rate).field("sync_age_ms", sync_age_ms);
    v.field("groups", groups)
        .field("acls", acls)
        .field("quotas", quotas)
        .field("schemas", schemas)
        .field("tasks", tasks);
    v.field("topics", topics).field("problems", problems).field("notes", notes);
    v.field("left_ms", left_ms).field("ready", ready);
  }
};

struct MirrorList {
  std::vector<MirrorStatus> mirrors{};
  std::optional<WallMillis> last_backup_ms{};
  void fields(auto& v) const { v.field("mirrors", mirrors).field("last_backup_ms", last_backup_ms); }
};

}  // namespace weir::mirror
