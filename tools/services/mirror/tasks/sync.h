#pragma once
#include <memory>
#include <set>
#include <string>

#include "tools/admin/copy/access_plan.h"
#include "tools/services/mirror/state/group_claims.h"
#include "tools/services/mirror/state/task.h"

/// Makes this cluster's catalog follow the source's. Nothing follows for a topic that has left Phase::copying.
namespace weir::mirror {

/// False also if it cannot be reached.
bool is_weir(client::Client& cluster);
/// Takes the topics out of `fresh` whose names are in use here, each with a note.
void drop_taken_names(copy::Topics& fresh, const copy::Topics& here, client::Client& source,
                      const copy::TopicPattern& pattern, copy::Notes& notes);
/// The source's topics that a new mirror would copy, with their settings. One whose name is taken here gets a note that
/// blocks instead.
Result<copy::Topics> topics_to_mirror(client::Client& source, client::Client& local, const copy::TopicPattern& pattern,
                                      copy::Notes& notes);

/// The rules for a mirror that takes these topics, and has copied no rights yet.
copy::AccessRules access_rules(const copy::TopicPattern& pattern, const copy::Topics& chosen, const copy::Topics& here);

/// Keep one for each mirror. What it remembers saves work, and lets the removal of groups and schemas follow.
class Sync {
 public:
  Sync();
  ~Sync();
  /// A part that takes long is left out of some rounds. Only a failure to list the topics or to save is an error.
  Result<SyncReport> round(Task& task);
  /// The same with all parts.
  Result<SyncReport> full_round(Task& task);
  /// The round before these topics are cut over, once their records are copied: all parts, with the offsets that
  /// pending transactions leave. Fails if something would be lost; retriably if that may pass.
  Result<SyncReport> last_round(Task& task, const std::set<std::string>& topics);

 private:
  std::unique_ptr<struct SyncMemory> memory_;
  Sightings sightings_;
};

}  // namespace weir::mirror
