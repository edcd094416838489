#include "processor/monitor/host/series_writers.h"
#include "processor/expr/flat_json.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/util/rng.h"
#include "processor/monitor/results/result_series.h"
#include "processor/monitor/series/metric_record.h"
#include "processor/monitor/series/record_reader.h"
#include "processor/monitor/series/series_reader.h"

namespace weir::processor::monitor {
namespace {

/// "admin" is a super user. Everybody reads everything, and "bob" may also write to `metrics`.
class WritersAuthority final : public auth::Authority {
 public:
  bool enforces() const override { return true; }
  bool allows_all(const auth::Identity& who) const override { return who.principal == "admin"; }
  bool allows(const auth::Identity& who, auth::Operation operation, auth::ResourceType,
              std::string_view name) const override {
    return allows_all(who) || operation != auth::Operation::write || (who.principal == "bob" && name == "metrics");
  }
  bool allows_some(const auth::Identity&, auth::Operation, auth::ResourceType) const override { return true; }
  uint64_t version() const override { return 0; }
  void refused(auth::Refusal) override {}
};

/// A store with a history on disk, which is written as a node's feed does it.
class WrittenSeries {
 public:
  explicit WrittenSeries(bool secured = true) : writers({"metrics", "more", kMetricsTopic}, secured) {
    SeriesArchive::remove(directory_);
    open();
  }
  ~WrittenSeries() {
    store.reset();
    SeriesArchive::remove(directory_);
  }
  WrittenSeries(const WrittenSeries&) = delete;
  WrittenSeries& operator=(const WrittenSeries&) = delete;

  void restart() {
    EXPECT_FALSE(store->save(SIZE_MAX).value());
    store.reset();
    open();
  }
  void pass(int64_t ms) { store->advance(now += ms); }
  void start_job(const std::string& owner, const std::string& table, const std::string& topic) {
    writers.add(table + "_n", {topic, topic, {authority_, {owner}}, now});
    pass(1);
  }
  void read_from(const std::string& topic) {
    const uint64_t source = std::hash<std::string>()(topic);
    topics_[source] = topic;
    store->read_from(source);
    store->name_source(source, topic);
  }
  SampleOutcome push(const std::string& topic, const Labels& labels, Sample sample) {
    read_from(topic);
    store->arrive_at(now);
    return add_record(*store, to_json({labels, sample, ""}), now,
                      topic == kMetricsTopic ? RecordWriter::node : RecordWriter::anybody);
  }
  void add_row(const std::string& table, const std::string& topic, const std::string& fields) {
    read_from(topic);
    store->arrive_at(INT64_MAX);
    ResultTable results{{topic}, table, topic};
    ResultRow row{now, now};
    const std::string json = "{" + fields + "}";
    const auto parsed = parse_flat_json(json);
    for (const JsonField& field : *parsed) {
      if (field.name == "n" || field.name == "partitions") {
        results.metrics.emplace_back(field.name);
        row.numbers.emplace_back(std::stod(std::string(field.text)));
      } else {
        results.keys.emplace_back(field.name);
        row.keys.emplace_back(field.text);
      }
    }
    results.add(*store, row);
  }
  /// As the cluster's rules see them.
  std::vector<Series> select(const std::vector<LabelMatcher>& matchers = {}) const {
    SeriesWriters::View view(writers, SeriesRights({}, std::make_shared<SeriesRights::Jobs>()));
    const SeriesFilter filter = std::bind_front(&SeriesWriters::View::standing, &view, std::cref(*store));
    return SeriesReader::on_this_thread(*store, filter).select(matchers, 0, INT64_MAX, SIZE_MAX).value();
  }
  std::string text(const std::vector<LabelMatcher>& matchers = {}) const {
    std::string out;
    for (const Series& series : select(matchers)) {
      out += labels_text(series.labels);
      for (const Sample& sample : series.samples) out += fmt::format(" {}", sample.value);
      out += ';';
    }
    return out;
  }

  int64_t now = 1'700'000'000'000;
  std::unique_ptr<SeriesStore> store;
  SeriesWriters writers;

 private:
  void open() {
    store = std::make_unique<SeriesStore>(SeriesLimits());
    store->advance(now);
    store->keep_in(SeriesArchive::open(directory_, {}).value());
    EXPECT_TRUE(store->load().ok());
    for (const auto& [source, topic] : topics_) store->name_source(source, topic);
  }

  const std::string directory_ = ::testing::TempDir() + "weir-series-writers-" + std::to_string(::getpid());
  WritersAuthority authority_;
  std::map<uint64_t, std::string> topics_;
};

Labels metric_with(const std::string& metric, const Labels& more = {}) {
  Labels out{{kMetricName, metric}};
  for (const Label& label : more) set_label(out, label.name, label.value);
  return out;
}

/// Nodes, jobs and senders write the same few series in any order, and the model keeps each topic's samples apart.
class WritersModel {
 public:
  explicit WritersModel(uint64_t seed) : random_(seed) {
    w_.start_job("ann", "hers", "ann.out");
    w_.start_job("ann", "totals", "ann.out");
    w_.start_job("bob", "totals", "bob.out");
    w_.start_job("admin", "totals", "sums");
    w_.start_job("admin", "totals", "other_sums");
  }

