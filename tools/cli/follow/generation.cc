#include "tools/cli/follow/generation.h"

#include <xxhash.h>

namespace weir::follow {

int64_t hash_of(std::string_view bytes) { return static_cast<int64_t>(XXH3_64bits(bytes.data(), bytes.size())); }

FilePosition Generation::position() const {
  if (!file) return lost;
  return {.inode = static_cast<int64_t>(file->identity().inode),
          .created_ns = file->identity().created_ns,
          .head_bytes = std::ssize(file->head()),
          .head_hash = hash_of(file->head()),
          .offset = cutter.offset(),
          .tail_hash = hash_of(cutter.tail()),
          .seen_bytes = file->content_bytes(),
          .is_current = is_current};
}

bool Generation::is_inode_of(const FileIdentity& identity) const {
  if (file) return file->identity() == identity;
  // The number of a device may change when the machine restarts, so it is not compared.
  return lost.inode == static_cast<int64_t>(identity.inode) && lost.created_ns == identity.created_ns;
}

bool Generation::begins_as(const LogFile& other) const {
  const FilePosition own = position();
  return hash_of(std::string_view(other.head()).substr(0, static_cast<size_t>(own.head_bytes))) == own.head_hash;
}

Generation::Match Generation::resume_in(std::unique_ptr<LogFile>& other) {
  if (!begins_as(*other)) return Match::other;
  const FilePosition own = position();
  const std::optional<std::string> tail = other->seek(own.offset);
  if (!tail || hash_of(*tail) != own.tail_hash) {
    other->seek(0);
    return tail ? Match::other : Match::shorter;
  }
  file = std::move(other);
  cutter = LineCutter(file->head(), own.offset, *tail);
  return Match::same;
}

void Generation::detach() {
  lost = position();
  lost.inode = 0;
  file.reset();
}

}  // namespace weir::follow
