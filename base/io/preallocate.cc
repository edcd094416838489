#include "base/io/preallocate.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

namespace weir::io {

Status preallocate(const Runtime& runtime, const std::string& path, uint64_t bytes) {
  if (runtime.backend() == "sim") return ErrorCode::unsupported;
  const int fd = ::open(path.c_str(), O_WRONLY | O_CLOEXEC);
  if (fd < 0) return error_of_errno(-errno, "preallocate", path);
  struct stat st {};
  const int failure = ::fallocate(fd, 0, 0, static_cast<off_t>(bytes)) == 0 && ::fstat(fd, &st) == 0 ? 0 : errno;
  ::close(fd);
  if (failure != 0 && failure != EOPNOTSUPP) return error_of_errno(-failure, "preallocate", path);
  // A file system may report success and set nothing aside.
  if (static_cast<uint64_t>(st.st_blocks) * S_BLKSIZE < bytes) return ErrorCode::unsupported;
  return {};
}

}  // namespace weir::io
