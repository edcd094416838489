#include "processor/monitor/ingest/scrape_config.h"

#include <re2/re2.h>

#include <algorithm>
#include <cmath>
#include <filesystem>

#include <fmt/format.h>

#include "base/text/duration.h"
#include "processor/monitor/yaml/yaml_documents.h"

namespace weir::processor {
namespace {

constexpr int64_t kScrapeIntervalMinMs = 10;

/// The first column has the names that are used in `scrape_protocols`.
constexpr std::pair<std::string_view, std::string_view> kScrapeProtocols[] = {
    {"OpenMetricsText1.0.0", "application/openmetrics-text;version=1.0.0;escaping=allow-utf-8"},
    {"OpenMetricsText0.0.1", "application/openmetrics-text;version=0.0.1"},
    {"PrometheusText1.0.0", "text/plain;version=1.0.0;escaping=allow-utf-8"},
    {"PrometheusText0.0.4", "text/plain;version=0.0.4"},
    {"PrometheusProto", ""}};

const auto* find_protocol(std::string_view name) {
  const auto* found = std::ranges::find_if(kScrapeProtocols, [&](const auto& p) { return p.first == name; });
  return found == std::end(kScrapeProtocols) ? nullptr : found;
}

Error file_error(const std::string& path, const std::string& what) {
  const bool has_line = !what.empty() && what[0] >= '0' && what[0] <= '9';
  return Error(ErrorCode::invalid_argument, "weir.scrape.config.file", path + (has_line ? ":" : ": ") + what);
}

TargetGroup read_target_group(const YAML::Node& node, alert::Mistake& mistake) {
  alert::YamlFields fields(node, "a group of targets", mistake);
  TargetGroup group{fields.texts("targets"), fields.labels("labels")};
  fields.done();
  return group;
}

/// Reads one file.
class ScrapeConfigReader {
 public:
  ScrapeConfigReader(const std::string& path, ScrapeConfig& out) : path_(path), out_(out) {}

  Status read(const YAML::Node& root, bool main) {
    alert::YamlFields fields(root, "the file", mistake_);
    if (main) {
      if (fields.has("global")) read_global(fields.node("global"));
      for (const std::string& pattern : fields.texts("scrape_config_files")) out_.job_files.push_back(beside(pattern));
      ignore(fields, {"rule_files"}, "load each file of rules with `weir alert apply`");
      ignore(fields, {"alerting"}, "Weir notifies by itself: load your alertmanager.yml with `weir alert apply`");
      ignore(fields, {"remote_write"}, "no samples are sent on; other programs can read them from their topic");
      ignore(fields, {"remote_read"}, "queries see only the samples that Weir has");
      ignore(fields, {"storage"}, "set weir.series.retention.ms and weir.series.memory.bytes");
      ignore(fields, {"otlp", "runtime", "tracing"}, "Weir has no such settings");
    }
    for (const YAML::Node& job : fields.list("scrape_configs")) read_job(job);
    fields.done();
    return mistake_.found() ? file_error(path_, mistake_.text()) : Status();
  }

 private:
  /// A relative path starts at the file's folder.
  std::string beside(const std::string& path) const {
    return path.empty() ? path : (std::filesystem::path(path_).parent_path() / path).string();
  }

  void ignore(alert::YamlFields& fields, std::initializer_list<const char*> names, const char* advice) {
    for (const char* name : names) {
      const YAML::Node value = fields.node(name);
      if (value.IsDefined() && (value.IsScalar() || value.size() > 0))
        out_.warnings.push_back(
            fmt::format("{}:{}: `{}` has no effect: {}", path_, value.Mark().line + 1, name, advice));
    }
  }

  void read_global(const YAML::Node& node) {
    alert::YamlFields fields(node, "`global`", mistake_);
    read_defaults(fields, out_.global);
    if (fields.has("evaluation_interval") + fields.has("external_labels") > 0) read_rule_defaults(node);
    ignore(fields, {"rule_query_offset"}, "set `query_offset` in each group of rules");
    ignore(fields, {"query_log_file"}, "Weir has no such setting");
    fields.done();
  }

  /// A mistake is only a warning here, because nodes up to 0.2.0 start with any value in these fields.
  void read_rule_defaults(const YAML::Node& global) {
    alert::Mistake mistake;
    alert::YamlFields fields(global, "`global`", mistake);
    const auto tolerate = [&](const char* name) {
      if (!mistake.found()) return;
      out_.warnings.push_back(fmt::format("{}:{}; it has no effect", path_, mistake.text()));
      out_.tolerated.emplace(name + YAML::Dump(fields.node(name)), file_error(path_, mistake.text()));
      mistake = {};
    };
    constexpr int64_t kPrometheusDefaultMs = 60'000;
    const int64_t ms = fields.duration_ms("evaluation_interval", -1);
    if (ms > 0 && ms < alert::kIntervalMsMin)
      fields.mistake("evaluation_interval",
                     fmt::format("`evaluation_interval` must be at least {}ms", alert::kIntervalMsMin));
    else if (ms >= 0)
      out_.rules.interval_ms = ms == 0 ? kPrometheusDefaultMs : ms;
    tolerate("evaluation_interval");
    out_.rules.external_labels = fields.labels("external_labels");
    if (std::erase_if(out_.rules.external_labels,
                      [](const Label& l) { return l.value.find("${") != std::string::npos; }) > 0)
      fields.mistake("external_labels", "variables are not expanded in an external label");
    tolerate("external_labels");
  }

