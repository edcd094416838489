#include "broker/services/events/event_api.h"

#include <simdjson.h>
#include <charconv>

#include <fmt/format.h>

#include "base/cluster/entity_setting.h"
#include "base/service/partitions.h"
#include "base/text/ascii.h"
#include "base/text/json_text.h"
#include "base/text/json_writer.h"
#include "base/text/url_text.h"
#include "base/util/uuid.h"
#include "broker/context/topic_creator.h"
#include "broker/services/events/event_headers.h"

namespace weir::broker {
namespace {

constexpr size_t kEventsMax = 1000, kNameBytesMax = 256;
constexpr int32_t kPageEvents = 100;
constexpr const char* kSnapshotType = "snapshot";

std::string snapshot_topic(const std::string& topic) { return topic + ".snapshots"; }
/// An entity may have only one old snapshot, so none may expire.
const replication::ConfigMap kSnapshotConfigs = {{"cleanup.policy", "compact"}};

/// A snapshot's header with the timestamp of its last event. It tells that event from one of a later topic.
constexpr const char* kSnapshotOfHeader = "weir.event.timestamp";

constexpr size_t kEntityKeyBytesMax = 1024;

/// False if there is such a parameter, but it is not a number.
bool read_number_parameter(std::string_view query, std::string_view name, std::optional<int64_t>& out) {
  const std::string text = query_value(query, name);
  if (text.empty()) return true;
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  out = number;
  return error == std::errc() && end == text.data() + text.size();
}

Error wrong(std::string what) { return {ErrorCode::invalid_request, "events", std::move(what)}; }

/// A leader that does not serve gives 503, and so does one at a limit: that is the node's, not one client's.
service::Reply refusal_of(const Error& error) {
  service::Reply reply = service::error_reply(error);
  if (error.code == ErrorCode::limit_reached || error.code == ErrorCode::broker_not_available) reply.status = 503;
  if (error.code == ErrorCode::offset_out_of_range) reply.status = 410;  // the history is not whole
  return reply;
}

using service::error_reply;

/// The value of an event: JSON as it is, anything else as a string.
std::string data_text(const std::optional<ConstBytes>& value) {
  static thread_local simdjson::dom::parser parser;
  if (!value) return "null";
  const std::string_view text = as_string(*value);
  simdjson::dom::element ignored;
  return parser.parse(text.data(), text.size()).get(ignored) ? json_text(text) : std::string(text);
}

/// Adds "version", "events" and "more" to an object, and ends it.
service::Reply page_reply(JsonWriter& json, const wire::WeirEventsResponse& response) {
  json.field("version", response.version).key("events").begin_array();
  service::each_record(response.events.value_or(BufferChain()), 0, [&](const wire::RecordView& r) {
    json.begin_object().field("version", r.offset);
    json.field("id", header_of(r, kEventIdHeader)).field("type", header_of(r, kEventTypeHeader));
    json.field("time_ms", r.timestamp).key("data").raw(data_text(r.value)).end_object();
  });
  return service::json_reply(json.end_array().field("more", response.more).end_object().take());
}

/// Adds "version" to an object, and ends it.
service::Reply version_reply(int status, int64_t version, JsonWriter json = JsonWriter().begin_object()) {
  return service::json_reply(json.field("version", version).end_object().take(), status);
}

wire::WeirEventsRequest request_for(const std::string& topic, const std::string& key) {
  wire::WeirEventsRequest out;
  out.topic = topic;
  out.key = key;
  return out;
}

/// Asks for the entity's event with this version, or else for the next one.
wire::WeirEventsRequest request_for_version(const std::string& topic, const std::string& key, int64_t version) {
  wire::WeirEventsRequest out = request_for(topic, key);
  out.after = version - 1;
  out.max_events = 1;
  return out;
}

/// The timestamp of the response's event with this version; empty if there is none.
std::string timestamp_at(const wire::WeirEventsResponse& response, int64_t version) {
  std::string found;
  service::each_record(response.events.value_or(BufferChain()), 0, [&](const wire::RecordView& event) {
    if (event.offset == version) found = std::to_string(event.timestamp);
  });
  return found;
}

Result<std::string> name_in(simdjson::dom::object event, const char* field, bool required) {
  simdjson::dom::element value;
  std::string_view text;
  if (event[field].get(value)) {
    if (required) return wrong(std::string("\"") + field + "\" is missing");
    return std::string();
  }
  if (value.get(text) || text.empty() || text.size() > kNameBytesMax)
    return wrong(fmt::format("\"{}\" must be a string of 1 to {} bytes", field, kNameBytesMax));
  return std::string(text);
}

/// The text of "data" as it was written: numbers keep their digits. `json` has been checked.
Result<std::string> data_in(std::string_view json) {
  static thread_local simdjson::ondemand::parser parser;
  const simdjson::padded_string padded(json);
  simdjson::ondemand::document document;
  simdjson::ondemand::value value;
  std::string_view text;
  if (parser.iterate(padded).get(document) || document["data"].get(value) || simdjson::to_json_string(value).get(text))
    return wrong("\"data\" is missing");
  return std::string(text);
}

/// The partition's leader trusts the node that asks it, so this is the only check.
Status require_event_rights(const EventCall& call) {
  const auth::Operation operation = call.write ? auth::Operation::write : auth::Operation::read;
  TRY(call.rights.require(operation, auth::ResourceType::topic, call.topic));
  return call.snapshot ? call.rights.require(operation, auth::ResourceType::topic, snapshot_topic(call.topic))
                       : Status();
}

}  // namespace

/// What a client wants to write.
struct EventApi::Append {
  struct Event {
    std::string id, type, data;
  };
  std::string topic, key;
  int64_t expected_version = wire::WeirEventsRequest::kAnyVersion;
  std::vector<Event> events;
  int64_t snapshot_version = -1;
  std::string snapshot_of{};  // see kSnapshotOfHeader

