#include "broker/net/peer_client.h"

#include <algorithm>
#include <cerrno>
#include <list>

#include "base/text/diag.h"
#include "base/text/ip_address.h"
#include "base/util/check.h"
#include "base/wire/frame.h"
#include "base/wire/messages/api_versions.h"
#include "base/wire/messages/broker_registration.h"
#include "base/wire/messages/fetch.h"
#include "base/wire/messages/vote.h"
#include "broker/net/frame_crcs.h"
#include "broker/net/frame_socket.h"
#include "broker/net/peer_login.h"
#include "replication/call.h"

namespace weir::broker {
namespace {
constexpr FrameLimits kFrames{.chunk_bytes = 64 << 10,
                              .direct_bytes_max = 4 << 20,
                              .begin_bytes_max = 512u << 20,
                              .frame_bytes_min = 4,
                              .frame_bytes_max = INT32_MAX,
                              .low_water_mark_max = 32 << 10};  // bytes that wait in the socket look like silence
constexpr size_t kPeerSendBytesMax = 256 << 10;                 // a send that ends shows that the peer still reads
constexpr Duration kArrivingEvery{200'000'000};
constexpr size_t kForeignFrameBytesMax = 256 << 20;  // from another cluster
constexpr Duration kBackoffMin{5'000'000}, kBackoffMax{200'000'000};
constexpr Duration kLoginBackoffMax = std::chrono::seconds(1), kPeerLoginTimeMax = std::chrono::seconds(10);
constexpr Duration kLookUpAgain = std::chrono::milliseconds(1500);  // TCP has repeated its SYN by then

bool may_move(const std::string& host) { return host != "localhost" && canonical_ip(host).empty(); }

bool carries_records(replication::Lane lane) {
  using enum replication::Lane;
  return lane != quorum && lane != quorum_fetch && lane != controller && lane != heartbeat && lane != probe &&
         lane != identity && lane != view;
}

/// Whether a timeout is held against the peer. On the other lanes it ends the wait of a client or a service.
bool shows_life(replication::Lane lane) {
  using enum replication::Lane;
  return lane == fetch || (!carries_records(lane) && lane != view);
}

/// Whether a response to one of the requests with which a node joins its cluster says that it lacks the right.
bool denies_cluster_action(int16_t api_key, const Buffer& body) {
  const bool has_throttle_time = api_key == wire::FetchRequest::kApiKey ||
                                 api_key == wire::BrokerRegistrationRequest::kApiKey;
  const size_t at = has_throttle_time ? 4 : 0;
  return (has_throttle_time || api_key == wire::VoteRequest::kApiKey) && body.size() >= at + 2 &&
         static_cast<ErrorCode>(load_be<int16_t>(body.data() + at)) == ErrorCode::cluster_authorization_failed;
}
}  // namespace

using replication::Lane;

/// One outgoing connection with its queue. Shared with its operations in flight, so it may outlive the client that made
/// it. Requests wait until the connection is open: after its TLS handshake and its login, and again while the login is
/// repeated.
class PeerClient::Channel : public std::enable_shared_from_this<Channel> {
 public:
  Channel(io::Runtime& runtime, const io::Leeway& leeway, io::Endpoint endpoint, std::shared_ptr<PeerRoute> route,
          FrameSocket::Options socket_options, std::function<void()> disconnected, std::function<void()> arriving,
          std::function<void(size_t bytes)> received)
      : runtime_(runtime),
        leeway_(leeway),
        endpoint_(std::move(endpoint)),
        route_(std::move(route)),
        socket_options_(std::move(socket_options)),
        disconnected_(std::move(disconnected)),
        arriving_(std::move(arriving)),
        received_(std::move(received)),
        timer_([this] { on_timer(); }) {
    recv_.owner = send_.owner = this;
    recv_.done = [](io::Completion& c, int32_t r) noexcept { static_cast<Operation&>(c).owner->on_received(r); };
    send_.done = [](io::Completion& c, int32_t r) noexcept { static_cast<Operation&>(c).owner->on_sent(r); };
  }

