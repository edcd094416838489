#pragma once
#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/beast/core/role.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/tls/context.h"

namespace weir::web {

/// A connection with a deadline, plain or TLS, as one type: Beast is then compiled only once. At most one read and one
/// write may be in flight. Used on the web thread; no handler is called before the function that took it has returned.
class WebStream {
 public:
  using Socket = boost::asio::ip::tcp::socket;
  using executor_type = Socket::executor_type;
  enum class Handshake : uint8_t { done, plain_text, bad_certificate, failed };

  explicit WebStream(Socket socket);

  /// After `plain_text` the peer has sent something else than TLS, and the stream stays plain.
  void accept_tls(std::shared_ptr<const tls::Context> context, std::function<void(Handshake)> done);
  /// Null on a plain stream.
  const ssl_st* tls() const;
  /// Why the handshake has failed.
  const std::string& failure() const;

  /// At the deadline the stream is closed.
  void expires_after(std::chrono::milliseconds time);
  void expires_never();
  /// Tells the peer that nothing more will be sent.
  void shut_down();
  void close();
  Socket& socket();
  executor_type get_executor() { return socket().get_executor(); }

  template <class Buffers, class Handler>
  void async_read_some(const Buffers& buffers, Handler&& handler) {
    boost::asio::mutable_buffer first;
    const auto end = boost::asio::buffer_sequence_end(buffers);
    for (auto at = boost::asio::buffer_sequence_begin(buffers); at != end && first.size() == 0; ++at) first = *at;
    read(first, copyable(std::forward<Handler>(handler)));
  }
  template <class Buffers, class Handler>
  void async_write_some(const Buffers& buffers, Handler&& handler) {
    std::vector<boost::asio::const_buffer> all;
    const auto end = boost::asio::buffer_sequence_end(buffers);
    for (auto at = boost::asio::buffer_sequence_begin(buffers); at != end; ++at)
      if (const boost::asio::const_buffer one = *at; one.size() > 0) all.push_back(one);
    write(all, copyable(std::forward<Handler>(handler)));
  }

 private:
  using Done = std::function<void(boost::system::error_code, size_t)>;
  struct State;

  template <class Handler>
  static Done copyable(Handler&& handler) {
    return [kept = std::make_shared<std::decay_t<Handler>>(std::forward<Handler>(handler))](
               boost::system::error_code error, size_t count) { (*kept)(error, count); };
  }
  void read(boost::asio::mutable_buffer into, Done done);
  void write(const std::vector<boost::asio::const_buffer>& buffers, Done done);

  std::shared_ptr<State> state_;
};

/// Beast finds these two by the type of their argument.
inline void beast_close_socket(WebStream& stream) { stream.close(); }
template <class Handler>
void async_teardown(boost::beast::role_type /*role*/, WebStream& stream, Handler&& handler) {
  stream.shut_down();
  boost::asio::post(stream.get_executor(),
                    [kept = std::forward<Handler>(handler)]() mutable { kept(boost::system::error_code()); });
}

}  // namespace weir::web
