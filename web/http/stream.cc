#include "web/http/stream.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <boost/asio/steady_timer.hpp>
#include <string>

#include "base/text/diag.h"

namespace weir::web {

struct WebStream::State : std::enable_shared_from_this<State> {
  /// A call of OpenSSL's that returns 1 if it has succeeded, and counts the bytes that it moved.
  using Call = std::function<int(SSL*, size_t&)>;

  explicit State(Socket accepted) : socket(std::move(accepted)), deadline(socket.get_executor()) {}

  /// Repeats the call whenever the socket is ready for it. The call comes first, since OpenSSL may hold bytes.
  void run(Call call, Done done) {
    // The descriptor of a closed socket may belong to another connection already.
    if (!socket.is_open() || broken) return end(std::move(done), boost::asio::error::operation_aborted, 0);
    size_t count = 0;
    ERR_clear_error();
    const int result = call(tls.get(), count);
    const int why = result == 1 ? SSL_ERROR_NONE : SSL_get_error(tls.get(), result);
    if (why == SSL_ERROR_NONE) return end(std::move(done), {}, count);
    if (why == SSL_ERROR_ZERO_RETURN) return end(std::move(done), boost::asio::error::eof, 0);
    if (why != SSL_ERROR_WANT_READ && why != SSL_ERROR_WANT_WRITE) {
      broken = true;
      if (SSL_is_init_finished(tls.get()) == 0) {
        bad_certificate = tls::refused_certificate(*tls);
        failure = tls::failure_of(*tls);
        WEIR_DEBUG("https: a handshake has failed: {}", failure);
      }
      return end(std::move(done), boost::asio::error::connection_reset, 0);
    }
    socket.async_wait(why == SSL_ERROR_WANT_READ ? Socket::wait_read : Socket::wait_write,
                      [self = shared_from_this(), call = std::move(call),
                       done = std::move(done)](const boost::system::error_code& error) mutable {
                        error ? done(error, 0) : self->run(std::move(call), std::move(done));
                      });
  }

  void end(Done done, boost::system::error_code error, size_t count) {
    boost::asio::post(socket.get_executor(), [done = std::move(done), error, count] { done(error, count); });
  }

  Socket socket;
  boost::asio::steady_timer deadline;
  tls::Session tls;
  std::string record;  // what is being written; OpenSSL must get the same bytes again if it had to wait
  char first_byte = 0;
  bool broken = false, bad_certificate = false;
  std::string failure;
};

WebStream::WebStream(Socket socket) : state_(std::make_shared<State>(std::move(socket))) {}

WebStream::Socket& WebStream::socket() { return state_->socket; }

const ssl_st* WebStream::tls() const { return state_->tls.get(); }

const std::string& WebStream::failure() const { return state_->failure; }

void WebStream::accept_tls(std::shared_ptr<const tls::Context> context, std::function<void(Handshake)> done) {
  // A peer that says nothing costs no session.
  auto on_first_byte = [state = state_, context = std::move(context), done = std::move(done)](
                           boost::system::error_code error, size_t) {
    constexpr char kHandshakeRecord = 22;  // RFC 8446 §5.1
    if (!error) std::ignore = state->socket.non_blocking(true, error);
    if (error) return done(Handshake::failed);
    if (state->first_byte != kHandshakeRecord) return done(Handshake::plain_text);
    state->tls = context->session();
    if (!state->tls || SSL_set_fd(state->tls.get(), state->socket.native_handle()) != 1) return done(Handshake::failed);
    state->run(
        [](SSL* session, size_t&) { return SSL_accept(session); },
        [state, done](boost::system::error_code failed, size_t) {
          done(!failed ? Handshake::done : state->bad_certificate ? Handshake::bad_certificate : Handshake::failed);
        });
  };
  socket().async_receive(boost::asio::buffer(&state_->first_byte, 1), Socket::message_peek,
                         Done(std::move(on_first_byte)));
}

void WebStream::read(boost::asio::mutable_buffer into, Done done) {
  if (!state_->tls || into.size() == 0) return socket().async_read_some(into, std::move(done));
  state_->run([into](SSL* session, size_t& count) { return SSL_read_ex(session, into.data(), into.size(), &count); },
              std::move(done));
}

void WebStream::write(const std::vector<boost::asio::const_buffer>& buffers, Done done) {
  if (!state_->tls || buffers.empty()) return socket().async_write_some(buffers, std::move(done));
  std::string& record = state_->record;
  record.resize(std::min<size_t>(boost::asio::buffer_size(buffers), SSL3_RT_MAX_PLAIN_LENGTH));
  boost::asio::buffer_copy(boost::asio::buffer(record), buffers);
  state_->run(
      [&record](SSL* session, size_t& count) { return SSL_write_ex(session, record.data(), record.size(), &count); },
      std::move(done));
}

void WebStream::expires_after(std::chrono::milliseconds time) {
  state_->deadline.expires_after(time);
  state_->deadline.async_wait([weak = std::weak_ptr(state_)](boost::system::error_code error) {
    const std::shared_ptr<State> state = weak.lock();
    if (!error && state && state->deadline.expiry() <= std::chrono::steady_clock::now())
      std::ignore = state->socket.close(error);
  });
}

void WebStream::expires_never() { state_->deadline.expires_at(std::chrono::steady_clock::time_point::max()); }

void WebStream::shut_down() {
  if (state_->tls && !state_->broken && socket().is_open()) SSL_shutdown(state_->tls.get());
  boost::system::error_code ignored;
  std::ignore = socket().shutdown(Socket::shutdown_send, ignored);
}

void WebStream::close() {
  boost::system::error_code ignored;
  std::ignore = socket().close(ignored);
}

}  // namespace weir::web
