#include "processor/monitor/template/executor.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "processor/monitor/template/go_format.h"
#include "processor/monitor/template/go_text.h"
#include "processor/monitor/template/html_writer.h"

namespace weir::processor::tmpl {
namespace {

constexpr size_t kBytesPerStep = 4;

/// A term as Go's errors quote it.
std::string term_text(const Term& t) {
  std::string out = t.text;
  for (const Term& part : t.parts) {
    if (&part != t.parts.data()) out += t.kind == Term::Kind::pipeline ? " | " : " ";
    out += term_text(part);
  }
  if (t.kind == Term::Kind::group) out = "(" + out + ")";
  for (const std::string& field : t.fields) out += "." + field;
  return out.empty() ? "." : out;
}

/// The type for a letter of Function::parameters; empty if any will do.
std::string_view parameter_type(char letter) {
  constexpr std::string_view kLetters = "asdtlve";
  constexpr std::string_view kTypes[] = {"", kString, kDuration, kTime, kStrings, kSamples, kSample};
  return kTypes[kLetters.find(letter)];
}

/// The arguments of a call: those that are written, then the result of the command before it.
struct Operands {
  std::span<const Term> written;
  const Value* piped = nullptr;

  size_t size() const { return written.size() + (piped ? 1 : 0); }
};

class Executor final : public Expansion {
 public:
  Executor(const Request& request, size_t& steps_left)
      : request_(request), steps_left_(steps_left), output_{.bytes_max = request.bytes_max} {
    if (request.html) output_.html.emplace();
  }

  Result<std::string> run() {
    TRY(call_template(request_.name, request_.dot, request_.variables));
    return whole_characters(output_.text, request_.bytes_max);
  }

  Status spend(size_t steps) override {
    const bool enough = steps <= steps_left_;
    steps_left_ -= std::min(steps, steps_left_);
    return enough ? Status() : Error(ErrorCode::limit_reached, "template", "the template takes too many steps");
  }

  Result<Value> include(const std::string& name, const Value& dot) override {
    Output outer = std::exchange(output_, {.bytes_max = kValueBytesMax});
    if (outer.html) output_.html.emplace();
    const Status done = call_template(name, dot, {});
    std::swap(outer, output_);
    if (!done) return done.error();
    return Value::of_text(std::move(outer.text), outer.html ? kSafeHtml : kString);
  }

  const Environment& environment() const override { return request_.environment; }

 private:
  enum class Flow : uint8_t { onward, leave_loop, next_turn };

  struct Output {
    std::string text;
    size_t bytes_max = 0;
    std::optional<HtmlWriter> html;

    bool full() const { return text.size() > bytes_max; }
  };

  /// A running template.
  struct Frame {
    std::string_view name;
    const Source* source = nullptr;
    std::vector<Value> variables;
    const Term* term = nullptr;  // the last one that was begun, which is where Go reports an error
  };

  Error fail_at(size_t at, const std::string& what, const std::string& why, ErrorCode code) const {
    const std::string_view before = std::string_view(frame_.source->text).substr(0, at);
    const size_t line_break = before.rfind('\n');
    const size_t column = line_break == std::string_view::npos ? at + frame_.source->first_column : at - line_break - 1;
    return {code, "template",
            fmt::format("template: {}:{}:{}: executing {} at <{}>: {}", frame_.source->name,
                        1 + std::count(before.begin(), before.end(), '\n'), column, go_quote(frame_.name),
                        whole_characters(what, 1000), whole_characters(why, 1000))};
  }

  Error fail(const std::string& why, ErrorCode code = ErrorCode::invalid_argument) const {
    const Term& t = *frame_.term;
    return fail_at(t.at, term_text(t), why, code);
  }

  Status descend() {
    if (++depth_ <= kCallDepthMax) return spend(1);
    return Error(ErrorCode::limit_reached, "template",
                 fmt::format("exceeded maximum template depth ({})", kCallDepthMax));
  }

  Status call_template(std::string_view name, const Value& dot, const std::vector<Value>& variables) {
    const auto found = request_.definitions.find(name);
    if (found == request_.definitions.end())
      return Error(ErrorCode::not_found, "template", fmt::format("template {} not defined", go_quote(name)));
    Frame outer = std::exchange(frame_, {found->first, found->second->source.get(), {dot}});
    frame_.variables.insert(frame_.variables.end(), variables.begin(), variables.end());
    const Result<Flow> done = run(found->second->body, dot);
    frame_ = std::move(outer);
    return done ? Status() : done.error();
  }

