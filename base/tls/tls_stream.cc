#include "base/tls/tls_stream.h"

#include <algorithm>
#include <cerrno>

#include "base/tls/engine.h"
#include "base/util/check.h"

namespace weir::tls {
namespace {

constexpr size_t kInlineBytesMax = 64 << 10;  // about as much work as the pool's two wake-ups
constexpr size_t kPieceBytes = 512 << 10;     // one piece of a send is encrypted while the one before it leaves
constexpr size_t kHandshakeReadBytes = 2 << 10;
constexpr size_t kWireRecordBytesMax = 17 << 10;
constexpr size_t kUnsentMax = 16;  // buffers; more are alerts for a peer that provokes them and does not read
/// For an alert or a goodbye to arrive. A peer that writes to a closed socket would see a reset instead.
/// kafka-python 2.0 writes, sleeps for 100 ms and writes again before it reads.
constexpr Duration kLastWords = std::chrono::milliseconds(300);

}  // namespace

/// All steps are taken in advance(), which runs after every event and never within a call of the stream's owner.
class TlsStream::Link : public std::enable_shared_from_this<Link> {
 public:
  Link(io::Runtime& runtime, io::SocketId socket, std::shared_ptr<Engine> engine, bool speaks_first)
      : runtime_(runtime), socket_(socket), engine_(std::move(engine)), speaks_first_(speaks_first) {
    socket_recv_.owner = socket_send_.owner = this;
    socket_recv_.done = [](io::Completion& c, int32_t r) noexcept { static_cast<Operation&>(c).owner->on_received(r); };
    socket_send_.done = [](io::Completion& c, int32_t r) noexcept { static_cast<Operation&>(c).owner->on_sent(r); };
  }

  void shake_hands(io::BackgroundWork* lane, std::function<void(Status)> done) {
    handshake_lane_ = lane;
    on_handshake_ = std::move(done);
    advance_soon();
  }

  void recv(Bytes into, size_t low_water_mark, io::Completion& completion) {
    CHECK(!recv_ && !on_handshake_, "a stream has at most one recv in flight, after its handshake");
    recv_ = &completion;
    into_ = into;
    low_water_mark_ = low_water_mark;
    advance_soon();
  }

  void send(const std::vector<ConstBytes>& slices, io::Completion& completion) {
    CHECK(!send_ && !on_handshake_, "a stream has at most one send in flight, after its handshake");
    send_ = &completion;
    plain_.assign(slices.rbegin(), slices.rend());
    std::erase_if(plain_, [](ConstBytes slice) { return slice.empty(); });
    send_bytes_ = 0;
    advance_soon();
  }

  void close() {
    if (std::exchange(closed_, true)) return;
    on_handshake_ = nullptr;
    engine_->cancel();
    own_lane_.reset();
    if (busy_ || sending_.size() + unsent_.size() > 0 || end_ || !engine_->established() || engine_->failure) {
      close_socket();
    } else {
      engine_->say_goodbye();
      unsent_ = engine_->take_output();
      flush();
      sending_.empty() ? close_socket() : runtime_.arm_in(last_words_, kLastWords);
    }
    if (recv_ != nullptr || send_ != nullptr) advance_soon();
  }

  const std::string& principal() const { return engine_->principal; }
  std::string failure() const { return !busy_ && engine_->failure ? engine_->failure->detail : ""; }

 private:
  struct Operation : io::Completion {
    Link* owner = nullptr;
    std::shared_ptr<Link> in_flight;
  };

  void close_socket() {
    runtime_.disarm(last_words_);
    if (socket_ >= 0) runtime_.net().close(std::exchange(socket_, -1));
  }

  void advance_soon() {
    if (std::exchange(advance_planned_, true)) return;
    runtime_.defer([self = shared_from_this()] {
      self->advance_planned_ = false;
      self->advance();
    });
  }

  static void complete(io::Completion*& operation, int32_t result) {
    if (io::Completion* completion = std::exchange(operation, nullptr)) completion->done(*completion, result);
  }