  void step() {
    if (random_.chance(3, 4)) w_.pass(1000);
    const double value = ++steps_;
    if (random_.chance(1, 100)) return w_.restart();
    if (random_.chance(1, 2)) return send(value);
    if (random_.chance(1, 3)) {
      const Labels labels = series_of(pick({"weir_offline_partitions", "ALERTS"}));
      w_.push(kMetricsTopic, labels, {w_.now, value});
      return note(kMetricsTopic, labels, {w_.now, value});
    }
    const std::string topic = pick({"sums", "other_sums", "ann.out", "bob.out"});
    const std::string table = topic == "ann.out" ? pick({"hers", "totals"}) : "totals";
    const Labels labels = series_of(table + "_n");
    const std::string forged = pick({"", R"("__name__":"ALERTS",)", R"("__sources__":":",)"});
    w_.add_row(table, topic, fmt::format(R"({}"k":"{}","n":{})", forged, label_value(labels, "k"), value));
    note(topic, labels, {w_.now, value});
  }

  void check() const {
    std::set<std::pair<Labels, Samples>> seen, written;
    std::set<Labels> distinct;
    for (Series& series : w_.select()) {
      EXPECT_TRUE(distinct.insert(series.labels).second) << labels_text(series.labels);
      set_label(series.labels, kWriterLabel, "");
      Samples samples;
      for (const Sample& s : series.samples) samples[s.time_ms] = std::bit_cast<uint64_t>(s.value);
      seen.emplace(series.labels, samples);
    }
    for (const auto& [key, samples] : model_) {
      const auto& [topic, labels] = key;
      const std::string_view metric = metric_name(labels);
      const bool is_sender = topic == "metrics" || topic == "more";
      const bool must_be_seen = topic == kMetricsTopic || topic.ends_with("sums") || metric == "plain" ||
                                (metric == "hers_n" && topic != "metrics");
      const bool gives_way = is_sender && metric == "hers_n" && model_.contains({"ann.out", labels});
      if (must_be_seen) {
        EXPECT_TRUE(seen.contains({labels, samples})) << topic << " " << labels_text(labels);
      }
      if (must_be_seen || (metric == "hers_n" && !gives_way)) written.emplace(labels, samples);
    }
    for (const auto& series : seen) EXPECT_TRUE(written.contains(series)) << labels_text(series.first);
  }

 private:
  using Samples = std::map<int64_t, uint64_t>;  // the bits of the values, by time

  std::string pick(const std::vector<std::string>& choices) { return choices[random_.below(choices.size())]; }
  Labels series_of(const std::string& metric) {
    return metric_with(metric, {{metric.starts_with("weir_") ? "node" : "k", pick({"1", "2"})}});
  }
  void note(const std::string& topic, const Labels& labels, Sample sample) {
    model_[{topic, labels}][sample.time_ms] = std::bit_cast<uint64_t>(sample.value);
  }
  void send(double value) {
    const std::string topic = pick({"metrics", "more"});
    Labels labels = series_of(pick({"weir_offline_partitions", "ALERTS", "totals_n", "hers_n", "plain"}));
    Labels sent = labels;
    set_label(sent, kSourcesLabel, pick({"", "", "sums", ":"}));
    if (random_.chance(1, 5)) {
      set_label(sent, kWriterLabel, "sums");
      set_label(labels, "exported_writer", "sums");
    }
    const Sample sample{w_.now, random_.chance(1, 5) ? std::bit_cast<double>(kStaleBits) : value};
    const bool is_reserved = metric_name(labels) == "weir_offline_partitions";
    EXPECT_EQ(w_.push(topic, sent, sample), is_reserved ? SampleOutcome::reserved : SampleOutcome::added);
    note(topic, labels, sample);
  }

