#include "processor/functions/registry.h"

#include <algorithm>

#include "base/util/check.h"
#include "processor/typing/coercion.h"

namespace weir::processor {

namespace {

constexpr size_t kArgumentsMax = 1000;

/// The words of Function::parameters.
struct ParameterType {
  std::string_view word;
  const char* expected;  // completes "argument 1 of F must be"
  bool (*accepts)(Type);
  Type becomes;  // the argument is converted to it; of kind null: left as it is
  Type untyped;  // the type that a bare NULL gets
};
constexpr ParameterType kParameterTypes[] = {
    {"ANY", "a value", [](Type) { return true; }, {}, {}},
    {"BOOLEAN", "a condition", [](Type t) { return t.is_boolean(); }, kBoolean, kBoolean},
    {"NUMBER", "a number", [](Type t) { return t.is_numeric() || t.is_decimal(); }, {}, kDouble},
    {"INTEGER", "an integer", [](Type t) { return t.is_integer(); }, {}, kInt},
    {"INT", "an integer", [](Type t) { return t.is_integer(); }, kInt, kInt},
    {"BIGINT", "an integer", [](Type t) { return t.is_integer(); }, kBigint, kBigint},
    {"DOUBLE", "a number", [](Type t) { return t.is_numeric() || t.is_decimal(); }, kDouble, kDouble},
    {"STRING", "a STRING", [](Type t) { return t.is_text(); }, kString, kString},
    {"TIMESTAMP", "a TIMESTAMP", [](Type t) { return t.is_timestamp(); }, {}, kTimestamp3},
    {"ARRAY", "an ARRAY", [](Type t) { return t.kind == TypeKind::array; }, {}, {}},
    {"MAP", "a MAP", [](Type t) { return t.kind == TypeKind::map; }, {}, {}},
    {"COLLECTION", "an ARRAY or a MAP", [](Type t) { return t.is_collection(); }, {}, {}},
    {"DATETIME",
     "a TIMESTAMP, DATE or TIME",
     [](Type t) { return t.is_timestamp() || t.kind == TypeKind::date || t.kind == TypeKind::time; },
     {},
     kTimestamp3},
    // For overloads that use the nanoseconds of a TIMESTAMP; those for milliseconds say what is expected.
    {"NANOTIME", "", [](Type t) { return t.is_fine_timestamp(); }, {}, {}},
};

struct Parameters {
  std::vector<const ParameterType*> types;
  size_t required = 0;
  bool repeats = false;

