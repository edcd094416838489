#include "processor/host/table/exempt_jobs.h"

#include <openssl/sha.h>
#include <simdjson.h>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/hex.h"
#include "base/text/json_text.h"

namespace weir::processor::host {
namespace {

std::string job_digest(const JobDefinition& job) { return script_digest(json_text(job.id) + job.sql); }

}  // namespace

std::string script_digest(std::string_view text) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data());
  return hex_text(digest);
}

void ExemptJobs::replay(std::string_view value) {
  last_value_ = value;
  simdjson::dom::parser parser;
  simdjson::dom::array list;
  if (parser.parse(last_value_).get(list) != simdjson::SUCCESS) return;
  std::set<std::string> digests;
  for (const simdjson::dom::element element : list)
    if (std::string_view digest; element.get(digest) == simdjson::SUCCESS) digests.emplace(digest);
  narrow(std::move(digests));
}

std::optional<std::string> ExemptJobs::update(const std::vector<const JobDefinition*>& jobs) {
  if (!digests_ || !digests_->empty()) {
    std::set<std::string> existing;
    for (const JobDefinition* job : jobs) existing.insert(job_digest(*job));
    narrow(std::move(existing));
  }
  std::string value;
  for (const std::string& digest : digests_.value_or(std::set<std::string>()))
    value += (value.empty() ? "" : ",") + json_text(digest);
  value = "[" + value + "]";
  if (value == last_value_) return std::nullopt;
  return last_value_ = value;
}

bool ExemptJobs::contains(const JobDefinition& job) const { return digests_ && digests_->contains(job_digest(job)); }

void ExemptJobs::narrow(std::set<std::string> digests) {
  if (digests_) std::erase_if(digests, [this](const std::string& digest) { return !digests_->contains(digest); });
  digests_ = std::move(digests);
}

}  // namespace weir::processor::host
