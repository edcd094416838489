// For random windowed jobs, the rows, the series, the wall, the history, the search behind a window and a rule's
// expression all give what a model computes from the input.
#include <fmt/ranges.h>
#include <simdjson.h>

#include <map>
#include <random>

#include "processor/job/search/window_search.h"
#include "processor/monitor/promql/query.h"
#include "processor/monitor/results/result_search.h"
#include "processor/monitor/results/result_topic.h"
#include "processor/monitor/series/labels.h"
#include "tests/processor/job/searched_log.h"
#include "tests/processor/monitor/results/written_results.h"
#include "web/live/result_rows.h"

namespace weir::processor::monitor {
namespace {

constexpr int64_t kOneMinute = 60'000;
constexpr int64_t kSummerTimeBegins = 1'710'054'000'000;  // in New York, 2024-03-10

struct RandomCall {
  int64_t ts;
  std::string host;
  int code;
  std::optional<int> x;
};

using FigureKeys = std::vector<std::string>;
/// By keys, column and the end of the window.
using AllFigures = std::map<std::tuple<FigureKeys, std::string, int64_t>, double>;

/// What stays the same when a job is replaced.
struct RandomSetting {
  std::string zone, format;
  bool crosses_change = false;
};

/// Counts calls as `n`, and gives MAX(x) in each numeric type as `v0`, `v1` and so on.
class RandomJob {
 public:
  RandomJob(std::mt19937& random, const RandomSetting& setting) : random_(random), setting_(setting) {
    if (random() % 2 == 0) keys.emplace_back("host");
    if (random() % 2 == 0) keys.emplace_back("code");
    // The model knows only tumbling windows around a change of the clock.
    kind_ = setting.crosses_change ? "TUMBLE" : pick({"TUMBLE", "HOP", "CUMULATE"});
    slice_ms_ = (random() % 2 == 0 ? 1 : 2) * kOneMinute;
    size_ms_ = kind_ == "TUMBLE" ? slice_ms_ : 3 * slice_ms_;
    for (size_t n = 1 + random() % 3; n > 0; --n)
      types_.push_back(
          pick({"TINYINT", "SMALLINT", "INT", "BIGINT", "FLOAT", "DOUBLE", "DECIMAL(10, 2)", "DECIMAL(38, 9)"}));
  }

  std::string script() {
    std::vector<std::string> columns = {"e TIMESTAMP(3)"},
                             select = {pick({"window_end", "window_end + INTERVAL '8' HOUR"})};
    if (random_() % 2 == 0) {
      columns.emplace_back("s TIMESTAMP(3)");
      select.emplace_back("window_start");
    }
    std::string grouped, primary_key = "e";
    for (const std::string& key : keys) {
      columns.push_back(key + (key == "host" ? " STRING" : " INT"));
      select.push_back(key);
      grouped += ", " + key;
    }
    columns.emplace_back("n BIGINT");
    select.emplace_back("COUNT(*)");
    for (size_t v = 0; v < types_.size(); ++v) {
      columns.push_back(fmt::format("v{} {}", v, types_[v]));
      select.push_back(fmt::format("CAST(MAX(x){} AS {})", has_fraction(v) ? " * 0.1" : "", types_[v]));
    }
    if (setting_.format.find("upsert") != std::string::npos)
      columns.push_back("PRIMARY KEY (" + primary_key + grouped + ") NOT ENFORCED");
    const std::string slice = kind_ == "TUMBLE" ? "" : fmt::format("INTERVAL '{}' MINUTE, ", slice_ms_ / kOneMinute);
    return fmt::format(
        "SET 'table.local-time-zone' = '{}'; {} CREATE TABLE o ({}) WITH ('topic' = 'o', {}); INSERT INTO o SELECT {} "
        "FROM TABLE({}(TABLE {}, DESCRIPTOR(et), {}INTERVAL '{}' MINUTE)) GROUP BY window_start, window_end{};",
        setting_.zone, kCalls, fmt::join(columns, ", "), setting_.format, fmt::join(select, ", "), kind_,
        pick({"calls", "wall_calls"}), slice, size_ms_ / kOneMinute, grouped);
  }

  AllFigures model(const std::vector<RandomCall>& calls) const {
    AllFigures out;
    for (const RandomCall& call : calls) {
      FigureKeys values;
      for (const std::string& key : keys) values.push_back(key == "host" ? call.host : std::to_string(call.code));
      for (int64_t end = call.ts / slice_ms_ * slice_ms_ + slice_ms_; start_of(end) <= call.ts; end += slice_ms_) {
        ++out[{values, "n", end}];
        for (size_t v = 0; call.x && v < types_.size(); ++v) {
          double& most = out[{values, fmt::format("v{}", v), end}];
          most = std::max(most, *call.x / (has_fraction(v) ? 10.0 : 1.0));
        }
      }
    }
    return out;
  }
  int64_t start_of(int64_t end) const { return kind_ == "CUMULATE" ? (end - 1) / size_ms_ * size_ms_ : end - size_ms_; }

