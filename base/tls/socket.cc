#include "base/tls/socket.h"

#include <netdb.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <system_error>

#include "base/io/os_socket.h"
#include "base/text/ascii.h"

namespace weir::tls {
namespace {

/// OpenSSL's socket BIO, but for its write(), which would raise SIGPIPE.
const BIO_METHOD* quiet_socket_method() {
  static BIO_METHOD* const method = [] {
    BIO_METHOD* made = BIO_meth_new(BIO_TYPE_SOCKET, "socket without SIGPIPE");
    const BIO_METHOD* usual = BIO_s_socket();
    BIO_meth_set_create(made, BIO_meth_get_create(usual));
    BIO_meth_set_destroy(made, BIO_meth_get_destroy(usual));
    BIO_meth_set_ctrl(made, BIO_meth_get_ctrl(usual));
    BIO_meth_set_read(made, BIO_meth_get_read(usual));
    BIO_meth_set_write(made, [](BIO* bio, const char* data, int size) {
      const auto fd = static_cast<int>(BIO_get_fd(bio, nullptr));
      const ssize_t sent = ::send(fd, data, static_cast<size_t>(size), MSG_NOSIGNAL);
      BIO_clear_retry_flags(bio);
      if (sent < 0 && (errno == EAGAIN || errno == EINTR)) BIO_set_retry_write(bio);
      return static_cast<int>(sent);
    });
    return made;
  }();
  return method;
}

Socket::Step plain_step(ssize_t result, short events) {
  if (result > 0) return {.bytes = static_cast<size_t>(result)};
  if (result == 0 || errno == ECONNRESET || errno == EPIPE) return {.closed = true};
  if (errno == EAGAIN || errno == EINTR) return {.wait_for = events};
  return {.failure = os_error(errno)};
}

/// A connected non-blocking socket, or -errno.
int connect_to(const addrinfo& address, int timeout_ms) {
  int fd = ::socket(address.ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0) return -errno;
  int code = ::connect(fd, address.ai_addr, address.ai_addrlen) == 0 ? 0 : errno;
  if (code == EINPROGRESS) {
    pollfd wait{fd, POLLOUT, 0};
    int n;
    do n = ::poll(&wait, 1, timeout_ms);
    while (n < 0 && errno == EINTR);
    socklen_t size = sizeof code;
    if (n == 0)
      code = ETIMEDOUT;
    else if (n < 0)
      code = errno;
    else if (::getsockopt(fd, SOL_SOCKET, SO_ERROR, &code, &size) != 0)
      code = errno;
  }
  if (code != 0) {
    ::close(fd);
    return -code;
  }
  io::set_connection_options(fd);
  return fd;
}

int at_most_int(size_t size) { return static_cast<int>(std::min<size_t>(size, INT_MAX)); }

}  // namespace

std::string os_error(int code) {
  const std::string text = std::generic_category().message(code);
  return ascii_lower(text.substr(0, 1)) + text.substr(1);
}

Result<int> connect_socket(const std::string& host, uint16_t port, int timeout_ms) {
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  if (int code = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found); code != 0)
    return Error(ErrorCode::connection_failed, "socket", ::gai_strerror(code));
  int fd = -ECONNREFUSED;
  for (const addrinfo* a = found; a && fd < 0; a = a->ai_next) fd = connect_to(*a, timeout_ms);
  ::freeaddrinfo(found);
  if (fd < 0) return Error(ErrorCode::connection_failed, "socket", os_error(-fd));
  return fd;
}

Socket::~Socket() {
  session_.reset();
  ::close(fd_);
}

void Socket::encrypt(Session session) {
  session_ = std::move(session);
  BIO* bio = BIO_new(quiet_socket_method());
  BIO_set_fd(bio, fd_, BIO_NOCLOSE);
  SSL_set_bio(session_.get(), bio, bio);
  SSL_set_read_ahead(session_.get(), 1);
  // A frame has its length, so a stream that is cut off is noticed without TLS's help.
  SSL_set_options(session_.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);
}

Socket::Step Socket::handshake() {
  ERR_clear_error();
  return tls_step(SSL_connect(session_.get()));
}

Socket::Step Socket::read(Bytes into) {
  if (!session_) return plain_step(::recv(fd_, into.data(), into.size(), 0), POLLIN);
  ERR_clear_error();
  return tls_step(SSL_read(session_.get(), into.data(), at_most_int(into.size())));
}

Socket::Step Socket::write(ConstBytes bytes, bool more) {
  if (!session_)
    return plain_step(::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL | (more ? MSG_MORE : 0)), POLLOUT);
  ERR_clear_error();
  return tls_step(SSL_write(session_.get(), bytes.data(), at_most_int(bytes.size())));
}

Socket::Step Socket::tls_step(int result) {
  switch (SSL_get_error(session_.get(), result)) {
    case SSL_ERROR_NONE:
      return {.bytes = static_cast<size_t>(result)};
    case SSL_ERROR_WANT_READ:
      return {.wait_for = POLLIN};
    case SSL_ERROR_WANT_WRITE:
      return {.wait_for = POLLOUT};
    case SSL_ERROR_ZERO_RETURN:
    case SSL_ERROR_SYSCALL:
      return {.closed = true};
    default:
      return {.failure = failure_of(*session_)};
  }
}

}  // namespace weir::tls