  /// See PeerClient::follow_names().
  void follow_name(BrokerId node, const std::string& cluster_id) { node_ = node, cluster_id_ = cluster_id; }

  void send(int16_t api_key, int16_t version, const std::function<BufferChain(int32_t)>& encode, Duration timeout,
            std::function<void(Result<Buffer>)> done) {
    if (runtime_.now() >= stranger_until_) {
      established_ = false;  // the end of this connection says nothing about the peer
      shut(ErrorCode::connection_failed);
    }
    if (open_ && runtime_.now() >= renew_at_) log_in();
    Pending request = make_request(api_key, version, encode, timeout, std::move(done));
    if (open_) {
      put_out(std::move(request));
    } else {
      waiting_.push_back(std::move(request));
      if (!stream_ && !connecting_) start_connect();
    }
    set_timer();
  }

  /// Closes the connection and fails all pending requests.
  void shut(const Error& error) {
    const bool was_connected = established_;
    auto keep = shared_from_this();
    close_stream();
    runtime_.disarm(timer_);
    for (Pending& p : std::exchange(pending_, {})) fail(p, error);
    for (Pending& p : std::exchange(waiting_, {})) fail(p, error);
    ways_tried_ = 0;
    if (was_connected && disconnected_ && error.code != ErrorCode::cancelled) disconnected_();
  }

  bool is_arriving() const { return is_arriving_; }
  /// The open requests that are likely to get a long response.
  size_t transfers() const { return runtime_.now() - long_response_at_ < flow::kKeptFor ? pending_.size() : 0; }

  void abandon() {
    disconnected_ = arriving_ = nullptr;
    received_ = nullptr;
    abandoned_ = true;
    shut(ErrorCode::cancelled);
  }

 private:
  struct Operation : io::Completion {
    Channel* owner = nullptr;
    uint64_t generation = 0;
    std::shared_ptr<FrameSocket> stream;  // while the operation is in flight
  };
  struct Pending {
    int32_t correlation;
    int16_t api_key, version;
    MonoTime since;    // when it was made, or when a send took some of it or of what comes before it
    Duration timeout;  // without leeway
    std::function<void(Result<Buffer>)> done;
    BufferChain frame;          // until it is put out
    bool of_login = false;      // it has no timeout of its own
    uint64_t sent_at_byte = 0;  // where it ends in the bytes that were put out
  };

  Pending make_request(int16_t api_key, int16_t version, const std::function<BufferChain(int32_t)>& encode,
                       Duration timeout, std::function<void(Result<Buffer>)> done) {
    const int32_t correlation = next_correlation_;
    next_correlation_ = (next_correlation_ + 1) & 0x7fffffff;
    return {correlation, api_key, version, runtime_.now(), timeout, std::move(done), encode(correlation)};
  }

  MonoTime late_at(const Pending& p) const {
    return p.of_login ? MonoTime::max() : leeway_.deadline(std::max(p.since, heard_at_), p.timeout);
  }

  void put_out(Pending request) {
    put_out_bytes_ += chain_size(request.frame);
    request.sent_at_byte = put_out_bytes_;
    for (Buffer& b : std::exchange(request.frame, {})) unsent_.push_back(std::move(b));
    pending_.push_back(std::move(request));
    flush_soon();
  }

  void fail(Pending& request, const Error& error) {
    if (!request.of_login) runtime_.defer([done = std::move(request.done), error] { done(error); });
  }

  void close_stream() {
    if (stream_) std::exchange(stream_, nullptr)->close();
    ++generation_;
    unsent_.clear();
    put_out_bytes_ = sent_bytes_ = 0;
    if (std::exchange(is_arriving_, false) && received_) received_(0);
    login_.reset();
    open_ = established_ = answered_ = false;
    login_deadline_ = renew_at_ = stranger_until_ = MonoTime::max();
  }