  void advance() {
    const auto keep = shared_from_this();
    // The owner may close the stream, or begin the next operation, in each completion.
    if (!closed_ && !busy_) on_handshake_ ? advance_handshake() : advance_recv();
    if (!closed_ && !busy_ && send_ != nullptr) advance_send();
    if (closed_) {
      complete(send_, -ECANCELED);
      if (!socket_recv_.in_flight) complete(recv_, -ECANCELED);
    }
    flush();
  }

  void advance_handshake() {
    if (last_words_.armed()) return;
    if (!arrived_.empty() || std::exchange(speaks_first_, false)) {
      engine_->input = std::exchange(arrived_, {});
      return in_pool(handshake_lane_, [engine = engine_] { engine->shake_hands(); });
    }
    if (engine_->failure && !unsent_.empty()) return runtime_.arm_in(last_words_, kLastWords);
    if (engine_->failure) return std::exchange(on_handshake_, nullptr)(*engine_->failure);
    if (engine_->established()) return std::exchange(on_handshake_, nullptr)({});
    if (end_)
      return std::exchange(on_handshake_, nullptr)(
          Error(ErrorCode::closed, "tls",
                "it closed the connection during the TLS handshake; check that its listener has TLS"));
    if (!socket_recv_.in_flight) receive_into(Buffer::allocate(kHandshakeReadBytes), 1);
  }

  void advance_send() {
    while (!busy_ && !failed() && !plain_.empty() && unsent_.empty()) encrypt_piece();
    if (busy_) return;
    if (failed()) return complete(send_, send_error_ < 0 ? send_error_ : -EPROTO);
    if (plain_.empty() && unsent_.empty() && sending_.empty()) complete(send_, send_bytes_);
  }

  void advance_recv() {
    if (recv_ == nullptr || socket_recv_.in_flight) return;
    if (!arrived_.empty()) engine_->input = std::exchange(arrived_, {});
    if (*decrypted_ == 0 && !engine_->failure && engine_->has_input()) {
      if (std::min(engine_->input.size(), into_.size()) > kInlineBytesMax)
        return in_pool(nullptr, [engine = engine_, into = into_, size = decrypted_] { *size = engine->decrypt(into); });
      *decrypted_ = engine_->decrypt(into_);
      take_output();
    }
    if (*decrypted_ > 0) return complete(recv_, static_cast<int32_t>(std::exchange(*decrypted_, 0)));
    if (engine_->failure) return complete(recv_, engine_->failure->code == ErrorCode::closed ? 0 : -EPROTO);
    end_ ? complete(recv_, *end_) : receive();
  }

  bool failed() const { return send_error_ < 0 || (engine_->failure && engine_->failure->code != ErrorCode::closed); }

  void encrypt_piece() {
    std::vector<ConstBytes> piece;
    size_t size = 0;
    while (size < kPieceBytes && !plain_.empty()) {
      ConstBytes& next = plain_.back();
      size += piece.emplace_back(next.first(std::min(next.size(), kPieceBytes - size))).size();
      next = next.subspan(piece.back().size());
      if (next.empty()) plain_.pop_back();
    }
    send_bytes_ += static_cast<int32_t>(size);
    if (size > kInlineBytesMax)
      return in_pool(nullptr, [engine = engine_, piece = std::move(piece)] { engine->encrypt(piece); });
    engine_->encrypt(piece);
    take_output();
    flush();
  }

  /// Until `work` has ended, the engine belongs to the pool.
  void in_pool(io::BackgroundWork* lane, std::function<void()> work) {
    if (lane == nullptr && !own_lane_) own_lane_ = std::make_unique<io::BackgroundWork>(runtime_);
    busy_ = true;
    (lane != nullptr ? *lane : *own_lane_).run(std::move(work), [weak = weak_from_this()] {
      const auto self = weak.lock();
      if (!self || self->closed_) return;
      self->busy_ = false;
      self->take_output();
      if (!self->on_handshake_) self->flush();
      self->advance();
    });
  }

  void take_output() {
    for (Buffer& bytes : engine_->take_output()) unsent_.push_back(std::move(bytes));
    if (unsent_.size() > kUnsentMax) engine_->failure = Error(ErrorCode::malformed, "tls", "the peer does not read");
  }

