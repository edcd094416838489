#pragma once
#include <functional>
#include <memory>
#include <string>

#include "base/io/runtime.h"
#include "base/util/buffer.h"
#include "base/util/check.h"
#include "base/util/fifo.h"
#include "broker/diagnosis/refusals/cause.h"
#include "broker/net/client_session.h"
#include "broker/net/frame_socket.h"
#include "broker/net/net_memory.h"

namespace weir::broker {

class Connection;
using ConnectionPtr = std::shared_ptr<Connection>;

/// The reasons to close a connection that need not be counted. Any other is a RefusalCause.
enum class Closing : uint8_t { client_left, idle, node_stops, refusal_counted };

/// The place of one request in its connection's order of responses. Call reply(), skip(), close_connection() or
/// refuse() exactly once, at any time, even after the connection has closed. Destroying an unused ticket closes the
/// connection: a request without a response would block all those behind it.
class ReplyTicket {
 public:
  ReplyTicket(ConnectionPtr connection, uint64_t number) : connection_(std::move(connection)), number_(number) {}
  ReplyTicket(ReplyTicket&&) noexcept = default;
  ReplyTicket& operator=(ReplyTicket&&) noexcept = default;
  ~ReplyTicket();
  /// Sends the frame (length prefix included) once all earlier requests are answered.
  void reply(BufferChain frame);
  /// Completes the request without a response (acks=0).
  void skip();
  /// See Connection::close() and Connection::refuse().
  void close_connection(Closing why);
  void refuse(RefusalCause cause, const std::string& why);
  /// Takes no further request of the connection until the response to this one is sent. For responses so large that a
  /// client may have only one at a time.
  void hold_others();
  Connection& connection() {
    CHECK(connection_ != nullptr, "ticket used twice");
    return *connection_;
  }

 private:
  ConnectionPtr connection_;
  uint64_t number_;
};

/// Receives the requests of all connections: frames without their length prefix, in order per connection.
class FrameHandler {
 public:
  virtual ~FrameHandler() = default;
  virtual void on_frame(Buffer frame, ReplyTicket ticket) = 0;
  /// Whether the request may begin while earlier ones of the connection have no response yet. Otherwise it waits.
  virtual bool may_overlap(const Connection& connection, const Buffer& frame) const = 0;
  /// No further request will come. The open ones may still get their responses.
  virtual void on_input_ended(Connection& connection) = 0;
  /// Counts a refusal, just before the connection is closed.
  virtual void on_refused(Connection& connection, RefusalCause cause, const std::string& why) = 0;
  virtual void on_closed(Connection& connection) = 0;
};

struct ConnectionLimits {
  size_t request_bytes_max = 100 << 20;  // socket.request.max.bytes
  size_t requests_in_flight_max = 1024;  // beyond that, the socket is not read until responses are sent
  // The same for the size of these requests. A producer that gets further ahead only pushes records out of the tail
  // cache before the followers have fetched them.
  size_t unanswered_bytes_max = 4 << 20;
  // The same for the memory of unsent responses. Other nodes may have more, because their next request acknowledges
  // records and should be read soon.
  size_t held_bytes_max = 1 << 20, peer_held_bytes_max = 64 << 20;
};

/// One accepted connection: takes frames (frame_socket.h), keeps responses in order, and sends them together at the end
/// of the turn, in pieces, which shows whether the client reads them. While it, or all connections together, hold too
/// much memory (net_memory.h), no further request is taken. Lives on its shard's thread; operations in flight and
/// tickets keep it alive. When the client closes its sending side, it is closed once all responses are sent.
class Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(io::Runtime& runtime, std::shared_ptr<FrameSocket> socket, io::Endpoint local, io::Endpoint peer,
             std::string listener, FrameHandler& handler, NetMemory& memory, const ConnectionLimits& limits);
  ~Connection();

  /// What the socket of a connection needs.
  static FrameLimits frame_limits(const ConnectionLimits& limits);

