#include "processor/monitor/service/history_routes.h"

#include <cstdlib>
#include <utility>

#include <fmt/format.h>

#include "base/text/url_text.h"
#include "base/util/contain.h"

namespace weir::processor::monitor {
namespace {

constexpr const char *kHistoryNotePath = "/v1/metrics/history", *kHistoryOfferPath = "/v1/metrics/history/offer",
                     *kHistoryPartPath = "/v1/metrics/history/part";
/// Offers keep files that the archive has deleted.
constexpr Duration kOffersKept = std::chrono::minutes(1);

uint64_t query_number(const service::Request& request, std::string_view name) {
  return std::strtoull(query_value(request.query, name).c_str(), nullptr, 10);
}
BrokerId receiver_of(const service::Request& request) { return static_cast<BrokerId>(query_number(request, "node")); }

Result<std::string> history_response(const service::Request& request, KeptSeries& series, WallMillis now) {
  if (!series.knows_files()) return Error(ErrorCode::broker_not_available, "metrics", "their files are not loaded");
  if (request.path == kHistoryNotePath) return series.note(now).text();
  if (request.path != kHistoryOfferPath)
    return series.offers().read({query_number(request, "offer"), query_number(request, "file"),
                                 query_number(request, "position"), query_number(request, "hash")});
  TRY_ASSIGN(const SeriesOffer offer, series.offer(receiver_of(request), now));
  return offer.encode();
}

}  // namespace

service::Request HistoryRoutes::note_request() { return {"GET", kHistoryNotePath}; }

service::Request HistoryRoutes::offer_request(BrokerId receiver) {
  return {"GET", kHistoryOfferPath, fmt::format("node={}", receiver)};
}

service::Request HistoryRoutes::part_request(const SeriesOffer::Part& part) {
  return {"GET", kHistoryPartPath,
          fmt::format("offer={}&file={}&position={}&hash={}", part.offer, part.file, part.position, part.hash)};
}

HistoryRoutes::HistoryRoutes(service::Node& node, Monitor& monitor, FencedBrokers brokers)
    : node_(node),
      monitor_(monitor),
      brokers_(std::move(brokers)),
      unused_([this] { monitor_.runtime().post([series = monitor_.kept()] { series->offers().end_all(); }); }) {}

void HistoryRoutes::add_routes(service::RouteTable& routes, bool keeps_series) {
  const bool on_disk = keeps_series && !monitor_.directory().empty();
  const auto handle = [this, on_disk](const service::Request& request, const service::Respond& respond) {
    return on_disk ? respond_to(request, respond)
                   : Error(ErrorCode::not_found, "metrics", "this node keeps no series on disk");
  };
  const auto of_nodes = service::reads(auth::Operation::cluster_action, service::cluster(), auth::Quota::time);
  for (const char* path : {kHistoryNotePath, kHistoryOfferPath, kHistoryPartPath})
    routes.add(routes_.route("GET", path, of_nodes, handle));
}

void HistoryRoutes::stop() {
  routes_.stop();
  node_.runtime.disarm(unused_);
}

Status HistoryRoutes::respond_to(const service::Request& request, const service::Respond& respond) {
  TRY(monitor_.loaded());
  if (request.path == kHistoryOfferPath && !brokers_().contains(receiver_of(request)))
    return Error(ErrorCode::invalid_request, "metrics", "`node` must be a registered broker");
  if (request.path != kHistoryNotePath) node_.runtime.arm_in(unused_, kOffersKept);
  monitor_.runtime().post([request, respond, series = monitor_.kept(), now = node_.runtime.wall_now()] {
    auto body = contain("metrics", [&] { return history_response(request, *series, now); });
    respond(body ? service::Reply{200, std::move(*body), "application/octet-stream"}
                 : service::error_reply(body.error()));
  });
  return {};
}

}  // namespace weir::processor::monitor
