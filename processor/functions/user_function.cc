#include "processor/functions/user_function.h"

#include <cmath>
#include <cstdlib>
#include <optional>

#include <simdjson.h>

#include "processor/expr/text.h"
#include "processor/typing/coercion.h"

namespace weir::processor {

namespace {

/// Loads one function from a module in the directory, then answers each list of argument lists with a list of results.
/// A result is a value or a list of values, {"float": text} standing for NaN and infinities, or it is {"error": text}.
/// Instead of the list of results, {"error": text} is the end.
constexpr const char* kFunctionHost = R"python(
import ctypes, importlib.util, json, math, os, sys, threading, time

def end_with_node(node):
    while os.getppid() == node:
        time.sleep(1)
    os._exit(0)

threading.Thread(target=end_with_node, args=(os.getppid(),), daemon=True).start()
requests = os.fdopen(os.dup(0), "r", encoding="utf-8", errors="replace", newline="\n")
answers = os.fdopen(os.dup(1), "w", encoding="utf-8", errors="replace", newline="\n")
os.dup2(2, 0), os.dup2(2, 1)  # what the function reads and prints is none of ours

def answer(value):
    answers.write(json.dumps(value, ensure_ascii=False) + "\n")
    answers.flush()

def text(error):
    return f"{type(error).__name__}: {error}" if str(error) else type(error).__name__

def result(function, arguments):
    try:
        value = function(*arguments)
    except MemoryError:
        raise
    except Exception as error:
        return {"error": text(error)}
    try:
        return [shown(element) for element in value] if isinstance(value, (list, tuple)) else shown(value)
    except TypeError as error:
        return {"error": text(error)}

def shown(value):
    if isinstance(value, float) and not math.isfinite(value):
        return {"float": str(value)}
    if value is None or isinstance(value, (bool, int, float, str)):
        return value
    raise TypeError(f"its result is a {type(value).__name__}, not a number, text, truth value, None or a list of these")

def load_python(path, module, name):
    sys.path.append(os.path.dirname(path))
    spec = importlib.util.spec_from_file_location(module, path + ".py")
    loaded = sys.modules[module] = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(loaded)
    function = vars(loaded).get(name)
    if getattr(function, "__module__", None) != module or not callable(function):
        raise LookupError(f"{module}.py defines no function {name}")
    return function

class Value(ctypes.Structure):  # examples/functions/weir_function.h
    _fields_ = [("kind", ctypes.c_int32), ("integer", ctypes.c_int64), ("real", ctypes.c_double),
                ("text", ctypes.c_void_p), ("text_bytes", ctypes.c_int64)]

    def set(self, value):
        if isinstance(value, (list, dict)):
            value = json.dumps(value, ensure_ascii=False)
        if isinstance(value, str):
            self.held = ctypes.create_string_buffer(value.encode("utf-8", "replace"))
            self.kind, self.text, self.text_bytes = 4, ctypes.addressof(self.held), len(self.held) - 1
        elif isinstance(value, float):
            self.kind, self.real = 3, value
        elif value is not None:
            self.kind, self.integer = 1 if isinstance(value, bool) else 2, value

    def get(self):
        if self.kind == 4:
            return ctypes.string_at(self.text, self.text_bytes).decode("utf-8", "replace")
        return (None, bool(self.integer), self.integer, self.real)[self.kind]

def machine_of(path):
    try:
        with open(path, "rb") as file:
            header = file.read(20)
    except OSError:
        return None
    return header[18:] if header.startswith(b"\x7fELF") else None

def load_c(path, module, name):
    symbol = "weir_function_" + name
    if machine_of(path + ".so") not in (None, machine_of("/proc/self/exe")):  # the loader would call the file missing
        raise OSError(f"{module}.so is for another processor; compile it for {os.uname().machine}")
    library = ctypes.CDLL(path + ".so")
    if not hasattr(library, symbol):
        raise LookupError(f"{module}.so exports no function {symbol}")
    called = getattr(library, symbol)
    called.argtypes, called.restype = [ctypes.c_void_p, ctypes.c_int32, ctypes.c_void_p], ctypes.c_int32

    def function(*arguments):
        values, out = [Value() for _ in arguments], Value()
        for value, argument in zip(values, arguments):
            value.set(argument)
        row = (Value * len(values))(*values)
        if called(ctypes.addressof(row), len(values), ctypes.addressof(out)):
            raise RuntimeError(out.get())
        return out.get()
    return function

language, directory, module, name = sys.argv[1:]
try:
    function = {"PYTHON": load_python, "C": load_c}[language](os.path.join(directory, module), module, name)
    for line in requests:
        answer([result(function, arguments) for arguments in json.loads(line)])
except Exception as error:
    answer({"error": text(error)})
)python";

UserFunctionHost& host() {
  static UserFunctionHost host;
  return host;
}

bool is_identifier(std::string_view text) {
  if (text.empty() || (text[0] >= '0' && text[0] <= '9')) return false;
  for (char c : text)
    if (!(c >= 'a' && c <= 'z') && !(c >= 'A' && c <= 'Z') && !(c >= '0' && c <= '9') && c != '_') return false;
  return true;
}

struct Program {
  std::string name;  // "module.function"
  std::unique_ptr<ChildProcess> process;
  std::string failure;  // why it cannot be called any more
  simdjson::dom::parser parser;
  std::string request;

