#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/io/background_work.h"
#include "base/io/stream.h"
#include "base/tls/context.h"
#include "base/util/fifo.h"
#include "broker/net/frame_reader.h"
#include "broker/net/network_threads.h"

namespace weir::tls {
class TlsStream;
}

namespace weir::broker {

/// The socket of one connection, plain or with TLS, which splits what arrives into frames. Its owner lives on the
/// event loop, and gets all callbacks there. The work on bytes is done by a network thread, or else by the loop.
///
/// It reads nothing that its owner has not asked for, so push-back and the limits on memory are the same either way.
/// At most one receive and one send are in flight, and all that they use belongs to the network thread until they end.
/// The owner calls close(), and keeps the object until its completions have been called.
class FrameSocket : public std::enable_shared_from_this<FrameSocket> {
 public:
  struct Options {
    FrameLimits frames;
    NetworkThread* thread = nullptr;  // null: the socket stays on the loop
    /// A network thread calls it for long frames (frame_crcs.h).
    void (*check_crcs)(Buffer& frame) = nullptr;
    std::shared_ptr<const tls::Context> tls;
    std::string host;                          // see tls::TlsStream
    io::BackgroundWork* handshakes = nullptr;  // likewise; a lane of the socket's thread
  };
  /// Takes over `socket`, a connection of `loop` with no operation in flight.
  static std::shared_ptr<FrameSocket> open(io::Runtime& loop, io::SocketId socket, Options options);

  /// With TLS, call it first. `principal` and the errors are those of tls::TlsStream. close() cancels `done`.
  using HandshakeDone = std::function<void(const Status& handshake, const std::string& principal)>;
  void shake_hands(HandshakeDone done);
  /// Waits for more bytes; the result is that of Net::recv(). Precondition: next() has returned nullopt.
  void receive(io::Completion& completion);
  /// As Net::send(). `bytes` must stay as it is until the send has ended.
  void send(const BufferChain& bytes, io::Completion& completion);
  /// Operations in flight end with -ECANCELED.
  void close();

  /// As FrameReader::next(). Precondition for it and for reader(): no receive is in flight.
  Result<std::optional<Buffer>> next();
  const FrameReader& reader() const;
  /// Whether next() has returned all that was received.
  bool is_drained() const { return frames_.empty() && !bad_length_ && reader().is_between_frames(); }
  /// The sizes of the frames whose length has not arrived yet.
  void limit_frames(size_t least, size_t most);
  /// See FrameReader. Precondition: no receive is in flight.
  void set_low_water_mark_max(size_t bytes) { reader_.set_low_water_mark_max(bytes); }
  /// Why the last operation failed, if there is more to say than its errno.
  const std::string& failure() const { return failure_; }

 private:
  struct Operation : io::Completion {
    FrameSocket* socket = nullptr;
    io::Completion* owners = nullptr;  // the loop's; set while it is in flight
    bool in_stream = false;            // the thread's
    std::string failure;
  };
  FrameSocket(io::Runtime& loop, Options options);
  template <class Task>
  void on_thread(Task task);
  template <class Task>
  void on_loop(Task task);
  void deliver(Operation& operation, int32_t result);

  // These run on the network thread.
  void open_stream(io::SocketId socket);
  void split_frames(size_t received);
  void stream_ended(Operation& operation, int32_t result);
  void close_stream();
  void drop_closed_stream();

  io::Runtime& loop_;

  // The loop's.
  bool closed_ = false;
  size_t frame_bytes_min_, frame_bytes_max_;
  HandshakeDone on_handshake_;
  std::string failure_;

  // The thread's while the receive is in flight, otherwise the loop's.
  Operation receive_;
  FrameReader reader_;
  Fifo<Buffer> frames_;
  std::optional<Error> bad_length_;
  Operation send_;

  // The thread's.
  const Options options_;
  std::unique_ptr<io::Stream> stream_;
  tls::TlsStream* encrypted_ = nullptr;  // the same, with TLS
  std::vector<ConstBytes> slices_;
  bool stream_closed_ = false;
};

}  // namespace weir::broker
