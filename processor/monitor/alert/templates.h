#pragma once
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/util/result.h"
#include "processor/monitor/series/series.h"

namespace weir::processor::alert {

/// A series in the result of `query`. A scalar is one without labels.
struct TemplateSample {
  Labels labels;
  double value = 0;
};

/// What the texts of a rule can read besides the labels and the value of their alert.
struct TemplateContext {
  /// Evaluates PromQL at the time of the rule's evaluation. Without it, `query` finds no series.
  std::function<Result<std::vector<TemplateSample>>(const std::string& expr)> query;
  Labels external_labels;
  std::string external_url;
};

/// The text of a label or an annotation. Supports the part of Go's templates that rule files use: `{{ $labels.NAME }}`,
/// `{{ .Labels.NAME }}`, `{{ $value }}`, `{{ .Value }}`, text constants, `|`, and the functions humanize, humanize1024,
/// humanizeDuration, humanizePercentage, printf, toUpper and toLower. The result is the same as in Prometheus.
class Template {
 public:
  /// Other texts than those of rules have other operands: finds the label that holds the value of such a word.
  using Names = std::optional<std::string> (*)(std::string_view word);
  /// Errors: invalid_argument, naming the part that is not supported.
  static Result<Template> parse(std::string_view text, Names names);
  /// The same for a rule. Errors at run time mention `alert_name`, as those of Prometheus do.
  static Result<Template> parse(std::string_view text, std::string_view alert_name = "");
  /// At most 10,000 bytes, cut between characters. A failure gives "<error expanding template: …>", as in Prometheus.
  std::string render(const Labels& labels, double value, const TemplateContext& context = {}) const;

 private:
  struct Operand {
    enum class Kind : uint8_t { label, value, text } kind;
    std::string text;  // the label's name, or the constant
  };
  struct Step {
    std::string function;          // empty: the operand as it is
    std::string format;            // of printf
    std::vector<Operand> operand;  // none: the result of the step before
  };
  struct Part {
    std::string text;
    std::vector<Step> steps;  // what follows the text
  };
  using Value = std::variant<double, std::string>;

  static Result<std::vector<Step>> parse_action(std::string_view action, Names names);
  static Result<Step> parse_step(std::vector<std::string> words, bool first, Names names);
  static Result<Operand> parse_operand(const std::string& word, Names names);
  static Value apply(const Step& step, Value value);

  std::vector<Part> parts_;
};

/// A number as Go prints it: "0.05", "1.5e+06", "NaN", "+Inf".
std::string go_number(double value);
/// The same, always with an exponent: "5e-02".
std::string go_exponent(double value);

}  // namespace weir::processor::alert
