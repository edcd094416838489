#include "tools/loadgen/traffic.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <numbers>

#include <fmt/format.h>

namespace weir::loadgen {
namespace {

struct Service {
  std::string_view name;
  double share;                               // The service gets this share of all requests.
  double median_ms;                           // Its latency is lognormal, with this median.
  double sigma;                               // The latency's logarithm has this deviation.
  double error_ratio;                         // when it is healthy
  std::array<std::string_view, 3> endpoints;  // one that is named twice is called twice as often
};

constexpr std::array<Service, 6> kShop{{
    {"gateway", 0.34, 4, 0.45, 0.002, {"/", "/assets", "/healthz"}},
    {"catalog", 0.26, 12, 0.55, 0.004, {"/items", "/items/{id}", "/search"}},
    {"cart", 0.17, 18, 0.50, 0.006, {"/cart", "/cart", "/cart/items"}},
    {"checkout", 0.09, 55, 0.60, 0.012, {"/checkout", "/checkout", "/checkout/confirm"}},
    {"payment", 0.06, 120, 0.70, 0.015, {"/charge", "/charge", "/refund"}},
    {"auth", 0.08, 9, 0.40, 0.005, {"/login", "/token", "/token"}},
}};

/// Random errors must not look like a failure in a window that has few requests. So successes separate them, and a
/// service with too little traffic has none.
constexpr int kSuccessesBetweenErrors = 15;
constexpr double kRateForErrorsMin = 10;  // requests per second of one service

/// The traffic level: between 0.35 and 1.65, with a smaller second hump, and 1 on average.
double wave(double seconds, double day_s) {
  const double angle = 2 * std::numbers::pi * seconds / day_s;
  return 1 + 0.5 * std::sin(angle) + 0.15 * std::sin(3 * angle + 1);
}

}  // namespace

std::string Request::json(int64_t wall_ms) const {
  return fmt::format(R"({{"ts":{},"service":"{}","endpoint":"{}","status":{},"duration_ms":{},"user":"u{:05}"}})",
                     wall_ms, service, endpoint, status, duration_ms, user);
}

Traffic::Traffic(TrafficOptions options)
    : options_(std::move(options)), random_(options_.seed), since_error_(kShop.size()) {}

std::vector<std::string> Traffic::service_names() {
  std::vector<std::string> names(kShop.size());
  std::ranges::transform(kShop, names.begin(), [](const Service& service) { return std::string(service.name); });
  return names;
}

double Traffic::uniform() { return std::uniform_real_distribution<double>(0, 1)(random_); }

size_t Traffic::pick_service() {
  double u = uniform();
  for (size_t i = 0; i < kShop.size(); ++i) {
    u -= kShop[i].share;
    if (u < 0) return i;
  }
  return 0;
}

int Traffic::pick_status(size_t service, bool failing) {
  int& since_error = since_error_[service];
  const bool may_fail = failing || (since_error >= kSuccessesBetweenErrors &&
                                    options_.rate * kShop[service].share >= kRateForErrorsMin);
  const double server_errors = failing ? 0.4 : kShop[service].error_ratio;
  const double u = uniform();
  if (may_fail && u < server_errors + 0.02) {
    since_error = 0;
    if (u >= server_errors) return 404;
    return u < server_errors * 0.6 ? 503 : 500;
  }
  since_error = std::min(since_error + 1, kSuccessesBetweenErrors);
  return u > 0.92 ? 201 : 200;
}

Request Traffic::next() {
  clock_s_ += 1 / (options_.rate * wave(clock_s_, options_.day_s));
  const size_t index = pick_service();
  const Service& service = kShop[index];
  const bool failing = service.name == options_.failing && clock_s_ >= options_.fail_at_s &&
                       clock_s_ < options_.fail_at_s + kFailureSeconds;
  std::lognormal_distribution<double> latency(std::log(service.median_ms * (failing ? 6 : 1)), service.sigma);
  return {.at_s = clock_s_,
          .service = service.name,
          .endpoint = service.endpoints[random_() % service.endpoints.size()],
          .status = pick_status(index, failing),
          .duration_ms = static_cast<int64_t>(std::fmin(latency(random_) + 1, 60'000)),
          .user = static_cast<unsigned>(random_() % 20'000)};
}

}  // namespace weir::loadgen
