#include "broker/net/connection.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "base/text/diag.h"
#include "base/util/check.h"

namespace weir::broker {
namespace {
constexpr size_t kSlicesPerSend = 512;
// A send that ends shows that the client still reads. Other nodes are faster, and fewer sends cost less.
constexpr size_t kBytesPerSend = 512 << 10, kBytesPerPeerSend = 4 << 20;
constexpr size_t kLargeBlock = 4 << 20;
constexpr size_t kFrameBytesAtOnce = 2 << 20;
// Requests a connection may have in progress while answer memory is full; a follower's fetches overlap.
constexpr size_t kInWorkWhenFull = 4;

/// The memory that a response holds. Its slices may be parts of larger blocks, shared with others or not.
size_t cost_of(const BufferChain& frame) {
  size_t cost = 0;
  for (const Buffer& b : frame)
    cost += b.block_size() >= kLargeBlock ? b.block_size() : std::min(b.block_size(), 2 * b.size());
  return cost;
}
}  // namespace

ReplyTicket::~ReplyTicket() {
  if (connection_) connection_->refuse_quietly(RefusalCause::request_dropped, "a request was dropped unanswered");
}

void ReplyTicket::reply(BufferChain frame) {
  CHECK(connection_ != nullptr, "ticket used twice");
  ConnectionPtr c = std::move(connection_);
  c->answer(number_, std::move(frame));
}

void ReplyTicket::skip() { reply({}); }

void ReplyTicket::close_connection(Closing why) {
  ConnectionPtr c = std::move(connection_);
  c->close(why);
}

void ReplyTicket::refuse(RefusalCause cause, const std::string& why) {
  ConnectionPtr c = std::move(connection_);
  c->refuse(cause, why);
}

void ReplyTicket::hold_others() { connection_->others_held_ = true; }

Connection::Connection(io::Runtime& runtime, std::shared_ptr<FrameSocket> socket, io::Endpoint local, io::Endpoint peer,
                       std::string listener, FrameHandler& handler, NetMemory& memory, const ConnectionLimits& limits)
    : runtime_(runtime),
      socket_(std::move(socket)),
      local_(std::move(local)),
      peer_(std::move(peer)),
      listener_(std::move(listener)),
      handler_(handler),
      memory_(memory),
      answers_(&memory.answers),
      limits_(limits),
      last_active_(runtime.now()),
      last_taken_(runtime.now()),
      received_at_(runtime.now()) {
  session.identity.host = peer_.host;
  recv_.owner = send_.owner = this;
  recv_.done = [](io::Completion& c, int32_t result) noexcept {
    static_cast<Operation&>(c).owner->on_received(result);
  };
  send_.done = [](io::Completion& c, int32_t result) noexcept { static_cast<Operation&>(c).owner->on_sent(result); };
}

Connection::~Connection() { CHECK(!receiving_ && !sending_, "connection destroyed with an operation in flight"); }

FrameLimits Connection::frame_limits(const ConnectionLimits& limits) {
  return {.begin_bytes_max = kFrameBytesAtOnce, .frame_bytes_max = limits.request_bytes_max};
}

void Connection::start() {
  started_ = true;
  receive();
}

void Connection::close(Closing why) {
  if (closed_) return;
  closed_ = true;
  static constexpr const char* kReasons[] = {"the client left", "idle", "the node stops", "refused"};
  WEIR_DEBUG("connection {} closed: {}", peer_.to_string(), kReasons[static_cast<size_t>(why)]);
  end_input();
  for (const Slot& slot : slots_) {
    if (!slot.answered) memory_.requests.give(slot.lane, slot.request_bytes);
  }
  socket_->close();
  runtime_.disarm(mute_);
  slots_.clear();
  unsent_.clear();
  leaving_.clear();
  leave_answer_memory();
  auto keep = shared_from_this();
  runtime_.defer([keep] { keep->handler_.on_closed(*keep); });
}

void Connection::end_input() {
  if (client_left()) return;
  session.input.end();
  ending_ = true;
  waiting_frame_ = {};
  RequestMemory::release(arrival_);
  runtime_.defer([keep = shared_from_this()] { keep->handler_.on_input_ended(*keep); });
}

void Connection::refuse(RefusalCause cause, const std::string& why) {
  if (closed_) return;
  if (memory_.refusals.take(runtime_.now())) {
    const std::string software = " (" + session.software_name + " " + session.software_version + ")";
    WEIR_WARN("closing {}{}: {}", peer_.to_string(), session.software_name.empty() ? "" : software, why);
  }
  refuse_quietly(cause, why);
}

void Connection::refuse_quietly(RefusalCause cause, const std::string& why) {
  if (closed_) return;
  handler_.on_refused(*this, cause, why);
  close(Closing::refusal_counted);
}

/// A connection with no unsent answers may always accept a request. Before its login, it has one at a time.
bool Connection::may_take() {
  if (!session.authenticated) others_held_ = true;
  if (others_held_ && slots_.empty() && held_ == 0) others_held_ = listens_ = false;
  return !others_held_ && !paused_ && !ending_ && !mute_.armed() && slots_.size() < limits_.requests_in_flight_max &&
         unanswered_bytes_ < limits_.unanswered_bytes_max &&
         held_ < (is_peer() ? limits_.peer_held_bytes_max : limits_.held_bytes_max) &&
         ((held_ == 0 && slots_.size() < kInWorkWhenFull) || !answers_->bytes.full()) &&
         (slots_.empty() || is_peer() || !memory_.requests.bytes.full());
}

void Connection::hold(size_t bytes) {
  if (bytes == 0) return;
  if (held_ == 0) last_taken_ = runtime_.now();
  if (!std::exchange(counted_, true)) answers_->connections.insert(this);
  held_ += bytes;
  answers_->bytes.take(bytes);
}

void Connection::let_go(size_t bytes) {
  if (bytes == 0) return;
  held_ -= bytes;
  answers_->bytes.give(bytes);
}

void Connection::leave_answer_memory() {
  if (std::exchange(counted_, false)) answers_->connections.erase(this);
  let_go(held_);
}

void Connection::count_as_peer() {
  if (is_peer() || closed_) return;
  const size_t held = held_;
  leave_answer_memory();
  answers_ = &memory_.peer_answers;
  hold(held);
}

void Connection::mute_until(MonoTime until) {
  if (!closed_ && until > (mute_.armed() ? mute_.due() : runtime_.now())) runtime_.arm(mute_, until);
}

void Connection::close_when_sent() {
  ending_ = true;
  end_if_sent();
}

void Connection::end_if_sent() {
  if (ending_ && slots_.empty() && leaving_.empty())
    close(client_left() ? Closing::client_left : Closing::refusal_counted);
}

void Connection::go_on() {
  end_if_sent();
  if (client_left() || !started_ || handling_ || receiving_) return;
  if (stopped_) {
    auto keep = shared_from_this();
    stopped_ = false;
    handling_ = true;
    take_frames();
    handling_ = false;
  }
  receive();
}

void Connection::continue_soon() {
  runtime_.post([keep = shared_from_this()] { keep->go_on(); });
}

void Connection::resume() {
  paused_ = false;
  runtime_.defer([keep = shared_from_this()] { keep->go_on(); });
}

void Connection::receive() {
  if (client_left() || receiving_ || handling_) return;
  stopped_ = stopped_ || !may_take();
  // Only a receive shows the end of the input. It brings at most one chunk of further requests.
  if (stopped_ && !(listens_ && waiting_frame_.empty() && socket_->is_drained())) return;
  if (!has_room_to_receive()) return;
  stopped_ = false;
  time_unread_ = time_unread();
  receiving_ = true;
  keep_alive();
  socket_->receive(recv_);
}

void Connection::on_received(int32_t result) {
  receiving_ = false;
  received_at_ = runtime_.now();
  if (result < 0) {
    close(Closing::client_left);
  } else if (result == 0) {
    end_input();
    end_if_sent();
  } else if (!closed_) {
    last_active_ = runtime_.now();
    handling_ = true;
    take_frames();
    handling_ = false;
    receive();
  }
  release_when_idle();
}

void Connection::take_frames() {
  size_t taken = 0;
  while (!closed_) {
    const bool others_turn = !memory_.may_take(taken, runtime_.now());
    if (others_turn || !may_take()) {
      stopped_ = true;
      if (others_turn) continue_soon();
      return;
    }
    auto frame = waiting_frame_.empty() ? socket_->next() : std::optional(std::exchange(waiting_frame_, {}));
    if (!frame) return refuse_frame(frame.error());
    if (!*frame) return;
    if (!slots_.empty() && !handler_.may_overlap(*this, **frame)) {
      waiting_frame_ = std::move(**frame);
      stopped_ = true;
      return;
    }
    ++taken;
    memory_.took_one(runtime_.now());
    slots_.push_back({.lane = session.produced.lane, .request_bytes = (*frame)->size()});
    unanswered_bytes_ += (*frame)->size();
    memory_.requests.take(session.produced.lane, (*frame)->size());
    RequestMemory::release(arrival_);
    handler_.on_frame(std::move(**frame), ReplyTicket(shared_from_this(), next_number_++));
  }
}

void Connection::refuse_frame(const Error& error) {
  if (socket_->reader().met_tls())
    return refuse(RefusalCause::tls_failed, "it began a TLS handshake, but the listener " + listener_ +
                                                " has no TLS; check its port and security.protocol");
  const int32_t length = socket_->reader().refused_length();
  const RefusalCause cause = length >> 24 >= 'A'                                    ? RefusalCause::not_kafka
                             : std::cmp_less(length, FrameLimits().frame_bytes_min) ? RefusalCause::malformed_request
                                                                                    : RefusalCause::request_too_large;
  refuse(cause, "request of " + error.detail +
                    (session.authenticated ? " (socket.request.max.bytes)"
                                           : " before its login (sasl.server.max.receive.size)"));
}

/// Other nodes do not wait behind clients.
bool Connection::has_room_to_receive() {
  const FrameReader& reader = socket_->reader();
  awaited_bytes_ = 1;
  if (reader.frame_bytes() == 0 || is_peer()) return true;
  RequestMemory& memory = arrival_.memory_or(session.authenticated ? memory_.requests : memory_.logins);
  if (!memory.ask(arrival_,
                  {reader.received_bytes(), reader.bytes_after_receive(), reader.frame_bytes(), session.produced.lane},
                  runtime_.now()))
    return false;
  // Once memory is scarce, it matters more to see each connection's progress than to save wake-ups.
  const bool scarce = memory.bytes.used() > memory.bytes.limit() / 4;
  socket_->set_low_water_mark_max(scarce ? RequestMemory::kProgressBytes : FrameLimits().low_water_mark_max);
  awaited_bytes_ = reader.awaited_bytes();
  return true;
}

void Connection::answer(uint64_t number, BufferChain frame) {
  if (closed_) return;
  CHECK(number >= first_number_ && number - first_number_ < slots_.size(), "answer to a request that is not open",
        number);
  Slot& slot = slots_[number - first_number_];
  CHECK(!slot.answered, "request answered twice", number);
  slot.answered = true;
  slot.frame = std::move(frame);
  unanswered_bytes_ -= slot.request_bytes;
  memory_.requests.give(slot.lane, slot.request_bytes);
  slot.cost = cost_of(slot.frame);
  hold(slot.cost);
  bool moved = false;
  while (!slots_.empty() && slots_.front().answered) {
    const size_t size = chain_size(slots_.front().frame);
    if (size > 0) leaving_.push_back({size, slots_.front().cost});
    for (Buffer& b : slots_.front().frame) {
      if (!b.empty()) unsent_.push_back(std::move(b));
    }
    slots_.pop_front();
    ++first_number_;
    moved = true;
  }
  if (moved) flush_soon();
}

void Connection::flush_soon() {
  if (flush_planned_ || sending_) return;
  flush_planned_ = true;
  keep_alive();
  runtime_.defer([this] {
    flush_planned_ = false;
    flush();
    go_on();  // responses may have freed memory
    release_when_idle();
  });
}

void Connection::flush() {
  if (closed_ || sending_ || unsent_.empty()) return;
  sending_ = true;
  size_t room = is_peer() ? kBytesPerPeerSend : kBytesPerSend;
  while (room > 0 && !unsent_.empty() && sending_frames_.size() < kSlicesPerSend) {
    Buffer& front = unsent_.front();
    const size_t size = std::min(room, front.size());
    room -= size;
    if (size == front.size()) {
      sending_frames_.push_back(std::move(front));
      unsent_.pop_front();
    } else {
      sending_frames_.push_back(front.slice(0, size));
      front = front.slice(size);
    }
  }
  socket_->send(sending_frames_, send_);
}

void Connection::on_sent(int32_t result) {
  sending_ = false;
  if (!closed_) {
    if (result < 0) {
      close(Closing::client_left);
    } else {
      left(chain_size(sending_frames_));
      last_active_ = last_taken_ = runtime_.now();
      if (!unsent_.empty()) flush_soon();
      go_on();
    }
  }
  sending_frames_.clear();
  release_when_idle();
}

void Connection::left(size_t bytes) {
  while (bytes > 0) {
    Leaving& first = leaving_.front();
    const size_t part = std::min(bytes, first.unsent);
    bytes -= part;
    first.unsent -= part;
    if (first.unsent > 0) return;
    let_go(first.cost);
    leaving_.pop_front();
  }
}

void Connection::keep_alive() {
  if (!self_) self_ = shared_from_this();
}

/// May destroy this object.
void Connection::release_when_idle() {
  if (!receiving_ && !sending_ && !flush_planned_) self_.reset();
}

}  // namespace weir::broker
