#include "processor/host/table/script_trial.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include "processor/host/select/select_run.h"
#include "processor/host/table/tried_scripts.h"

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

TEST(ScriptTrial, OnlyWhatHasPassedIsRememberedOverARestart) {
  const std::string file = testing::TempDir() + "tried-scripts-" + std::to_string(::getpid());
  const std::atomic<bool> stopped{false};
  const auto passes = [&](ScriptTrial trial, const char* script) {
    trial.passed_file = file;
    return TriedScripts(std::move(trial)).run(script, stopped).ok();
  };
  EXPECT_TRUE(passes(compiler_that("echo"), "good"));
  EXPECT_TRUE(passes({{"sh", "-c", "false"}}, "untried"));
  EXPECT_TRUE(passes(compiler_that("echo time"), "good"));
  for (const char* script : {"untried", "bad", "bad"}) EXPECT_FALSE(passes(compiler_that("echo time"), script));
  ScriptTrial other_program = compiler_that("echo time");
  other_program.command[0] = "/bin/sh";
  EXPECT_FALSE(passes(other_program, "good"));
  ::unlink(file.c_str());
}

TEST(ScriptTrial, ScriptThatFailsAfterOthersGetsAProcessOfItsOwn) {
  const std::atomic<bool> stopped{false};
  TriedScripts tried(compiler_that("echo; read c; echo memory"));
  for (const char* script : {"first", "second"}) EXPECT_TRUE(tried.run(script, stopped).ok());
}

TEST(ScriptTrial, GuardsQueries) {
  EXPECT_TRUE(compile_select({"SELECT 1"}, 0, compiler_that("echo")).ok());
  EXPECT_FALSE(compile_select({"SELECT 1"}, 0, compiler_that("echo time")).ok());
}

}  // namespace
}  // namespace weir::processor::host
