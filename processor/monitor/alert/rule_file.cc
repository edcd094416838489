#include "processor/monitor/alert/rule_file.h"

#include <re2/re2.h>
#include <set>

#include <fmt/format.h>

#include "processor/monitor/alert/alert_labels.h"
#include "processor/monitor/alert/templates.h"
#include "processor/monitor/alert/yaml_fields.h"

namespace weir::processor::alert {
namespace {

constexpr size_t kRulesMax = 10'000;
constexpr int64_t kIntervalMsMin = 100;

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
  RuleReader(const YAML::Node& node, Mistake& mistake, CheckExpression check)
      : fields_(node, "a rule", mistake), mistake_(mistake), check_(check) {}

  Rule read() {
    const bool alerts = fields_.has("alert"), records = fields_.has("record");
    if (alerts == records) mistake_.add(fields_.map(), "a rule needs either `alert: NAME` or `record: NAME`");
    rule_.records = records;
    rule_.name = fields_.text(records ? "record" : "alert");
    if (rule_.name.empty()) fields_.mistake(records ? "record" : "alert", "a rule needs a name");
    fields_.require("expr");
    rule_.expr = expression("expr", fields_.text("expr"));
    rule_.labels = fields_.labels("labels");
    if (!records) read_alert();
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
      if (auto parsed = Template::parse(t.value); !parsed)
        fields_.mistake(field, fmt::format("`{}`: {}", t.name, parsed.error().detail));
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
  Rule rule_;
};

}  // namespace

Result<std::vector<RuleGroup>> parse_rules(const std::string& text, CheckExpression check) {
  TRY_ASSIGN(YAML::Node root, parse_yaml(text, "alert rules"));
  Mistake mistake;
  std::vector<RuleGroup> groups;
  std::set<std::string> names;
  size_t rules = 0;
  YamlFields file(root, "a rule file", mistake);
  file.require("groups");
  for (const YAML::Node& node : file.list("groups")) {
    YamlFields fields(node, "a group", mistake);
    RuleGroup group;
    fields.require("name");
    group.name = fields.text("name");
    if (!names.insert(group.name).second)
      fields.mistake("name", fmt::format("there are two groups with the name `{}`", group.name));
    group.interval_ms = fields.duration_ms("interval", 0);
    if (fields.has("interval") && group.interval_ms < kIntervalMsMin)
      fields.mistake("interval", fmt::format("`interval` has to be at least {}ms", kIntervalMsMin));
    group.query_offset_ms = fields.duration_ms("query_offset", 0);
    group.alerts_max = static_cast<int64_t>(fields.number("limit", 0));
    for (const YAML::Node& rule : fields.list("rules")) {
      if (++rules > kRulesMax) mistake.add(rule, fmt::format("a file has at most {} rules", kRulesMax));
      if (mistake.found()) break;
      group.rules.push_back(RuleReader(rule, mistake, check).read());
    }
    fields.done();
    groups.push_back(std::move(group));
  }
  file.done();
  if (mistake.found()) return Error(ErrorCode::invalid_argument, "alert rules", mistake.text());
  return groups;
}

}  // namespace weir::processor::alert