  /// The connection has failed. If no request has been put out yet, the waiting ones try the route's next way.
  void lose(const std::string& why) {
    const auto keep = shared_from_this();
    if (!route_ || answered_) return shut(ErrorCode::connection_failed);
    if (foreign())
      return shut(open_ ? Error(ErrorCode::connection_failed)
                        : Error::reason(ErrorCode::sasl_authentication_failed, "login", why));
    route_->failed(way_, why, runtime_.now());
    if (!established_ && ++ways_tried_ < route_->size()) {
      close_stream();
      pending_.clear();
      backoff_ = Duration{0};
      start_connect();
      return set_timer();
    }
    back_off(kLoginBackoffMax);
    shut(ErrorCode::connection_failed);
  }

  bool foreign() const { return route_ && !route_->way(way_).client_id.empty(); }

  void lose_stream() {
    const std::string why = stream_->failure();
    if (why.empty() && foreign()) return lose("it closes the connection; check security.protocol");
    lose(why.empty() ? "it closes the connection; see its log, and compare listener.security.protocol.map on both nodes"
                     : why);
  }

  void back_off(Duration most) {
    backoff_ = std::clamp(backoff_ * 2, kBackoffMin, most);
    retry_at_ = runtime_.now() + backoff_;
  }

  void hold() {
    if (in_flight_++ == 0) self_ = shared_from_this();
  }
  void let_go() {
    if (--in_flight_ == 0) {
      auto last = std::move(self_);  // may destroy this at the end of the scope
    }
  }

  void start_connect() {
    connecting_ = true;
    if (backoff_ > Duration{0} && runtime_.now() < retry_at_) {
      set_timer();
      return;  // on_timer() continues
    }
    connect_started_ = true;
    if (!cluster_id_.empty()) retry_at_ = runtime_.now() + kLookUpAgain;
    Operation& attempt = connects_.emplace_back();
    attempt.owner = this;
    attempt.generation = ++last_connect_;
    attempt.done = [](io::Completion& c, int32_t r) noexcept {
      static_cast<Operation&>(c).owner->on_connected(static_cast<Operation&>(c).generation, r);
    };
    hold();
    runtime_.net().connect(endpoint_, attempt);
  }

  /// Whether retry_at_ begins an attempt: after a back-off, or beside those that have no outcome yet.
  bool will_connect() const {
    return connecting_ && (!connect_started_ || (!cluster_id_.empty() && !waiting_.empty()));
  }

  /// The first success counts, or the failure of the last attempt.
  void on_connected(uint64_t attempt, int32_t result) {
    std::erase_if(connects_, [&](const Operation& o) { return o.generation == attempt; });
    if (!connect_started_ || (result < 0 && attempt != last_connect_)) {
      if (result >= 0) runtime_.net().close(result);
      return let_go();
    }
    if (!cluster_id_.empty()) retry_at_ = runtime_.now();
    connecting_ = connect_started_ = false;
    if (result < 0) {
      back_off(kBackoffMax);
      shut(ErrorCode::connection_failed);
    } else if (abandoned_) {
      runtime_.net().close(result);
    } else {
      ++generation_;
      secure(result);
    }
    let_go();
  }

  void secure(io::SocketId socket) {
    way_ = route_ ? route_->current() : 0;
    const PeerWay* way = route_ ? &route_->way(way_) : nullptr;
    if (way == nullptr) backoff_ = Duration{0};
    const bool usable = way == nullptr || way->unusable.empty();
    FrameSocket::Options options = socket_options_;
    if (foreign()) options.frames.frame_bytes_max = kForeignFrameBytesMax;
    if (way != nullptr && usable) options.tls = way->tls;
    options.host = endpoint_.host.empty() ? "localhost" : endpoint_.host;
    stream_ = FrameSocket::open(runtime_, socket, options);
    if (!options.tls) return usable ? begin() : lose(way->unusable);
    login_deadline_ = runtime_.now() + kPeerLoginTimeMax;
    stream_->shake_hands(
        [this](const Status& handshake, const std::string&) { handshake ? begin() : lose(handshake.error().detail); });
    set_timer();
  }

  void begin() {
    readable_ = generation_;
    receive();
    route_ && route_->way(way_).sasl ? log_in() : open();
  }

