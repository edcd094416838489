#include <snappy.h>

#include <bit>
#include <limits>
#include <set>

#include <re2/re2.h>
#include <protozero/pbf_writer.hpp>

#include "base/text/diag.h"
#include "processor/expr/text.h"
#include "processor/sinks/posting_target.h"
#include "processor/sinks/row_point.h"

namespace weir::processor {
namespace {

constexpr size_t kRememberedSeriesMax = 1 << 18;

/// Series in Prometheus' remote-write protocol 1.0: TABLE_COLUMN for each number.
/// https://prometheus.io/docs/specs/prw/remote_write_spec/
///
/// Prometheus refuses a sample that is older than the newest of its series, even if it has that very sample. So such a
/// row counts as written if it may have been sent before, and this host did not write the newer sample.
class PrometheusTarget final : public PostingTarget {
 public:
  PrometheusTarget(const TargetSetup& setup, HttpRequest request)
      : PostingTarget(setup, std::move(request)),
        name_(setup.table.name),
        points_(setup, std::chrono::milliseconds(1)) {}

  Status write(std::span<const OutputRow> rows) override {
    TRY_ASSIGN(const Request request, request_of(rows));
    if (request.empty()) return {};
    points_.await_clock();
    Status sent = post_series(request);
    if (sent) {
      remember(request);
    } else if (error_is_retriable(sent.code())) {
      for (const OutputRow& r : rows) unanswered_[r.lane] = std::max(unanswered_[r.lane], r.sequence);
    } else if (sent.code() == ErrorCode::invalid_record && rows.size() == 1 && came_again(rows[0], request)) {
      if (!std::exchange(logged_, true))
        WEIR_INFO("Prometheus has newer samples than some rows of {} that are sent again; they count as written",
                  writer().output);
      return {};
    }
    return sent;
  }

  void make_readable(OutputRow& row) override { points_.make_readable(row); }

 private:
  struct RowSample {
    double value;
    int64_t lane;
  };
  /// By the encoded labels, then by time: the protocol demands that order.
  using Request = std::map<std::string, std::map<int64_t, RowSample>>;

  Status post_no_rows() override { return post_series({}); }
  Status post_series(const Request& request) {
    return post(encoded(request), {{"Content-Type", "application/x-protobuf"},
                                   {"Content-Encoding", "snappy"},
                                   {"X-Prometheus-Remote-Write-Version", "0.1.0"}});
  }

  Result<Request> request_of(std::span<const OutputRow> rows) {
    points_.begin(rows);
    Request out;
    for (const OutputRow& r : rows) {
      TRY_ASSIGN(const RowPoint point, points_.of(r));
      std::map<std::string, std::string> labels{{"__name__", ""}};
      for (const auto& [name, text] : point.tags) labels.emplace(remote_write_name(name, false), text);
      for (const TypedValue* value : point.values) {
        labels["__name__"] = remote_write_name(name_ + "_" + value->name, true);
        // By its text, a FLOAT of 0.1 stays 0.1, and no NaN is the one that marks a series as stale.
        const double number = parse_double(value->text()).value_or(std::numeric_limits<double>::quiet_NaN());
        const RowSample&
            first = out[encoded(labels)].try_emplace(point.time.millis, RowSample{number, r.lane}).first->second;
        // Within one request, Prometheus would drop the second value and report success.
        if (rows.size() > 1 && std::bit_cast<uint64_t>(first.value) != std::bit_cast<uint64_t>(number))
          return Error(ErrorCode::invalid_record, "Prometheus", "a series has two values for one time");
      }
    }
    return out;
  }

  static std::string encoded(const std::map<std::string, std::string>& labels) {
    std::string out;
    protozero::pbf_writer series(out);
    for (const auto& [name, text] : labels) {
      protozero::pbf_writer label(series, 1);
      label.add_string(1, name);
      label.add_string(2, text);
    }
    return out;
  }

  static std::string encoded(const Request& request) {
    std::string plain, out;
    for (const auto& [labels, samples] : request) {
      std::string bytes = labels;
      protozero::pbf_writer series(bytes);
      for (const auto& [time_ms, one] : samples) {
        protozero::pbf_writer sample(series, 2);
        sample.add_double(1, one.value);
        sample.add_int64(2, time_ms);
      }
      protozero::pbf_writer(plain).add_message(1, bytes);
    }
    snappy::Compress(plain.data(), plain.size(), &out);
    return out;
  }

  /// The first sample that a series accepts may be the one that it had last; a later one is new for certain.
  void remember(const Request& request) {
    if (newest_ms_.size() > kRememberedSeriesMax) newest_ms_.clear();
    for (const auto& [labels, samples] : request) {
      int64_t& newest = newest_ms_.try_emplace(std::hash<std::string>()(labels), samples.begin()->first).first->second;
      for (const auto& [time_ms, sample] : samples) {
        if (time_ms <= newest) continue;
        newest = time_ms;
        new_lanes_.insert(sample.lane);
      }
    }
  }

  bool came_again(const OutputRow& row, const Request& request) {
    static const RE2 kOutOfOrder("(?i)out.of.order");
    const bool sent_before = (writer().repeats && !new_lanes_.contains(row.lane)) ||
                             row.sequence <= unanswered_[row.lane];
    return sent_before && RE2::PartialMatch(answer(), kOutOfOrder) &&
           std::ranges::none_of(request, [this](const auto& series) {
             const auto own = newest_ms_.find(std::hash<std::string>()(series.first));
             return own != newest_ms_.end() && own->second > series.second.begin()->first;
           });
  }

  const std::string name_;
  RowPoints points_;
  std::unordered_map<size_t, int64_t> newest_ms_;  // that this host wrote, by the hash of the series
  std::set<int64_t> new_lanes_;                    // these are past the rows of earlier hosts
  LastRows unanswered_;                            // rows up to these were in a request whose outcome is unknown
  bool logged_ = false;
};

}  // namespace

MadeTarget make_prometheus_target(const TargetSetup& setup) {
  TRY_ASSIGN(HttpRequest request, request_for(setup, "Bearer"));
  return std::unique_ptr<Target>(std::make_unique<PrometheusTarget>(setup, std::move(request)));
}

}  // namespace weir::processor
