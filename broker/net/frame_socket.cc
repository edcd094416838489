#include "broker/net/frame_socket.h"

#include <cerrno>
#include <utility>

#include "base/tls/tls_stream.h"
#include "base/util/check.h"

namespace weir::broker {

// A task that holds only pointers is not allocated. The object outlives such a task: on the way to the thread because
// close() follows it, and on the way back because the owner waits for its completion.
template <class Task>
void FrameSocket::on_thread(Task task) {
  options_.thread ? options_.thread->to_thread.add(std::move(task)) : task();
}

template <class Task>
void FrameSocket::on_loop(Task task) {
  options_.thread ? options_.thread->to_loop.add(std::move(task)) : task();
}

FrameSocket::FrameSocket(io::Runtime& loop, Options options)
    : loop_(loop),
      frame_bytes_min_(options.frames.frame_bytes_min),
      frame_bytes_max_(options.frames.frame_bytes_max),
      reader_(options.frames),
      options_(std::move(options)) {
  receive_.socket = send_.socket = this;
  receive_.done = send_.done = [](io::Completion& completion, int32_t result) noexcept {
    auto& operation = static_cast<Operation&>(completion);
    operation.socket->stream_ended(operation, result);
  };
}

std::shared_ptr<FrameSocket> FrameSocket::open(io::Runtime& loop, io::SocketId socket, Options options) {
  std::shared_ptr<FrameSocket> self(new FrameSocket(loop, std::move(options)));
  if (self->options_.thread) {
    self->on_thread([self, loose = loop.net().detach(socket)] {
      self->open_stream(self->options_.thread->runtime.net().attach(loose));
    });
  } else {
    self->open_stream(socket);
  }
  return self;
}

void FrameSocket::open_stream(io::SocketId socket) {
  io::Runtime& runtime = options_.thread ? options_.thread->runtime : loop_;
  if (!options_.tls) {
    stream_ = io::plain_stream(runtime.net(), socket);
    return;
  }
  auto stream = std::make_unique<tls::TlsStream>(runtime, socket, options_.tls, options_.host);
  encrypted_ = stream.get();
  stream_ = std::move(stream);
}

void FrameSocket::shake_hands(HandshakeDone done) {
  CHECK(options_.tls && !closed_, "a handshake needs an open socket with TLS");
  on_handshake_ = std::move(done);
  on_thread([this] {
    encrypted_->shake_hands(options_.handshakes, [this](const Status& handshake) {
      on_loop([self = shared_from_this(), handshake, principal = encrypted_->principal()] {
        if (const HandshakeDone tell = std::exchange(self->on_handshake_, nullptr)) tell(handshake, principal);
      });
    });
  });
}

void FrameSocket::receive(io::Completion& completion) {
  CHECK(!receive_.owners && !closed_, "an open socket has at most one receive in flight");
  CHECK(frames_.empty() && !bad_length_, "frames that were received before were not taken");
  receive_.owners = &completion;
  reader_.set_limits(frame_bytes_min_, frame_bytes_max_);
  on_thread([this] {
    receive_.in_stream = true;
    const Bytes space = reader_.space();
    stream_->recv(space, reader_.low_water_mark(), receive_);
  });
}

void FrameSocket::send(const BufferChain& bytes, io::Completion& completion) {
  CHECK(!send_.owners && !closed_, "an open socket has at most one send in flight");
  send_.owners = &completion;
  on_thread([this, &bytes] {
    send_.in_stream = true;
    slices_.assign(bytes.begin(), bytes.end());
    stream_->send(slices_, send_);
  });
}

void FrameSocket::close() {
  if (std::exchange(closed_, true)) return;
  on_handshake_ = nullptr;
  on_thread([self = shared_from_this()] {
    // A send of an earlier turn of the loop may have arrived in this same turn. It gets to the kernel first.
    if (self->options_.thread && self->send_.in_stream)
      return self->options_.thread->runtime.post([self] { self->close_stream(); });
    self->close_stream();
  });
}

void FrameSocket::close_stream() {
  stream_closed_ = true;
  stream_->close();
  drop_closed_stream();
}

/// A stream must be destroyed on its own thread, but this object may be destroyed on either.
void FrameSocket::drop_closed_stream() {
  if (stream_closed_ && !receive_.in_stream && !send_.in_stream) stream_.reset();
}

void FrameSocket::stream_ended(Operation& operation, int32_t result) {
  operation.in_stream = false;
  if (result <= 0)
    operation.failure = stream_->failure();
  else if (&operation == &receive_)
    split_frames(static_cast<size_t>(result));
  drop_closed_stream();
  on_loop([&operation, result] { operation.socket->deliver(operation, result); });
}

/// Only the first frame may take memory for bytes that have yet to arrive. The owner decides when to begin the next.
void FrameSocket::split_frames(size_t received) {
  reader_.received(received);
  do {
    auto frame = reader_.next();
    if (!frame) bad_length_ = frame.error();
    if (!frame || !*frame) return;
    if (options_.thread && options_.check_crcs && (*frame)->size() >= options_.thread->checked_bytes_min)
      options_.check_crcs(**frame);
    frames_.push_back(std::move(**frame));
  } while (reader_.has_whole_frame());
}

void FrameSocket::deliver(Operation& operation, int32_t result) {
  if (result <= 0) failure_ = std::move(operation.failure);
  io::Completion& completion = *std::exchange(operation.owners, nullptr);
  completion.done(completion, closed_ ? -ECANCELED : result);
}

Result<std::optional<Buffer>> FrameSocket::next() {
  CHECK(!receive_.owners, "frames are taken while more are received");
  if (!frames_.empty()) {
    std::optional<Buffer> frame = std::move(frames_.front());
    frames_.pop_front();
    return frame;
  }
  if (bad_length_) return *bad_length_;
  reader_.set_limits(frame_bytes_min_, frame_bytes_max_);
  return reader_.next();
}

const FrameReader& FrameSocket::reader() const {
  CHECK(!receive_.owners, "the reader is used while it receives");
  return reader_;
}

void FrameSocket::limit_frames(size_t least, size_t most) {
  frame_bytes_min_ = least;
  frame_bytes_max_ = most;
}

}  // namespace weir::broker
