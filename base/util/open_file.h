#pragma once
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>

#include "base/util/result.h"

namespace weir {

/// The error in errno. Only a missing permission is final.
inline Error system_error(const std::string& what) {
  const int number = errno;
  const ErrorCode code = number == ENOSPC || number == EDQUOT                     ? ErrorCode::no_space
                         : number == EACCES || number == EPERM || number == EROFS ? ErrorCode::invalid_config
                                                                                  : ErrorCode::connection_failed;
  return {code, "file", what + ": " + std::strerror(number)};
}

/// Closes its file.
class OpenFile {
 public:
  OpenFile() = default;
  OpenFile(const OpenFile&) = delete;
  OpenFile& operator=(const OpenFile&) = delete;
  ~OpenFile() { reset(-1); }

  /// False if `descriptor` is that of a call that failed; errno stays.
  bool reset(int descriptor) {
    const int number = errno;
    if (descriptor_ >= 0) ::close(descriptor_);
    descriptor_ = descriptor;
    errno = number;
    return descriptor >= 0;
  }
  int get() const { return descriptor_; }
  void swap(OpenFile& other) noexcept { std::swap(descriptor_, other.descriptor_); }

  /// False if not all bytes were written; errno says why.
  bool write_at(int64_t position, std::string_view bytes) const {
    while (!bytes.empty()) {
      const ssize_t n = ::pwrite(descriptor_, bytes.data(), bytes.size(), position);
      if (n < 0 && errno != EINTR) return false;
      if (n > 0) {
        position += n;
        bytes.remove_prefix(static_cast<size_t>(n));
      }
    }
    return true;
  }

  /// Fills `bytes`, and shortens them at the end of the file. False after an error; errno says why.
  bool read_at(int64_t position, std::string& bytes) const {
    for (size_t done = 0; done < bytes.size();) {
      const ssize_t n = ::pread(descriptor_, &bytes[done], bytes.size() - done, position + static_cast<int64_t>(done));
      if (n < 0 && errno != EINTR) return false;
      if (n == 0) bytes.resize(done);
      if (n > 0) done += static_cast<size_t>(n);
    }
    return true;
  }

 private:
  int descriptor_ = -1;
};

}  // namespace weir
