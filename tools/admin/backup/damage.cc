#include "tools/admin/backup/damage.h"

#include "tools/admin/manage/errors.h"

namespace weir::backup {
namespace {

/// A note has the name of its blob behind this.
constexpr std::string_view kDamageFolder = "damaged/";

}  // namespace

std::string blob_of_note(const std::string& note) { return note.substr(kDamageFolder.size()); }

void note_damage(Target& target, const std::vector<Blob>& blobs) {
  std::set<std::string> names;
  for (const Blob& blob : blobs)
    if (target.find(blob)) names.insert(blob.name());
  for (const std::string& name : names) {
    const Status noted = target.store().put(std::string(kDamageFolder) + name, "damaged\n");
    if (noted) continue;
    target.watcher().warn(
        "the damage cannot be noted in the target, so the next backup builds on it unless it has --full: " +
        manage::explain(noted.error()));
    return;
  }
}

Result<KnownDamage> KnownDamage::read(Target& target) {
  KnownDamage known;
  TRY_ASSIGN(const auto listed, target.store().list(std::string(kDamageFolder)));
  for (const StoredObject& note : listed) {
    const std::string name = blob_of_note(note.name);
    if (kind_of_object(name) != ObjectKind::blob) continue;
    known.notes.insert(note.name);
    if (!target.objects().contains(name)) continue;
    TRY(target.lock().renew());
    const auto content = target.store().get(name, kObjectBytesMax);
    if (!content && !is_damage(content.code()) && content.code() != ErrorCode::io_error) return content.error();
    if (!content || Blob::of(*content).name() != name) known.blobs.insert(name);
  }
  return known;
}

Status KnownDamage::check(const Target& target, const Blob& blob) const {
  TRY(target.find(blob));
  return blobs.contains(blob.name()) ? fault_of_object(blob.name(), ErrorCode::malformed) : Status();
}

}  // namespace weir::backup
