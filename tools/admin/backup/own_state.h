#pragma once
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/service/saved_state.h"
#include "tools/admin/backup/manifest.h"
#include "tools/admin/copy/catalog.h"

/// What only Weir has: users' keys, the cluster's dynamic settings, and the state of its services. A backup holds it as
/// a list of pieces (format.md).
namespace weir::backup {

/// As take_point() has read it.
struct OwnState {
  using Put = std::function<Status(std::string_view piece)>;
  /// Calls `put` with each piece, of which there is at least one. Large state that has not changed gives equal pieces.
  std::function<Status(const Put& put)> save{};
};

struct OwnPieces {
  size_t count = 0;
  std::function<Result<std::string>(size_t index)> get{};
};

/// How the cluster stands to the backup.
struct OwnRestoreFacts {
  const service::AlteredTopics& altered;
  bool is_origin = false;    // it has made the backup, so a user whom it lacks was removed
  const Manifest& manifest;  // with the partitions that are restored
};

/// Changes nothing. Checks the first piece and the user's rights, and notes the settings and users that are left out.
Status foresee_own_restore(client::Client& client, service::MakeSavedStates services, const OwnPieces& pieces,
                           bool is_origin, copy::Notes& notes);
/// The first change of a whole restore: adds the cluster's settings.
Status begin_own_restore(client::Client& client, const OwnPieces& pieces, copy::Notes& notes);
/// Follows the ACLs, the schemas and the release of the topics. What the cluster has under the same
/// name stays, with a note. Jobs and savepoints that use a topic of `altered` are left out, with a note. Both calls can
/// be repeated.
Status restore_own_state(client::Client& client, service::MakeSavedStates services, const OwnPieces& pieces,
                         const OwnRestoreFacts& facts, copy::Notes& notes);

}  // namespace weir::backup