  /// Takes requests from now on.
  void start();
  void close(Closing why);
  /// Counts the refusal, closes the connection, and logs a warning, rate-limited (log_limit.h).
  void refuse(RefusalCause cause, const std::string& why);
  /// The same without the warning.
  void refuse_quietly(RefusalCause cause, const std::string& why);
  bool closed() const { return closed_; }
  /// Whether the client has closed the connection, or only its sending side: the two look the same.
  bool client_left() const { return session.input.ended(); }
  bool is_peer() const { return answers_ == &memory_.peer_answers; }
  size_t open_requests() const { return slots_.size(); }
  /// Takes further requests if there is memory for them now.
  void go_on();
  /// The same in the next turn.
  void continue_soon();
  /// Takes no further request until resume().
  void pause() { paused_ = true; }
  void resume();
  /// Marks this as another node's connection: its responses count against a separate limit.
  void count_as_peer();
  /// Takes no further request before `until`.
  void mute_until(MonoTime until);
  /// See ReplyTicket::hold_others(). Precondition: a request is waiting for its response.
  void hold_others() { others_held_ = true; }
  /// Like hold_others(), but notices meanwhile if the client leaves.
  void hold_others_and_listen() { others_held_ = listens_ = true; }
  /// Takes no further request, and closes once the open ones are answered and their responses sent. The caller has
  /// counted the refusal.
  void close_when_sent();
  /// The sizes of the frames whose length has not arrived yet.
  void limit_frames(size_t least, size_t most) { socket_->limit_frames(least, most); }
  void unlimit_frames() { limit_frames(FrameLimits().frame_bytes_min, limits_.request_bytes_max); }

  const io::Endpoint& local() const { return local_; }
  const io::Endpoint& peer() const { return peer_; }
  const std::string& listener() const { return listener_; }
  MonoTime last_active() const { return last_active_; }
  /// For how long in all the node has not read the socket, and so may have kept requests waiting there.
  Duration time_unread() const { return time_unread_ + (receiving_ ? Duration{0} : runtime_.now() - received_at_); }
  /// How many bytes the receive in flight waits for; 0 if there is none.
  size_t awaited_bytes() const { return receiving_ ? awaited_bytes_ : 0; }
  /// Bytes of unsent responses, and when the last ones were sent.
  size_t held_bytes() const { return held_; }
  MonoTime last_taken() const { return last_taken_; }
  AnswerMemory& answer_memory() { return *answers_; }

  ClientSession session;

 private:
  friend class ReplyTicket;
  struct Operation : io::Completion {
    Connection* owner = nullptr;
  };
  struct Slot {
    bool answered = false;
    RequestMemory::Lane lane = 0;
    size_t request_bytes = 0, cost = 0;
    BufferChain frame;
  };
  /// A response being sent. All of its memory counts until its last byte is sent.
  struct Leaving {
    size_t unsent = 0, cost = 0;
  };

  void receive();
  void on_received(int32_t result);
  void take_frames();
  void refuse_frame(const Error& error);
  bool has_room_to_receive();
  void end_input();
  bool may_take();
  void hold(size_t bytes);
  void let_go(size_t bytes);
  void leave_answer_memory();
  void answer(uint64_t number, BufferChain frame);
  void flush_soon();
  void flush();
  void on_sent(int32_t result);
  void left(size_t bytes);
  void end_if_sent();
  void keep_alive();
  void release_when_idle();

  io::Runtime& runtime_;
  std::shared_ptr<FrameSocket> socket_;
  io::Endpoint local_, peer_;
  std::string listener_;
  FrameHandler& handler_;
  NetMemory& memory_;
  AnswerMemory* answers_;
  RequestMemory::Arrival arrival_{*this};
  const ConnectionLimits& limits_;

  Operation recv_, send_;
  bool receiving_ = false, sending_ = false, closed_ = false, flush_planned_ = false, handling_ = false;
  bool started_ = false, paused_ = false;
  bool counted_ = false;      // it is among the connections of answers_
  bool stopped_ = false;      // socket_ may hold requests that were not taken
  bool others_held_ = false;  // set by hold_others() until all responses are sent
  bool listens_ = false;      // likewise, by hold_others_and_listen()
  bool ending_ = false;       // set by close_when_sent(), and at the end of the input
  Buffer waiting_frame_;      // a request that must not overlap the open ones
  io::Timer mute_{[this] { go_on(); }};
  std::shared_ptr<Connection> self_;  // while operations are in flight, or a flush is planned

  size_t unanswered_bytes_ = 0, awaited_bytes_ = 0;
  MonoTime last_active_, last_taken_, received_at_;
  Duration time_unread_{0};  // before the last receive began

  uint64_t next_number_ = 0, first_number_ = 0;
  Fifo<Slot> slots_;
  Fifo<Buffer> unsent_;
  BufferChain sending_frames_;
  Fifo<Leaving> leaving_;
  size_t held_ = 0;
};

}  // namespace weir::broker
