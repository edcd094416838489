#include "processor/plan/touches.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include <algorithm>
#include <iterator>

#include "base/http/secret_parts.h"
#include "base/text/url_text.h"
#include "base/util/check.h"
#include "processor/plan/journaled_steps.h"
#include "processor/table/file_options.h"
#include "processor/table/refused_rows.h"
#include "processor/table/topic_set.h"

namespace weir::processor {
namespace {

std::string shown_address(const std::string& address) {
  static const RE2 kLoginOrPath(R"((://)(?:[^/?]*@)?([^/?#,\s]*)[^,\s]*)", RE2::Latin1);
  std::string shown = shown_option_value("url", address);
  RE2::GlobalReplace(&shown, kLoginOrPath, R"(\1\2)");
  return shown;
}

void add_touches_of_option(const std::string& key, const std::string& value, Touches& out) {
  if (value.empty()) return;
  std::ranges::move(passwords_of_option(key, value), std::back_inserter(out.passwords));
  if (key.ends_with("-file") || key.ends_with(".location")) out.secrets.insert(shown_option_value(key, value));
  if (is_address_option(key)) out.addresses.insert(shown_address(value));
}

void add_touches_of_registry(const RegistryOptions* registry, Touches& out) {
  if (registry == nullptr || registry->url.empty()) return;  // the cluster's own takes no login
  add_touches_of_option("url", registry->url, out);
  for (const auto& [key, value] : registry->client) add_touches_of_option(key, value, out);
}

void add_touches_outside(const Table& table, Touches& out) {
  add_touches_of_registry(registry_of(table.format), out);
  if (table.key_format) add_touches_of_registry(registry_of(*table.key_format), out);
  if (!table.outside) return;
  for (const auto& [key, value] : table.outside->options) add_touches_of_option(key, value, out);
  if (path_decode(table.outside->option("url")).find("sslkey") != std::string::npos) out.secrets.insert("sslkey");
  if (table.has_files()) {
    const std::string& path = table.outside->option("path");
    out.files.insert(shown_option_value("path", path));
    if (s3_url(path).empty()) return;
    out.addresses.insert(shown_address(path));
    out.secrets.insert("AWS_SECRET_ACCESS_KEY");
  } else if (table.outside->traits().has_address) {
    CHECK(!out.addresses.empty(), "a table of another system has an address");
  }
}

}  // namespace

bool is_address_option(const std::string& key) {
  return key.ends_with("url") || key.ends_with("address") || key == "hosts" || key == "proxy.host";
}

void Touches::add_read(const Table& table) {
  for (const std::string& topic : guarded_topics(table)) topics_read.insert(topic);
  if (!table.source.group.empty()) groups.insert(table.source.group);
  add_touches_outside(table, *this);
}

void Touches::add_written(const Table& table) {
  const std::string topic = table.outside ? refused_rows(*table.outside).topic : table.topic;
  if (!topic.empty()) topics_written.insert(topic);
  add_touches_outside(table, *this);
}

std::string Touches::outside() const {
  std::vector<std::string> all;
  all.reserve(files.size() + addresses.size() + secrets.size());
  for (const std::string& file : files) all.push_back("the path `" + file + "`");
  for (const std::string& address : addresses) all.push_back("the address `" + address + "`");
  for (const std::string& secret : secrets) all.push_back("the secret `" + secret + "`");
  return fmt::to_string(fmt::join(all, ", "));
}

Touches touches_of(const CompiledJob& job) {
  Touches out;
  for (const InputPlan& input : job.inputs) out.add_read(input.table);
  for (const Table* table : looked_up_tables(job)) out.add_read(*table);
  for (const OutputPlan& output : job.outputs) out.add_written(output.table);
  return out;
}

}  // namespace weir::processor
