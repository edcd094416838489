#include "broker/services/mirror/source_line.h"

#include <fmt/format.h>

#include "base/text/printable.h"
#include "base/wire/messages/api_versions.h"
#include "base/wire/messages/fetch.h"
#include "base/wire/messages/list_offsets.h"
#include "base/wire/messages/metadata.h"

namespace weir::broker {

CopyTrouble trouble_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::sasl_authentication_failed:
      return CopyTrouble::login;
    case ErrorCode::topic_authorization_failed:
      return CopyTrouble::denied;
    case ErrorCode::inconsistent_cluster_id:
      return CopyTrouble::other_cluster;
    case ErrorCode::unknown_topic_or_partition:
    case ErrorCode::unknown_topic_id:
      return CopyTrouble::missing;
    case ErrorCode::corrupt_message:
    case ErrorCode::invalid_record:
    case ErrorCode::unsupported_version:
    case ErrorCode::unsupported_compression_type:
    case ErrorCode::unsupported_for_message_format:
      return CopyTrouble::unreadable;
    default:
      return CopyTrouble::unreachable;
  }
}

SourceLine::SourceLine(io::Runtime& runtime, const CopySource& source, const io::Endpoint& at,
                       std::function<void()> opened, std::function<void(CopyTrouble, const std::string&)> broken)
    : runtime_(runtime),
      at_(at),
      cluster_id_(source.cluster_id),
      opened_(std::move(opened)),
      broken_(std::move(broken)),
      peer_(runtime) {
  const PeerWay way{.tls = source.tls, .sasl = source.sasl, .client_id = kClientId};
  peer_.set_security([way](BrokerId, const io::Endpoint&) { return std::vector{way}; });
  peer_.set_endpoint(0, at);
  peer_.on_arriving(replication::Lane::fetch, [this](BrokerId) { heard_at_ = runtime_.now(); });
  peer_.on_disconnect([this](BrokerId) { fail(ErrorCode::connection_failed); });
  ask<wire::ApiVersionsResponse>(wire::ApiVersionsRequest(), kQuickTimeout, [this](const auto& response) {
    for (const auto& api : response.api_keys) versions_[api.api_key] = api.max_version;
    // Earlier versions of Metadata would create the topics that they name.
    if (versions_[wire::FetchRequest::kApiKey] < 5 || versions_[wire::MetadataRequest::kApiKey] < 4 ||
        versions_[wire::ListOffsetsRequest::kApiKey] < 2)
      return fail(Error::reason(ErrorCode::unsupported_version, "mirror", "it is not a broker of Kafka 0.11 or later"));
    check_cluster();
  });
}

void SourceLine::check_cluster() {
  ask<wire::MetadataResponse>(wire::MetadataRequest(), kQuickTimeout, [this](const auto& response) {
    const std::string id = response.cluster_id.value_or("");
    if (id == cluster_id_) return opened_();
    fail(Error::reason(ErrorCode::inconsistent_cluster_id, "mirror",
                       fmt::format("it belongs to the cluster {:.64}, not to {}", id, cluster_id_)));
  });
}

void SourceLine::fail(const Error& error) {
  if (broken()) return;
  lifetime_.end();
  peer_.close();
  const std::string_view why = error.form == Error::Form::reason ? error.detail : error_phrase(error.code);
  broken_(trouble_of(error.code), printable(fmt::format("{}: {}", at_.to_string(), why)));
}

}  // namespace weir::broker