  void read_defaults(alert::YamlFields& fields, ScrapeDefaults& out) {
    const auto duration = [&](const char* name, int64_t otherwise) {
      const int64_t ms = fields.duration_ms(name, 0);
      return ms > 0 ? ms : otherwise;
    };
    out.interval_ms = duration("scrape_interval", out.interval_ms);
    out.timeout_ms = duration("scrape_timeout", std::min(out.timeout_ms, out.interval_ms));
    if (out.interval_ms < kScrapeIntervalMinMs) fields.mistake("scrape_interval", "`scrape_interval` is at least 10ms");
    if (out.timeout_ms > out.interval_ms) {
      fields.mistake("scrape_timeout", fmt::format("`scrape_timeout` must not be longer than the interval, {}",
                                                   duration_text(out.interval_ms)));
    }
    for (const auto& [name, limit] :
         {std::pair("sample_limit", &out.samples_max), std::pair("target_limit", &out.targets_max),
          std::pair("keep_dropped_targets", &out.dropped_targets_max), std::pair("label_limit", &out.labels_max),
          std::pair("label_name_length_limit", &out.label_name_bytes_max),
          std::pair("label_value_length_limit", &out.label_value_bytes_max)}) {
      const double value = fields.number(name, 0);
      if (value < 0 || value > 1e18 || value != std::floor(value))
        fields.mistake(name, fmt::format("`{}` has to be a whole number that is not negative", name));
      else if (value > 0)
        *limit = static_cast<size_t>(value);
    }
    if (fields.has("body_size_limit")) read_body_size(fields, out.body_bytes_max);
    if (fields.has("scrape_protocols")) out.protocols = fields.texts("scrape_protocols");
    if (!std::ranges::all_of(out.protocols, find_protocol) || accept_header(out.protocols).empty()) {
      fields.mistake(
          "scrape_protocols",
          "Weir reads OpenMetricsText1.0.0, OpenMetricsText0.0.1, PrometheusText1.0.0 and "
          "PrometheusText0.0.4, and skips PrometheusProto: name one of those that it reads, and no unknown one");
    }
    ignore(fields,
           {"scrape_native_histograms", "convert_classic_histograms_to_nhcb", "always_scrape_classic_histograms",
            "scrape_classic_histograms", "native_histogram_bucket_limit", "native_histogram_min_bucket_factor"},
           "Weir scrapes classic histograms only");
    ignore(fields, {"metric_name_validation_scheme", "metric_name_escaping_scheme"},
           "in names, dots and other ASCII signs become `_`, and all other characters stay");
    ignore(fields, {"scrape_failure_log_file", "extra_scrape_metrics"}, "see /api/v1/targets and the node's log");
  }

  /// KB is 1,024 bytes to Prometheus.
  static void read_body_size(alert::YamlFields& fields, size_t& out) {
    static const RE2 kSize(R"(([0-9]+(?:\.[0-9]+)?)(?:([KMGT])i?B|B)?)");
    double size = 0;
    std::string unit;
    if (!RE2::FullMatch(fields.text("body_size_limit"), kSize, &size, &unit))
      return fields.mistake("body_size_limit", "`body_size_limit` is not a size: write for example 500KB or 10MB");
    if (!unit.empty()) size = std::ldexp(size, 10 + 10 * static_cast<int>(std::string_view("KMGT").find(unit)));
    if (size > 1 << 30) return fields.mistake("body_size_limit", "`body_size_limit` is at most 1GB");
    if (size >= 1) out = static_cast<size_t>(size);
  }

  /// Calls `read` with each name of a mapping whose names the user chooses, and with the mapping.
  template <class Read>
  void each_name(alert::YamlFields& fields, const char* name, const Read& read) {
    if (!fields.has(name)) return;
    alert::YamlFields map(fields.node(name), name, mistake_);
    for (const auto& entry : map.map()) read(entry.first.IsScalar() ? entry.first.Scalar() : "", map);
  }

  void read_request(alert::YamlFields& fields, ScrapeJob& job) {
    job.scheme = fields.text("scheme", job.scheme);
    if (job.scheme != "http" && job.scheme != "https") fields.mistake("scheme", "`scheme` has to be http or https");
    job.path = fields.text("metrics_path", job.path);
    each_name(fields, "params", [&](const std::string& name, alert::YamlFields& params) {
      job.params[name] = params.texts(name.c_str());
    });
    each_name(fields, "http_headers", [&](const std::string& name, alert::YamlFields& headers) {
      alert::YamlFields header(headers.node(name.c_str()), "a header", mistake_);
      for (const char* kind : {"values", "secrets"})
        for (const std::string& value : header.texts(kind)) job.headers.emplace_back(name, value);
      for (const std::string& file : header.texts("files")) job.header_files.emplace_back(name, beside(file));
      header.done();
    });
    job.compression = fields.flag("enable_compression", true);
    const std::string fallback = fields.text("fallback_scrape_protocol", "PrometheusText0.0.4");
    if (accept_header({fallback}).empty())
      fields.mistake("fallback_scrape_protocol", "Weir does not read the protocol `" + fallback + "`");
    if (fallback.starts_with("OpenMetrics")) job.fallback = PageFormat::open_metrics;
    alert::HttpFields& http = job.http = alert::read_http_fields(fields, mistake_);
    for (std::string* file : {&http.password_file, &http.credentials_file, &http.config.ca_file, &http.config.cert_file,
                              &http.config.key_file})
      *file = beside(*file);
  }

