#include "processor/monitor/ingest/scrape_target.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/http/secret_parts.h"
#include "base/text/duration.h"
#include "base/text/json_text.h"
#include "base/text/secret_file.h"
#include "base/text/url_text.h"
#include "processor/monitor/series/labels.h"

namespace weir::processor {
namespace {

constexpr std::string_view kParamPrefix = "__param_";

/// The path and query of a target's URL.
std::string request_target(const ScrapeJob& job, const Labels& labels) {
  const std::string_view path = label_value(labels, "__metrics_path__");
  std::string out = path.starts_with('/') ? "" : "/";
  for (const char& c : path)
    out += std::string_view("/$&+,:;=@").find(c) == std::string_view::npos ? url_encoded({&c, 1}) : std::string(1, c);
  auto params = job.params;
  for (const Label& l : labels) {
    if (!l.name.starts_with(kParamPrefix)) continue;
    std::vector<std::string>& values = params[l.name.substr(kParamPrefix.size())];
    (values.empty() ? values.emplace_back() : values[0]) = l.value;
  }
  char separator = '?';
  for (const auto& [name, values] : params)
    for (const std::string& value : values)
      out += std::exchange(separator, '&') + url_encoded(name) + "=" + url_encoded(value);
  return out;
}

/// Each label is judged as the part of a URL that it becomes.
Labels without_passwords(Labels labels) {
  for (Label& l : labels) {
    const std::string before = l.name.starts_with(kParamPrefix) ? "?" + l.name.substr(kParamPrefix.size()) + "="
                               : l.name == "__address__" && l.value.find("://") == std::string::npos ? "://"
                                                                                                     : "";
    l.value = hide_url_passwords(before + l.value).substr(before.size());
  }
  return labels;
}

Result<std::string> target_secret(const std::string& path) {
  auto secret = read_secret_file(path);
  if (!secret) return Error(secret.code(), "scrape", fmt::format("the file {} {}", path, secret.error().detail));
  return secret;
}

}  // namespace

Result<ScrapeTarget> ScrapeTarget::parse(std::string_view text, int64_t interval_ms) {
  // The URL may have a `=`, too.
  const size_t equals = text.find('=');
  const bool named = equals < text.find("://");
  const auto job = std::make_shared<ScrapeJob>();
  job->name = named ? text.substr(0, equals) : "scrape";
  // In OpenMetrics, some clients name their series differently.
  job->protocols = {"PrometheusText1.0.0", "PrometheusText0.0.4"};
  ScrapeTarget out{job, {}};
  TRY_ASSIGN(out.url, Url::parse(std::string(named ? text.substr(equals + 1) : text)));
  if (out.url.target == "/") out.url.target = job->path;
  const std::string& host = out.url.host;
  const std::string address = (host.find(':') == std::string::npos ? host : "[" + host + "]") + ":" + out.url.port;
  out.discovered = {{"__address__", address}, {"job", job->name}};
  out.labels = {{"instance", address}, {"job", job->name}};
  out.interval_ms = interval_ms;
  out.timeout_ms = std::min(interval_ms, job->timeout_ms);
  return out;
}

Result<ScrapeTarget> ScrapeTarget::of(const std::shared_ptr<const ScrapeJob>& job, const std::string& address,
                                      Labels labels) {
  const auto otherwise = [&](const std::string& name, const std::string& value) {
    if (label_value(labels, name).empty()) set_label(labels, name, value);
  };
  set_label(labels, "__address__", address);
  otherwise("job", job->name);
  otherwise("__scheme__", job->scheme);
  otherwise("__metrics_path__", job->path);
  otherwise("__scrape_interval__", duration_text(job->interval_ms));
  otherwise("__scrape_timeout__", duration_text(job->timeout_ms));
  for (const auto& [name, values] : job->params)
    if (!values.empty()) otherwise(std::string(kParamPrefix) + name, values[0]);
  ScrapeTarget out{job, without_passwords(labels)};
  out.dropped = !relabel(job->target_rules, labels);
  if (out.dropped) return out;

  const auto wrong = [&](const std::string& what) {
    return Error(ErrorCode::invalid_argument, "target",
                 fmt::format("the target {} of the job {} is not scraped: {}",
                             json_text(label_value(out.discovered, "__address__")), job->name, what));
  };
  const std::string host(label_value(labels, "__address__"));
  const auto url = Url::parse(fmt::format("{}://{}", label_value(labels, "__scheme__"), host));
  if (!url || host.find_first_of("/?@") != std::string::npos)
    return wrong("its __address__ has to be HOST:PORT, and its __scheme__ http or https");
  out.url = *url;
  out.url.target = request_target(*job, labels);
  out.interval_ms = parse_duration(label_value(labels, "__scrape_interval__")).value_or(0);
  out.timeout_ms = parse_duration(label_value(labels, "__scrape_timeout__")).value_or(0);
  if (out.timeout_ms == 0 || out.timeout_ms > out.interval_ms)
    return wrong("its __scrape_interval__ and __scrape_timeout__ have to be durations, the timeout not the longer one");
  otherwise("instance", host);
  std::erase_if(labels, [](const Label& l) { return l.name.starts_with("__"); });
  normalize(labels);
  out.labels = std::move(labels);
  return out;
}

std::string ScrapeTarget::url_text() const { return hide_url_passwords(url.text()); }

std::string ScrapeTarget::id() const {
  return json_text(job->name) + json_text(url_identity(url.text())) + labels_json(labels);
}

Result<HttpRequest> ScrapeTarget::request() const {
  const alert::HttpFields& http = job->http;
  HttpRequest out{url, job->headers, {}, std::chrono::milliseconds(timeout_ms), job->body_bytes_max, http.config};
  out.headers.emplace_back("Accept", accept_header(job->protocols));
  out.headers.emplace_back("Accept-Encoding", job->compression ? "gzip" : "identity");
  out.headers.emplace_back("X-Prometheus-Scrape-Timeout-Seconds",
                           fmt::format("{}", static_cast<double>(timeout_ms) / 1000));
  for (const auto& [name, file] : job->header_files) {
    TRY_ASSIGN(std::string value, target_secret(file));
    out.headers.emplace_back(name, std::move(value));
  }
  if (!http.password_file.empty()) {
    TRY_ASSIGN(out.config.password, target_secret(http.password_file));
  }
  TRY_ASSIGN(const std::string credentials,
             http.credentials_file.empty() ? http.credentials : target_secret(http.credentials_file));
  if (!credentials.empty()) out.headers.emplace_back("Authorization", http.scheme + " " + credentials);
  return out;
}

}  // namespace weir::processor