  /// Sends a request and parses the answer. False: see `failure`.
  bool ask(simdjson::dom::array& results) {
    auto line = process->exchange(request);
    simdjson::dom::element answer;
    std::string_view error;
    if (!line)
      failure = "function `" + name + "` " + line.error().detail;
    else if (parser.parse(*line).get(answer) != simdjson::SUCCESS)
      failure = "function `" + name + "` gave an answer that is not JSON";
    else if (answer["error"].get(error) == simdjson::SUCCESS)
      failure = "function `" + name + "`: " + std::string(error);
    else if (answer.get(results) != simdjson::SUCCESS)
      failure = "function `" + name + "` gave an answer that is not a list";
    return failure.empty();
  }

  void start(std::string_view what) {
    const std::string language(what.substr(0, what.find(' ')));
    name = what.substr(language.size() + 1);
    const std::string& directory = host().directory;
    if (directory.empty()) {
      failure = "function `" + name +
                "` cannot run here: jobs may call functions where the operator has set weir.functions.dir";
      return;
    }
    const size_t dot = name.find('.');
    auto started = ChildProcess::start(
        {"python3", "-I", "-B", "-c", kFunctionHost, language, directory, name.substr(0, dot), name.substr(dot + 1)},
        host().limits);
    if (!started) {
      failure = "function `" + name + "`: " + started.error().detail;
      return;
    }
    process = std::move(*started);
    request = "[]\n";
    simdjson::dom::array nothing;
    ask(nothing);  // it has found the function
  }
};

/// What a function can give by itself, or in an ARRAY.
bool is_value(Type type) { return type.is_numeric() || type.is_boolean() || type.is_text(); }

void append_argument(std::string& out, const Vector& v, size_t i) {
  if (v.null[i]) {
    out += "null";
  } else if (v.type.kind == TypeKind::array || v.type.kind == TypeKind::map) {
    out += v.strings[i];
  } else if (v.type.is_text()) {
    append_json_string(out, v.strings[i]);
  } else if (v.type.is_boolean()) {
    out += v.ints[i] ? "true" : "false";
  } else if (v.type.is_float()) {
    append_double(out, v.reals[i]);
  } else {
    append_int(out, v.ints[i]);
  }
}

/// A number as text stands for NaN and infinities, which JSON lacks.
std::optional<double> json_real(const simdjson::dom::element& value) {
  std::string_view text;
  double real = 0;
  if (value["float"].get(text) == simdjson::SUCCESS) return std::strtod(std::string(text).c_str(), nullptr);
  if (value.get(real) != simdjson::SUCCESS) return std::nullopt;
  return real;
}

std::optional<int64_t> integer_of(const simdjson::dom::element& value, TypeKind type) {
  int64_t integer = 0;
  if (value.get(integer) != simdjson::SUCCESS || wrap_to(type, integer) != integer) return std::nullopt;
  return integer;
}

/// Appends an element of an ARRAY as collection.h wants it. False: it does not fit.
bool append_element(std::string& out, const simdjson::dom::element& value, Type type) {
  if (value.is_null()) {
    out += "null";
  } else if (type.is_text()) {
    std::string_view text;
    if (value.get(text) != simdjson::SUCCESS) return false;
    append_json_string(out, text);
  } else if (type.is_boolean()) {
    bool b = false;
    if (value.get(b) != simdjson::SUCCESS) return false;
    out += b ? "true" : "false";
  } else if (type.is_float()) {
    const auto real = json_real(value);
    if (!real) return false;
    const char* quote = std::isfinite(*real) ? "" : "\"";
    out += quote;
    if (type.kind == TypeKind::float_)
      append_float(out, static_cast<float>(*real));
    else
      append_double(out, *real);
    out += quote;
  } else {
    const auto integer = integer_of(value, type.kind);
    if (!integer) return false;
    append_int(out, *integer);
  }
  return true;
}

/// Puts a result into the column. False: it does not fit.
bool put(const simdjson::dom::element& value, Vector& out, size_t i, Arena& arena) {
  out.null[i] = value.is_null();
  if (out.null[i]) return true;
  std::string_view text;
  if (out.type.kind == TypeKind::array) {
    simdjson::dom::array elements;
    if (value.get(elements) != simdjson::SUCCESS) return false;
    std::string list = "[";
    for (const simdjson::dom::element& e : elements) {
      if (list.size() > 1) list += ',';
      if (!append_element(list, e, {out.type.element})) return false;
    }
    out.strings[i] = arena.copy(list + "]");
    return true;
  }
  if (out.type.is_text()) {
    if (value.get(text) != simdjson::SUCCESS) return false;
    out.strings[i] = arena.copy(text);
    return true;
  }
  if (out.type.is_float()) {
    const auto real = json_real(value);
    if (real) out.reals[i] = out.type.kind == TypeKind::float_ ? static_cast<float>(*real) : *real;
    return real.has_value();
  }
  if (out.type.is_boolean()) {
    bool b = false;
    if (value.get(b) != simdjson::SUCCESS) return false;
    out.ints[i] = b;
    return true;
  }
  const auto integer = integer_of(value, out.type.kind);
  if (integer) out.ints[i] = *integer;
  return integer.has_value();
}

void call_user_function(FunctionCall& call) {
  if (call.rows.count == 0) return;
  if (call.compiled.empty()) {
    auto program = std::make_shared<Program>();
    program->start(call.in[0]->strings[call.rows.rows ? call.rows.rows[0] : 0]);
    call.compiled.push_back(std::move(program));
  }
  Program& program = *static_cast<Program*>(call.compiled[0].get());
  simdjson::dom::array results;
  if (program.failure.empty()) {
    std::string& request = program.request;
    request = "[";
    call.rows.each([&](size_t i) {
      request += request.size() > 1 ? ",[" : "[";
      for (size_t a = 1; a < call.in.size(); ++a) {
        if (a > 1) request += ',';
        append_argument(request, *call.in[a], i);
      }
      request += ']';
    });
    request += "]\n";
    if (program.ask(results) && results.size() != call.rows.count)
      program.failure = "function `" + program.name + "` gave " + std::to_string(results.size()) + " results for " +
                        std::to_string(call.rows.count) + " rows";
  }
  if (!program.failure.empty()) {
    program.process.reset();
    call.rows.each([&](size_t i) { call.out.null[i] = 1; });
    return call.context.fail(kNoRow, program.failure);
  }
  auto result = results.begin();
  call.rows.each([&](size_t i) {
    const simdjson::dom::element value = *result;
    ++result;
    std::string_view error;
    if (value["error"].get(error) == simdjson::SUCCESS) {
      call.out.null[i] = 1;
      call.context.fail(i, "function `" + program.name + "`: " + std::string(error));
    } else if (!put(value, call.out, i, call.context.arena)) {
      call.out.null[i] = 1;
      call.context.fail(i, "function `" + program.name + "` gave " + simdjson::minify(value) +
                               ", which is not a valid " + type_name(call.out.type));
    }
  });
}

}  // namespace