  SplitMix64 random_;
  WrittenSeries w_;
  int steps_ = 0;
  std::map<std::pair<std::string, Labels>, Samples> model_;  // by topic and labels
};

TEST(SeriesWriters, NobodyChangesOrHidesTheSeriesOfAnother) {
  for (uint64_t seed = 1; seed <= 10 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    WritersModel model(seed);
    for (int i = 1; i <= 400 && !HasFailure(); ++i) {
      model.step();
      if (i % 10 == 0) model.check();
    }
  }
}

TEST(SeriesWriters, AJobWithoutWriteOnMetricsKeepsOnlyANameThatWasFree) {
  WrittenSeries w;
  w.push("metrics", metric_with("old_n", {{"k", "first"}}), {w.now, 1});
  w.pass(1000);
  for (const char* table : {"old", "new"}) w.start_job("ann", table, "ann.out");
  for (const char* table : {"old", "new"}) w.add_row(table, "ann.out", R"("n":2)");
  w.push("metrics", metric_with("new_n"), {w.now - 3'600'000, 3});
  w.restart();
  EXPECT_EQ(w.text(), R"(new_n{} 2;old_n{k="first"} 1;)");
  // The name stays taken while its series come and go.
  for (int i = 0; i < 100; ++i) {
    w.push("metrics", metric_with("old_n", {{"k", std::to_string(i)}}), {w.now, 1});
    w.add_row("old", "ann.out", R"("n":2)");
    w.pass(20 * 60'000);
  }
  EXPECT_EQ(w.text({{"k", LabelMatcher::Kind::equal, ""}}), "");
}

TEST(SeriesWriters, WhatIsLeftOutIsCountedAndCanBeSelectedByItsTopic) {
  WrittenSeries w;
  w.start_job("admin", "totals", "sums");
  w.add_row("totals", "sums", R"("n":1)");
  w.push("metrics", metric_with("up"), {w.now, 2});
  EXPECT_EQ(w.writers.contested(*w.store, w.now).count, 0U);
  w.push("more", metric_with("up"), {w.now, 3});
  w.push("metrics", metric_with("totals_n", {{"k", "extra"}}), {w.now, 4});
  w.push("metrics", metric_with("ALERTS"), {w.now, 5});
  EXPECT_EQ(w.text(), R"(totals_n{} 1;up{__writer__="metrics"} 2;up{__writer__="more"} 3;)");
  EXPECT_EQ(
      w.text({{kWriterLabel, LabelMatcher::Kind::equal, "metrics"}}),
      R"(ALERTS{__writer__="metrics"} 5;totals_n{__writer__="metrics", k="extra"} 4;up{__writer__="metrics"} 2;)");
  EXPECT_EQ(w.writers.contested(*w.store, w.now).count, 4U);
  EXPECT_EQ(w.writers.contested(*w.store, w.now + 3'600'000).count, 0U);
}

TEST(SeriesWriters, WithoutAnAuthorizerOnlyTwinsGiveWay) {
  WrittenSeries w(false);
  w.start_job("admin", "totals", "sums");
  for (const char* key : {"a", "b"}) w.push("metrics", metric_with("totals_n", {{"k", key}}), {w.now, 1});
  w.push("metrics", metric_with("ALERTS"), {w.now, 2});
  w.add_row("totals", "sums", R"("k":"a","n":3)");
  EXPECT_EQ(w.text(), R"(ALERTS{} 2;totals_n{k="a"} 3;totals_n{k="b"} 1;)");
}

TEST(SeriesWriters, OnlyWhatLooksLikeANodesFigureIsRefused) {
  WrittenSeries w;
  for (const Labels& labels : {metric_with("weir_offline_partitions", {{"instance", "a:8080"}, {"node", "1"}}),
                               metric_with("weir_offline_partitions"), metric_with("weir_of_my_own", {{"node", "1"}}),
                               metric_with("process_cpu_seconds_total", {{"node", "worker-1"}})})
    EXPECT_EQ(w.push("metrics", labels, {w.now, 1}), SampleOutcome::added) << labels_text(labels);
  const Labels figure = metric_with("weir_offline_partitions", {{"node", "1"}, {"x", "y"}});
  EXPECT_EQ(w.push("metrics", figure, {w.now, 1}), SampleOutcome::reserved);
  w.add_row("weir_offline", "sums", R"("node":1,"partitions":1)");
  EXPECT_EQ(w.store->usage().count(SampleOutcome::reserved), 2U);
  EXPECT_EQ(w.select().size(), 4U);
}

TEST(SeriesWriters, ASenderDoesNotUseUpTheSeriesOfAColumn) {
  WrittenSeries w;
  w.start_job("admin", "totals", "sums");
  for (int i = 0; i < 10'000; ++i) w.push("metrics", metric_with("totals_n", {{"k", std::to_string(i)}}), {w.now, 1});
  w.add_row("totals", "sums", R"("n":2)");
  EXPECT_EQ(w.text(), "totals_n{} 2;");
}

TEST(SeriesWriters, TheHistoryOfAnEarlierReleaseContinuesWithoutItsForgeries) {
  WrittenSeries w;
  w.start_job("admin", "totals", "sums");
  const Labels figure = metric_with("weir_offline_partitions", {{"node", "1"}});
  Labels forged = figure;
  set_label(forged, kSourcesLabel, ":");
  w.read_from("sums");
  w.store->append(metric_with("totals_n", {{kSourcesLabel, "sums"}}), {w.now, 1});
  w.read_from("metrics");
  w.store->append(forged, {w.now, 666});
  w.restart();
  w.pass(1000);
  w.add_row("totals", "sums", R"("n":2)");
  EXPECT_EQ(w.text(), "totals_n{} 1 2;");
}

}  // namespace
}  // namespace weir::processor::monitor
