# cmake -DSOURCE=DIR -DOUTPUT=FILE -P commit.cmake: writes the source that defines kCommit (tools/cli/commands.h). It runs in every build and leaves an
# unchanged file alone. The commit is empty outside a checkout.
cmake_minimum_required(VERSION 3.25)
set(commit "")
if(EXISTS "${SOURCE}/.git")  # git would otherwise report the repository that the sources were unpacked in
  execute_process(COMMAND git -C "${SOURCE}" rev-parse --short=12 HEAD OUTPUT_VARIABLE commit RESULT_VARIABLE failed OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  if(NOT failed EQUAL 0)
    set(commit "")
  endif()
endif()
file(CONFIGURE OUTPUT "${OUTPUT}" CONTENT "namespace weir::cli {\nextern const char* const kCommit;\nconst char* const kCommit = \"${commit}\";\n}\n")