void set_user_function_host(UserFunctionHost to) { host() = std::move(to); }

Result<ExprPtr> bind_user_function(CallSite site) {
  static const Function kFunction{
      .name = kUserFunctionName, .parameters = "", .result = {}, .eval = call_user_function};
  const std::string& what = site.args[0]->text;
  const size_t space = what.find(' '), dot = what.find('.');
  if (const std::string language = what.substr(0, space); language != "PYTHON" && language != "C")
    return sql_error(site.at, "functions in " + language + " are not supported; LANGUAGE PYTHON and LANGUAGE C are");
  if (dot == std::string::npos || !is_identifier(what.substr(space + 1, dot - space - 1)) ||
      !is_identifier(what.substr(dot + 1)))
    return sql_error(site.at, "'" + what.substr(space + 1) + "' does not name a function; write 'module.function'");
  const Type result = site.returning.value_or(kString);
  if (!is_value(result) && !(result.kind == TypeKind::array && is_value({result.element})))
    return sql_error(site.at,
                     "a function RETURNS a STRING, BOOLEAN, integer, FLOAT or DOUBLE, or an ARRAY of these, not " +
                         type_name(result));
  for (size_t a = 1; a < site.args.size(); ++a) {
    if (site.args[a]->type.is_decimal()) site.args[a] = coerce(site.args[a], kDouble);
    const Type type = site.args[a]->type;
    if (type.kind == TypeKind::null) site.args[a] = make_null(kString);
    if (type.kind == TypeKind::null || is_value(type) || type.kind == TypeKind::array || type.kind == TypeKind::map)
      continue;
    return sql_error(site.args_at[a], "a function takes numbers, BOOLEAN, STRING, ARRAY and MAP, not " +
                                          type_name(type) + "; use CAST(… AS STRING)");
  }
  return make_call(kFunction, result, std::move(site.args));
}

}  // namespace weir::processor