  Result<Flow> run(const std::vector<Statement>& body, const Value& dot) {
    TRY(descend());
    Flow flow = Flow::onward;
    for (size_t i = 0; i < body.size() && flow == Flow::onward && !output_.full(); ++i) {
      TRY(spend(1 + body[i].text.size() / (8 * kBytesPerStep)));
      TRY_ASSIGN(flow, run(body[i], dot));
    }
    --depth_;
    return flow;
  }

  Result<Flow> run(const Statement& s, const Value& dot) {
    using Kind = Statement::Kind;
    if (s.kind == Kind::leave_loop) return Flow::leave_loop;
    if (s.kind == Kind::next_turn) return Flow::next_turn;
    if (s.kind == Kind::include && !request_.definitions.contains(s.text)) return undefined(s);
    TRY_ASSIGN(const Value v, pipeline(s.pipeline, dot));
    if (s.kind == Kind::range) return range(s, v, dot);
    if (s.kind == Kind::condition || s.kind == Kind::with)
      return v.truth() ? run(s.body, s.kind == Kind::with ? v : dot) : run(s.otherwise, dot);
    if (s.kind == Kind::include) TRY(call_template(s.text, v, {}));
    if (s.kind == Kind::print && s.pipeline.slots.empty()) TRY(print(v, s.pipeline.parts.back().parts[0]));
    if (s.kind == Kind::text && output_.html) output_.html->literal(output_.text, s.text);
    if (s.kind == Kind::text && !output_.html) output_.text += s.text;
    return Flow::onward;
  }

  Error undefined(const Statement& s) const {
    const std::string name = go_quote(s.text), data = s.pipeline.parts.empty() ? "" : " " + term_text(s.pipeline);
    return fail_at(s.at, "{{template " + name + data + "}}", "template " + name + " not defined", ErrorCode::not_found);
  }

  Status print(const Value& v, const Term& last) {
    const std::string text = v.is(Value::Kind::none) && output_.html ? "" : printed(v);
    if (output_.html)
      output_.html->value(output_.text, text, v.type(), last.function ? last.function->name : "");
    else
      output_.text += text;
    return spend(std::min(text.size(), output_.html ? text.size() : output_.bytes_max) / kBytesPerStep);
  }

  Result<Flow> range(const Statement& s, const Value& over, const Value& dot) {
    const bool counts = over.is(Value::Kind::integer), map = over.is(Value::Kind::map);
    if (!counts && !map && !over.is(Value::Kind::list) && !over.is(Value::Kind::none))
      return fail("range can't iterate over " + printed(over));
    const size_t turns = counts ? static_cast<size_t>(std::max<int64_t>(0, over.integer())) : over.items().size();
    if (turns == 0) return run(s.otherwise, dot);
    const std::vector<size_t>& slots = s.pipeline.slots;
    for (size_t i = 0; i < turns && !output_.full(); ++i) {
      const Value index = Value::of_integer(static_cast<int64_t>(i));
      const Value& element = counts ? index : over.items()[i];
      if (!slots.empty()) variable(slots.back()) = element;
      if (slots.size() == 2) {
        TRY(spend(map ? over.names()[i].size() / kBytesPerStep : 0));
        variable(slots[0]) = map ? Value::of_text(over.names()[i]) : index;
      }
      TRY_ASSIGN(const Flow flow, run(s.body, element));
      if (flow == Flow::leave_loop) break;
    }
    return Flow::onward;
  }

  Value& variable(size_t slot) {
    if (slot >= frame_.variables.size()) frame_.variables.resize(slot + 1);
    return frame_.variables[slot];
  }

  Result<Value> pipeline(const Term& p, const Value& dot) {
    TRY(descend());
    Value v;
    for (const Term& command : p.parts) {
      const Operands operands{std::span(command.parts).subspan(1), &command == p.parts.data() ? nullptr : &v};
      const Term& head = command.parts[0];
      frame_.term = &head;
      if (head.kind == Term::Kind::constant && head.constant.is(Value::Kind::none)) return fail("nil is not a command");
      TRY_ASSIGN(v, evaluate(head, command, operands, dot));
    }
    for (const size_t slot : p.slots) variable(slot) = v;
    --depth_;
    return v;
  }

  /// The value of `t`, called with the operands if it is a function or a method. `whole` includes them.
  Result<Value> evaluate(const Term& t, const Term& whole, const Operands& operands, const Value& dot) {
    TRY(spend(1));
    frame_.term = t.kind == Term::Kind::group && t.fields.empty() ? &whole : &t;
    if (t.kind == Term::Kind::function && t.fields.empty()) return call(*t.function, {}, whole, operands, dot);
    if (t.fields.empty() && operands.size() > 0)
      return fail("can't give argument to non-function " + term_text(t.parts.empty() ? t : t.parts[0]));
    Value v = t.kind == Term::Kind::dot ? dot : t.kind == Term::Kind::variable ? variable(t.slots[0]) : t.constant;
    if (t.kind == Term::Kind::function || t.kind == Term::Kind::group) {
      TRY_ASSIGN(v, t.function ? call(*t.function, {}, t, {}, dot) : pipeline(t.parts[0], dot));
    }
    for (const std::string& name : t.fields) {
      TRY_ASSIGN(v, field(v, name, t, &name == &t.fields.back() ? operands : Operands(), dot));
    }
    return v;
  }

