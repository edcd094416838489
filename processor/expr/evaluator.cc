#include "processor/expr/evaluator.h"

#include <cmath>
#include <functional>

#include "base/util/check.h"
#include "base/util/long_step.h"
#include "processor/expr/function.h"
#include "processor/expr/node.h"
#include "processor/expr/text.h"

namespace weir::processor {

using Node = Evaluator::Node;

Evaluator::Evaluator(ExprPtr expr) : expr_(std::move(expr)), root_(std::make_unique<Node>(*expr_)) {}
Evaluator::~Evaluator() = default;
Evaluator::Evaluator(Evaluator&&) noexcept = default;
Evaluator& Evaluator::operator=(Evaluator&&) noexcept = default;

const Vector& Evaluator::eval(const Columns& columns, Selection rows, EvalContext& context) {
  return root_->eval(columns, rows, context);
}

Node::Node(const Expr& e) : expr(&e) {
  for (const ExprPtr& a : e.args) args.push_back(std::make_unique<Node>(*a));
  if (e.op == Op::column) return;
  out.reset(e.type);
  if (e.op != Op::literal) return;
  if (e.null) out.null.assign(kBatchRows, 1);
  if (e.type.is_string())
    out.strings.assign(kBatchRows, e.text);
  else if (e.type.is_float())
    out.reals.assign(kBatchRows, e.real);
  else
    out.ints.assign(kBatchRows, e.integer);
}

namespace {

double real_at(const Vector& v, size_t i) { return v.type.is_float() ? v.reals[i] : static_cast<double>(v.ints[i]); }

/// out = f(a, b) where neither is null.
template <class F>
void binary(Vector& out, const Vector& a, const Vector& b, Selection rows, F&& f) {
  rows.each([&](size_t i) {
    uint8_t null = a.null[i] | b.null[i];
    out.null[i] = null;
    if (!null) f(i);
  });
}

/// Branch-free binary() for integers: `f` also runs on null rows, so it must be safe for any value. The pointers are
/// loaded up front because byte stores may alias them.
template <class F>
void binary_integers(Vector& out, const Vector& a, const Vector& b, Selection rows, F f) {
  rows.each([f, null = out.null.data(), ints = out.ints.data(), a_null = a.null.data(), a_ints = a.ints.data(),
             b_null = b.null.data(), b_ints = b.ints.data()](size_t i) {
    null[i] = a_null[i] | b_null[i];
    ints[i] = f(a_ints[i], b_ints[i]);
  });
}

void arithmetic(Node& n, const Vector& a, const Vector& b, Selection rows, EvalContext& context) {
  Vector& out = n.out;
  TypeKind kind = out.type.kind;
  Op op = n.expr->op;
  if (kind == TypeKind::decimal) return eval_decimal(n, a, b, rows, context);
  if (out.type.is_fine_timestamp()) return eval_fine_shift(n, a, b, rows, context);
  if (out.type.is_float()) {
    bool single = kind == TypeKind::float_;
    auto run = [&](auto f) {
      binary(out, a, b, rows, [&](size_t i) {
        double v = f(real_at(a, i), real_at(b, i));
        out.reals[i] = single ? static_cast<double>(static_cast<float>(v)) : v;
      });
    };
    switch (op) {
      case Op::add:
        return run([](double x, double y) { return x + y; });
      case Op::sub:
        return run([](double x, double y) { return x - y; });
      case Op::mul:
        return run([](double x, double y) { return x * y; });
      case Op::div:
        return run([](double x, double y) { return x / y; });
      default:
        return run([](double x, double y) { return std::fmod(x, y); });
    }
  }
  const bool whole = wrap_to(kind, INT64_MAX) == INT64_MAX;  // the type has 64 bits
  auto run = [&](auto f) {
    if (whole && !a.ints.empty() && !b.ints.empty()) return binary_integers(out, a, b, rows, f);
    binary(out, a, b, rows, [&](size_t i) { out.ints[i] = wrap_to(kind, f(a.ints[i], b.ints[i])); });
  };
  // Overflow wraps, as Java's does: computed unsigned.
  using U = uint64_t;
  switch (op) {
    case Op::add:
      return run([](int64_t x, int64_t y) { return static_cast<int64_t>(static_cast<U>(x) + static_cast<U>(y)); });
    case Op::sub:
      return run([](int64_t x, int64_t y) { return static_cast<int64_t>(static_cast<U>(x) - static_cast<U>(y)); });
    case Op::mul:
      return run([](int64_t x, int64_t y) { return static_cast<int64_t>(static_cast<U>(x) * static_cast<U>(y)); });
    default:
      break;
  }
  bool div = op == Op::div;
  binary(out, a, b, rows, [&](size_t i) {
    int64_t x = a.ints[i], y = b.ints[i];
    if (y == 0) {
      out.ints[i] = 0;
      context.fail(i, "division by zero");
    } else if (y == -1) {
      out.ints[i] = div ? wrap_to(kind, static_cast<int64_t>(-static_cast<U>(x))) : 0;
    } else {
      out.ints[i] = div ? x / y : x % y;
    }
  });
}

template <class T>
bool compare_values(Op op, const T& x, const T& y) {
  switch (op) {
    case Op::eq:
      return x == y;
    case Op::ne:
      return x != y;
    case Op::lt:
      return x < y;
    case Op::le:
      return x <= y;
    case Op::gt:
      return x > y;
    default:
      return x >= y;
  }
}

bool compare_at(Op op, const Vector& a, const Vector& b, size_t i) {
  if (a.type.is_string()) return compare_values(op, a.strings[i], b.strings[i]);
  if (a.type.is_float() || b.type.is_float()) return compare_values(op, real_at(a, i), real_at(b, i));
  return compare_values(op, a.ints[i], b.ints[i]);
}

/// Whether `a` takes the place of `b` as the result of GREATEST or LEAST.
bool is_more_extreme(const Expr& e, const Vector& a, const Vector& b, size_t i) {
  const Vector &low = e.op == Op::least ? a : b, &high = e.op == Op::least ? b : a;
  if (e.type.is_float()) return sorts_before(real_at(low, i), real_at(high, i));
  return compare_at(Op::lt, low, high, i);
}

void compare(Op op, Vector& out, const Vector& a, const Vector& b, Selection rows) {
  auto run = [&](auto f) { binary_integers(out, a, b, rows, f); };
  if (a.ints.empty() || b.ints.empty())
    return binary(out, a, b, rows, [&](size_t i) { out.ints[i] = compare_at(op, a, b, i); });
  switch (op) {
    case Op::eq:
      return run(std::equal_to<>());
    case Op::ne:
      return run(std::not_equal_to<>());
    case Op::lt:
      return run(std::less<>());
    case Op::le:
      return run(std::less_equal<>());
    case Op::gt:
      return run(std::greater<>());
    default:
      return run(std::greater_equal<>());
  }
}

void copy_value(Vector& out, const Vector& in, size_t i) {
  out.null[i] = in.null[i];
  if (in.null[i]) return;
  if (out.type.is_string())
    out.strings[i] = in.strings[i];
  else if (out.type.is_float())
    out.reals[i] = real_at(in, i);
  else
    out.ints[i] = in.ints[i];
}

void copy_values(Vector& out, const Vector& in, Selection rows) {
  if (out.ints.empty() || in.ints.empty()) return rows.each([&](size_t i) { copy_value(out, in, i); });
  binary_integers(out, in, in, rows, [](int64_t v, int64_t) { return v; });
}

/// The rows of `rows` for which `keep` holds, in `into`, where `rows` may be themselves.
template <class F>
Selection narrow(Selection rows, std::vector<uint16_t>& into, F&& keep) {
  into.resize(kBatchRows);
  size_t n = 0;
  rows.each([&](size_t i) {
    into[n] = static_cast<uint16_t>(i);
    n += keep(i) ? 1 : 0;
  });
  return {into.data(), n};
}

void logical(Node& n, const Columns& columns, Selection rows, EvalContext& context) {
  bool is_and = n.expr->op == Op::and_;
  const Vector& a = n.args[0]->eval(columns, rows, context);
  // The right side is evaluated only where the left side does not decide the result.
  Selection open = narrow(rows, n.narrowed, [&](size_t i) { return a.null[i] || (a.ints[i] != 0) == is_and; });
  rows.each([&](size_t i) { n.out.null[i] = 0, n.out.ints[i] = !is_and; });
  if (open.count == 0) return;
  const Vector& b = n.args[1]->eval(columns, open, context);
  open.each([&](size_t i) {
    bool settled = !b.null[i] && (b.ints[i] != 0) != is_and;
    if (settled) return;  // `out` already holds this result
    n.out.null[i] = a.null[i] | b.null[i];
    n.out.ints[i] = is_and;
  });
}

void case_when(Node& n, const Columns& columns, Selection rows, EvalContext& context) {
  Selection open = rows;
  for (size_t k = 0; k + 1 < n.args.size() && open.count > 0; k += 2) {
    const Vector& when = n.args[k]->eval(columns, open, context);
    auto holds = [null = when.null.data(), ints = when.ints.data()](size_t i) { return !null[i] & (ints[i] != 0); };
    const Selection hit = narrow(open, n.narrowed, holds);
    if (hit.count == 0) continue;
    open = narrow(open, n.rest, [&](size_t i) { return !holds(i); });
    copy_values(n.out, n.args[k + 1]->eval(columns, hit, context), hit);
  }
  if (open.count > 0) copy_values(n.out, n.args.back()->eval(columns, open, context), open);
}

void coalesce(Node& n, const Columns& columns, Selection rows, EvalContext& context) {
  Selection open = rows;
  for (auto& arg : n.args) {
    if (open.count == 0) break;
    const Vector& v = arg->eval(columns, open, context);
    copy_values(n.out, v, open);
    open = narrow(open, n.rest, [&](size_t i) { return v.null[i]; });
  }
}

void in_list(Node& n, const std::vector<const Vector*>& in, Selection rows) {
  rows.each([&](size_t i) {
    n.out.null[i] = in[0]->null[i];
    n.out.ints[i] = 0;
    if (in[0]->null[i]) return;
    bool unknown = false;
    for (size_t k = 1; k < in.size(); ++k) {
      if (in[k]->null[i])
        unknown = true;
      else if (compare_at(Op::eq, *in[0], *in[k], i))
        return void(n.out.ints[i] = 1);
    }
    n.out.null[i] = unknown;
  });
}

}  // namespace

const Vector& Node::eval(const Columns& columns, Selection rows, EvalContext& context) {
  Op op = expr->op;
  if (op == Op::column) return *columns.at[static_cast<size_t>(expr->column)];
  if (op == Op::literal) return out;
  if (op == Op::and_ || op == Op::or_) return logical(*this, columns, rows, context), out;
  if (op == Op::case_) return case_when(*this, columns, rows, context), out;
  if (op == Op::coalesce) return coalesce(*this, columns, rows, context), out;

  std::vector<const Vector*> in;
  for (auto& a : args) in.push_back(&a->eval(columns, rows, context));
  stop_if_overdue();
  if (op == Op::call) {
    FunctionCall call{out, in, rows, context, compiled};
    expr->function->eval(call);
    return out;
  }
  const Vector& a = *in[0];
  switch (op) {
    case Op::row:
      rows.each([&](size_t i) { out.null[i] = a.null[i]; });
      out.fields.assign(in.begin() + 1, in.end());
      break;
    case Op::item:
      eval_item(*this, a, *in[1], rows, context);
      break;
    case Op::add:
    case Op::sub:
    case Op::mul:
    case Op::div:
    case Op::mod:
      arithmetic(*this, a, *in[1], rows, context);
      break;
    case Op::eq:
    case Op::ne:
    case Op::lt:
    case Op::le:
    case Op::gt:
    case Op::ge:
      compare(op, out, a, *in[1], rows);
      break;
    case Op::negate:
      rows.each([&](size_t i) {
        out.null[i] = a.null[i];
        if (a.null[i]) return;
        if (out.type.is_float())
          out.reals[i] = -a.reals[i];
        else
          out.ints[i] = wrap_to(out.type.kind, static_cast<int64_t>(-static_cast<uint64_t>(a.ints[i])));
      });
      break;
    case Op::not_:
      rows.each([&](size_t i) { out.null[i] = a.null[i], out.ints[i] = !a.ints[i]; });
      break;
    case Op::is_null:
    case Op::is_not_null:
      rows.each([&](size_t i) { out.null[i] = 0, out.ints[i] = (a.null[i] != 0) == (op == Op::is_null); });
      break;
    case Op::is_true:
    case Op::is_false:
      rows.each(
          [&](size_t i) { out.null[i] = 0, out.ints[i] = !a.null[i] && (a.ints[i] != 0) == (op == Op::is_true); });
      break;
    case Op::null_if:
      rows.each([&](size_t i) {
        copy_value(out, a, i);
        if (!a.null[i] && !in[1]->null[i] && compare_at(Op::eq, a, *in[1], i)) out.null[i] = 1;
      });
      break;
    case Op::greatest:
    case Op::least:
      rows.each([&](size_t i) {
        copy_value(out, a, i);
        for (size_t k = 1; k < in.size() && !out.null[i]; ++k) {
          if (in[k]->null[i] || is_more_extreme(*expr, *in[k], out, i)) copy_value(out, *in[k], i);
        }
      });
      break;
    case Op::in:
      in_list(*this, in, rows);
      break;
    case Op::cast:
    case Op::try_cast:
      eval_cast(*this, a, rows, context);
      break;
    default:
      CHECK(false, "an operation without an implementation", static_cast<int>(op));
  }
  return out;
}

}  // namespace weir::processor
