#include "processor/functions/stamped.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/cluster/version_levels.h"
#include "base/util/rng.h"
#include "processor/functions/each_row.h"
#include "processor/functions/registry.h"
#include "processor/typing/exact_types.h"

namespace weir::processor {

namespace {

/// Expr::integer of a placeholder. The first ones are columns of the stamp.
enum StampPart : uint8_t { kStampTime, kStampSeed, kStampNumber, kStampCall };
constexpr size_t kDrawArguments = 3;  // the seed, the number and the call

const Function kStampPlaceholder{
    .name = "NOW", .parameters = "", .eval = [](FunctionCall& c) {
      c.rows.each([&](size_t i) { c.context.fail(i, "the clock and random numbers cannot be used here"); });
    }};

/// same_expr() ignores its place, so SELECT can repeat a call of GROUP BY.
ExprPtr stamp_part(StampPart part, Position at) {
  auto e = std::make_shared<Expr>(*make_call(kStampPlaceholder, part == kStampTime ? kTimestampLtz3 : kBigint, {}));
  e->integer = part;
  e->place = {at.line, at.column};
  return e;
}

uint64_t drawn_bits(int64_t seed, int64_t number, int64_t call) {
  uint64_t bits = 0;
  for (const int64_t part : {seed, call, number}) bits = SplitMix64(bits ^ static_cast<uint64_t>(part)).next();
  return bits;
}

/// The 48 bits of java.util.Random after so many steps.
uint64_t java_random_state(int64_t seed, uint64_t steps) {
  uint64_t factor = 0x5DEECE66D, addend = 0xB, state = static_cast<uint64_t>(seed) ^ factor;
  for (; steps > 0; steps >>= 1, addend *= factor + 1, factor *= factor)
    if (steps & 1) state = state * factor + addend;
  return state & ((uint64_t{1} << 48) - 1);
}

double drawn_fraction(int64_t seed, int64_t number, int64_t call, std::optional<int64_t> own_seed) {
  if (!own_seed) return static_cast<double>(drawn_bits(seed, number, call) >> 11) * 0x1p-53;
  const uint64_t steps = 2 * static_cast<uint64_t>(number);
  const uint64_t high = java_random_state(*own_seed, steps + 1) >> 22,
                 low = java_random_state(*own_seed, steps + 2) >> 21;
  return static_cast<double>(high << 27 | low) * 0x1p-53;
}

int64_t drawn_integer(Row& row, int64_t seed, int64_t number, int64_t call, int64_t first,
                      std::optional<int64_t> second) {
  const int64_t bound = second.value_or(first);
  if (bound <= 0) {
    row.fail("the bound of RAND_INTEGER must be positive");
    return 0;
  }
  if (!second) return static_cast<int64_t>(drawn_bits(seed, number, call) >> 1) % bound;
  const auto bits = static_cast<int64_t>(java_random_state(first, static_cast<uint64_t>(number) + 1) >> 17);
  return (bound & (bound - 1)) == 0 ? bits * bound >> 31 : bits % bound;
}

std::string_view drawn_uuid(Row& row, int64_t seed, int64_t number, int64_t call) {
  const uint64_t high = drawn_bits(seed, number, call), low = drawn_bits(seed, number, ~call);
  std::string& text = row.buffer();
  fmt::format_to(std::back_inserter(text), "{:08x}-{:04x}-4{:03x}-{:04x}-{:012x}", high >> 32, high >> 16 & 0xFFFF,
                 high & 0xFFF, low >> 50 | 0x8000, low & 0xFFFF'FFFF'FFFF);
  return row.keep(text);
}

Result<ExprPtr> bind_drawn(CallSite& site) {
  TRY(require_journal(site.dialect, site.at, site.name));
  // As in Flink, a seed that comes from the row begins a sequence of its own.
  std::vector<int> read_by_seed;
  if (site.args.size() == (site.name == "RAND" ? 1U : 2U)) collect_columns(*site.args[0], read_by_seed);
  const ExprPtr number = read_by_seed.empty() ? stamp_part(kStampNumber, site.at) : make_integer(0, kBigint);
  site.args.insert(site.args.begin(), {stamp_part(kStampSeed, site.at), number, stamp_part(kStampCall, site.at)});
  const Function& function = *find_function(site.name);
  return make_call(function, function.result, std::move(site.args));
}

Result<ExprPtr> bind_clock(CallSite& site) {
  TRY(require_journal(site.dialect, site.at, site.name));
  if (site.name != "UNIX_TIMESTAMP")
    return exact_cast(stamp_time(site.at), find_function(site.name)->result, false, site.at);
  return make_call(Op::div, kBigint, {stamp_time(site.at), make_integer(1000, kBigint)});
}

Function clock_function(const char* name, Type result, const char* text) {
  const bool keyword = is_clock_keyword(name);
  return {.name = name,
          .parameters = keyword && result != kDate ? "[INT]" : "",
          .result = result,
          .bind = bind_clock,
          .text = text,
          .usage = keyword ? name : nullptr};
}

}  // namespace

const std::vector<Function>& stamped_functions() {
  static const std::vector<Function> all = {
      clock_function("NOW", kTimestampLtz3, "The time at which the job processes the row, as a TIMESTAMP_LTZ(3)."),
      clock_function("CURRENT_TIMESTAMP", kTimestampLtz3, "The same."),
      clock_function("CURRENT_ROW_TIMESTAMP", kTimestampLtz3, "The same."),
      clock_function("PROCTIME", kTimestampLtz3,
                     "The same. As a column, it can also be the time of a window or of a lookup."),
      clock_function("LOCALTIMESTAMP", kTimestamp3, "That time in the session's time zone."),
      clock_function("CURRENT_DATE", kDate, "Its day."),
      clock_function("CURRENT_TIME", {TypeKind::time}, "Its time of day."),
      clock_function("LOCALTIME", {TypeKind::time}, "The same."),
      clock_function("UNIX_TIMESTAMP", kBigint, "The seconds from 1970 to `NOW()`."),
      {.name = "RAND",
       .parameters = "[BIGINT]",
       .result = kDouble,
       .eval = each_row<drawn_fraction>,
       .bind = bind_drawn,
       .text = "A random DOUBLE that is at least 0 and less than 1. With a seed, the rows get the numbers of Java's "
               "`Random` in turn; "
               "unlike in Flink, a row that WHERE removes uses one up."},
      {.name = "RAND_INTEGER",
       .parameters = "INT [, INT]",
       .result = kInt,
       .eval = each_row<drawn_integer>,
       .bind = bind_drawn,
       .text = "A random INT that is at least 0 and less than the bound.",
       .usage = "RAND_INTEGER([seed,] bound)"},
      {.name = "UUID",
       .parameters = "",
       .result = kString,
       .eval = each_row<drawn_uuid>,
       .bind = bind_drawn,
       .text = "A random UUID of version 4. One can be guessed from others, so do not use it as a secret."}};
  return all;
}

ExprPtr stamp_time(Position at) { return stamp_part(kStampTime, at); }

std::optional<Position> unstamped_call(const ExprPtr& e) {
  if (!e) return std::nullopt;
  if (e->function == &kStampPlaceholder) return Position{e->place.first, e->place.second};
  for (const ExprPtr& argument : e->args)
    if (const auto at = unstamped_call(argument)) return at;
  return std::nullopt;
}

bool draws_unstamped(const ExprPtr& e) {
  return e &&
         (e->function == &kStampPlaceholder ? e->integer != kStampTime : std::ranges::any_of(e->args, draws_unstamped));
}

ExprPtr with_stamp(const ExprPtr& e, int first, std::vector<std::pair<int, int>>& calls) {
  if (e && e->function == &kStampPlaceholder) {
    if (e->integer != kStampCall) return make_column(first + static_cast<int>(e->integer), e->type);
    const auto call = std::ranges::find(calls, e->place) - calls.begin();
    if (call == std::ssize(calls)) calls.push_back(e->place);
    return make_integer(call, kBigint);
  }
  if (!e || e->args.empty()) return e;
  auto copy = std::make_shared<Expr>(*e);
  for (ExprPtr& argument : copy->args) argument = with_stamp(argument, first, calls);
  return copy->args == e->args ? e : copy;
}

size_t hidden_arguments(const Expr& call) {
  return call.function && call.function->bind == bind_drawn ? kDrawArguments : 0;
}

bool is_clock_keyword(std::string_view name) {
  return name == "CURRENT_TIMESTAMP" || name == "LOCALTIMESTAMP" || name == "CURRENT_DATE" || name == "CURRENT_TIME" ||
         name == "LOCALTIME";
}

Status require_journal(Dialect dialect, Position at, const std::string& what) {
  if (dialect >= Dialect::v0_3) return {};
  return sql_error(at, what + " needs the newest dialect; start the job without its older savepoint");
}

}  // namespace weir::processor