  wire::WeirEventsRequest request(const std::string& to, Random& random, WallMillis now) const {
    wire::WeirEventsRequest out = request_for(to, key);
    out.expected_version = expected_version;
    wire::RecordBatchBuilder batch;
    const std::string source = "/topics/" + to;
    for (const Event& e : events) {
      // With an id, the leader recognizes what comes again after a lost connection.
      const std::string id = e.id.empty() ? Uuid::from_random(random.next(), random.next()).to_string() : e.id;
      const std::pair<const char*, std::string_view> headers[] = {{kEventSpecHeader, "1.0"},
                                                                  {kEventIdHeader, id},
                                                                  {kEventTypeHeader, e.type},
                                                                  {kEventSourceHeader, source},
                                                                  {kContentTypeHeader, "application/json"}};
      std::vector<wire::RecordHeaderView> views;
      for (const auto& [name, value] : headers) views.push_back({name, as_bytes(value)});
      if (!snapshot_of.empty()) views.push_back({kSnapshotOfHeader, as_bytes(snapshot_of)});
      batch.append(now, as_bytes(key), as_bytes(e.data), views);
    }
    out.append = BufferChain{batch.build()};
    return out;
  }
};

/// {"expected_version":17,"events":[{"id":"…","type":"…","data":…},…]}
Result<EventApi::Append> EventApi::parse_append(const EventCall& call) {
  Append out{call.topic, call.key};
  simdjson::dom::parser parser;
  simdjson::dom::element body, expected;
  simdjson::dom::array events;
  if (auto error = parser.parse(call.body).get(body)) return wrong(simdjson::error_message(error));
  if (!body.is_object()) return wrong("the body must be an object");
  // Other unknown fields do no harm, but this one would turn the check off.
  for (const auto field : simdjson::dom::object(body))
    if (field.key != "expected_version" && edit_distance(ascii_lower(field.key.substr(0, 30)), "expected_version") <= 2)
      return wrong(json_text(field.key) + R"( is unknown; write "expected_version")");
  if (!body["expected_version"].get(expected) && (expected.get(out.expected_version) || out.expected_version < -1))
    return wrong("\"expected_version\" must be the version of the newest event, or -1 if there must be none yet");
  if (body["events"].get(events) || events.size() == 0 || events.size() > kEventsMax)
    return wrong(fmt::format("\"events\" must be an array of 1 to {} events", kEventsMax));
  // The same once more for the texts of "data", which the parser above does not keep.
  static thread_local simdjson::ondemand::parser texts;
  const simdjson::padded_string padded(call.body);
  simdjson::ondemand::document document;
  simdjson::ondemand::array written;
  if (texts.iterate(padded).get(document) || document["events"].get_array().get(written))
    return wrong("\"events\" must be an array");
  auto text = written.begin();
  for (simdjson::dom::element e : events) {
    const std::string place = fmt::format("events[{}]: ", out.events.size());
    simdjson::dom::object event;
    if (e.get(event)) return wrong(place + "must be an object");
    auto id = name_in(event, "id", false), type = name_in(event, "type", true);
    if (!id || !type) return wrong(place + (id ? type : id).error().detail);
    std::string_view json;
    if (simdjson::to_json_string((*text).value()).get(json)) return wrong(place + "is malformed");
    auto data = data_in(json);
    if (!data) return wrong(place + data.error().detail);
    out.events.push_back({std::move(*id), std::move(*type), std::move(*data)});
    ++text;
  }
  return out;
}

/// {"version":17,"data":…}
Result<EventApi::Append> EventApi::parse_snapshot(const EventCall& call) {
  Append out{call.topic, call.key};
  simdjson::dom::parser parser;
  simdjson::dom::element body;
  if (auto error = parser.parse(call.body).get(body)) return wrong(simdjson::error_message(error));
  if (body["version"].get(out.snapshot_version) || out.snapshot_version < 0)
    return wrong("\"version\" must be that of the last event in the snapshot");
  TRY_ASSIGN(const std::string data, data_in(call.body));
  JsonWriter json;
  json.begin_object().field("version", out.snapshot_version).key("data").raw(data).end_object();
  out.events.push_back({"", kSnapshotType, json.take()});
  return out;
}

void EventApi::add_routes(service::RouteTable& routes) {
  const auto handle = [this](service::Request r, Done done) {
    if (safe_mode_)
      return done(error_reply(
          503, "safe_mode",
          "this node is in safe mode and serves no events; ask another node, or start it without --safe-mode"));
    if (r.names.size() != 2 || r.names[1].size() > kEntityKeyBytesMax)
      return done(
          error_reply(404, "not_found",
                      "the path is /v1/events/TOPIC/KEY or /v1/events/TOPIC/KEY/snapshot; a / in the key is %2F"));
    EventCall c{
        r.method == "POST", std::ranges::count(r.path, '/') == 5, r.names[0], r.names[1], {}, {}, std::move(r.body),
        std::move(r.rights)};
    if (!read_number_parameter(r.query, "after", c.after) || !read_number_parameter(r.query, "limit", c.limit))
      return done(error_reply(wrong("'after' and 'limit' must be whole numbers")));
    call(std::move(c), std::move(done));
  };
  for (const char* path : {"/v1/events/TOPIC/KEY", "/v1/events/TOPIC/KEY/snapshot", "/v1/events/*"}) {
    routes.add({"GET", path, service::reads(auth::Operation::read, service::kEachTopic, auth::Quota::fetch), handle});
    routes.add(
        {"POST", path, service::writes(auth::Operation::write, service::kEachTopic, auth::Quota::produce), handle});
  }
  routes.add(
      {"DELETE", "/v1/events/*", service::reads(auth::Operation::describe, service::kNoResource, auth::Quota::time),
       [](const service::Request&, const Done& done) {
         done(error_reply(405, "invalid_request", "events are appended with POST and read with GET; none is removed"));
       }});
}

void EventApi::stop(std::function<void()> done) {
  guard_.stop();
  client_.stop();
  done();
}

void EventApi::call(EventCall call, Done respond) {
  if (const Status allowed = require_event_rights(call); !allowed) return respond(error_reply(allowed.error()));
  Result<Append> write = !call.write ? Append() : call.snapshot ? parse_snapshot(call) : parse_append(call);
  if (!write) return respond(error_reply(write.error()));
  if (!call.write && call.limit && (*call.limit < 0 || *call.limit > static_cast<int64_t>(kEventsMax)))
    return respond(error_reply(wrong(fmt::format("'limit' must be between 0 and {}", kEventsMax))));
  // After an exception, a request may be answered by two places.
  const Done done = [respond = std::make_shared<Done>(std::move(respond))](service::Reply reply) {
    if (*respond) std::exchange(*respond, nullptr)(std::move(reply));
  };
  node_.runtime.post([this, call = std::move(call), write = std::move(*write), done] {
    attempt(done, [&] {
      if (call.write)
        return call.snapshot ? store_snapshot(write, call.rights, done) : append(write, call.rights, done);
      call.snapshot ? read_with_snapshot(call, done) : read(call, call.after.value_or(-1), "", done);
    });
  });
}

/// An exception fails the request.
void EventApi::attempt(const Done& done, const std::function<void()>& work) {
  if (const Status worked = subject_->attempt(work); !worked) done(error_reply(worked.error()));
}

/// Gives the leader's response to `then`, or its error to `done`.
void EventApi::ask(wire::WeirEventsRequest request, const Done& done, Then then) {
  client_.call(std::move(request), [this, done, then = std::move(then)](const Result<wire::WeirEventsResponse>& r) {
    attempt(done, [&] { r ? then(*r) : done(refusal_of(r.error())); });
  });
}

/// The same for a request that needs the entity's whole history. Requests for snapshots do not.
void EventApi::ask_entity(wire::WeirEventsRequest request, const auth::Rights& rights, const Done& done, Then then) {
  const HistoryGuard::Access access{request.topic, request.key, request.append.has_value(), rights};
  guard_.admit(access, [this, request = std::move(request), done, then = std::move(then)](const Status& admitted) {
    attempt(done, [&] { admitted ? ask(request, done, then) : done(refusal_of(admitted.error())); });
  });
}

void EventApi::append(const Append& append, const auth::Rights& rights, const Done& done) {
  auto request = append.request(append.topic, node_.runtime.random(), node_.runtime.wall_now());
  ask_entity(
      std::move(request), rights, done, [done, expected = append.expected_version](const wire::WeirEventsResponse& r) {
        if (r.error_code == 0) return done(version_reply(r.repeated ? 200 : 201, r.version));
        const std::string
            why = expected == wire::WeirEventsRequest::kAnyVersion
                      ? "events with some of these ids are there already, but not all of them in this order"
                      : fmt::format("the entity has version {}, not {}: read its new events, then decide again",
                                    r.version, expected);
        JsonWriter json;
        json.begin_object().key("error").begin_object().field("code", error_name(ErrorCode::invalid_update_version));
        done(version_reply(409, r.version, json.field("message", why).end_object()));
      });
}

void EventApi::store_snapshot(const Append& wanted, const auth::Rights& rights, const Done& done) {
  if (const std::string topic = snapshot_topic(wanted.topic);
      !node_.image().topic(topic) &&
      !rights.may(auth::Operation::create, auth::ResourceType::cluster, auth::kCluster)) {
    const Status allowed = rights.require(auth::Operation::create, auth::ResourceType::topic, topic);
    if (!allowed) return done(error_reply(allowed.error()));
  }
  // A snapshot of events that do not exist yet would hide them once they do.
  ask_entity(
      request_for_version(wanted.topic, wanted.key, wanted.snapshot_version), rights, done,
      [this, wanted, done](const wire::WeirEventsResponse& r) {
        Append snapshot = wanted;
        snapshot.snapshot_of = timestamp_at(r, snapshot.snapshot_version);
        if (r.version < snapshot.snapshot_version)
          return done(error_reply(wrong(fmt::format("the entity has version {}, so there is no snapshot of version {}",
                                                    r.version, snapshot.snapshot_version))));
        const std::string topic = snapshot_topic(snapshot.topic);
        auto store = [this, topic, snapshot, done](ErrorCode code) {
          if (code != ErrorCode::none) return done(error_reply(Error(code, "events", "topic " + topic)));
          attempt(done, [&] {
            ask(snapshot.request(topic, node_.runtime.random(), node_.runtime.wall_now()), done,
                [done, version = snapshot.snapshot_version](const auto&) { done(version_reply(201, version)); });
          });
        };
        node_.topics.ensure(topic, std::move(store), kSnapshotConfigs);
      });
}

/// `snapshot` is JSON, or empty if the response has none.
void EventApi::read(const EventCall& call, int64_t after, const std::string& snapshot, const Done& done) {
  wire::WeirEventsRequest request = request_for(call.topic, call.key);
  request.after = after;
  request.max_events = static_cast<int32_t>(call.limit.value_or(kPageEvents));
  ask_entity(std::move(request), call.rights, done, [snapshot, done](const wire::WeirEventsResponse& r) {
    JsonWriter json;
    json.begin_object();
    if (!snapshot.empty()) json.key("snapshot").raw(snapshot);
    done(page_reply(json, r));
  });
}

void EventApi::read_with_snapshot(const EventCall& call, const Done& done) {
  if (client_.lacks(snapshot_topic(call.topic))) return read(call, -1, "null", done);
  wire::WeirEventsRequest newest = request_for(snapshot_topic(call.topic), call.key);
  newest.max_events = 1;
  newest.newest = true;
  client_.call(std::move(newest), [this, call, done](const Result<wire::WeirEventsResponse>& r) {
    if (!r && r.code() != ErrorCode::unknown_topic_or_partition) return done(refusal_of(r.error()));
    attempt(done, [&] {
      std::string snapshot = "null", snapshot_of;
      int64_t version = -1;
      service::each_record(r && r->events ? *r->events : BufferChain(), 0, [&](const wire::RecordView& event) {
        simdjson::dom::parser parser;
        simdjson::dom::element of;
        snapshot = data_text(event.value);
        snapshot_of = header_of(event, kSnapshotOfHeader).value_or("");
        if (parser.parse(snapshot).get(of) || of["version"].get(version)) snapshot = "null";
      });
      if (version < 0) return read(call, -1, "null", done);
      // The snapshot may be of events that are gone: the topic was created again, or restored from an earlier backup.
      ask(request_for_version(call.topic, call.key, version), done, [=, this](const wire::WeirEventsResponse& found) {
        const std::string timestamp = timestamp_at(found, version);
        const bool may_expire = histories_of(node_.image().config(replication::ConfigType::topic, call.topic)) ==
                                Histories::partial;
        const bool has_expired = may_expire && timestamp.empty() && (found.version < 0 || found.version > version);
        const bool fits = !timestamp.empty() && (snapshot_of.empty() || snapshot_of == timestamp);
        fits || has_expired ? read(call, version, snapshot, done) : read(call, -1, "null", done);
      });
    });
  });
}

}  // namespace weir::broker