  void receive() {
    // A connection that waits for its next request borrows the owner's buffer.
    if (drained_ && into_.size() <= kInlineBytesMax) return receive_into({}, 1);
    // The engine may hold most of a record already, which the peer no longer owes.
    receive_into(Buffer::allocate(into_.size() + into_.size() / 256 + kWireRecordBytesMax),
                 std::max(low_water_mark_, kWireRecordBytesMax + 1) - kWireRecordBytesMax);
  }

  void receive_into(Buffer own, size_t low_water_mark) {
    receiving_ = std::move(own);
    socket_recv_.in_flight = shared_from_this();
    runtime_.net().set_low_water_mark(socket_, low_water_mark);
    runtime_.net().recv(socket_, receiving_.empty() ? into_ : receiving_.mutable_bytes(), socket_recv_);
  }

  void on_received(int32_t result) {
    const auto keep = std::move(socket_recv_.in_flight);
    const Buffer own = std::move(receiving_);
    if (result > 0) {
      const auto size = static_cast<size_t>(result);
      drained_ = size < (own.empty() ? into_.size() : own.size());
      arrived_ = own.empty() ? Buffer::copy_of(into_.first(size)) : own.slice(0, size);
    } else {
      end_ = result;
    }
    advance();
  }

  void flush() {
    if (socket_ < 0 || !sending_.empty() || unsent_.empty()) return;
    sending_.swap(unsent_);
    socket_send_.in_flight = shared_from_this();
    runtime_.net().send(socket_, {sending_.begin(), sending_.end()}, socket_send_);
  }

  void on_sent(int32_t result) {
    const auto keep = std::move(socket_send_.in_flight);
    sending_.clear();
    if (result < 0) send_error_ = result;
    closed_ ? close_socket() : flush();
    advance();
  }

  io::Runtime& runtime_;
  io::SocketId socket_;
  const std::shared_ptr<Engine> engine_;
  io::BackgroundWork* handshake_lane_ = nullptr;
  std::unique_ptr<io::BackgroundWork> own_lane_;
  io::Timer last_words_{[this] { closed_ ? close_socket() : advance(); }};
  bool speaks_first_, busy_ = false, closed_ = false, advance_planned_ = false;

  // What the owner has asked for.
  std::function<void(Status)> on_handshake_;
  io::Completion *recv_ = nullptr, *send_ = nullptr;
  Bytes into_;
  size_t low_water_mark_ = 1;
  const std::shared_ptr<size_t> decrypted_ = std::make_shared<size_t>(0);  // bytes in `into_`
  std::vector<ConstBytes> plain_;                                          // still to be encrypted, the last first
  int32_t send_bytes_ = 0;

  // The socket.
  Operation socket_recv_, socket_send_;
  Buffer receiving_, arrived_;
  bool drained_ = true;         // the last recv left nothing in it
  std::optional<int32_t> end_;  // the result of the recv that found its end
  BufferChain unsent_, sending_;
  int32_t send_error_ = 0;
};

TlsStream::TlsStream(io::Runtime& runtime, io::SocketId socket, std::shared_ptr<const Context> context,
                     std::string host) {
  const bool client = !host.empty();
  link_ = std::make_shared<Link>(runtime, socket, std::make_shared<Engine>(std::move(context), std::move(host)),
                                 client);
}
TlsStream::~TlsStream() = default;

void TlsStream::shake_hands(io::BackgroundWork* lane, std::function<void(Status)> done) {
  link_->shake_hands(lane, std::move(done));
}
const std::string& TlsStream::principal() const { return link_->principal(); }
void TlsStream::recv(Bytes into, size_t low_water_mark, io::Completion& completion) {
  link_->recv(into, low_water_mark, completion);
}
void TlsStream::send(const std::vector<ConstBytes>& slices, io::Completion& completion) {
  link_->send(slices, completion);
}
void TlsStream::close() { link_->close(); }
std::string TlsStream::failure() const { return link_->failure(); }

}  // namespace weir::tls
