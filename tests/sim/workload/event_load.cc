#include "tests/sim/workload/event_load.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/service/partitions.h"
#include "broker/services/events/event_headers.h"
#include "broker/services/events/event_store.h"

namespace weir::sim {
namespace {

constexpr const char* kEntityKey = "42";
using EventsResponse = Result<wire::WeirEventsResponse>;

Buffer event_batch(const std::string& id, const std::string& data) {
  wire::RecordBatchBuilder batch;
  const wire::RecordHeaderView header{broker::kEventIdHeader, as_bytes(id)};
  batch.append(0, as_bytes(std::string_view(kEntityKey)), as_bytes(data), {&header, 1});
  return batch.build();
}

wire::WeirEventsRequest entity_request(int32_t events_max) {
  wire::WeirEventsRequest request;
  request.topic = EventLoad::kTopic;
  request.key = kEntityKey;
  request.max_events = events_max;
  return request;
}

}  // namespace

class EventLoad::Writer final : public service::Service {
 public:
  Writer(EventLoad& load, broker::Services& node) : load_(load), node_(node), store_(node), client_(node) {
    load_.clients_[node_.node_id()] = &client_;
  }
  ~Writer() override { load_.clients_.erase(node_.node_id()); }

  void start() override { pause(); }
  void stop(std::function<void()> done) override {
    node_.runtime.disarm(timer_);
    client_.stop();
    store_.stop(std::move(done));
  }

 private:
  /// All writers wake at the same times, as far as their clocks agree, so they get in each other's way.
  void pause() { node_.runtime.arm_in(timer_, std::chrono::milliseconds(200 - node_.runtime.wall_now() % 200)); }

  void step() {
    if (load_.finishing_ && !load_.acknowledged_.empty()) return;
    if (node_.runtime.random().chance(1, 5)) write_past_the_store();
    client_.call(entity_request(0), [this](const EventsResponse& read) {
      if (!read) return pause();
      const std::string id = std::to_string(++load_.ids_);
      wire::WeirEventsRequest append = entity_request(0);
      append.expected_version = read->version;
      append.append = BufferChain{event_batch(id, std::to_string(read->version))};
      client_.call(std::move(append), [this, id](const EventsResponse& written) {
        if (written && written->error_code == 0) load_.acknowledged_.emplace(written->version, id);
        pause();
      });
    });
  }

  void write_past_the_store() {
    replication::Partition* partition = node_.replicas.find({kTopic, 0});
    if (partition && partition->leads())
      partition->produce(event_batch("", ""), -1, 5s, log::PartitionLog::Origin::client, [](const auto&) {});
  }

  EventLoad& load_;
  broker::Services& node_;
  broker::EventStore store_;
  broker::EventClient client_;
  io::Timer timer_{[this] { step(); }};
};

std::unique_ptr<service::Service> EventLoad::make_service(broker::Services& node) {
  return std::make_unique<Writer>(*this, node);
}

std::string EventLoad::judge(const std::vector<Event>& events, const std::multimap<Offset, std::string>& acknowledged) {
  std::map<std::string, Offset> versions;  // by id
  Offset before = -1;
  for (const Event& e : events) {
    if (!e.id.empty() && !versions.emplace(e.id, e.version).second)
      return fmt::format("the event {} was appended twice", e.id);
    if (!e.id.empty() && e.data != std::to_string(before))
      return fmt::format("the event at {} was to follow {}, but follows {}", e.version, e.data, before);
    before = e.version;
  }
  for (const auto& [version, id] : acknowledged)
    if (const auto found = versions.find(id); found == versions.end() || found->second != version)
      return fmt::format("the event {}, acknowledged as version {}, is lost", id, version);
  return {};
}

void EventLoad::check(SimWorld& world) {
  world.run_until([&] { return !acknowledged_.empty(); }, 60s);
  if (acknowledged_.empty()) return world.fail("no event was acknowledged in the whole run");
  const std::multimap<Offset, std::string> acknowledged = acknowledged_;  // before the first read
  std::vector<Event> events;
  for (bool more = true; more;) {
    wire::WeirEventsRequest request = entity_request(1000);
    request.after = events.empty() ? -1 : events.back().version;
    const auto page = std::make_shared<std::optional<EventsResponse>>();
    clients_.begin()->second->call(std::move(request), [page](EventsResponse r) { *page = std::move(r); });
    if (!world.run_until([&] { return page->has_value(); }, 60s) || !**page)
      return world.fail("the events cannot be read: " + (*page ? (*page)->error().message() : "there is no response"));
    const wire::WeirEventsResponse& response = ***page;
    service::each_record(response.events.value_or(BufferChain()), 0, [&](const wire::RecordView& r) {
      events.push_back({r.offset, std::string(broker::header_of(r, broker::kEventIdHeader).value_or("")),
                        std::string(as_string(r.value.value_or(ConstBytes())))});
    });
    more = response.more;
  }
  if (const std::string wrong = judge(events, acknowledged); !wrong.empty()) world.fail(wrong);
}

}  // namespace weir::sim