  /// Its responses come after those to the open requests, which may be long polls.
  void log_in() {
    open_ = false;
    MonoTime free_at = runtime_.now();
    for (const Pending& p : pending_)
      if (!p.of_login) free_at = std::max(free_at, late_at(p));
    login_deadline_ = free_at + kPeerLoginTimeMax;
    auto send = [this](int16_t api_key, int16_t version, const auto& encode, std::function<void(Result<Buffer>)> done) {
      Pending request = make_request(api_key, version, encode, Duration{0}, std::move(done));
      request.of_login = true;
      put_out(std::move(request));
    };
    auto done = [this](const Result<Duration>& lifetime) {
      if (!lifetime) return answered_ = false, lose(lifetime.error().detail);
      renew_at_ = *lifetime > Duration{0} ? runtime_.now() + *lifetime / 2 : MonoTime::max();
      login_.reset();
      open();
    };
    login_ = std::make_unique<PeerLogin>(runtime_, route_->way(way_), std::move(send), std::move(done));
    login_->start();
    set_timer();
  }

  /// A stale name may lead to another node, which would keep the connection open for ever. That node gets requests for
  /// a moment, so that callers can report whom they have found.
  void check_identity() {
    constexpr int16_t kVersion = 3;
    const auto encode = [](int32_t correlation) {
      return wire::encode_request(wire::ApiVersionsRequest{"weir-node", "1"}, kVersion, correlation,
                                  replication::kPeerClientId);
    };
    const auto done = [this](const Result<Buffer>& body) {
      if (!body) return;
      const auto response = wire::decode<wire::ApiVersionsResponse>(*body, kVersion);
      if (!response || response->identity.incarnation_id.is_zero()) return;
      if (response->identity.cluster_id != cluster_id_ || (node_ >= 0 && response->identity.node_id != node_))
        stranger_until_ = runtime_.now() + kLookUpAgain;
    };
    Pending request = make_request(wire::ApiVersionsRequest::kApiKey, kVersion, encode, Duration{0}, done);
    request.of_login = true;
    put_out(std::move(request));
  }

  void open() {
    if (!established_ && !cluster_id_.empty()) check_identity();
    open_ = established_ = true;
    login_deadline_ = MonoTime::max();
    for (Pending& p : std::exchange(waiting_, {})) put_out(std::move(p));
    set_timer();
  }

  void receive() {
    if (!stream_ || readable_ != generation_ || recv_.stream) return;
    recv_.stream = stream_;
    recv_.generation = generation_;
    hold();
    stream_->receive(recv_);
  }

  void on_received(int32_t result) {
    recv_.stream.reset();
    if (recv_.generation == generation_ && stream_) {
      result <= 0 ? lose_stream() : take_frames();
      if (result > 0 && received_) received_(static_cast<size_t>(result));
    }
    receive();
    let_go();
  }

  void take_frames() {
    uint64_t generation = generation_;
    // A login that is repeated waits for the responses before it. The steps of the login itself have a fixed time.
    if (!pending_.empty() && !pending_.front().of_login) {
      heard_at_ = runtime_.now();
      login_deadline_ = std::max(login_deadline_, late_at(pending_.front()) + kPeerLoginTimeMax);
    }
    while (generation == generation_) {
      auto frame = stream_->next();
      if (!frame) return shut(ErrorCode::malformed);
      if (!*frame) return note_unfinished_frame();
      if ((*frame)->size() >= flow::kOperationBytes) long_response_at_ = runtime_.now();
      is_arriving_ = false;
      take_answer(**frame);
    }
  }

  void note_unfinished_frame() {
    if (stream_->reader().is_between_frames()) return;
    if (!std::exchange(is_arriving_, true)) told_arriving_at_ = runtime_.now();
    if (runtime_.now() - told_arriving_at_ < kArrivingEvery) return;
    told_arriving_at_ = runtime_.now();
    if (arriving_) arriving_();
  }

