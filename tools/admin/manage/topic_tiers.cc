#include "tools/admin/manage/topic_tiers.h"

#include <algorithm>

#include "base/text/json_fields.h"
#include "base/text/url_text.h"
#include "tools/admin/client/route_call.h"

namespace weir::manage {

const TopicTiers::Partition* TopicTiers::find(PartitionId partition) const {
  const auto found = std::ranges::lower_bound(partitions, partition, {}, &Partition::partition);
  return found == partitions.end() || found->partition != partition ? nullptr : &*found;
}

int64_t TopicTiers::only_in_store(PartitionId partition, Offset from, Offset before) const {
  const Partition* found = find(partition);
  return found ? std::max<int64_t>(0, std::min(before, found->tier.local_start.value_or(found->tier.end)) - from) : 0;
}

Result<TopicTiers> describe_tiers(const client::Client& client, const std::string& topic) {
  client::ClientOptions options = client.options();
  options.retry_ms = options.time_for(1'000);
  client::Client impatient(std::move(options));
  const auto body = client::call_route(impatient, "", {"GET", "/v1/tiers", "topic=" + url_encoded(topic)});
  if (body.code() == ErrorCode::not_found) return TopicTiers();  // a release without tiers
  if (!body) return body.error();
  return JsonFields::parse<TopicTiers>(*body);
}

}  // namespace weir::manage