  FigureKeys keys;

 private:
  std::string pick(const std::vector<std::string>& choices) { return choices[random_() % choices.size()]; }
  bool has_fraction(size_t v) const { return !types_[v].ends_with("INT"); }

  std::mt19937& random_;
  const RandomSetting setting_;
  std::string kind_;
  int64_t slice_ms_, size_ms_;
  std::vector<std::string> types_;
};

class AgreeingResults {
 public:
  explicit AgreeingResults(uint32_t seed) : random_(seed) {
    const std::string kafka = "'connector' = 'kafka', 'format' = ";
    const std::vector<std::string> formats = {
        kafka + "'json'",
        kafka + "'json', 'json.timestamp-format.standard' = 'ISO-8601', 'json.encode.ignore-null-fields' = 'true'",
        kafka + "'csv'",
        kafka + "'avro'",
        kafka + "'avro-confluent'",
        kafka + "'protobuf'",
        kafka + "'debezium-json'",
        kafka + "'canal-json'",
        kafka + "'debezium-avro-confluent'",
        "'connector' = 'upsert-kafka', 'key.format' = 'json', 'value.format' = 'json'",
        ("'connector' = 'upsert-kafka', 'key.format' = 'csv', 'value.format' = 'avro', 'value.fields-include' = "
         "'EXCEPT_KEY'")};
    const std::vector<std::string> zones = {"UTC", "Asia/Shanghai", "America/New_York"};
    setting_ = {zones[seed % zones.size()], formats[seed % formats.size()], random_() % 2 == 0};
    first_ms_ = kSummerTimeBegins - (setting_.crosses_change ? 20 : 600) * kOneMinute;
    for (int64_t ts = first_ms_; ts < first_ms_ + 45 * kOneMinute; ts += static_cast<int64_t>(random_() % kOneMinute)) {
      const auto x = random_() % 4 == 0 ? std::nullopt : std::optional(static_cast<int>(1 + random_() % 100));
      calls_.push_back({ts, random_() % 2 == 0 ? "a" : "b, \"c\"", random_() % 3 == 0 ? 500 : 200, x});
      records_.push_back(fmt::format(R"({{"ts":{},"host":{},"code":{},"x":{}}})", ts, quoted_text(calls_.back().host),
                                     calls_.back().code, x ? std::to_string(*x) : "null"));
    }
    store_.advance(last_ms());
  }

  /// Starts a job in place of the last one, and compares all that shows its results.
  void run_job(const std::string& id) {
    RandomJob job(random_, setting_);
    const std::string script = job.script();
    SCOPED_TRACE(script);
    const auto plan = connected_plan(script, subject_);
    const AllFigures expected = job.model(calls_);
    const std::vector<WrittenRow> rows = written_rows(plan, records_, id, ++clock_ms_);
    EXPECT_EQ(std::ssize(rows), std::ranges::count_if(expected, [](auto& f) { return std::get<1>(f.first) == "n"; }));
    for (const WrittenRow& written : rows) partitions_[written.row.key_hash % partitions_.size()].push_back(written);
    if (random_() % 2 == 0) std::swap(order_[0], order_[1]);

    const ResultTable table = ResultTable::of(plan, {"j", id, clock_ms_}).at(0);
    ResultTopic topic({table});
    topic.begin(jobs_, false);
    read_topic(topic, {&store_, &jobs_});
    EXPECT_EQ(in_series(job), expected);
    EXPECT_EQ(on_wall(topic, table, job), expected);
    EXPECT_EQ(in_history(table), expected);
    const auto& [keys, column, end] = std::next(expected.begin(), static_cast<int>(random_() % expected.size()))->first;
    check_rule(job, expected, column, end + 1);
    SoughtWindow window{"o", job.start_of(end), end};
    for (size_t k = 0; k < keys.size(); ++k) window.key[job.keys[k]] = keys[k];
    const std::string found = search_log(*search_window(plan, window).value(), {records_});
    EXPECT_NE(found.find(fmt::format(R"("counted":{{"count":{},)", expected.at({keys, "n", end}))), std::string::npos)
        << found;
  }

 private:
  int64_t last_ms() const { return first_ms_ + 60 * kOneMinute; }

  void read_topic(ResultTopic& topic, const RowReader::Targets& to) const {
    for (const size_t p : order_)
      service::each_record(BufferChain{batch_of(partitions_[p])}, 0,
                           [&](const wire::RecordView& record) { EXPECT_TRUE(topic.read(record, to).ok()); });
  }

