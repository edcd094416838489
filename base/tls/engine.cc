#include "base/tls/engine.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <cstring>

namespace weir::tls {
namespace {
constexpr size_t kRecordBytes = SSL3_RT_MAX_PLAIN_LENGTH;
constexpr size_t kRecordOverhead = 96;  // the most of any cipher: header, nonce, MAC and padding
}  // namespace

int Engine::read_input(BIO* bio, char* into, size_t size, size_t* done) {
  Buffer& input = static_cast<Engine*>(BIO_get_data(bio))->input;
  BIO_clear_retry_flags(bio);
  *done = std::min(size, input.size());
  if (*done == 0) {
    BIO_set_retry_read(bio);
    return 0;
  }
  std::memcpy(into, input.data(), *done);
  input = *done == input.size() ? Buffer() : input.slice(*done);
  return 1;
}

int Engine::write_output(BIO* bio, const char* from, size_t size, size_t* done) {
  Engine& self = *static_cast<Engine*>(BIO_get_data(bio));
  if (size > self.room_.size() - self.room_used_) {
    self.seal_output();
    self.room_ = Buffer::allocate(size);
  }
  std::memcpy(self.room_.data() + self.room_used_, from, size);
  self.room_used_ += * done = size;
  return 1;
}

void Engine::seal_output() {
  if (room_used_ > 0) output_.push_back(room_.slice(0, std::exchange(room_used_, 0)));
  room_ = Buffer();
}

BufferChain Engine::take_output() {
  seal_output();
  return std::exchange(output_, {});
}

void Engine::note_result(int result) {
  const int error = SSL_get_error(session_.get(), result);
  if (error == SSL_ERROR_WANT_READ) return;
  const bool certificate = !established_ && refused_certificate(*session_);
  if (const std::string subject = certificate ? presented_subject(*session_) : ""; !subject.empty())
    principal = "User:" + subject;
  failure = Error(error == SSL_ERROR_ZERO_RETURN ? ErrorCode::closed
                  : certificate                  ? ErrorCode::sasl_authentication_failed
                                                 : ErrorCode::malformed,
                  "tls", failure_of(*session_));
}

void Engine::shake_hands() {
  static BIO_METHOD* const method = [] {
    BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "weir");
    BIO_meth_set_read_ex(made, read_input);
    BIO_meth_set_write_ex(made, write_output);
    BIO_meth_set_ctrl(made, [](BIO*, int command, long, void*) -> long { return command == BIO_CTRL_FLUSH ? 1 : 0; });
    return made;
  }();
  if (cancelled_) return;
  if (!session_) {
    session_ = context_->session(host_);
    BIO* bio = BIO_new(method);
    if (bio == nullptr) throw std::bad_alloc();
    BIO_set_data(bio, this);
    BIO_set_init(bio, 1);
    SSL_set_bio(session_.get(), bio, bio);
  }
  ERR_clear_error();
  if (const int result = SSL_do_handshake(session_.get()); result != 1) return note_result(result);
  if (SSL_is_server(session_.get()) == 1) {
    const Result<std::string> mapped = context_->principal_of(*session_);
    principal = mapped ? *mapped : "User:" + presented_subject(*session_);
    if (!mapped) failure = mapped.error();
  }
  established_ = !failure;
}

bool Engine::has_input() const { return !input.empty() || SSL_pending(session_.get()) > 0; }

size_t Engine::decrypt(Bytes into) {
  size_t total = 0;
  ERR_clear_error();
  while (total < into.size() && !failure && has_input() && !cancelled_) {
    const std::lock_guard lock(touching_);
    if (cancelled_) break;
    size_t size = 0;
    if (SSL_read_ex(session_.get(), into.data() + total, into.size() - total, &size) != 1) note_result(0);
    total += size;
  }
  // A connection that takes no further request for a while must not keep a large block for a few bytes.
  if (input.size() < input.block_size() / 8) input = Buffer::copy_of(input);
  return total;
}

bool Engine::write_record(ConstBytes bytes) {
  size_t written = 0;
  if (SSL_write_ex(session_.get(), bytes.data(), bytes.size(), &written) == 1) return true;
  failure = Error(ErrorCode::malformed, "tls", failure_of(*session_));
  return false;
}

void Engine::encrypt(const std::vector<ConstBytes>& slices) {
  size_t left = 0;
  for (const ConstBytes slice : slices) left += slice.size();
  seal_output();
  room_ = Buffer::allocate(left + (left / kRecordBytes + 1) * kRecordOverhead);
  std::array<uint8_t, kRecordBytes> gathered;
  size_t have = 0;
  ERR_clear_error();
  for (ConstBytes slice : slices) {
    while (!slice.empty()) {
      if (cancelled_) return;
      const std::lock_guard lock(touching_);
      if (cancelled_) return;
      ConstBytes part = slice.first(std::min(slice.size(), kRecordBytes - have));
      slice = slice.subspan(part.size());
      left -= part.size();
      const bool completes = have + part.size() == kRecordBytes || left == 0;
      if (have > 0 || !completes) {
        std::memcpy(gathered.data() + have, part.data(), part.size());
        part = {gathered.data(), have += part.size()};
      }
      if (!completes) continue;
      if (!write_record(part)) return;
      have = 0;
    }
  }
}

void Engine::say_goodbye() {
  SSL_shutdown(session_.get());
  ERR_clear_error();
}

void Engine::cancel() {
  cancelled_ = true;
  const std::lock_guard lock(touching_);
}

}  // namespace weir::tls
