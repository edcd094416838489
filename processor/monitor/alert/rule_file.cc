#include "processor/monitor/alert/rule_file.h"

#include <re2/re2.h>
#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "processor/monitor/alert/alert_labels.h"
#include "processor/monitor/alert/templates.h"
#include "processor/monitor/yaml/yaml_documents.h"
#include "processor/monitor/yaml/yaml_fields.h"

namespace weir::processor::alert {
namespace {

constexpr size_t kRulesMax = 10'000, kTemplateTokensMax = 500'000, kCopiedBytesMax = 16 << 20;

/// The comparison with a number at the end of an expression, such as `> 0.05`.
struct LastComparison {
  std::string left, sign, number;

  static std::optional<LastComparison> of(const std::string& expr) {
    static const RE2 kForm(R"((?s)(.*?[^<>=!\s])\s*(>=|<=|>|<|==|!=)\s*([-+]?[0-9.]+(?:[eE][-+]?[0-9]+)?)\s*)");
    LastComparison c;
    return RE2::FullMatch(expr, kForm, &c.left, &c.sign, &c.number) ? std::optional(c) : std::nullopt;
  }
};

bool is_combined(const std::string& expr) {
  static const RE2 kCombined(R"((?i)\b(and|or|unless|bool)\b)");
  return RE2::PartialMatch(expr, kCombined);
}

/// The comparison of an expression that only compares one thing with a number; nullopt for others.
std::optional<LastComparison> only_comparison(const std::string& expr) {
  auto comparison = LastComparison::of(expr);
  const bool only = comparison && !is_combined(expr) && comparison->left.find_first_of("<>") == std::string::npos;
  return only ? comparison : std::nullopt;
}

/// The expression that holds an alert until `clear` is true: `expr` with another threshold, or the opposite of the
/// comparison in `clear`. With the opposite, rather than "not clear", an alert also ends when its series does.
std::string hold_expr(const std::string& expr, const std::string& clear, std::string& problem) {
  char* end = nullptr;
  std::strtod(clear.c_str(), &end);
  const bool threshold = !clear.empty() && *end == '\0';
  auto comparison = LastComparison::of(threshold ? expr : clear);
  if (!comparison || (!threshold && is_combined(clear))) {
    problem = threshold
                  ? "a number as `clear` replaces the number at the end of `expr`, such as `> 0.05`; there is none"
                  : "`clear` has to be a number or one comparison with a number, such as `errors < 3`";
    return {};
  }
  if (threshold) return fmt::format("{} {} {}", comparison->left, comparison->sign, clear);
  constexpr std::pair<const char*, const char*> kOpposites[] = {{">", "<="}, {"<", ">="},  {">=", "<"},
                                                                {"<=", ">"}, {"==", "!="}, {"!=", "=="}};
  for (auto [sign, opposite] : kOpposites)
    if (comparison->sign == sign) return fmt::format("{} {} {}", comparison->left, opposite, comparison->number);
  return {};
}

class RuleReader {
 public:
  /// `tokens` counts the sizes of the file's templates.
  RuleReader(const YAML::Node& node, Mistake& mistake, CheckExpression check, size_t& tokens)
      : fields_(node, "a rule", mistake), mistake_(mistake), check_(check), tokens_(tokens) {}

  Rule read(std::map<std::string, std::string> group_labels) {
    const std::string alert = fields_.text("alert"), record = fields_.text("record");
    if (alert.empty() == record.empty())
      mistake_.add(fields_.map(), "a rule needs either `alert: NAME` or `record: NAME`");
    rule_.records = !record.empty();
    rule_.name = rule_.records ? record : alert;
    fields_.require("expr");
    rule_.expr = expression("expr", fields_.text("expr"));
    std::map<std::string, std::string> labels = fields_.named_texts("labels");
    labels.merge(group_labels);
    for (const auto& [name, value] : labels) rule_.labels.push_back({name, value});
    if (rule_.records)
      refuse_alert_fields();
    else
      read_alert();
    fields_.done();
    return std::move(rule_);
  }

 private:
  std::string expression(const char* field, std::string expr) {
    if (!fields_.has(field)) return expr;  // required
    if (std::string problem = expr.empty() ? "it is empty" : check_(expr); !problem.empty())
      fields_.mistake(field, fmt::format("`{}` is not an expression: {}", field, problem));
    return expr;
  }

  /// Programs that write rule files put them in with empty values.
  void refuse_alert_fields() {
    for (const char* name : {"for", "keep_firing_for"})
      if (fields_.duration_ms(name, 0) != 0)
        fields_.mistake(name, fmt::format("`{}` has no effect in a recording rule: remove it", name));
    if (!fields_.labels("annotations").empty())
      fields_.mistake("annotations", "`annotations` has no effect in a recording rule: remove it");
  }