  size_t most() const { return repeats ? kArgumentsMax : types.size(); }
  const ParameterType& at(size_t i) const { return *types[std::min(i, types.size() - 1)]; }
};

Parameters parse_parameters(std::string_view text) {
  Parameters out;
  bool optional = false;
  for (size_t i = 0; i < text.size();) {
    if (text[i] >= 'A' && text[i] <= 'Z') {
      size_t end = i;
      while (end < text.size() && text[end] >= 'A' && text[end] <= 'Z') ++end;
      std::string_view word = text.substr(i, end - i);
      auto type = std::find_if(std::begin(kParameterTypes), std::end(kParameterTypes),
                               [&](const ParameterType& p) { return p.word == word; });
      CHECK(type != std::end(kParameterTypes), "a parameter type that does not exist", text);
      out.types.push_back(&*type);
      if (!optional) out.required = out.types.size();
      i = end;
      continue;
    }
    optional = optional || text[i] == '[';
    out.repeats = out.repeats || text.substr(i).starts_with("…");
    ++i;
  }
  return out;
}

/// Why an overload does not take the arguments, and how many of them it accepted.
struct Refusal {
  size_t accepted = 0;
  std::string expected;  // of the argument after those; empty: the number of arguments is wrong
  std::string message;
};

std::optional<Refusal> refusal(const CallSite& site, const Parameters& p) {
  size_t n = site.args.size();
  if (n < p.required || n > p.most()) {
    std::string want = p.required == p.most() ? std::to_string(p.most())
                                              : std::to_string(p.required) + " to " + std::to_string(p.most());
    return Refusal{0, "", " takes " + want + " argument" + (p.most() == 1 ? "" : "s") + ", found " + std::to_string(n)};
  }
  for (size_t i = 0; i < n; ++i) {
    Type type = site.args[i]->type;
    if (type.kind != TypeKind::null && !p.at(i).accepts(type)) return Refusal{i, p.at(i).expected, ""};
  }
  return std::nullopt;
}

/// The error for the overloads that came furthest.
void merge(std::optional<Refusal>& into, Refusal r) {
  if (!into || r.accepted > into->accepted || (into->expected.empty() && !r.expected.empty())) {
    into = std::move(r);
  } else if (r.accepted == into->accepted && !r.expected.empty() && r.expected != into->expected) {
    into->expected += " or " + r.expected;
  }
}

Error refused(const CallSite& site, const Refusal& r) {
  if (r.expected.empty()) return sql_error(site.at, site.name + r.message);
  return sql_error(site.args_at[r.accepted], "argument " + std::to_string(r.accepted + 1) + " of " + site.name +
                                                 " must be " + r.expected + ", found " +
                                                 type_name(site.args[r.accepted]->type));
}

Result<ExprPtr> bind_to(const Function& f, CallSite& site, const Parameters& p) {
  for (size_t i = 0; i < site.args.size(); ++i) {
    const ParameterType& type = p.at(i);
    bool untyped = site.args[i]->type.kind == TypeKind::null;
    Type to = untyped ? type.untyped : type.becomes;
    if (to.kind != TypeKind::null) site.args[i] = coerce(site.args[i], to);
  }
  if (f.check) TRY(f.check(site));
  if (f.bind) return f.bind(site);
  Type result = f.result.kind == TypeKind::null ? site.args[0]->type : f.result;
  return make_call(f, result, std::move(site.args));
}

}  // namespace

const std::vector<FunctionFamily>& function_families() {
  static const std::vector<FunctionFamily> families = {{"Mathematics", math_functions()},
                                                       {"Text", text_functions()},
                                                       {"Time", time_functions()},
                                                       {"Conditions", conditional_functions()},
                                                       {"Arrays and maps", collection_functions()},
                                                       {"Regular expressions", regexp_functions()},
                                                       {"JSON", json_functions()},
                                                       {"Encodings", encoding_functions()},
                                                       {"Hashes", hash_functions()},
                                                       {"The clock and random numbers", stamped_functions()}};
  return families;
}

const Function* find_function(std::string_view name) {
  for (const FunctionFamily& family : function_families())
    for (const Function& f : family.functions)
      if (f.name == name) return &f;
  return nullptr;
}

std::vector<std::string> function_names() {
  std::vector<std::string> out;
  for (const FunctionFamily& family : function_families())
    for (const Function& f : family.functions)
      if (std::find(out.begin(), out.end(), f.name) == out.end()) out.push_back(f.name);
  return out;
}

Result<ExprPtr> bind_call(CallSite site) {
  std::optional<Refusal> why;
  for (const FunctionFamily& family : function_families()) {
    for (const Function& f : family.functions) {
      if (f.name != site.name) continue;
      Parameters parameters = parse_parameters(f.parameters);
      auto r = refusal(site, parameters);
      if (!r) return bind_to(f, site, parameters);
      merge(why, std::move(*r));
    }
  }
  CHECK(why.has_value(), "a call of a function that does not exist", site.name);
  // Most functions of times take milliseconds.
  bool cut = false;
  for (ExprPtr& a : site.args)
    if (a->type.is_fine_timestamp()) a = coerce(a, a->type.in_millis()), cut = true;
  return cut ? bind_call(std::move(site)) : refused(site, *why);
}

}  // namespace weir::processor