  Result<Value> field(const Value& of, const std::string& name, const Term& t, const Operands& operands,
                      const Value& dot) {
    TRY(spend(1 + name.size() / (8 * kBytesPerStep)));
    if (of.is(Value::Kind::none)) return Value();
    if (const Function* method = find_method(of.type(), name)) return call(*method, {of}, t, operands, dot);
    const bool map = of.is(Value::Kind::map);
    if (!map && !of.find(name))
      return fail(fmt::format("can't evaluate field {} in type {}", name, of.type()), ErrorCode::not_found);
    if (operands.size() > 0)
      return fail(name +
                  (map ? " is not a method but has arguments" : " has arguments but cannot be invoked as function"));
    return of.entry(name);
  }

  /// `arguments` holds the receiver of a method.
  Result<Value> call(const Function& f, std::vector<Value> arguments, const Term& whole, const Operands& operands,
                     const Value& dot) {
    const bool repeats = f.parameters.ends_with('*');
    const size_t fixed = f.parameters.size() - (repeats ? 2 : 0);
    if (repeats ? operands.size() < fixed : operands.size() != fixed)
      return fail(fmt::format("wrong number of args for {}: want {}{} got {}", f.name, repeats ? "at least " : "",
                              fixed, operands.size()));
    for (size_t i = 0; i < operands.size(); ++i) {
      const std::string_view type = parameter_type(f.parameters[std::min(i, fixed)]);
      TRY_ASSIGN(Value v,
                 i < operands.written.size() ? argument(operands.written[i], type, dot) : typed(*operands.piped, type));
      if (!f.call && (v.truth() == (f.name == "or") || i + 1 == operands.size())) return v;
      TRY(spend(v.text().size() / kBytesPerStep));
      arguments.push_back(std::move(v));
    }
    Result<Value> result = f.call(*this, arguments);
    if (result && result->text().size() > kValueBytesMax)
      result = Error(ErrorCode::limit_reached, "template",
                     fmt::format("the text is longer than {} bytes", kValueBytesMax));
    if (result && result->depth() > kValueDepthMax)
      result = Error(ErrorCode::limit_reached, "template",
                     fmt::format("values are nested more than {} deep", kValueDepthMax));
    if (!result) {
      frame_.term = &whole;
      const Error& error = result.error();
      return fail(fmt::format("error calling {}: {}", f.name, error.detail.empty() ? error.message() : error.detail),
                  error.code == ErrorCode::limit_reached ? error.code : ErrorCode::invalid_argument);
    }
    TRY(spend(result->text().size() / kBytesPerStep + result->items().size()));
    return result;
  }

  Result<Value> argument(const Term& t, std::string_view type, const Value& dot) {
    TRY_ASSIGN(const Value v, evaluate(t, t, {}, dot));
    if (t.kind != Term::Kind::constant || type.empty() || v.type() == type) return typed(v, type);
    if (v.is(Value::Kind::none)) return fail(fmt::format("cannot assign nil to {}", type));
    if (type == kString) return fail("expected string; found " + t.text);
    if (type != kDuration) return fail(fmt::format("can't handle {} for arg of type {}", t.text, type));
    if (v.is(Value::Kind::integer)) return Value::of_integer(v.integer(), type);
    if (v.is(Value::Kind::number) && std::abs(v.number()) < 0x1p63 && v.number() == std::trunc(v.number()))
      return Value::of_integer(static_cast<int64_t>(v.number()), type);
    return fail("expected integer; found " + t.text);
  }

  Result<Value> typed(const Value& v, std::string_view type) const {
    if (type.empty() || v.type() == type) return v;
    if (v.is(Value::Kind::none)) return fail(fmt::format("invalid value; expected {}", type));
    return fail(fmt::format("wrong type for value; expected {}; got {}", type, v.type()));
  }

  const Request& request_;
  size_t& steps_left_;
  Output output_;
  Frame frame_;
  int depth_ = 0;
};

}  // namespace

Result<std::string> expand_template(const Request& request, size_t& steps_left) {
  return Executor(request, steps_left).run();
}

}  // namespace weir::processor::tmpl
