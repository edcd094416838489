#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/io/bulk_work.h"
#include "base/text/json_writer.h"
#include "base/util/clock.h"
#include "base/util/own_topics.h"
#include "tools/admin/client/registry_transport.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"
#include "tools/admin/manage/record_search.h"
#include "tools/admin/manage/record_writer.h"
#include "tools/services/console/client_routes.h"
#include "tools/services/console/record_lines.h"
#include "tools/services/console/record_request.h"
#include "tools/services/console/topic_schemas.h"

namespace weir::console {
namespace {

void write_route_error(JsonWriter& w, ErrorCode code, const std::string& message) {
  w.key("error").begin_object().field("code", error_name(code)).field("message", message).end_object();
}

/// Each request has a client of its own, because users differ in the schemas that they may see.
schema::RegistryClient registry_for(const client::Client& client, const RegistryChoice& outside) {
  client::ClientOptions options = client.options();
  options.retry_ms = 3'000;
  const auto transport = outside ? schema::http_transport(*outside) : client::registry_transport(std::move(options));
  return schema::RegistryClient([transport](const schema::RegistryRequest& request) -> Result<schema::RegistryReply> {
    return transport ? (*transport)(request) : transport.error();
  });
}

/// Runs one search and writes its response, in which each record has a line of its own.
class SearchResponse {
 public:
  SearchResponse(client::Client& client, schema::RegistryClient& registry, RecordRequest request, Output& output)
      : request_(std::move(request)),
        decoder_(registry, request_.query.topic, request_.key_form, request_.value_form),
        search_(client, request_.query, decoder_),
        output_(output) {}

  Status run() {
    const Status status = search_.run(
        [this](PartitionId partition, const wire::RecordView& record) { return write(partition, record); },
        [this] { step(); });
    if (status && request_.is_download() && decoder_.had_outage())
      return manage::failed(decoder_.problem(), ErrorCode::connection_failed);
    if (!begun_ || request_.is_download()) return status;
    JsonWriter w = summary();
    if (!status) write_route_error(w, status.code(), manage::explain(status.error()));
    if (request_.format == Format::progress) {
      output_.write(w.field("ended", true).end_object().take() + "\n");
      return {};  // a browser may drop the last lines of a body that is broken off
    }
    output_.write("\n]," + w.end_object().take().substr(1) + "\n");
    return status;
  }

 private:
  using Format = RecordRequest::Format;
  using Clock = std::chrono::steady_clock;

  void begin() {
    service::Reply reply;
    const bool csv = request_.format == Format::csv;
    if (request_.format != Format::json)
      reply.content_type = csv ? "text/csv; charset=utf-8" : "application/x-ndjson; charset=utf-8";
    if (request_.is_download()) {  // the topic exists, so its name needs no escapes
      reply.headers.emplace_back("Content-Disposition", fmt::format(R"(attachment; filename="{}.{}")",
                                                                    request_.query.topic, csv ? "csv" : "jsonl"));
    }
    // A download has no other place to say that it lacks records.
    if (const size_t held = search_.progress().held_back.size(); held > 0)
      reply.headers.emplace_back("Weir-Held-Back-Partitions", std::to_string(held));
    reply.headers.emplace_back("X-Accel-Buffering", "no");  // for nginx
    output_.begin(std::move(reply));
    if (csv) output_.write(manage::kRecordCsvHeader);
    if (request_.format == Format::json) output_.write(R"({"records":[)");
  }

  bool write(PartitionId partition, const wire::RecordView& record) {
    const manage::DecodedRecord decoded = request_.decode ? decoder_.both(record) : manage::DecodedRecord();
    if (request_.format == Format::csv) return output_.write(manage::record_csv(partition, decoded.shown(record)));
    const auto topic = request_.is_download() ? std::optional<std::string_view>(request_.query.topic) : std::nullopt;
    const std::string json = manage::record_json(topic, partition, record, request_.preview_bytes, decoded);
    if (request_.format != Format::json) return output_.write(json + "\n");
    return output_.write((search_.progress().found == 1 ? "\n" : ",\n") + json);
  }

