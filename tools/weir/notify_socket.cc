#include "tools/weir/notify_socket.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <system_error>
#include <utility>

#include "base/text/diag.h"

namespace weir::main {

NotifySocket::NotifySocket() {
  if (const char* name = std::getenv("NOTIFY_SOCKET")) name_ = name;
  ::unsetenv("NOTIFY_SOCKET");
  if (name_.empty()) return;
  if ((name_[0] == '/' || name_[0] == '@') && name_.size() <= sizeof(sockaddr_un::sun_path))
    fd_ = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd_ < 0) WEIR_WARN("NOTIFY_SOCKET={} cannot be used; it must name a Unix socket as /PATH or @NAME", name_);
}

NotifySocket::~NotifySocket() {
  if (is_open()) ::close(fd_);
}

void NotifySocket::send(std::string message) {
  constexpr size_t kUnsentMax = 256;
  if (!is_open()) return;
  if (unsent_.size() == kUnsentMax) unsent_.pop_front();
  unsent_.push_back(std::move(message));
  flush();
}

void NotifySocket::flush() {
  sockaddr_un to{.sun_family = AF_UNIX, .sun_path = {}};
  const socklen_t size = offsetof(sockaddr_un, sun_path) + name_.copy(to.sun_path, sizeof to.sun_path);
  if (to.sun_path[0] == '@') to.sun_path[0] = '\0';
  for (; !unsent_.empty(); unsent_.pop_front()) {
    const std::string& text = unsent_.front();
    if (::sendto(fd_, text.data(), text.size(), MSG_NOSIGNAL, reinterpret_cast<sockaddr*>(&to), size) >= 0) continue;
    if (const int code = errno; code != EAGAIN && !std::exchange(warned_, true))
      WEIR_WARN("NOTIFY_SOCKET={} takes no messages: {}", name_, std::generic_category().message(code));
    return;
  }
}

}  // namespace weir::main
