#include "processor/state/spilled_parts.h"

#include <fcntl.h>

#include <cstdlib>
#include <filesystem>

namespace weir::processor {

bool SpilledParts::open() {
  std::error_code ignored;
  std::filesystem::create_directories(directory_, ignored);
  std::string path = directory_ + "/parts-XXXXXX";
  if (!file_->reset(::mkostemp(path.data(), O_CLOEXEC))) return false;
  ::unlink(path.c_str());
  return true;
}

NewParts::Read SpilledParts::keep(ConstBytes part) {
  if (file_->get() < 0 && !open()) return nullptr;
  // Dirty pages count towards a container's memory, and the kernel cannot drop them.
  if (!file_->write_at(end_, as_string(part)) || ::fdatasync(file_->get()) != 0) return nullptr;
  const int64_t at = std::exchange(end_, end_ + std::ssize(part));
  return [file = file_, at, size = part.size()]() -> Result<Buffer> {
    std::string bytes(size, '\0');
    if (!file->read_at(at, bytes) || bytes.size() != size)
      return Error(ErrorCode::io_error, "checkpoint", "a part cannot be read from its temporary file");
    return Buffer::copy_of(as_bytes(bytes));
  };
}

}  // namespace weir::processor
