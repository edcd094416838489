#include "tools/admin/backup/damage.h"

#include "tools/admin/manage/errors.h"

namespace weir::backup {
namespace {

/// A note has the name of its blob behind this.
constexpr std::string_view kDamageFolder = "damaged/";

}  // namespace

std::string blob_of_note(const std::string& note) { return note.substr(kDamageFolder.size()); }

void note_damage(Repository& repository, const std::vector<Blob>& blobs) {
  std::set<std::string> names;
  for (const Blob& blob : blobs)
    if (repository.find(blob)) names.insert(blob.name());
  for (const std::string& name : names) {
    const Status noted = repository.store().put(std::string(kDamageFolder) + name, "damaged\n");
    if (noted) continue;
    repository.watcher().warn(
        "the damage cannot be noted in the target, so the next backup builds on it unless it has --full: " +
        manage::explain(noted.error()));
    return;
  }
}

Result<KnownDamage> KnownDamage::read(Repository& repository) {
  KnownDamage known;
  TRY_ASSIGN(const auto listed, repository.store().list(std::string(kDamageFolder)));
  for (const objects::Object& note : listed) {
    const std::string name = blob_of_note(note.name);
    if (kind_of_object(name) != ObjectKind::blob) continue;
    known.notes.insert(note.name);
    if (!repository.objects().contains(name)) continue;
    TRY(repository.lock().renew());
    const auto content = repository.store().get(name, kObjectBytesMax);
    if (!content && !is_damage(content.code()) && content.code() != ErrorCode::io_error) return content.error();
    if (!content || Blob::of(*content).name() != name) known.blobs.insert(name);
  }
  return known;
}

Status KnownDamage::check(const Repository& repository, const Blob& blob) const {
  TRY(repository.find(blob));
  return blobs.contains(blob.name()) ? fault_of_object(blob.name(), ErrorCode::malformed) : Status();
}

}  // namespace weir::backup