  void read_alert() {
    rule_.for_ms = fields_.duration_ms("for", 0);
    rule_.keep_firing_for_ms = fields_.duration_ms("keep_firing_for", 0);
    rule_.annotations = fields_.labels("annotations");
    check_templates("labels", rule_.labels);
    check_templates("annotations", rule_.annotations);
    read_detector();
    if (rule_.detector.kind == Detector::Kind::threshold)
      read_comparison();
    else if (rule_.detector.kind != Detector::Kind::absent)
      rule_.compared_expr = rule_.expr;
    if (fields_.has("clear") && fields_.has("expr")) read_clear();
    if (fields_.has("min_count")) {
      YamlFields count(fields_.node("min_count"), "`min_count`", mistake_);
      count.require("expr");
      count.require("least");
      rule_.min_count = MinCount{expression("min_count", count.text("expr")), count.number("least", 0)};
      count.done();
    }
    if (fields_.has("windows") && fields_.has("expr")) read_windows();
  }

  void read_windows() {
    constexpr int64_t kSpanMsMax = int64_t{366} * 86'400'000;
    YamlFields windows(fields_.node("windows"), "`windows`", mistake_);
    windows.require("length");
    const RuleWindows& read = rule_.windows.emplace(RuleWindows{
        windows.duration_ms("length", 0), windows.duration_ms("delay", 0), windows.duration_ms("empty_up_to", 0)});
    if (read.length_ms <= 0 ||
        std::max({read.length_ms, read.delay_ms, read.empty_up_to_ms, rule_.for_ms}) > kSpanMsMax)
      fields_.mistake("windows", "`windows` needs a `length` above 0, and no duration above a year");
    windows.done();
    // Only a selector can have a range.
    if (rule_.sign.empty() || !check_(rule_.compared_expr + "[1s]").empty() || !rule_.hold_expr.empty())
      fields_.mistake("windows",
                      "`windows` needs an `expr` that compares a metric with a number, such as `errors > 5`, and no "
                      "`clear` or detector");
    if (rule_.min_count && !check_(rule_.min_count->expr + "[1s]").empty())
      fields_.mistake("min_count", "with `windows`, the `expr` of `min_count` has to be a metric of the same windows");
  }

  void read_comparison() {
    const auto comparison = only_comparison(rule_.expr);
    if (!comparison) return;
    rule_.compared_expr = comparison->left;
    rule_.sign = comparison->sign;
    rule_.threshold = std::strtod(comparison->number.c_str(), nullptr);
  }

  void check_templates(const char* field, const Labels& texts) {
    for (const Label& t : texts) {
      if (mistake_.found()) return;
      if (auto parsed = Template::parse(t.value); !parsed)
        fields_.mistake(field, fmt::format("`{}`: {}", t.name, parsed.error().detail));
      else if ((tokens_ += parsed->size()) > kTemplateTokensMax)
        fields_.mistake(field, fmt::format("the templates of a file have at most {} words and signs; split the file",
                                           kTemplateTokensMax));
    }
  }

  void read_clear() {
    std::string problem;
    const std::string clear = fields_.text("clear");
    if (rule_.detector.kind != Detector::Kind::threshold)
      problem = "`clear` needs an `expr` with a comparison, not a detector";
    if (problem.empty()) rule_.hold_expr = hold_expr(rule_.expr, clear, problem);
    if (problem.empty()) problem = check_(rule_.hold_expr);
    if (!problem.empty()) fields_.mistake("clear", problem);
  }

  void read_detector() {
    using Kind = Detector::Kind;
    const char* found = nullptr;
    auto is = [&](const char* name, Kind kind) {
      if (!fields_.has(name)) return false;
      if (found) fields_.mistake(name, fmt::format("a rule has one detector: `{}` or `{}`", found, name));
      found = name;
      rule_.detector.kind = kind;
      return true;
    };
    if (is("absent", Kind::absent)) rule_.detector.over_ms = fields_.duration_ms("absent", 0);
    if (is("change", Kind::change)) read_change();
    if (is("ewma", Kind::ewma)) read_band("ewma", "over", 3'600'000, 4);
    if (is("robust_z", Kind::robust_z)) read_band("robust_z", "over", 3'600'000, 3.5);
    if (is("seasonal", Kind::seasonal)) read_band("seasonal", "period", 86'400'000, 3.5);
    if (found && rule_.detector.over_ms <= 0)
      fields_.mistake(found, fmt::format("`{}` needs a duration above 0", found));
  }

  /// `change: {over: 10m, by: 50%}`; `+50%` and `-50%` mean one direction.
  void read_change() {
    YamlFields change(fields_.node("change"), "`change`", mistake_);
    change.require("over");
    change.require("by");
    rule_.detector.over_ms = change.duration_ms("over", 0);
    const std::string by = change.text("by");
    double percent = 0;
    static const RE2 kPercent(R"([-+]?([0-9]+(?:\.[0-9]+)?)%)");
    if (!RE2::FullMatch(by, kPercent, &percent) || percent <= 0)
      change.mistake("by", fmt::format("`by: {}` is not a change: write for example 50%, +50% or -50%", by));
    rule_.detector.limit = percent / 100;
    if (by.starts_with('+')) rule_.detector.side = Detector::Side::above;
    if (by.starts_with('-')) rule_.detector.side = Detector::Side::below;
    change.done();
  }