  void step() {
    if (!std::exchange(begun_, true)) begin();
    const manage::RecordSearch::Progress& progress = search_.progress();
    // Not from the start: on a busy machine, the first page would wait for everything else.
    if (progress.bytes > manage::RecordSearch::kQuickBytes && !std::exchange(yields_, true))
      io::lower_thread_priority(19);
    const bool turned_live = std::exchange(live_, progress.live) != progress.live;
    if (Clock::now() < next_report_ && !turned_live) return;
    next_report_ = Clock::now() + std::chrono::milliseconds(live_ || request_.format == Format::json ? 1000 : 250);
    if (request_.format == Format::progress) output_.write(summary().end_object().take() + "\n");
    if (request_.format == Format::json) output_.write(" ");  // readers and proxies give up on a silent connection
  }

  /// An object that is still open.
  JsonWriter summary() const {
    const manage::RecordSearch::Progress& progress = search_.progress();
    const std::string cursor = request_.query.live ? "" : search_.cursor();
    JsonWriter w;
    w.begin_object().field("next", cursor.empty() ? std::nullopt : std::optional(cursor));
    w.key("search").begin_object().field("found", progress.found).field("bytes", progress.bytes);
    w.field("done", search_.share_done()).field("live", progress.live).field("partitions", progress.partitions);
    w.field("partition_count", uint64_t{progress.partition_count}).field("by_key", progress.by_key);
    if (!decoder_.problem().empty()) w.field("undecoded", decoder_.problem());
    w.key("held_back").begin_array();
    for (const manage::ScanRange& held : progress.held_back)
      w.begin_object().field("partition", held.partition).field("from", held.from).field("to", held.end).end_object();
    w.end_array().end_object();
    return w;
  }

