#include "processor/sql/options/table_options.h"

#include <algorithm>
#include <charconv>
#include <set>

#include <re2/re2.h>

#include "base/cluster/own_topics.h"
#include "base/text/duration.h"
#include "processor/expr/text.h"
#include "processor/sql/options/file_table.h"
#include "processor/sql/options/format_options.h"
#include "processor/sql/options/outside_options.h"
#include "processor/sql/syntax/other_dialects.h"
#include "processor/table/topic_set.h"

namespace weir::processor {

namespace {

/// Options of Flink's Kafka connector.
constexpr KnownOption kOptions[] = {
    {"connector", nullptr,
     "`kafka`, or `upsert-kafka`, where a record replaces the one before it with the same PRIMARY KEY; "
     "[`datagen`](#generated-tables) and those outside the cluster are below"},
    {"topic", nullptr, "a topic, or [several](#several-topics) to read: `'orders;returns'`"},
    {"topic-pattern", nullptr, "instead of `topic`, a regular expression for the topics to read"},
    {"format", nullptr,
     "`json`, `csv`, `avro`, `raw`, [`avro-confluent`, `protobuf`](formats.md), [`debezium-json`, "
     "`debezium-avro-confluent` or `canal-json`](#change-events); of the records' values"},
    {"value.format", nullptr, "the same as `format`. If a `kafka` table has both, `format` counts, as in Flink"},
    {"scan.startup.mode", nullptr,
     "`earliest-offset` (the default), [`group-offsets`](#offsets-of-a-group) (Flink's default), `latest-offset`, "
     "`timestamp`, `specific-offsets`"},
    {"scan.startup.specific-offsets", nullptr, "`'partition:0,offset:42;partition:1,offset:300'`"},
    {"scan.startup.timestamp-millis", nullptr, "milliseconds since 1970"},
    {"scan.bounded.mode", nullptr, "`unbounded`, `latest-offset`, `specific-offsets`"},
    {"scan.bounded.specific-offsets", nullptr, "as for startup"},
    {"scan.topic-partition-discovery.interval", nullptr,
     "how often to look for new partitions (default: 5 s; Flink's is 5 minutes); `0`: never"},
    {"scan.watermark.emit.strategy", nullptr,
     "`on-event`, `on-periodic`: the watermark advances with every record anyway"},
    {"scan.watermark.idle-timeout", nullptr, "after this time, a silent partition no longer holds back the watermark"},
    {kMaxWait, nullptr,
     "`'10 s'`: a window that has ended waits this long for partitions that are silent or behind, and closes also when "
     "traffic ends, see [below](#windows-that-close-by-themselves). Not in Flink"},
    {kLateMaxAge, nullptr,
     "`'1 h'`: a record whose window has closed no longer ago counts in the oldest open one, see "
     "[below](#counting-late-records). Not in Flink"},
    {kHoldBacklog, nullptr,
     "`'true'`: the records that exist at the job's start may lie in any order, see [below](#counting-late-records). "
     "Not in Flink"},
    {kScanDelay, nullptr,
     "`'5 min'`: records are read once they are so old, by their timestamp, see [below](sinks.md#retries). Not in "
     "Flink"},
    {kLateTopic, nullptr,
     "a topic for records that come after their windows have closed, with their origin in headers. Not in Flink"},
    {kUnreadableTopic, nullptr,
     "a topic for records that would make the job fail, with the reason and their origin in headers. Not in Flink"},
    {"value.fields-include", nullptr, "`ALL`, or `EXCEPT_KEY` if the value lacks the columns in the key"},
    {"sink.partitioner", nullptr,
     "`default`: by the key, the PRIMARY KEY of rows that change, or else the grouping key; `round-robin`: the "
     "partitions take turns, except for rows "
     "that change and those of joins of tables; `fixed`: all rows go to the first partition"},
    {"sink.delivery-guarantee", nullptr,
     "each row is written exactly once, whatever the value; `exactly-once` is refused for [change "
     "events](#change-events) of rows that change"},
    {"sink.semantic", nullptr, "the older name of `sink.delivery-guarantee`"},
    {"sink.transactional-id-prefix", nullptr, "has no effect: a job writes without transactions"},
    {"connector.type", "it belongs to an old version of Flink; write 'connector' = '…' with today's options"},
    {"key.format", nullptr,
     "as `format`, except change events. Without it, the keys of records are not read, and rows are written without "
     "keys"},
    {"key.fields", nullptr, "the columns in the key: `'id;name'`"},
    {"key.fields-prefix", nullptr, "what the names of these columns begin with, and the fields of the key do not"},
    {"scan.bounded.timestamp-millis", "'scan.bounded.specific-offsets' can end a source"},
    {"scan.watermark.emit.on-event.gap", "the watermark moves with every record"},
};

/// Settings of a Kafka client that scripts often have, also without `properties.`.
bool is_connection_property(std::string_view key) {
  for (std::string_view name : {"bootstrap.servers", "group.id", "client.id", "client.id.prefix", "security.protocol",
                                "transaction.timeout.ms"})
    if (key == name) return true;
  return key.substr(0, 5) == "sasl." || key.substr(0, 4) == "ssl.";
}

/// properties.*: settings of Flink's Kafka client. A job has no such client: it reads and writes inside the cluster.
/// They are accepted, so that a script runs on both, unless they would change what is read or written. Kafka's clients
/// accept names that they do not know, too.
Status check_property(const ast::Option& o, std::string_view property, Dialect dialect) {
  // Only release 0.1.0 took the others, and compile_stored() knows that release by its script being refused.
  if (dialect == Dialect::v0_1 && !is_connection_property(property) && property != "isolation.level")
    return sql_error(o.key_at, "option '" + o.key + "' has no effect");
  if (property == "isolation.level" && !equals_ignore_case(o.value, "read_committed"))
    return sql_error(
        o.key_at, "option '" + o.key +
                      "' can only be 'read_committed': a job never reads the records of open or aborted transactions");
  const bool converts = (property.ends_with(".serializer") || property.ends_with(".deserializer")) &&
                        o.value.find(".ByteArray") == std::string::npos;
  const bool partitions = property == "partitioner.class" ||
                          (property == "partitioner.ignore.keys" && !equals_ignore_case(o.value, "false"));
  if (!converts && !partitions && (property != "interceptor.classes" || o.value.empty())) return {};
  return sql_error(o.key_at, "option '" + o.key +
                                 "' is not supported: a job reads and writes the log itself, without " +
                                 "a Kafka client; " +
                                 (converts     ? "'format' says what the records hold"
                                  : partitions ? "'sink.partitioner' says where rows go"
                                               : "remove it"));
}

Status check_known(const ast::Option& o, Dialect dialect) {
  constexpr std::string_view kProperties = "properties.";
  if (o.key.starts_with(kProperties))
    return check_property(o, std::string_view(o.key).substr(kProperties.size()), dialect);
  // compile_stored() tells the first release, which ignored this option, by the refusal.
  if (dialect == Dialect::v0_1 && o.key == "sink.semantic") return sql_error(o.key_at, "'sink.semantic' has no effect");
  std::vector<std::string> names;
  const KnownOption* known = find_format_option(o.key, names);
  for (const KnownOption& k : kOptions) {
    if (!k.refusal) names.emplace_back(k.name);
    if (o.key == k.name) known = &k;
  }
  if (known && !known->refusal) return {};
  if (known) return sql_error(o.key_at, "option '" + o.key + "' is not supported: " + known->refusal);
  if (is_connection_property(o.key))
    return sql_error(o.key_at, "unknown option '" + o.key + "'; Flink writes 'properties." + o.key +
                                   "', which a job in the cluster does not need");
  std::string near = nearest_name(o.key, names);
  return sql_error(o.key_at, "unknown option '" + o.key + "'" + (near.empty() ? "" : "; did you mean '" + near + "'?"));
}

/// "partition:0,offset:42;partition:1,offset:300"
Result<std::map<PartitionId, Offset>> offsets(const ast::Option& o) {
  std::map<PartitionId, Offset> out;
  std::string_view rest = o.value;
  while (!rest.empty()) {
    std::string_view one = rest.substr(0, rest.find(';'));
    rest.remove_prefix(std::min(rest.size(), one.size() + 1));
    size_t comma = one.find(',');
    auto field = [&](std::string_view part, std::string_view name) -> std::optional<int64_t> {
      part = trim_blanks(part);
      if (part.substr(0, name.size()) != name) return std::nullopt;
      return parse_int(part.substr(name.size()));
    };
    auto partition = field(one.substr(0, comma), "partition:");
    auto offset = comma == std::string_view::npos ? std::nullopt : field(one.substr(comma + 1), "offset:");
    if (!partition || !offset || *partition < 0 || *partition > INT32_MAX || *offset < 0)
      return sql_error(o.value_at, "'" + o.key + "' is written 'partition:0,offset:42;partition:1,offset:300'");
    out[static_cast<PartitionId>(*partition)] = *offset;
  }
  return out;
}

constexpr int64_t kDelayMsMax = int64_t{365} * 86'400'000;
constexpr int64_t kNeverIdleMs = 100 * kDelayMsMax;

bool is_topic_name(const std::string& name) {
  constexpr const char* kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  return !name.empty() && name.size() <= 249 && name.find_first_not_of(kAllowed) == std::string::npos;
}

/// Then the mistake is the format, which bind_format() reports.
bool is_of_unknown_format(const ast::Option& o, const std::vector<ast::Option>& options) {
  return std::ranges::any_of(options, [&](const ast::Option& format) {
    if (format.key != "format" && format.key != "value.format") return false;
    if (!o.key.starts_with(format.value + ".") && !o.key.starts_with("value." + format.value + ".")) return false;
    const auto bound = bind_format({format}, "value.", kNewestDialect);
    return !bound && position_of(bound.error()) == format.value_at;
  });
}

Status check_connector(const ast::Option& o) {
  if (o.key != "connector" && o.key != "connector.type") return {};
  std::vector<std::string> known{"kafka", "upsert-kafka", "datagen"};
  for (const OutsideConnector& c : outside_connectors()) known.push_back(c.name);
  if (std::ranges::count(known, o.value) > 0) return check_known(o, kNewestDialect);
  const std::string near = nearest_name(o.value, known);
  return sql_error(o.value_at, "there is no connector '" + o.value + "'" +
                                   (near.empty() ? "" : " (did you mean '" + near + "'?)") + "; " +
                                   instead_of_connector(o.value));
}

/// 'topic' and 'topic-pattern'
Status apply_topics(const ast::Option& o, Table& t, Dialect dialect) {
  constexpr size_t kListedMax = 1000, kPatternBytesMax = 1000;
  if (!t.topic.empty()) return sql_error(o.key_at, "'topic' and 'topic-pattern' exclude each other");
  t.topic = o.value;
  if (o.key == "topic-pattern") {
    t.source.topics = TopicChoice::pattern;
    if (o.value.empty() || o.value.size() > kPatternBytesMax)
      return sql_error(o.value_at, "'topic-pattern' takes a regular expression of up to 1,000 bytes");
    const RE2 pattern(o.value, RE2::Quiet);
    return pattern.ok() ? Status()
                        : sql_error(o.value_at, "'topic-pattern' takes a regular expression: " + pattern.error());
  }
  if (dialect >= Dialect::v0_3 && o.value.find_first_of(",*") != std::string::npos)
    return sql_error(o.value_at,
                     "'" + o.value + "' is not a topic name; put `;` between names, or use 'topic-pattern'");
  if (dialect >= Dialect::v0_3 && o.value.find(';') == std::string::npos && !is_topic_name(o.value))
    return sql_error(o.value_at,
                     "'" + o.value + "' is not a topic name; use up to 249 letters, digits, `.`, `_` and `-`");
  if (o.value.find(';') == std::string::npos)
    return o.value.empty() || o.value.size() > 249 ? sql_error(o.value_at, "'" + o.value + "' is not a topic name")
                                                   : Status();
  const std::vector<std::string> listed = split_list(o.value, ';');
  const std::set<std::string> names(listed.begin(), listed.end());
  if (names.empty() || names.size() > kListedMax)
    return sql_error(o.value_at, "'topic' takes 1 to 1,000 names, with `;` between them");
  t.topic.clear();
  for (const std::string& name : names) {
    if (!is_topic_name(name)) return sql_error(o.value_at, "'" + name + "' is not a topic name");
    if (is_internal_topic(name))
      return sql_error(o.value_at, "the internal topic '" + name + "' needs a table of its own");
    t.topic += (t.topic.empty() ? "" : ";") + name;
  }
  if (names.size() > 1) t.source.topics = TopicChoice::list;
  return {};
}

Status apply(const ast::Option& o, Table& t, bool& connector, Dialect dialect) {
  std::string_view key = o.key;
  if (key == "connector") {
    connector = true;
    t.upsert = o.value == "upsert-kafka";
  } else if (key == "topic" || key == "topic-pattern") {
    return apply_topics(o, t, dialect);
  } else if (key == "scan.startup.mode") {
    if (o.value == "earliest-offset")
      t.source.startup = StartupMode::earliest;
    else if (o.value == "latest-offset")
      t.source.startup = StartupMode::latest;
    else if (o.value == "specific-offsets")
      t.source.startup = StartupMode::specific_offsets;
    else if (o.value == "timestamp")
      t.source.startup = StartupMode::timestamp;
    else if (o.value != "group-offsets")
      return bad_value(o, {"earliest-offset", "latest-offset", "group-offsets", "timestamp", "specific-offsets"});
    t.source.needs_commit = o.value == "group-offsets";
  } else if (key == "scan.startup.specific-offsets") {
    TRY_ASSIGN(t.source.startup_offsets, offsets(o));
  } else if (key == "scan.startup.timestamp-millis") {
    auto ms = parse_int(o.value);
    if (!ms) return bad_value(o, {"milliseconds since 1970"});
    t.source.startup_timestamp_ms = *ms;
  } else if (key == "scan.bounded.mode") {
    if (o.value == "unbounded")
      t.source.bounded = BoundedMode::unbounded;
    else if (o.value == "latest-offset")
      t.source.bounded = BoundedMode::latest;
    else if (o.value == "specific-offsets")
      t.source.bounded = BoundedMode::specific_offsets;
    else
      return bad_value(o, {"unbounded", "latest-offset", "specific-offsets"});
  } else if (key == "scan.bounded.specific-offsets") {
    TRY_ASSIGN(t.source.bounded_offsets, offsets(o));
  } else if (key == "scan.watermark.emit.strategy") {
    // Either way the watermark moves with every record: of the two strategies, only that one makes the rows depend on
    // nothing but the input.
    if (o.value != "on-event" && o.value != "on-periodic") return bad_value(o, {"on-event", "on-periodic"});
  } else if (key == "scan.watermark.idle-timeout") {
    auto ms = parse_duration_ms(o.value);
    if (!ms) return bad_value(o, {"a duration such as '10 s'"});
    // 0 switches it off, also where the job has one.
    t.source.idle_timeout_ms = *ms == 0 ? kNeverIdleMs : *ms;
  } else if (key == "scan.topic-partition-discovery.interval") {
    auto ms = parse_duration_ms(o.value);
    if (!ms) return bad_value(o, {"a duration such as '10 s'", "0"});
    t.source.partition_discovery_ms = *ms;
  } else if (key == kScanDelay || key == kMaxWait || key == kLateMaxAge) {
    auto ms = parse_duration_ms(o.value);
    if (!ms || *ms > kDelayMsMax) return bad_value(o, {"a duration of up to 365 days, such as '5 min'"});
    (key == kScanDelay ? t.source.delay_ms : key == kMaxWait ? t.source.max_wait_ms : t.source.late_max_ms) = *ms;
  } else if (key == kHoldBacklog) {
    t.source.holds_backlog = equals_ignore_case(o.value, "true");
    if (!t.source.holds_backlog && !equals_ignore_case(o.value, "false")) return bad_value(o, {"true", "false"});
  } else if (key == kUnreadableTopic || key == kLateTopic) {
    if (!is_topic_name(o.value)) return sql_error(o.value_at, "'" + o.value + "' is not a topic name");
  } else if (key == "key.fields") {
    for (size_t from = 0; from <= o.value.size();) {
      size_t end = std::min(o.value.find(';', from), o.value.size());
      t.key_columns.push_back(o.value.substr(from, end - from));
      from = end + 1;
    }
  } else if (key == "key.fields-prefix") {
    t.key_prefix = o.value;
  } else if (key == "value.fields-include") {
    t.value_has_key = equals_ignore_case(o.value, "ALL");
    if (!t.value_has_key && !equals_ignore_case(o.value, "EXCEPT_KEY")) return bad_value(o, {"ALL", "EXCEPT_KEY"});
  } else if (key == "sink.partitioner") {
    // Release 0.1.0 ignored it, and a job's rows have to stay in their partitions: see compile_stored().
    if (o.value != "default" && dialect == Dialect::v0_1) return bad_value(o, {"default"});
    if (o.value == "round-robin")
      t.partitioner = Partitioner::round_robin;
    else if (o.value == "fixed")
      t.partitioner = Partitioner::fixed;
    else if (o.value != "default")
      return bad_value(o, {"default", "round-robin", "fixed"});
  } else if (key == "sink.delivery-guarantee" || key == "sink.semantic") {
    // Every row is written exactly once, whichever is requested.
    std::string value = o.value;
    // Only release 0.1.0 took other spellings in this dialect: see compile_stored().
    if (dialect != Dialect::v0_1) value = ascii_lower(value), std::ranges::replace(value, '_', '-');
    t.exactly_once = t.exactly_once || value == "exactly-once";
    if (value != "exactly-once" && value != "at-least-once" && value != "none")
      return bad_value(o, {"exactly-once", "at-least-once", "none"});
  }
  return {};
}

/// 'auto.offset.reset' says where to begin if the group has no offset. Without 'scan.startup.mode', there is no group.
Status apply_offset_reset(const std::vector<ast::Option>& options, Table& t) {
  const auto find = [&](std::string_view key) { return std::ranges::find(options, key, &ast::Option::key); };
  const auto reset = find("properties.auto.offset.reset"), mode = find("scan.startup.mode"),
             group = find("properties.group.id");
  if (t.source.needs_commit) {
    if (group == options.end() || group->value.empty() || group->value.size() > 1000)
      return sql_error(mode->value_at, "'group-offsets' needs 'properties.group.id', a name of up to 1,000 bytes");
    t.source.group = group->value;
    if (reset == options.end() || equals_ignore_case(reset->value, "none")) return {};
    t.source.needs_commit = false;
  } else if (reset == options.end() || mode != options.end()) {
    return {};
  }
  if (equals_ignore_case(reset->value, "latest"))
    t.source.startup = StartupMode::latest;
  else if (!equals_ignore_case(reset->value, "earliest"))
    return bad_value(*reset, {"earliest", "latest"});
  return {};
}

Status apply_outside_options(const ast::Name& name, const OutsideConnector& connector,
                             const std::vector<ast::Option>& options, Table& table, Dialect dialect) {
  TRY_ASSIGN(OutsideTable outside, bind_outside_options(name, connector, options));
  const std::string& error_topic = outside.options[kErrorTopic];
  if (!error_topic.empty() && !is_topic_name(error_topic))
    return sql_error(name.at, "'" + error_topic + "' is not a topic name");
  if (!error_topic.empty() && outside.options[kErrorTolerance] == "none")
    return sql_error(name.at, "'" + std::string(kErrorTopic) + "' and '" + kErrorTolerance +
                                  "' = 'none' exclude each other: a row that ends the job goes nowhere");
  table.topic = outside.connector + ":" + table.name;
  table.format = JsonFormat{};
  if (outside.connector == "filesystem") {
    TRY_ASSIGN(table.format, bind_file_format(options, dialect));
  }
  table.outside = std::make_shared<const OutsideTable>(std::move(outside));
  return {};
}

}  // namespace

std::optional<int64_t> parse_duration_ms(std::string_view text) { return parse_duration(text, DurationStyle::flink); }

std::optional<int64_t> parse_memory_bytes(std::string_view text) { return parse_memory_size(text); }

std::vector<DocRow> table_option_docs() {
  std::vector<DocRow> out;
  auto add = [&](const KnownOption& k) {
    if (!k.refusal) out.push_back({k.name, k.text, ""});
  };
  for (const KnownOption& k : kOptions) add(k);
  for (const KnownOption& k : format_options()) add(k);
  return out;
}

Status apply_table_options(const ast::Name& name, const std::vector<ast::Option>& options, Table& table,
                           Dialect dialect) {
  for (const ast::Option& o : options)
    if (const OutsideConnector* outside = o.key == "connector" ? find_outside_connector(o.value) : nullptr)
      return apply_outside_options(name, *outside, options, table, dialect);
  if (std::ranges::any_of(options, [](const ast::Option& o) { return o.key == "connector" && o.value == "datagen"; })) {
    table.generated = std::make_shared<const GeneratedTable>();  // bind_datagen() needs the columns
    return {};
  }
  bool connector = false;
  for (const ast::Option& o : options) TRY(check_connector(o));
  for (const ast::Option& o : options) {
    if (!is_of_unknown_format(o, options)) TRY(check_known(o, dialect));
    TRY(apply(o, table, connector, dialect));
  }
  auto incomplete = [&](const std::string& what) { return sql_error(name.at, what); };
  if (!connector) return incomplete("table `" + table.name + "` needs 'connector' = 'kafka'");
  if (table.topic.empty()) return incomplete("table `" + table.name + "` needs 'topic' = '…'");
  TRY_ASSIGN(std::optional<Format> format, bind_format(options, "value.", dialect));
  if (!format) return incomplete("table `" + table.name + "` needs 'format' = 'json'");
  table.format = std::move(*format);
  TRY_ASSIGN(table.key_format, bind_format(options, "key.", dialect));
  if (table.source.topics != TopicChoice::one &&
      (table.source.startup == StartupMode::specific_offsets || table.source.bounded == BoundedMode::specific_offsets))
    return incomplete("'specific-offsets' are those of one topic; declare a table for each");
  if (table.upsert) {
    if (!table.key_format) return incomplete("'connector' = 'upsert-kafka' needs 'key.format' = 'json'");
    if (table.envelope() != Envelope::none)
      return incomplete("change events belong to 'connector' = 'kafka'; the values of 'upsert-kafka' are rows");
    if (table.partitioner != Partitioner::by_key)
      return incomplete(
          "'sink.partitioner' belongs to 'connector' = 'kafka'; 'upsert-kafka' is partitioned by its key");
    if (table.source.startup != StartupMode::earliest || table.source.needs_commit)
      return incomplete(
          "'scan.startup.mode' belongs to 'connector' = 'kafka'; 'upsert-kafka' is read from its beginning");
    if (!table.key_columns.empty())
      return incomplete("'key.fields' belongs to 'connector' = 'kafka'; the key of 'upsert-kafka' is the PRIMARY KEY");
    return {};
  }
  TRY(apply_offset_reset(options, table));
  if (table.partitioner == Partitioner::round_robin && !table.key_columns.empty())
    return incomplete("'sink.partitioner' = 'round-robin' is for records without keys; remove it, or 'key.fields'");
  if (table.key_format && table.key_columns.empty())
    return incomplete("'key.format' needs 'key.fields', the columns in the key");
  if (!table.key_format && !table.key_columns.empty()) return incomplete("'key.fields' needs 'key.format'");
  if (!table.key_prefix.empty() && table.value_has_key)
    return incomplete("'key.fields-prefix' needs 'value.fields-include' = 'EXCEPT_KEY'");
  if (table.source.startup == StartupMode::specific_offsets && table.source.startup_offsets.empty())
    return incomplete("'scan.startup.mode' = 'specific-offsets' needs 'scan.startup.specific-offsets'");
  if (table.source.startup == StartupMode::timestamp && table.source.startup_timestamp_ms < 0)
    return incomplete("'scan.startup.mode' = 'timestamp' needs 'scan.startup.timestamp-millis'");
  if (table.source.bounded == BoundedMode::specific_offsets && table.source.bounded_offsets.empty())
    return incomplete("'scan.bounded.mode' = 'specific-offsets' needs 'scan.bounded.specific-offsets'");
  for (const Format* f : {&table.format, table.key_format ? &*table.key_format : nullptr}) {
    const auto* json = f ? std::get_if<JsonFormat>(f) : nullptr;
    if (json && json->ignore_parse_errors && json->fail_on_missing_field)
      return incomplete("'json.ignore-parse-errors' and 'json.fail-on-missing-field' exclude each other");
  }
  return {};
}

Status check_formats(const ast::Name& name, const Table& table, Dialect dialect) {
  if (table.outside && dialect >= Dialect::v0_2)
    if (const std::string why = outside_table_refusal(table); !why.empty())
      return sql_error(name.at, "table `" + table.name + "`: " + why);
  std::vector<std::string> names;
  for (const TableColumn& c : table.columns)
    if (!c.computed && c.metadata == Metadata::none) names.push_back(c.name);
  for (const std::string& key : table.key_columns) {
    if (std::find(names.begin(), names.end(), key) == names.end())
      return sql_error(
          name.at, "'key.fields' names `" + key + "`, which is not a column of the records" + name_hint(key, names));
    if (key.substr(0, table.key_prefix.size()) != table.key_prefix)
      return sql_error(name.at, "column `" + key + "` of 'key.fields' does not begin with '" + table.key_prefix +
                                    "', the 'key.fields-prefix'");
  }
  TRY(check_format(name, table.format, table.value_fields()));
  return table.key_format ? check_format(name, *table.key_format, table.key_fields()) : Status{};
}

}  // namespace weir::processor