  void take_answer(const Buffer& frame) {
    if (pending_.empty()) return shut(ErrorCode::malformed);
    Pending p = std::move(pending_.front());
    pending_.pop_front();
    auto parsed = wire::parse_response(frame, p.api_key, p.version);
    if (!parsed || parsed->correlation_id != p.correlation) {
      p.done(Result<Buffer>(ErrorCode::malformed));
      return shut(ErrorCode::malformed);
    }
    if (route_ && !p.of_login) {
      if (!std::exchange(answered_, true)) route_->worked(way_), backoff_ = Duration{0};
      if (denies_cluster_action(p.api_key, parsed->body)) route_->denied(way_, runtime_.now());
    }
    p.done(std::move(parsed->body));
    set_timer();
  }

  void flush_soon() {
    if (flush_planned_) return;
    flush_planned_ = true;
    runtime_.defer([self = shared_from_this()] {
      self->flush_planned_ = false;
      self->flush();
    });
  }

  void flush() {
    if (!stream_ || send_.stream || unsent_.empty()) return;
    send_.stream = stream_;
    send_.generation = generation_;
    for (size_t room = kPeerSendBytesMax; room > 0 && !unsent_.empty();) {
      Buffer& front = unsent_.front();
      room -= sent_.emplace_back(front.slice(0, std::min(room, front.size()))).size();
      front = front.slice(sent_.back().size());
      if (front.empty()) unsent_.pop_front();
    }
    hold();
    stream_->send(sent_, send_);
  }

  void on_sent(int32_t result) {
    send_.stream.reset();
    const size_t bytes = chain_size(sent_);
    sent_.clear();
    if (send_.generation == generation_ && stream_) result < 0 ? lose_stream() : note_sent(bytes);
    flush();
    let_go();
  }

  /// The kernel takes a few bytes also for a frozen peer, so only the requests that were still being sent gain time.
  void note_sent(size_t bytes) {
    for (auto p = pending_.rbegin(); p != pending_.rend() && p->sent_at_byte > sent_bytes_; ++p)
      p->since = runtime_.now();
    sent_bytes_ += bytes;
  }

  void set_timer() {
    MonoTime due = login_deadline_;
    for (const Pending& p : waiting_) due = std::min(due, late_at(p));
    for (const Pending& p : pending_) due = std::min(due, late_at(p));
    if (will_connect()) due = std::min(due, retry_at_);
    if (due == MonoTime::max())
      runtime_.disarm(timer_);
    else if (!timer_.armed() || timer_.due() != due)
      runtime_.arm(timer_, due);
  }

  void on_timer() {
    auto keep = shared_from_this();
    if (will_connect() && runtime_.now() >= retry_at_) start_connect();
    const auto is_late = [&](const Pending& p) { return late_at(p) <= runtime_.now(); };
    // Responses come in order, so a late one blocks all others on this connection.
    if (std::ranges::any_of(pending_, is_late) || (!stream_ && std::ranges::any_of(waiting_, is_late)))
      return shut(ErrorCode::request_timed_out);
    if (runtime_.now() >= login_deadline_)
      return lose("it does not complete the TLS handshake or the login; see its log");
    // A login goes on without its requests: with short timeouts on a busy machine, none might ever be complete.
    for (Pending& p : waiting_)
      if (is_late(p)) fail(p, ErrorCode::request_timed_out);
    std::erase_if(waiting_, is_late);
    set_timer();
  }

