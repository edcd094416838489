#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "processor/monitor/template/value.h"

namespace weir::processor::tmpl {

struct Function;

/// An operand, a command or a pipeline.
struct Term {
  enum class Kind : uint8_t {
    constant,  // `text` as it is written; `nil` is one
    dot,       // with `fields`: .A.B
    variable,  // `text` and slots[0], with `fields`
    function,  // with `fields`
    group,     // the pipeline parts[0] in parentheses, with `fields`
    command,   // `parts` are a function, a method or a value, and the arguments
    pipeline,  // `parts` are commands; `text` declares or assigns the variables in `slots`: "$i, $x := "
  };
  Kind kind = Kind::pipeline;
  size_t at = 0;  // where Go's errors point to
  std::string text;
  std::vector<std::string> fields;
  std::vector<Term> parts;
  std::vector<size_t> slots;  // Each variable has a slot among those of the template; 0 is `$`.
  Value constant;
  const Function* function = nullptr;
};

struct Statement {
  enum class Kind : uint8_t { text, print, condition, with, range, leave_loop, next_turn, include };
  Kind kind = Kind::text;
  size_t at = 0;
  std::string text;  // to write, or the name of the template to include
  Term pipeline;     // without parts where there is none
  std::vector<Statement> body, otherwise;
};

/// A text that was parsed.
struct Source {
  std::string name, text;
  size_t first_column = 0;  // errors add it to the columns of the first line
};

struct Definition {
  std::shared_ptr<const Source> source;
  std::vector<Statement> body;
};

/// Templates by name.
using Definitions = std::map<std::string, std::shared_ptr<const Definition>, std::less<>>;

}  // namespace weir::processor::tmpl
