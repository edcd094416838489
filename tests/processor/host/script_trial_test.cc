#include "processor/host/script_trial.h"

#include <gtest/gtest.h>

#include "processor/host/select_run.h"

namespace weir::processor::host {
namespace {

/// A compiler that starts, takes a script and then does `what`.
ScriptTrial compiler_that(const std::string& what) { return {{"sh", "-c", "read a; echo; read b; " + what}}; }

TEST(ScriptTrial, NamesTheLimitOrTheCrash) {
  EXPECT_TRUE(compiler_that("echo").run("SELECT 1").ok());
  for (const auto& [what, said] : {std::pair("kill -SEGV $$", "killed by a signal"),
                                   {"echo time", "10 s of CPU time"},
                                   {"echo memory", "2 GiB of memory"}}) {
    const Status tried = compiler_that(what).run("SELECT 1");
    ASSERT_FALSE(tried.ok()) << what;
    EXPECT_NE(tried.error().detail.find(said), std::string::npos) << tried.error().detail;
  }
}

TEST(ScriptTrial, ScriptIsNotBlamedForAProcessThatCannotStart) {
  for (const char* program : {"/no/such/program", "false"}) EXPECT_TRUE(ScriptTrial{{program}}.run("SELECT 1").ok());
}

TEST(ScriptTrial, GuardsQueries) {
  EXPECT_TRUE(compile_select({"SELECT 1"}, 0, compiler_that("echo")).ok());
  EXPECT_FALSE(compile_select({"SELECT 1"}, 0, compiler_that("echo time")).ok());
}

}  // namespace
}  // namespace weir::processor::host
