#include "processor/monitor/channels/monitor_receiver.h"

#include <algorithm>

#include <fmt/format.h>

#include "processor/monitor/alert/json_fields.h"
#include "processor/monitor/channels/url_channel.h"

namespace weir::processor::alert {
namespace {

struct StoredUrls {
  std::vector<std::string> urls;
  std::string owner;

  template <class V>
  void fields(V& v) {
    v.field("urls", urls);
    v.field("owner", owner);
  }
};

}  // namespace

std::string MonitorReceiver::stored(const std::vector<std::string>& urls, const std::optional<service::Owner>& owner) {
  return to_json(StoredUrls{urls, service::owner_field(owner)});
}

std::shared_ptr<const MonitorReceiver> MonitorReceiver::of_record(const std::string& key, std::string_view value) {
  StoredUrls read;
  if (!from_json(value, read)) return nullptr;
  Result<std::vector<Channel>> channels = channels_of_urls(read.urls);
  if (!channels || channels->empty()) return nullptr;
  auto out = std::make_shared<MonitorReceiver>();
  out->receiver = {key, std::move(*channels)};
  out->owner = service::owner_of_field(read.owner);
  Route& route = out->route;
  route.key = key;
  route.alertmanager_key = key;
  route.receiver = key;
  route.group_by = {kAlertName};
  route.group_wait_ms = 0;  // The alerts of one window start together.
  route.group_interval_ms = 10'000;
  return out;
}

Result<std::vector<Channel>> channels_of_urls(const std::vector<std::string>& urls) {
  const auto refuse = [](std::string why) { return Error(ErrorCode::invalid_argument, "receiver", std::move(why)); };
  if (urls.size() > MonitorReceiver::kUrlsMax)
    return refuse(fmt::format("a monitor notifies up to {} URLs", MonitorReceiver::kUrlsMax));
  std::vector<Channel> channels;
  for (const std::string& url : urls) {
    const std::string which = urls.size() == 1 ? "" : fmt::format("number {}: ", channels.size() + 1);
    Result<Channel> channel = channel_of_url(url);
    if (!channel) return refuse(which + channel.error().detail);
    if (std::ranges::count(urls, url) > 1) return refuse(which + "the URL is given twice; remove one of them");
    channels.push_back(std::move(*channel));
  }
  return channels;
}

}  // namespace weir::processor::alert
