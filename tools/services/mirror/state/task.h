#pragma once
#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/schema/registry_client.h"
#include "tools/admin/client/client.h"
#include "tools/admin/copy/review.h"
#include "tools/services/mirror/state/state.h"

namespace weir::mirror {

/// What the leader of a partition says about its copy.
struct CopyReport {
  Offset copied = 0;                   // the high watermark here
  std::optional<Offset> source_end{};  // as last seen
  std::string trouble{};               // a sentence; empty: none
  bool halted = false;                 // the trouble will not pass: the logs differ, and nothing more is copied
  bool refused = false;                // the trouble is a failed login or a missing right
};

/// What the work for one mirror gets from its service. It runs on a thread of the node that leads `__weir_mirrors`,
/// and every call may block. A mirror's sync rounds, cutover, back and stop take turns; verify runs beside them.
/// Work can end at any point, and is then run again from the stored state, perhaps on another node.
class Task {
 public:
  virtual ~Task() = default;

  /// Both clients give up once stopped(). More of them can be made from their options().
  virtual client::Client& source() = 0;
  /// This cluster, with the rights of whoever submitted the task; for a sync round, of the mirror's owner.
  virtual client::Client& local() = 0;
  /// Empty unless the definition names a registry.
  virtual schema::Transport source_registry() = 0;

  /// As at the start of the work, plus what it has saved. save() invalidates only the entries that it removes.
  virtual const State& state() const = 0;
  /// Returns once the change is committed; up to 512 KiB are atomic. Even an empty change proves that this node still
  /// leads. Errors, after which the work must return: not_leader_or_follower, cancelled, limit_reached.
  virtual Status save(const Change& change) = 0;
  /// Adds the incidents that the copiers have stored since the start to state(). It invalidates all entries.
  virtual Status refresh() { return {}; }
  /// Asks all nodes now. A partition is missing if no leader has reported on it, or its phase is not `copying`.
  virtual std::map<TopicPartition, CopyReport> reports() = 0;
  /// As at the start of the work.
  virtual bool of_another_mirror(const std::string&) const { return false; }

  /// For the command's progress line: "comparing records". A total of 0 is unknown. Cheap.
  virtual void progress(std::string step, int64_t done, int64_t total) = 0;
  /// The node stops or no longer leads, or the command has gone.
  virtual bool stopped() const = 0;
  /// Sleeps. Errors: cancelled, as soon as stopped().
  virtual Status pause(int64_t ms) = 0;
};

/// A value of --accept.
struct AcceptKind {
  const char *action, *kind;
};
inline constexpr std::array kAcceptKinds{
    AcceptKind{"cutover", "attached-groups"}, AcceptKind{"cutover", "contested-groups"},
    AcceptKind{"cutover", "early-groups"},    AcceptKind{"cutover", "open-transactions"},
    AcceptKind{"back", "deleted-keys"},       AcceptKind{"back", "deleted-records"},
    AcceptKind{"back", "open-transactions"},  AcceptKind{"back", "repeated-records"},
    AcceptKind{"back", "source-cleanup"},
};

/// The options of `weir mirror verify|cutover|back|stop`.
struct TaskOptions {
  std::string topics{};       // a pattern; empty: all of the mirror
  int64_t timeout_ms = 0;     // how long to wait for others without progress; 0: the task's default
  bool force = false;         // go on although the source is gone, or is still in use
  int64_t quiet_ms = 0;       // cutover, back: how long nothing may be written or committed; 0: the default, 6 s
  bool split = false;         // cutover, back: go on although an application also uses topics that stay
  bool cancel = false;        // back: give up, and make the topics writable here again
  bool allow_public = false;  // start, back: also copy topics that lose their protection by it
  bool yes = false;           // stop: also without a cutover, if the copy is complete
  bool dry_run = false;       // cutover, back, stop: only tell the plan and its objections
  std::vector<std::string> accept{};  // Each is one of kAcceptKinds.

  bool operator==(const TaskOptions&) const = default;
  template <class V>
  void fields(V& v) const {
    v.field("topics", topics).field("timeout_ms", timeout_ms).field("force", force);
    v.field("quiet_ms", quiet_ms).field("split", split).field("cancel", cancel);
    v.field("allow_public", allow_public).field("yes", yes).field("dry_run", dry_run).field("accept", accept);
  }
};

/// What a command prints. It exits with 1 if there are `problems`. All texts are whole sentences.
struct TaskSummary {
  std::vector<std::string> lines{};           // what was done, and the next step
  std::vector<std::string> warnings{};        // what the user should know
  std::vector<std::string> problems{};        // the first difference; who still writes
  std::vector<std::string> topics{};          // those that it has covered
  int64_t records = 0, groups = 0;            // compared, or brought over
  std::vector<std::string> steps{};           // the plan
  std::vector<copy::Objection> objections{};  // each is also among the problems

  template <class V>
  void fields(V& v) const {
    v.field("lines", lines).field("warnings", warnings).field("problems", problems).field("topics", topics);
    v.field("records", records).field("groups", groups).field("steps", steps).field("objections", objections);
  }
};

/// Something that a sync round has left out.
struct Skipped {
  std::string why;               // a sentence that names it, with the next step
  std::string topic{}, group{};  // Only users who may describe these see it.
  bool harmless = false;         // a note, such as a setting without effect here; otherwise the mirror is in trouble
  bool blocks = false;           // a move would go wrong
  bool of_rights = false;        // it is about ACLs or quotas, so `start` shows it even if it is harmless
};

struct SyncReport {
  std::vector<Skipped> skipped{};
  int64_t groups = 0, acls = 0, quotas = 0, schemas = 0;  // that the mirror keeps equal
};

}  // namespace weir::mirror