  io::Runtime& runtime_;
  const io::Leeway& leeway_;
  io::Endpoint endpoint_;
  std::shared_ptr<PeerRoute> route_;  // null: plaintext
  const FrameSocket::Options socket_options_;
  std::function<void()> disconnected_, arriving_;
  std::function<void(size_t bytes)> received_;
  io::Timer timer_;
  Operation recv_, send_;
  std::list<Operation> connects_;  // a few, since each has a timeout
  uint64_t last_connect_ = 0;
  BrokerId node_ = kNoBroker;
  std::string cluster_id_;  // empty: the endpoint stays where it is
  MonoTime stranger_until_ = MonoTime::max();
  std::shared_ptr<Channel> self_;
  int in_flight_ = 0;
  std::shared_ptr<FrameSocket> stream_;
  std::unique_ptr<PeerLogin> login_;
  uint64_t generation_ = 0;
  uint64_t readable_ = 0;  // the last generation that got past its TLS handshake
  bool connecting_ = false, connect_started_ = false, flush_planned_ = false, abandoned_ = false;
  bool open_ = false, established_ = false, answered_ = false;  // it takes requests; it has ever; one has a response
  size_t way_ = 0, ways_tried_ = 0;
  MonoTime login_deadline_ = MonoTime::max(), renew_at_ = MonoTime::max();
  Duration backoff_{0};
  MonoTime retry_at_;
  int32_t next_correlation_ = 1;
  std::deque<Pending> waiting_, pending_;
  std::deque<Buffer> unsent_;
  BufferChain sent_;
  uint64_t put_out_bytes_ = 0, sent_bytes_ = 0;  // on this connection
  MonoTime heard_at_{INT64_MIN / 2};             // when bytes of a response last arrived
  bool is_arriving_ = false;                     // a part of a response has come
  MonoTime told_arriving_at_, long_response_at_{INT64_MIN / 2};
};

/// One connection attempt with a short timeout, closed at once when it succeeds.
class PeerClient::Probe : public std::enable_shared_from_this<Probe> {
 public:
  Probe(io::Runtime& runtime, std::function<void(bool)> done)
      : runtime_(runtime), done_(std::move(done)), timer_([this] { on_timer(); }) {
    connect_.owner = this;
    connect_.done = [](io::Completion& c, int32_t r) noexcept { static_cast<Operation&>(c).owner->on_connected(r); };
  }
  void start(const io::Endpoint& to, Duration timeout) {
    self_ = shared_from_this();
    // Silence does not prove that the process died; only a refused connection does.
    began_ = runtime_.now();
    timeout_ = timeout;
    runtime_.arm_in(timer_, timeout);
    runtime_.net().connect(to, connect_);
  }