  void read_discovery(alert::YamlFields& fields, ScrapeJob& job) {
    for (const auto& entry : fields.map()) {
      const std::string name = entry.first.IsScalar() ? entry.first.Scalar() : "";
      if (!name.ends_with("_sd_configs") || name == "file_sd_configs") continue;
      mistake_.add(entry.first, fmt::format("Weir cannot discover targets with `{}`: list them in `static_configs`, or "
                                            "have a program write them to a file of `file_sd_configs`",
                                            name));
    }
    for (const YAML::Node& group : fields.list("static_configs")) {
      job.groups.push_back(read_target_group(group, mistake_));
      // Rules may move such an address to a parameter, as for a prober.
      for (const std::string& address : job.groups.back().addresses) {
        if (job.target_rules.empty() && address.find('/') != std::string::npos)
          mistake_.add(group, "a target is HOST:PORT: put the other parts of its URL in `scheme` and `metrics_path`");
      }
    }
    for (const YAML::Node& node : fields.list("file_sd_configs")) {
      alert::YamlFields files(node, "an element of `file_sd_configs`", mistake_);
      files.require("files");
      for (const std::string& pattern : files.texts("files")) job.target_files.push_back(beside(pattern));
      files.duration_ms("refresh_interval", 0);  // an upper bound: changes are noticed within a second
      files.done();
    }
  }

  void read_job(const YAML::Node& node) {
    alert::YamlFields fields(node, "a scrape job", mistake_);
    const auto job = std::make_shared<ScrapeJob>();
    static_cast<ScrapeDefaults&>(*job) = out_.global;
    fields.require("job_name");
    job->name = fields.text("job_name");
    if (fields.has("job_name") && job->name.empty()) fields.mistake("job_name", "`job_name` must not be empty");
    if (std::ranges::any_of(out_.jobs, [&](const auto& other) { return other->name == job->name; }))
      fields.mistake("job_name", fmt::format("there is already a job `{}`: give this one another name", job->name));
    read_defaults(fields, *job);
    job->honor_labels = fields.flag("honor_labels", false);
    job->honor_timestamps = fields.flag("honor_timestamps", true);
    job->track_timestamps_staleness = fields.flag("track_timestamps_staleness", false);
    job->target_rules = read_relabel_rules(fields, "relabel_configs", mistake_);
    job->metric_rules = read_relabel_rules(fields, "metric_relabel_configs", mistake_);
    read_discovery(fields, *job);
    read_request(fields, *job);
    fields.done();
    out_.jobs.push_back(job);
  }

  const std::string& path_;
  ScrapeConfig& out_;
  alert::Mistake mistake_;
};

}  // namespace

Status read_scrape_config(const std::string& path, std::string_view saved, bool main, ScrapeConfig& out) {
  const auto text = alert::clean_yaml(saved);
  const auto root = text ? alert::parse_yaml(*text, "") : text.error();
  if (!root) return file_error(path, root.error().detail);
  return ScrapeConfigReader(path, out).read(*root, main);
}

Result<std::vector<TargetGroup>> read_target_groups(const std::string& path, std::string_view saved) {
  auto text = alert::clean_yaml(saved);
  if (!text) return file_error(path, text.error().detail);
  const bool json = path.ends_with(".json");
  if (json) std::ranges::replace(*text, '\t', ' ');  // JSON may be indented with tabs, and YAML may not
  alert::Mistake mistake;
  std::vector<TargetGroup> groups;
  try {
    const YAML::Node root = YAML::Load(*text);
    if (root.IsSequence())
      for (const YAML::Node& group : root) groups.push_back(read_target_group(group, mistake));
    else if (json || !root.IsNull())  // an empty JSON file is one that is being written
      mistake.add(root, R"(the file has to be a list such as [{"targets": ["HOST:PORT"], "labels": {}}])");
  } catch (const YAML::Exception& e) {
    return file_error(path, alert::syntax_error(*text, e));
  }
  if (mistake.found()) return file_error(path, mistake.text());
  return groups;
}

std::string accept_header(const std::vector<std::string>& protocols) {
  std::string out;
  int weight = 9;
  for (const std::string& name : protocols)
    if (const auto* known = find_protocol(name); known && !known->second.empty() && weight > 1)
      out += fmt::format("{};q=0.{},", known->second, weight--);
  return out.empty() ? out : out + "*/*;q=0.1";
}

}  // namespace weir::processor
