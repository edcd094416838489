#pragma once
#include <string>
#include <string_view>

#include "base/util/result.h"
#include "base/util/version_levels.h"
#include "processor/sql/dialect.h"

/// SQL that was added after the newest dialect. It changes no earlier result, so it needs only a level of the cluster.
namespace weir::processor {

/// A function for logs that needs more than `level`, if the script calls one and does not declare it; otherwise empty.
std::string log_function_in(std::string_view script, WeirVersion level = 0);

/// The newest form of SQL in a script.
struct NewestForm {
  std::string what{};
  WeirVersion level = 0;

  /// Whether every node of a cluster at this level can run the script as a job. Errors: unsupported_version.
  Status check(WeirVersion cluster_level) const;
};

/// Finds the newest form of a script that is compiled on this thread during the object's life. Only the compiler can
/// tell some forms from older ones.
class FormWatch {
 public:
  explicit FormWatch(std::string_view script);
  ~FormWatch();
  FormWatch(const FormWatch&) = delete;
  FormWatch& operator=(const FormWatch&) = delete;

  const NewestForm& newest() const { return newest_; }
  /// The compiler calls this wherever it accepts what releases below `level` refuse.
  static void note(std::string what, WeirVersion level);

 private:
  NewestForm newest_;
  FormWatch* outer_;
};

/// Compiles the script, and checks its newest form. Errors: unsupported_version, and none of the compiler.
Status check_level_of_script(std::string_view script, WeirVersion level, Dialect dialect = kNewestDialect);

}  // namespace weir::processor