  static FigureKeys keys_in(const Labels& labels, const RandomJob& job) {
    FigureKeys keys;
    for (const std::string& key : job.keys) keys.emplace_back(label_value(labels, key));
    EXPECT_EQ(labels.size(), keys.size() + 1) << labels_text(labels);
    return keys;
  }

  AllFigures in_series(const RandomJob& job) const {
    AllFigures out;
    const auto all = store_.select({}, 0, INT64_MAX, SIZE_MAX);
    for (const Series& series : *all)
      for (const Sample& sample : series.samples)
        out[{keys_in(series.labels, job), std::string(metric_name(series.labels).substr(2)),
             sample.time_ms}] = sample.value;
    return out;
  }

  static void add_row(AllFigures& to, const ResultTable& table, simdjson::dom::array keys, int64_t end,
                      simdjson::dom::array numbers) {
    FigureKeys texts;
    for (const simdjson::dom::element key : keys) texts.emplace_back(std::string_view(key));
    for (size_t m = 0; m < numbers.size(); ++m) {
      if (numbers.at(m).is_null()) continue;
      EXPECT_TRUE(to.emplace(std::tuple(texts, table.metrics[m], end), static_cast<double>(numbers.at(m))).second);
    }
  }

  AllFigures on_wall(ResultTopic& topic, const ResultTable& table, const RandomJob& job) const {
    ShownRows shown{.replaces = true};
    while (shown.replaces) {
      shown = {};
      read_topic(topic, {.shown = &shown});
    }
    web::ResultRows wall(0, 1000, 1 << 20, 1);
    wall.table(table.shown());
    wall.rows(shown.rows);
    AllFigures out;
    simdjson::dom::parser parser;
    const simdjson::dom::array rows = parser.parse(wall.document({}))["rows"];
    for (const simdjson::dom::element row : rows) {
      add_row(out, table, row.at(1), row.at(3), row.at(4));
      EXPECT_EQ(static_cast<int64_t>(row.at(2)), job.start_of(row.at(3)));
    }
    return out;
  }

  AllFigures in_history(const ResultTable& table) const {
    ResultSearch search(table, {first_ms_, last_ms(), kOneMinute});
    TopicBounds bounds;
    for (const auto& rows : partitions_) bounds.partitions.push_back({0, std::ssize(rows)});
    search.begin(bounds);
    for (const size_t p : order_) search.take(static_cast<PartitionId>(p), batch_of(partitions_[p]));
    AllFigures out;
    simdjson::dom::parser parser;
    const simdjson::dom::array rows = parser.parse(search.result())["rows"];
    for (const simdjson::dom::element row : rows) {
      add_row(out, table, row["key"], row["end_ms"], row["mean"]);
      EXPECT_EQ(static_cast<int64_t>(row["windows"]), 1);
    }
    return out;
  }

  void check_rule(const RandomJob& job, const AllFigures& expected, const std::string& column, int64_t time_ms) {
    const double threshold = random_() % 2 == 0 ? 1.5 : 7.25;
    std::map<FigureKeys, double> should_fire, fires;
    for (const auto& [figure, value] : expected)
      if (const auto& [keys, name, end] = figure;
          name == column && end <= time_ms && end > time_ms - promql::kLookbackMs)
        should_fire[keys] = value;
    std::erase_if(should_fire, [&](const auto& latest) { return latest.second <= threshold; });
    const auto value = promql::Query::parse(fmt::format("o_{} > {}", column, threshold))->at(store_, time_ms);
    for (const promql::VectorSample& alert : std::get<std::vector<promql::VectorSample>>(*value))
      fires[keys_in(alert.labels, job)] = alert.sample.value;
    EXPECT_EQ(fires, should_fire);
  }

  std::mt19937 random_;
  RandomSetting setting_;
  int64_t first_ms_ = 0;
  WallMillis clock_ms_ = 0;
  std::vector<RandomCall> calls_;
  std::vector<std::string> records_;
  const std::shared_ptr<SchemaSource> subject_ = std::make_shared<SchemasInMemory>();
  std::array<std::vector<WrittenRow>, 2> partitions_;
  std::array<size_t, 2> order_ = {0, 1};  // in which they are read
  SeriesStore store_{SeriesLimits()};
  JobSuccession jobs_;
};

TEST(ResultsAgree, ForRandomJobsThatReplaceEachOther) {
  constexpr uint32_t kSeeds = 33;  // each format in each zone
  for (uint32_t seed = 0; seed < kSeeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    AgreeingResults results(seed);
    for (const char* id : {"first", "second", "third"}) results.run_job(id);
  }
}

}  // namespace
}  // namespace weir::processor::monitor