  /// `robust_z: {over: 1h, limit: 3.5, side: above}`; all have defaults.
  void read_band(const char* name, const char* duration, int64_t duration_ms, double limit) {
    YamlFields band(fields_.node(name), "a detector", mistake_);
    rule_.detector.over_ms = band.duration_ms(duration, duration_ms);
    rule_.detector.limit = band.number("limit", limit);
    if (rule_.detector.limit <= 0) band.mistake("limit", "`limit` has to be above 0");
    const std::string side = band.text("side", "both");
    if (side == "above")
      rule_.detector.side = Detector::Side::above;
    else if (side == "below")
      rule_.detector.side = Detector::Side::below;
    else if (side != "both")
      band.mistake("side", fmt::format("`side: {}` has to be both, above or below", side));
    band.done();
  }

  YamlFields fields_;
  Mistake& mistake_;
  CheckExpression check_;
  size_t& tokens_;
  Rule rule_;
};

class RuleFileReader {
 public:
  /// `as_released` reads only the first document, and takes every name for a recorded metric.
  RuleFileReader(CheckExpression check, bool as_released) : check_(check), as_released_(as_released) {}

  Result<std::vector<RuleGroup>> read(const std::string& text) {
    TRY_ASSIGN(const std::vector<YAML::Node> documents,
               parse_documents(text, "alert rules", as_released_ ? Documents::first : Documents::all));
    for (const YAML::Node& root : documents) {
      if (root["kind"])
        read_object(root);
      else
        read_groups(root, "a rule file");
    }
    if (mistake_.found()) return Error(ErrorCode::invalid_argument, "alert rules", mistake_.text());
    return std::move(groups_);
  }

 private:
  /// An object of Kubernetes. Only its kind and its content matter here.
  void read_object(const YAML::Node& node) {
    YamlFields object(node, "an object of Kubernetes", mistake_);
    for (const char* name : {"apiVersion", "metadata", "status"}) object.has(name);
    const std::string kind = object.text("kind");
    if (kind == "PrometheusRule") {
      object.require("spec");
      if (object.has("spec")) read_groups(object.node("spec"), "`spec`");
    } else if (kind == "List" || kind == "PrometheusRuleList") {
      for (const YAML::Node& item : object.list("items")) read_object(item);
    } else {
      object.mistake("kind",
                     fmt::format("`kind: {}` has no rules: keep only the objects of the kind PrometheusRule", kind));
    }
    object.done();
  }

  void read_groups(const YAML::Node& node, const char* what) {
    YamlFields fields(node, what, mistake_);
    if (!fields.map()["groups"]) fields.require("groups");  // it is null if all groups are commented out
    for (const YAML::Node& group : fields.list("groups")) read_group(group);
    fields.done();
  }

  void read_group(const YAML::Node& node) {
    YamlFields fields(node, "a group", mistake_);
    RuleGroup group;
    fields.require("name");
    group.name = fields.text("name");
    if (!names_.insert(group.name).second)
      fields.mistake("name", fmt::format("there are two groups with the name `{}`", group.name));
    group.interval_ms = fields.duration_ms("interval", 0);
    if (group.interval_ms != 0 && group.interval_ms < kIntervalMsMin)
      fields.mistake("interval", fmt::format("`interval` has to be at least {}ms", kIntervalMsMin));
    group.query_offset_ms = fields.duration_ms("query_offset", 0);
    group.alerts_max = static_cast<int64_t>(std::clamp(fields.number("limit", 0), 0.0, 1e15));
    const std::map<std::string, std::string> labels = fields.named_texts("labels");
    size_t label_bytes = 0;
    for (const auto& [name, value] : labels) label_bytes += sizeof(Label) + name.size() + value.size();
    for (const YAML::Node& rule : fields.list("rules")) {
      if (++rules_ > kRulesMax) mistake_.add(rule, fmt::format("a file has at most {} rules; split it", kRulesMax));
      if ((copied_bytes_ += label_bytes) > kCopiedBytesMax)
        fields.mistake("labels", fmt::format("the labels of groups, counted for each rule, take more than {} bytes; "
                                             "split the file",
                                             kCopiedBytesMax));
      if (mistake_.found()) break;
      const Rule& added = group.rules.emplace_back(RuleReader(rule, mistake_, check_, tokens_).read(labels));
      if (added.records && !as_released_ && added.name.find_first_of("{}") != std::string::npos)
        mistake_.add(rule["record"], "`record` takes only the name of a metric; put its labels into `labels`");
    }
    fields.done();
    groups_.push_back(std::move(group));
  }

  const CheckExpression check_;
  const bool as_released_;
  Mistake mistake_;
  std::vector<RuleGroup> groups_;
  std::set<std::string> names_;
  size_t rules_ = 0, tokens_ = 0, copied_bytes_ = 0;
};

}  // namespace

Result<std::vector<RuleGroup>> parse_rules(const std::string& text, CheckExpression check) {
  return RuleFileReader(check, false).read(text);
}

Result<std::vector<RuleGroup>> parse_stored_rules(const std::string& text, CheckExpression check) {
  Result<std::vector<RuleGroup>> groups = parse_rules(text, check);
  if (groups) return groups;
  return RuleFileReader(check, true).read(text);
}

}  // namespace weir::processor::alert