  const RecordRequest request_;
  manage::RecordDecoder decoder_;
  manage::RecordSearch search_;
  Output& output_;
  Clock::time_point next_report_;
  bool begun_ = false, yields_ = false, live_ = false;
};

Status get_records(const RegistryChoice& outside, client::Client& client, const service::Request& request,
                   Output& output) {
  TRY_ASSIGN(RecordRequest asked, RecordRequest::parse(request.names[0], request.query));
  TRY(client.topic(request.names[0]));
  // Scripts and receivers hold passwords, which every other route hides.
  if (readers_of_topic(request.names[0]) == OwnTopic::Readers::secret) {
    const char* why = "this topic may hold passwords, so it is not served over HTTP; `weir consume` reads it";
    output.begin(service::error_reply(403, "permission_denied", why), false);
    return {};
  }
  schema::RegistryClient registry = registry_for(client, outside);
  return SearchResponse(client, registry, std::move(asked), output).run();
}

/// Whether these are copies whose offsets fall in every partition, as a search lists them by default.
bool is_newest_first(const std::vector<manage::IncomingRecord>& records) {
  std::map<PartitionId, Offset> previous;
  for (const manage::IncomingRecord& record : records) {
    if (!record.partition || !record.offset) return false;
    const auto [entry, is_first] = previous.try_emplace(*record.partition, *record.offset);
    if (!is_first && std::exchange(entry->second, *record.offset) <= *record.offset) return false;
  }
  return previous.size() < records.size();
}

Status check_records_fit(client::Client& client, const std::string& name,
                         const std::vector<manage::IncomingRecord>& records) {
  TRY_ASSIGN(const client::TopicMetadata* topic, client.topic(name));
  if (topic->is_internal)
    return manage::usage(fmt::format("{} holds the cluster's own state; choose another topic", name));
  for (const manage::IncomingRecord& record : records)
    if (record.partition && !record.offset)
      TRY(manage::check_topic_has(name, topic->partitions.size(), *record.partition));
  return {};
}

Status encode_records(const RegistryChoice& outside, const client::Client& client, const std::string& topic,
                      const WriteRequest& asked, std::vector<manage::IncomingRecord>& records) {
  schema::RegistryClient registry = registry_for(client, outside);
  TRY_ASSIGN(const auto encoder, manage::RecordEncoder::open(registry, topic, asked.key, asked.value));
  size_t bytes = 0;
  for (size_t i = 0; i < records.size(); ++i) {
    if (const Status encoded = encoder.encode(records[i]); !encoded)
      return manage::usage((records.size() > 1 ? fmt::format("records[{}]: ", i) : "") + encoded.error().detail);
    // The defaults of a schema can make a record much larger than its JSON.
    for (const auto* part : {&records[i].record.key, &records[i].record.value}) bytes += *part ? (*part)->size() : 0;
    if (bytes > 16 << 20) return manage::usage("the encoded records have more than 16 MiB; send fewer at a time");
  }
  return {};
}

/// `w` has the open object with what was written.
service::Reply write_reply(JsonWriter& w, const Status& status, uint64_t written, size_t records) {
  if (status) return service::json_reply(w.end_object().take());
  write_route_error(w, status.code(),
                    fmt::format("{} of {} records were acknowledged{}: {}", written, records,
                                error_is_retriable(status.code()) ? ", and others may have been written" : "",
                                manage::explain(status.error())));
  return service::json_reply(w.end_object().take(), service::http_status_of(status.code()));
}

Status write_records(client::Client& client, const std::string& topic, std::vector<manage::IncomingRecord>& records,
                     manage::RecordWriter::Written written) {
  manage::RecordWriter writer(client, {.delivery_timeout_ms = 25'000}, topic, std::move(written));
  for (manage::IncomingRecord& record : records) TRY(writer.add(std::move(record)));
  return writer.flush();
}

/// A sender's lines go to one partition. So they stay in order, and those that were acknowledged are the first ones.
Result<service::Reply> post_lines(const RegistryChoice& outside, client::Client& client,
                                  const service::Request& request, const WriteRequest& asked) {
  const std::string& topic = request.names[0];
  auto records = parse_record_lines(request, wall_clock_ms());
  if (records.code() == ErrorCode::unsupported_compression_type)
    return service::error_reply(415, error_name(records.code()), records.error().detail);
  if (!records) return records.error();
  TRY(check_records_fit(client, topic, *records));
  TRY(encode_records(outside, client, topic, asked, *records));
  TRY_ASSIGN(const PartitionId partition, client::Producer(client, {}).partition_for(topic, request.address));
  for (manage::IncomingRecord& record : *records) record.partition = partition;
  uint64_t written = 0;
  const Status status = write_records(client, topic, *records, [&](size_t, PartitionId, Offset) { ++written; });
  JsonWriter w;
  return write_reply(w.begin_object().field("written", written), status, written, records->size());
}

Result<service::Reply> post_records(const RegistryChoice& outside, client::Client& client,
                                    const service::Request& request) {
  const std::string& topic = request.names[0];
  TRY_ASSIGN(const WriteRequest asked, WriteRequest::parse(request.query));
  if (has_lines(request)) return post_lines(outside, client, request, asked);
  TRY_ASSIGN(auto records, manage::parse_record_list(request.body, wall_clock_ms()));
  TRY(check_records_fit(client, topic, records));
  const bool reversed = is_newest_first(records);
  TRY(encode_records(outside, client, topic, asked, records));
  if (reversed) std::ranges::reverse(records);
  std::vector<std::optional<std::pair<PartitionId, Offset>>> places(records.size());
  uint64_t written = 0;
  const Status status = write_records(client, topic, records, [&](size_t number, PartitionId partition, Offset offset) {
    places[reversed ? places.size() - 1 - number : number] = {partition, offset};
    ++written;
  });

  JsonWriter w;
  w.begin_object().field("written", written).key("records").begin_array();
  for (const auto& place : places) {
    if (place)
      w.begin_object().field("partition", place->first).field("offset", place->second).end_object();
    else
      w.null();
  }
  return write_reply(w.end_array(), status, written, places.size());
}

}  // namespace

void add_record_routes(service::RouteTable& routes, ClientWork& work, const RegistryChoice& outside) {
  // A stream, so that an outside registry that hangs cannot keep actions out.
  routes.add(work.stream("GET", "/v1/topics/NAME/schemas",
                         service::reads(auth::Operation::describe, service::kTopicInPath, auth::Quota::none),
                         [outside](client::Client& client, const service::Request& request, Output& output) -> Status {
                           TRY_ASSIGN(service::Reply reply, get_topic_schemas(registry_for(client, outside), request));
                           output.begin(std::move(reply), false);
                           return {};
                         }));
  routes.add(work.stream("GET", "/v1/topics/NAME/records",
                         service::reads(auth::Operation::read, service::kTopicInPath, auth::Quota::none),
                         std::bind_front(get_records, outside)));
  service::Route post = work.route("POST", "/v1/topics/NAME/records",
                                   service::writes(auth::Operation::write, service::kTopicInPath, auth::Quota::produce),
                                   std::bind_front(post_records, outside));
  post.body_types.insert(post.body_types.end(), kLineTypes.begin(), kLineTypes.end());
  post.large_body = true;
  routes.add(std::move(post));
}

}  // namespace weir::console
