#include "web/http/server.h"

#include <pthread.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <csignal>
#include <cstdio>
#include <mutex>
#include <random>
#include <thread>

#include "base/util/check.h"
#include "base/util/clock.h"
#include "base/util/shares.h"
#include "web/http/peers.h"
#include "web/http/server_core.h"

namespace weir::web {
namespace {
namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

class AsioLoop final : public Loop {
 public:
  explicit AsioLoop(asio::io_context& io) : io_(&io) {}

  void post(std::function<void()> task) override {
    std::lock_guard lock(mutex_);
    if (io_) asio::post(*io_, std::move(task));
  }
  void after(std::chrono::milliseconds delay, std::function<void()> task) override {
    auto timer = std::make_shared<asio::steady_timer>(*io_, delay);
    timer->async_wait([timer, task = std::move(task)](error_code error) {
      if (!error) task();
    });
  }
  int64_t now_ms() override { return mono_clock_ms(); }
  void end() {
    std::lock_guard lock(mutex_);
    io_ = nullptr;
  }

 private:
  std::mutex mutex_;
  asio::io_context* io_;
};

Error bind_error(const Endpoint& endpoint, error_code error) {
  std::string where = endpoint.host + ":" + std::to_string(endpoint.port) + ": " + error.message();
  if (error == asio::error::address_in_use) {
    where.append("; another process listens there; choose another port, or stop it");
    return Error(ErrorCode::busy_address, "weir.http.listeners", where);
  }
  if (error == asio::error::access_denied) return Error(ErrorCode::permission_denied, "weir.http.listeners", where);
  return Error(ErrorCode::invalid_argument, "weir.http.listeners", where);
}

Result<tcp::acceptor> listen_on(asio::io_context& io, const Endpoint& endpoint) {
  error_code error;
  auto address = asio::ip::make_address(endpoint.host, error);
  if (error) {
    tcp::resolver resolver(io);
    auto found = resolver.resolve(endpoint.host, std::to_string(endpoint.port), tcp::resolver::passive, error);
    if (error || found.empty())
      return bind_error(endpoint, error ? error : make_error_code(asio::error::host_not_found));
    address = found.begin()->endpoint().address();
  }
  tcp::endpoint at(address, endpoint.port);
  tcp::acceptor acceptor(io);
  acceptor.open(at.protocol(), error);
  if (!error) acceptor.set_option(asio::socket_base::reuse_address(true), error);
  if (!error) acceptor.bind(at, error);
  if (!error) acceptor.listen(asio::socket_base::max_listen_connections, error);
  if (error) return bind_error(endpoint, error);
  return acceptor;
}

std::string random_epoch() {
  std::random_device device;
  char text[17];
  std::snprintf(text, sizeof(text), "%08x%08x", device(), device());
  return text;
}

}  // namespace

void ServerCore::accept(tcp::acceptor& acceptor, bool https) {
  acceptor.async_accept([this, &acceptor, https](error_code error, tcp::socket socket) {
    if (closing || error == asio::error::operation_aborted) return;
    if (error) {  // probably out of file descriptors: leave new connections to the kernel's queue for a moment
      return loop->after(std::chrono::milliseconds(100), [this, &acceptor, https] {
        if (!closing) accept(acceptor, https);
      });
    }
    // The second half is the reserve for users' shares.
    if (sessions.size() < options.connections_max * (options.login_required ? 2 : 1) || make_room()) {
      add_http(std::move(socket), https);
      return accept(acceptor, https);
    }
    count({.who = {.host = peer_of(socket).to_string()}, .status = 503, .error_body = "too many connections are open"});
    if (!https) {
      static constexpr std::string_view kFull =
          "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\nRetry-After: 5\r\nConnection: close\r\n\r\n";
      error_code ignored;
      socket.non_blocking(true, ignored);
      socket.write_some(asio::buffer(kFull), ignored);
    }
    accept(acceptor, https);
  });
}

void ServerCore::add_http(tcp::socket socket, bool https) {
  uint64_t id = next_session++;
  sessions[id] = make_http_session(*this, id, WebStream(std::move(socket)), https);
  if ((options.login_required || (options.guards_reads && options.token)) && !watching_logins) watch_logins();
}

void ServerCore::watch_logins() {
  for (const auto& [id, session] : sessions)
    if (const Caller* caller = session->receiver(); caller && !gate->holds(*caller)) session->close();
  watching_logins = !sessions.empty();
  if (watching_logins) loop->after(std::chrono::milliseconds(200), [this] { watch_logins(); });
}

void ServerCore::remove(uint64_t id) { sessions.erase(id); }

void ServerCore::count(service::HttpExchange exchange) {
  constexpr size_t kAtOnceMax = 256;
  const bool of_program = !exchange.from_browser && exchange.purpose != service::HttpExchange::Purpose::no_route;
  if (!options.on_exchanges || (exchange.status < 400 && !of_program)) return;
  const auto pass_on = [this] {
    if (!exchanges.empty()) options.on_exchanges(std::exchange(exchanges, {}));
  };
  if (exchanges.empty()) loop->after(std::chrono::milliseconds(100), pass_on);
  exchanges.push_back(std::move(exchange));
  if (exchanges.size() == kAtOnceMax) pass_on();
}

bool ServerCore::has_room(const Caller& caller, size_t limit) const {
  if (sessions.size() <= limit) return true;
  Shares busy;
  for (const auto& [id, session] : sessions) busy.take(session->holder(), session->waiting_since_ms() ? 0 : 1);
  return busy.has_room(caller.principal, limit);
}

bool ServerCore::make_room() {
  Shares idle;
  for (const auto& [id, session] : sessions) idle.take(session->holder(), session->waiting_since_ms() ? 1 : 0);
  if (idle.total() == 0) return false;
  const size_t most = idle.held(idle.largest());
  uint64_t chosen = 0;
  int64_t since = INT64_MAX;
  for (const auto& [id, session] : sessions) {
    auto waiting = session->waiting_since_ms();
    if (waiting && *waiting < since && idle.held(session->holder()) == most) chosen = id, since = *waiting;
  }
  auto found = sessions.find(chosen);
  if (found == sessions.end()) return false;
  found->second->close();  // its handler, called with an error, finds it gone from the table
  sessions.erase(found);
  return true;
}

void ServerCore::close_all() {
  closing = true;
  error_code ignored;
  for (auto& acceptor : acceptors) acceptor.close(ignored);
  auto all = sessions;
  for (auto& [id, session] : all) session->close();
}

struct WebServer::Impl {
  asio::io_context io{1};
  std::shared_ptr<AsioLoop> loop = std::make_shared<AsioLoop>(io);
  std::unique_ptr<ServerCore> core;
  std::vector<Endpoint> endpoints;
  Backend* backend = nullptr;
  std::thread thread;
};

WebServer::WebServer() = default;
WebServer::~WebServer() { stop(); }

Status WebServer::start(const std::vector<Endpoint>& listen, Backend& backend, const RouteTable& routes,
                        WebOptions options) {
  CHECK(!impl_, "a WebServer is started once");
  CHECK(options.authority || !(options.login_required || options.guards_reads), "logins need an authority");
  CHECK(options.tls || std::ranges::none_of(listen, &Endpoint::https), "https needs a context");
  if (!options.memory) {
    PartBytes caps;
    caps[MemoryPart::requests] = MemoryBudget::kUnlimited;
    options.memory = std::make_shared<service::NodeMemory>(MemoryBudget(MemoryBudget::kUnlimited, caps), kNoBroker);
  }
  auto impl = std::make_unique<Impl>();
  impl->backend = &backend;

  AccessRules rules{options.token,
                    {},
                    options.kafka_is_open,
                    origin_of(options.advertised_url),
                    prefix_of(options.advertised_url),
                    options.trusts_network,
                    options.login_required,
                    options.has_known_names,
                    options.guards_reads};
  for (const auto& name : options.allowed_hosts) rules.known_hosts.push_back(host_name(name));
  for (const auto& endpoint : listen) rules.known_hosts.push_back(host_name(endpoint.host));
  char own_name[256] = {};
  if (gethostname(own_name, sizeof(own_name) - 1) == 0 && own_name[0] != 0)
    rules.known_hosts.push_back(host_name(own_name));

  std::vector<tcp::acceptor> acceptors;
  for (const auto& endpoint : listen) {
    auto acceptor = listen_on(impl->io, endpoint);
    if (!acceptor) return acceptor.error();
    error_code error;
    auto bound = acceptor->local_endpoint(error);
    impl->endpoints.push_back({endpoint.host, bound.port(), endpoint.https});
    acceptors.push_back(std::move(*acceptor));
  }
  impl->core = std::make_unique<ServerCore>(backend, routes, std::move(options), std::move(rules), impl->loop, impl->io,
                                            static_cast<uint64_t>(wall_clock_ms()), random_epoch());
  impl->core->acceptors = std::move(acceptors);
  for (size_t i = 0; i < listen.size(); ++i) impl->core->accept(impl->core->acceptors[i], listen[i].https);
  backend.set_series_sink(impl->core->hub->series_sink());
  impl->thread = std::thread([&io = impl->io] {
    pthread_setname_np(pthread_self(), "weir-web");
    sigset_t broken_pipe;  // OpenSSL writes without MSG_NOSIGNAL
    sigemptyset(&broken_pipe);
    sigaddset(&broken_pipe, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &broken_pipe, nullptr);
    io.run();
  });
  impl_ = std::move(impl);
  return {};
}

service::Route WebServer::share_sessions(BrokerId node, CallNode call) {
  CHECK(impl_ != nullptr, "only a running server has sessions");
  return impl_->core->gate->share_sessions(node, std::move(call));
}

void WebServer::set_stuck(bool stuck) {
  if (impl_) impl_->core->routes.set_stuck(stuck);
}

const std::vector<Endpoint>& WebServer::endpoints() const {
  static const std::vector<Endpoint> kNone;
  return impl_ ? impl_->endpoints : kNone;
}

void WebServer::stop() {
  if (!impl_) return;
  impl_->backend->set_series_sink(nullptr);
  impl_->loop->post([core = impl_->core.get(), &io = impl_->io] {
    core->close_all();
    io.stop();
  });
  impl_->thread.join();
  impl_->loop->end();
  impl_->core->sessions.clear();
  impl_.reset();
}

}  // namespace weir::web
