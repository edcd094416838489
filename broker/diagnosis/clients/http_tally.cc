#include "broker/diagnosis/clients/http_tally.h"

#include <atomic>

#include "base/text/json_fields.h"
#include "broker/context/services.h"
#include "broker/diagnosis/refusals/client_table.h"

namespace weir::broker {
namespace {

// While the event loop stands still, further exchanges are not counted.
constexpr size_t kWaitingExchangesMax = 8192;

/// Routes word their errors as Weir, Prometheus, OTLP or a schema registry does.
std::string message_in_body(const std::string& body) {
  struct Inner {
    std::string message;
    void fields(JsonFields& v) const { v.field("message", message); }
  } error;
  const auto read = [&](JsonFields& v) { error.fields(v.field("error", error).field("error", error.message)); };
  for (const char* missing : {"", "\"}"})  // the body may be cut off
    if (JsonFields::parse(body + missing, JsonFields::Check::none, read)) return error.message;
  return body.empty() || body[0] < ' ' ? "" : body.substr(0, body.find('\n'));
}

void tally_exchange(Services& node, service::HttpExchange exchange) {
  using Purpose = service::HttpExchange::Purpose;
  ClientTable& table = *node.clients;
  const MonoTime now = node.runtime.now();
  if (exchange.from_browser || exchange.purpose == Purpose::no_route) {
    if (exchange.status >= 400) table.refused(nullptr, http_refusal(exchange), now);
    return;
  }
  const auto client = table.client(exchange.agent, exchange.who, now);
  client->logged_in = true;
  client->library = "HTTP";
  client->requests.add(1, now);
  if (exchange.status >= 400) {
    ClientRefusal refusal = http_refusal(exchange);
    const bool wrong_url = exchange.status == 404 && exchange.route == service::HttpExchange().route;
    refusal
        .detail = wrong_url
                      ? "it sends to an unknown path; remote write is /api/v1/write, and OTLP /v1/metrics or /v1/logs"
                      : message_in_body(exchange.error_body);
    return table.refused(client.get(), std::move(refusal), now);
  }
  if (const bool writes = exchange.purpose == Purpose::writes; writes || exchange.purpose == Purpose::reads) {
    const auto* known = node.image().topic(exchange.topic);
    client->add_bytes(known ? client->add_topic(known->name, known->id) : nullptr, writes,
                      writes ? exchange.bytes_in : exchange.bytes_out, now);
  }
  client->on_success(
      exchange.route, [&](const ClientRefusal& earlier) { return earlier.topic == exchange.topic; }, now);
  if (!exchange.has_credentials) return;
  // The challenge went to a sender without a name.
  exchange.status = 401;
  table.end_run({.host = exchange.who.host}, http_refusal(exchange));
}

}  // namespace

service::HttpExchangeSink http_tally(Services& node) {
  return [&node, waiting = std::make_shared<std::atomic<size_t>>(0)](std::vector<service::HttpExchange> exchanges) {
    if (*waiting >= kWaitingExchangesMax) return;
    *waiting += exchanges.size();
    node.runtime.post([&node, waiting, all = std::move(exchanges)]() mutable {
      *waiting -= all.size();
      for (service::HttpExchange& exchange : all) tally_exchange(node, std::move(exchange));
    });
  };
}

}  // namespace weir::broker
