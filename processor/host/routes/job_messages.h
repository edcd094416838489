#pragma once
#include <optional>
#include <string>
#include <vector>

#include "processor/host/run/job_flow.h"

/// The documents of the jobs' API (docs/reference/http.md), for the node and for the commands.
namespace weir::processor::host {

struct NewJob {
  std::string sql;
  std::string name{};        // empty: the script's
  std::string id{};          // empty: a random one. A request that is repeated with its id starts no second job
  bool older_rules = false;  // the job gets the first dialect
  template <class V>
  void fields(V& v) const {
    v.field("sql", sql).field("name", name).field("id", id).field("older_rules", older_rules);
  }
};

/// What becomes of a job if it gets another script.
struct ReplacementPreview {
  std::string job;
  std::optional<int64_t> revision{};  // the job's; none: there is no such job, so the script starts a new one
  std::vector<std::string> stays{}, changes{};
  template <class V>
  void fields(V& v) const {
    v.field("job", job).field("revision", revision).field("stays", stays).field("changes", changes);
  }
};

struct MoveOptions {
  std::optional<BrokerId> node;  // none: the cluster chooses, now and later
  template <class V>
  void fields(V& v) const {
    v.field("node", node);
  }
};

/// Where a job lives (job_placement.h).
struct HomeDetails {
  std::string topic;
  PartitionId partition = 0;
  std::optional<BrokerId> node;         // its leader
  bool pinned = false, moving = false;  // moving: to this home
  template <class V>
  void fields(V& v) const {
    v.field("topic", topic)
        .field("partition", partition)
        .field("node", node)
        .field("pinned", pinned)
        .field("moving", moving);
  }
};

/// A stored script as people may see it.
struct ShownScript {
  std::string text;  // with *** for its passwords
  bool has_passwords = false, older_rules = false;
  int64_t dialect = 0;
  template <class V>
  void fields(V& v) const {
    v.field("text", text)
        .field("has_passwords", has_passwords)
        .field("older_rules", older_rules)
        .field("dialect", dialect);
  }
};

struct JobDetails {
  std::string name, id;
  bool paused = false;  // as wanted
  WallMillis created_ms = 0;
  int64_t revision = 0, state_bytes_max = 0;
  std::optional<JobStatus> status;  // none: no node has reported on this attempt yet
  std::optional<ShownScript> script;
  std::optional<JobFlow> flow;       // Only a job that is running or starting has one.
  std::optional<std::string> owner;  // "User:alice"; none: the cluster
  std::optional<HomeDetails> home{};
  std::optional<service::JobHandoverView> handover{};
  std::vector<service::JobResultView> results{};
  int64_t replacements = 0;  // The status has as many once the present script runs.
  template <class V>
  void fields(V& v) const {
    v.field("name", name).field("id", id).field("paused", paused).field("created_ms", created_ms);
    v.field("revision", revision).field("state_bytes_max", state_bytes_max).field("status", status);
    v.field("script", script).field("flow", flow).field("owner", owner).field("home", home);
    v.field("handover", handover).field("results", results).field("replacements", replacements);
  }
};

struct SavepointDetails {
  std::string name, job;
  std::optional<WallMillis> taken_ms;
  std::optional<std::string> error;  // Says why the last request failed; an earlier state stays.
  std::optional<ShownScript> script;
  bool pending = false;  // a job has yet to take it
  template <class V>
  void fields(V& v) const {
    v.field("name", name).field("job", job).field("taken_ms", taken_ms).field("error", error).field("script", script);
    v.field("pending", pending);
  }
};

struct JobListing {
  std::vector<JobDetails> jobs;
  std::vector<SavepointDetails> savepoints;
  template <class V>
  void fields(V& v) const {
    v.field("jobs", jobs).field("savepoints", savepoints);
  }
};

}  // namespace weir::processor::host