 private:
  struct Operation : io::Completion {
    Probe* owner = nullptr;
  };
  void on_connected(int32_t result) {
    auto last = std::move(self_);
    if (result >= 0) runtime_.net().close(result);
    finish(result >= 0 || (result != -ECONNREFUSED && result != -ECONNRESET));
  }
  void on_timer() {
    const MonoTime due = runtime_.leeway().deadline(began_, timeout_);
    runtime_.now() < due ? runtime_.arm(timer_, due) : finish(true);
  }
  void finish(bool reachable) {
    runtime_.disarm(timer_);
    if (auto done = std::exchange(done_, nullptr)) done(reachable);
  }
  io::Runtime& runtime_;
  std::function<void(bool)> done_;
  MonoTime began_;
  Duration timeout_{0};
  io::Timer timer_;
  Operation connect_;
  std::shared_ptr<Probe> self_;
};

PeerClient::PeerClient(io::Runtime& runtime) : runtime_(runtime) {}
PeerClient::~PeerClient() { close(); }

void PeerClient::set_endpoint(BrokerId node, const io::Endpoint& endpoint) {
  auto [it, made] = endpoints_.try_emplace(node, endpoint);
  if (made || it->second == endpoint) return;
  it->second = endpoint;
  routes_.erase({node, false});
  drop_channels(node, false);
}

void PeerClient::set_records_endpoint(BrokerId node, const io::Endpoint& endpoint) {
  if (std::exchange(records_endpoints_[node], endpoint) == endpoint) return;
  routes_.erase({node, true});
  drop_channels(node, true);
}

void PeerClient::drop_channels(BrokerId node, bool only_of_records) {
  for (auto c = channels_.begin(); c != channels_.end();) {
    if (c->first.first != node || (only_of_records && !carries_records(c->first.second))) {
      ++c;
      continue;
    }
    c->second->abandon();
    c = channels_.erase(c);
  }
}

std::shared_ptr<PeerClient::Channel> PeerClient::channel(BrokerId node, Lane lane) {
  auto& slot = channels_[{node, lane}];
  if (slot) return slot;
  const bool apart = carries_records(lane) && records_endpoints_.contains(node);
  const io::Endpoint& at = (apart ? records_endpoints_ : endpoints_).at(node);
  std::shared_ptr<PeerRoute>& route = routes_[{node, apart}];
  // Negative ids stand for addresses whose node is not known yet.
  if (ways_ && !route)
    route = std::make_shared<PeerRoute>(
        (node < 0 ? "the controller" : fmt::format("node {}", node)) + " at " + at.to_string(), ways_(node, at));
  const FrameSocket::Options socket{.frames = kFrames,
                                    .thread = threads_ && carries_records(lane) ? threads_->next() : nullptr,
                                    .check_crcs = lane == Lane::fetch ? check_crcs_of_fetch_response : nullptr};
  slot = std::make_shared<Channel>(
      runtime_, shows_life(lane) ? runtime_.leeway() : io::Leeway::none(), at, route, socket,
      [this, node] { disconnected(node); }, [this, node, lane] { arriving(node, lane); },
      [this, node](size_t bytes) { received(node, bytes); });
  if (may_move(at.host)) slot->follow_name(node, cluster_id_);
  return slot;
}

void PeerClient::send(BrokerId to, Lane lane, int16_t api_key, int16_t version,
                      std::function<BufferChain(int32_t)> encode, Duration timeout,
                      std::function<void(Result<Buffer>)> done) {
  if (closed_ || !endpoints_.contains(to)) {
    ErrorCode code = closed_ ? ErrorCode::cancelled : ErrorCode::connection_failed;
    runtime_.defer([done = std::move(done), code] { done(Result<Buffer>(code)); });
    return;
  }
  CHECK(!threads_ || lane != Lane::fetch || version == replication::kReplicaFetchVersion,
        "network threads would misread the response", version);
  channel(to, lane)->send(api_key, version, encode, timeout, std::move(done));
}

/// The link is busy while the rest of a response is known to be on its way.
void PeerClient::received(BrokerId node, size_t bytes) {
  bool is_busy = false;
  for (auto c = channels_.lower_bound({node, Lane{}}); c != channels_.end() && c->first.first == node; ++c)
    is_busy |= c->second->is_arriving();
  link(node).progress(bytes, is_busy ? 1 : 0, runtime_.now());
}

int32_t PeerClient::request_bytes(BrokerId to, Lane lane, int32_t wanted) {
  size_t shares = 1;
  for (auto c = channels_.lower_bound({to, Lane{}}); c != channels_.end() && c->first.first == to; ++c) {
    const size_t transfers = c->second->transfers();
    shares += c->first.second != Lane::fetch ? transfers : lane != Lane::fetch && transfers > 0;
  }
  return static_cast<int32_t>(std::min<int64_t>(wanted, static_cast<int64_t>(link(to).window() / shares)));
}

void PeerClient::on_arriving(Lane lane, std::function<void(BrokerId)> heard) {
  const bool added = arriving_heard_.emplace(lane, std::move(heard)).second;
  CHECK(added, "a lane has one user", static_cast<int>(lane));
}

void PeerClient::arriving(BrokerId node, Lane lane) {
  runtime_.defer(lifetime_.guard([this, node, lane] {
    if (const auto heard = arriving_heard_.find(lane); heard != arriving_heard_.end() && !closed_) heard->second(node);
  }));
}

void PeerClient::probe(BrokerId node, Duration timeout, std::function<void(bool)> done) {
  auto it = endpoints_.find(node);
  if (closed_ || it == endpoints_.end()) {
    runtime_.defer([done = std::move(done)] { done(true); });
    return;
  }
  std::make_shared<Probe>(runtime_, std::move(done))->start(it->second, timeout);
}

std::vector<std::string> PeerClient::failures() const {
  std::vector<std::string> out;
  for (const auto& [to, route] : routes_)
    if (std::string why = route ? route->failure(runtime_.now()) : ""; !why.empty()) out.push_back(std::move(why));
  return out;
}

void PeerClient::disconnected(BrokerId node) {
  runtime_.defer(lifetime_.guard([this, node] {
    if (closed_) return;
    for (auto& heard : heard_) heard(node);
  }));
}

void PeerClient::close() {
  if (closed_) return;
  closed_ = true;
  for (auto& [key, c] : channels_) c->abandon();
  channels_.clear();
}

}  // namespace weir::broker
