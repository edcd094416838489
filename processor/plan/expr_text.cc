#include "processor/plan/expr_text.h"

#include "processor/expr/evaluator.h"
#include "processor/expr/function.h"
#include "processor/functions/stamped.h"

namespace weir::processor {

namespace {

/// Computed columns and views are part of the expressions that use them, so these can be very long.
constexpr size_t kBytesMax = 160;

/// How strongly an operator binds its arguments.
enum Binding { kOr = 1, kAnd, kNot, kCompare, kAdd, kMultiply, kSign, kPrimary };

struct Infix {
  const char* text;
  Binding binding;
};

/// Of operators that stand between two arguments; otherwise `text` is null.
Infix infix(Op op) {
  switch (op) {
    case Op::or_:
      return {"OR", kOr};
    case Op::and_:
      return {"AND", kAnd};
    case Op::eq:
      return {"=", kCompare};
    case Op::ne:
      return {"<>", kCompare};
    case Op::lt:
      return {"<", kCompare};
    case Op::le:
      return {"<=", kCompare};
    case Op::gt:
      return {">", kCompare};
    case Op::ge:
      return {">=", kCompare};
    case Op::add:
      return {"+", kAdd};
    case Op::sub:
      return {"-", kAdd};
    case Op::mul:
      return {"*", kMultiply};
    case Op::div:
      return {"/", kMultiply};
    case Op::mod:
      return {"%", kMultiply};
    default:
      return {nullptr, kPrimary};
  }
}

const char* postfix(Op op) {
  switch (op) {
    case Op::is_null:
      return " IS NULL";
    case Op::is_not_null:
      return " IS NOT NULL";
    case Op::is_true:
      return " IS TRUE";
    case Op::is_false:
      return " IS FALSE";
    default:
      return nullptr;
  }
}

const char* call_name(const Expr& e) {
  switch (e.op) {
    case Op::coalesce:
      return "COALESCE";
    case Op::null_if:
      return "NULLIF";
    case Op::greatest:
      return "GREATEST";
    case Op::least:
      return "LEAST";
    case Op::row:
      return "ROW";
    default:
      return e.function->name;
  }
}

std::string literal_text(const Expr& e) {
  if (e.null) return "NULL";
  if (e.type.kind == TypeKind::interval) return span_text(e.integer);
  Evaluator as_text(make_call(Op::cast, kString, {std::make_shared<Expr>(e)}));
  EvalContext context;
  const Vector& v = as_text.eval({}, {nullptr, 1}, context);
  if (context.failed || v.null[0]) return "…";
  std::string text(v.strings[0]);
  if (e.type.is_numeric() || e.type.is_decimal() || e.type.is_boolean()) return text;
  return "'" + text + "'";
}

class Writer {
 public:
  explicit Writer(const ExprNames& names) : names_(names) {}

  std::string take(const Expr& e) {
    write(e, kOr);
    if (out_.size() <= kBytesMax) return std::move(out_);
    size_t end = kBytesMax;
    while (end > 0 && (out_[end] & 0xc0) == 0x80) --end;  // not within a character
    return out_.substr(0, end) + "…";
  }

 private:
  void write(const Expr& e, Binding around) {
    if (out_.size() > kBytesMax) return;
    for (const auto& [computed, name] : names_.computed)
      if (same_expr(*computed, e)) return void(out_ += name);
    if (Infix o = infix(e.op); o.text) {
      const bool open = o.binding < around;
      if (open) out_ += '(';
      write(*e.args[0], o.binding);
      out_ += std::string(" ") + o.text + " ";
      write(*e.args[1], static_cast<Binding>(o.binding + 1));
      if (open) out_ += ')';
    } else if (const char* behind = postfix(e.op)) {
      write(*e.args[0], kAdd);
      out_ += behind;
    } else {
      write_other(e);
    }
  }

  void write_other(const Expr& e) {
    switch (e.op) {
      case Op::column:
        out_ += names_.columns.at(static_cast<size_t>(e.column));
        return;
      case Op::literal:
        out_ += literal_text(e);
        return;
      case Op::negate:
        out_ += '-';
        return write(*e.args[0], kSign);
      case Op::not_:
        out_ += "NOT ";
        return write(*e.args[0], kNot);
      case Op::in:
        write(*e.args[0], kAdd);
        out_ += " IN ";
        return write_list(e, 1);
      case Op::item:
        write(*e.args[0], kPrimary);
        out_ += '[';
        write(*e.args[1], kOr);
        out_ += ']';
        return;
      case Op::cast:
      case Op::try_cast:
        out_ += e.op == Op::cast ? "CAST(" : "TRY_CAST(";
        write(*e.args[0], kOr);
        out_ += " AS " + type_name(e.type) + ")";
        return;
      case Op::case_:
        return write_case(e);
      default:
        out_ += call_name(e);
        return write_list(e, e.op == Op::row ? 1 : hidden_arguments(e));
    }
  }

  void write_list(const Expr& e, size_t first) {
    out_ += '(';
    for (size_t a = first; a < e.args.size(); ++a) {
      if (a > first) out_ += ", ";
      write(*e.args[a], kOr);
    }
    out_ += ')';
  }

  void write_case(const Expr& e) {
    out_ += "CASE";
    for (size_t a = 0; a + 1 < e.args.size(); a += 2) {
      out_ += " WHEN ";
      write(*e.args[a], kOr);
      out_ += " THEN ";
      write(*e.args[a + 1], kOr);
    }
    out_ += " ELSE ";
    write(*e.args.back(), kOr);
    out_ += " END";
  }

  const ExprNames& names_;
  std::string out_;
};

}  // namespace

std::string expr_text(const Expr& e, const ExprNames& names) { return Writer(names).take(e); }

std::string span_text(int64_t millis) {
  constexpr std::pair<int64_t, const char*> kUnits[] = {
      {86'400'000, " d"}, {3'600'000, " h"}, {60'000, " min"}, {1000, " s"}, {1, " ms"}};
  for (const auto& [size, unit] : kUnits)
    if (millis % size == 0 && (millis != 0 || size == 1000)) return std::to_string(millis / size) + unit;
  return {};
}

}  // namespace weir::processor
