#include "tests/tools/model/backup_commands.h"

#include <fmt/format.h>

#include "tools/admin/backup/create.h"
#include "tools/admin/backup/prune.h"
#include "tools/cli/copy/saved_states.h"

namespace weir::model {
namespace {

/// The limit stretches a few records to the time that a large topic takes.
backup::Repository open_repository(Scene& scene) {
  backup::Watcher watcher;
  watcher.warn = [&scene](const std::string& text) { scene.note("warning: " + text); };
  if (scene.random.chance(1, 2)) watcher.bytes_per_second = 1000;
  scene.store.now = wall_clock_ms();
  return backup::Repository(scene.store, watcher);
}

}  // namespace

Command create_command(Scene& scene, int64_t& number, bool full) {
  return {"backup create", full ? "--full" : "", [&scene, full, &number](client::Client& client) -> Status {
            backup::Repository repository = open_repository(scene);
            TRY_ASSIGN(const backup::BackupSummary made,
                       backup::create_backup(client, repository, cli::saved_states, full));
            for (const std::string& name : made.unread()) scene.note(name + " is not read to its end");
            number = made.number;
            return {};
          }};
}

Command prune_command(Scene& scene, int keep, std::vector<int64_t>& kept) {
  return {"backup prune", fmt::format("--keep {}", keep), [&scene, keep, &kept](client::Client&) -> Status {
            backup::Repository repository = open_repository(scene);
            TRY_ASSIGN(const backup::Pruned pruned, backup::prune_backups(repository, {.keep = keep}));
            kept = pruned.kept;
            return {};
          }};
}

Command restore_command(Scene& scene, const backup::RestoreOptions& options, const std::string& typed) {
  return {.name = "restore",
          .options = typed,
          .run = [&scene, options](client::Client& client) -> Status {
            backup::Repository repository = open_repository(scene);
            const auto restored = backup::restore_backup(client, repository, cli::saved_states, options);
            if (restored) return {};
            // The operator reads this after a run that was killed just before its end.
            Error error = restored.error();
            if (error.detail.find("nothing is left to do") != std::string::npos)
              error.code = ErrorCode::topic_already_exists;
            return error;
          },
          .if_done = ErrorCode::topic_already_exists};
}

Command restore_command(Scene& scene, const std::string& topics) {
  return restore_command(scene, {.topics = copy::TopicPattern::parse(topics).value()}, "--topics " + topics);
}

}  // namespace weir::model
