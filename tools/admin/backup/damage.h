#pragma once
#include <set>
#include <string>
#include <vector>

#include "tools/admin/backup/repository.h"

/// What one command has found damaged, the next ones know (format.md, "Known damage").
namespace weir::backup {

/// Leaves a note for each blob whose damage a listing does not show. Only warns if the repository takes none.
void note_damage(Repository& repository, const std::vector<Blob>& blobs);

struct KnownDamage {
  std::set<std::string> blobs{};  // by name
  std::set<std::string> notes{};  // all that the repository has, also those about blobs that are whole again or gone

  /// Reads the noted blobs again, because somebody may have put them back. The repository must have been scanned.
  static Result<KnownDamage> read(Repository& repository);
  /// Whether the blob is listed with its size, and not known to be damaged.
  Status check(const Repository& repository, const Blob& blob) const;
};

/// The name of the blob that a note is about.
std::string blob_of_note(const std::string& note);

}  // namespace weir::backup
