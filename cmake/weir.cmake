# How every folder of the tree becomes a target; one place for flags, sanitizers, linker, cache and precompiled headers.
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_CXX_FLAGS_RELEASE "-O2")
set(CMAKE_CXX_FLAGS_DEBUG "-O1 -g1 -DWEIR_DCHECK=1")

find_package(Threads REQUIRED)
find_package(Python 3.15 REQUIRED)
find_program(WEIR_CCACHE ccache)
if(WEIR_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # ccache does not recognize GCC behind a script, and then shares no precompiled header.
  string(TOLOWER ${CMAKE_CXX_COMPILER_ID} family)
  string(REPLACE gnu gcc family ${family})
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_COMPILERTYPE=${family} ${CMAKE_SOURCE_DIR}/cmake/cached_compile ${WEIR_CCACHE})
endif()
set(CMAKE_UNITY_BUILD_RELOCATABLE ON)
set(WEIR_PCH_FLAGS $<$<CXX_COMPILER_ID:GNU>:-fpch-preprocess> "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")  # so that ccache can cache them
# The levels of weir_library(), and those of the unit tests: optimizing most cases takes longer than running them.
set(WEIR_WARM $<IF:$<CXX_COMPILER_ID:Clang>,-Oz,-O1>)
set(WEIR_COLD -O0)
set(WEIR_TEST -O0)
set(WEIR_LONG_TEST -Og)
# The most lines of sources in one unit of a unity build. More would need over 2 GiB, and make a small change wait for over a minute.
# A library or test that uses many of Kafka's messages sets a lower UNIT_LINES.
set(WEIR_HOT_LINES 5000)
set(WEIR_WARM_LINES 5000)
set(WEIR_COLD_LINES 9000)
set(WEIR_TEST_LINES 7000)
set(WEIR_LONG_TEST_LINES 5000)
include(CheckLinkerFlag)
check_linker_flag(CXX -fuse-ld=mold WEIR_LINKS_WITH_MOLD)  # a cross compiler may not find it
if(WEIR_LINKS_WITH_MOLD)
  add_link_options(-fuse-ld=mold)
endif()

add_library(weir_flags INTERFACE)
include(dependencies)
target_include_directories(weir_flags INTERFACE ${CMAKE_SOURCE_DIR})
target_compile_options(weir_flags INTERFACE -Wall -Wextra -Wno-missing-field-initializers -fno-omit-frame-pointer
  # Every architecture must compute the same results. By default, arm64 has an unsigned char and rounds a * b + c only once.
  -fsigned-char -ffp-contract=off
  # GCC takes the inside of an empty std::optional<std::vector> for read when it inlines a move.
  $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>
  # At its higher level, this warning objects to a braced list in a branch of ?:, which is safe.
  $<$<CXX_COMPILER_ID:GNU>:-Wdangling-pointer=1>)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # GCC collects no garbage below 1 GiB, and from there on so often that a job stays within 2 GiB.
  target_compile_options(weir_flags INTERFACE --param=ggc-min-heapsize=1048576 --param=ggc-min-expand=20)
  target_compile_options(weir_flags INTERFACE -Wno-psabi)  # notes on arm64 about linking with code of GCC 9
  target_link_libraries(weir_flags INTERFACE ${WEIR_SIMDJSON})  # with GCC, the precompiled header refers to it
endif()
# Another compiler has other warnings, which must not stop somebody who only wants to run Weir.
if(WEIR_WERROR AND CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION MATCHES "^16\\.")
  target_compile_options(weir_flags INTERFACE -Werror)
endif()
target_link_libraries(weir_flags INTERFACE Threads::Threads ${WEIR_FMT})
if(WEIR_SANITIZE)
  # A finding ends the program. Warnings are the release build's business: instrumented code gives false ones.
  set(sanitize -fsanitize=${WEIR_SANITIZE} -fno-sanitize-recover=all)
  if(WEIR_SANITIZE MATCHES "undefined")
    # Checks at every use of a pointer double the time to compile, and ASan already finds most of what they would.
    list(APPEND sanitize -fsanitize=float-cast-overflow -fno-sanitize=null,alignment,vptr,object-size)
  endif()
  target_compile_options(weir_flags INTERFACE ${sanitize} -w -O0)
  target_link_options(weir_flags INTERFACE ${sanitize})
  target_compile_definitions(weir_flags INTERFACE WEIR_SANITIZED)
endif()

# weir_level(TARGET HOT|WARM|COLD|TEST|LONG_TEST): the target is compiled at that level, with the level's precompiled header. Only the release build tells the first three apart.
function(weir_level target level)
  if(NOT CMAKE_BUILD_TYPE STREQUAL Release AND NOT level MATCHES TEST)
    set(level HOT)
  endif()
  target_compile_options(${target} PRIVATE ${WEIR_${level}})
  if(NOT WEIR_PCH)
    return()
  endif()
  string(TOLOWER weir_${level}_pch pch)
  if(NOT TARGET ${pch})
    file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/${pch}.cc CONTENT "")
    add_library(${pch} OBJECT ${CMAKE_BINARY_DIR}/${pch}.cc)
    target_link_libraries(${pch} PRIVATE weir_flags)
    target_compile_options(${pch} PRIVATE ${WEIR_PCH_FLAGS} ${WEIR_${level}})
    target_precompile_headers(${pch} PRIVATE <algorithm> <atomic> <charconv> <chrono> <cmath> <cstdint> <cstring> <deque> <filesystem> <fstream> <functional>
      <future> <list> <map> <memory> <mutex> <optional> <random> <ranges> <set> <span> <sstream> <string> <string_view> <thread> <unordered_map> <unordered_set>
      <utility> <variant> <vector> <fmt/format.h> <fmt/ranges.h> <re2/re2.h> <simdjson.h>)
    if(CMAKE_UNITY_BUILD)
      target_precompile_headers(${pch} PRIVATE <cmake/precompiled.h>)
    endif()
    if(level MATCHES TEST)
      target_link_libraries(${pch} PRIVATE GTest::gtest GTest::gmock)
      target_precompile_headers(${pch} PRIVATE <gtest/gtest.h> <gmock/gmock.h>)
    endif()
  endif()
  target_compile_options(${target} PRIVATE ${WEIR_PCH_FLAGS})
  target_precompile_headers(${target} REUSE_FROM ${pch})
endfunction()

# weir_unity(TARGET LEVEL [LINES]): with CMAKE_UNITY_BUILD (the default), many of the target's sources are compiled as one: most of the time goes into templates they share.
function(weir_unity target level)
  set(lines ${ARGN} ${WEIR_${level}_LINES})
  list(GET lines 0 lines)
  if(NOT CMAKE_UNITY_BUILD)
    return()
  endif()
  get_target_property(sources ${target} SOURCES)
  list(TRANSFORM sources PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ REGEX "^[^/]")
  set(groups ${CMAKE_CURRENT_BINARY_DIR}/${target}_unity.cmake)
  execute_process(COMMAND ${Python_EXECUTABLE} ${CMAKE_SOURCE_DIR}/cmake/unity_groups.py ${target} ${lines} ${sources}
    OUTPUT_FILE ${groups} COMMAND_ERROR_IS_FATAL ANY)
  include(${groups})
  # GCC takes an included source for a header, whose classes should not have members from an unnamed namespace.
  set_target_properties(${target} PROPERTIES UNITY_BUILD_MODE GROUP
    UNITY_BUILD_CODE_BEFORE_INCLUDE "#ifndef __clang__\n#pragma GCC diagnostic ignored \"-Wsubobject-linkage\"\n#endif")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${sources})  # the groups depend on what the sources define
endfunction()

# weir_library(NAME HOT … WARM … COLD … DEPS … EXCLUDE regex…): a static library. Each level lists folders, those that the others need first.
#   HOT    works on each record or sample
#   WARM   works for each request of a program, or regularly for each partition, group or alert
#   COLD   runs once for a command or a request of a person
function(weir_library name)
  cmake_parse_arguments(ARG "" "UNIT_LINES" "HOT;WARM;COLD;DEPS;EXCLUDE" ${ARGN})
  add_library(${name} STATIC)
  target_link_libraries(${name} PUBLIC weir_flags ${ARG_DEPS})
  if(NOT CMAKE_BUILD_TYPE STREQUAL Release)
    list(APPEND ARG_HOT ${ARG_WARM} ${ARG_COLD})
    set(ARG_WARM "")
    set(ARG_COLD "")
  endif()
  foreach(level HOT WARM COLD)
    set(sources)
    foreach(folder ${ARG_${level}})
      get_filename_component(path ${folder} ABSOLUTE)
      file(GLOB found CONFIGURE_DEPENDS ${path}/*.cc)
      if(NOT found)
        message(FATAL_ERROR "${name}: ${folder} is no folder with sources")
      endif()
      list(APPEND sources ${found})
    endforeach()
    foreach(skip ${ARG_EXCLUDE})
      list(FILTER sources EXCLUDE REGEX "/${skip}$")
    endforeach()
    if(sources)
      string(TOLOWER ${name}_${level} part)
      add_library(${part} OBJECT ${sources})
      target_link_libraries(${part} PRIVATE weir_flags ${ARG_DEPS})
      weir_unity(${part} ${level} ${ARG_UNIT_LINES})
      weir_level(${part} ${level})
      target_sources(${name} PRIVATE $<TARGET_OBJECTS:${part}>)
      set_property(GLOBAL APPEND PROPERTY WEIR_${level}_OBJECTS $<TARGET_OBJECTS:${part}>)
    endif()
  endforeach()
endfunction()

# weir_link_all(TARGET LIBRARY…): links a program that needs all libraries declared so far. The linker keeps the first copy of an inline function or a template,
# so the optimized objects go first. tests/tidy/hot_templates.py checks the result.
function(weir_link_all target)
  get_property(hot GLOBAL PROPERTY WEIR_HOT_OBJECTS)
  get_property(warm GLOBAL PROPERTY WEIR_WARM_OBJECTS)
  target_link_libraries(${target} PRIVATE ${hot} ${warm} ${ARGN})
endfunction()

# For tools/sanitize: a line "asan NAME" or "tsan NAME" for each test binary that runs with that sanitizer.
set(WEIR_SANITIZED_TESTS ${CMAKE_BINARY_DIR}/sanitized_tests.txt)
file(WRITE ${WEIR_SANITIZED_TESTS} "")
# For tests/of_folder.py: a line "FOLDER TARGET" for each target that the tests of a folder need.
set(WEIR_TEST_TARGETS ${CMAKE_BINARY_DIR}/test_targets.txt)
file(WRITE ${WEIR_TEST_TARGETS} "")

# weir_tests_need(FOLDER TARGET…): `tools/test FOLDER` builds these targets. The folder is relative to the current one.
function(weir_tests_need folder)
  get_filename_component(path ${folder} ABSOLUTE)
  foreach(target ${ARGN})
    file(APPEND ${WEIR_TEST_TARGETS} "${path} ${target}\n")
  endforeach()
endfunction()

# weir_test(NAME DIRS … DEPS …): one GoogleTest binary of every *_test.cc in the folders under tests/, registered case by case with ctest.
# OPTIMIZE: for cases that would run for minutes without optimization. LONG and FULL: patterns of the cases that `tools/test` leaves to the second and the last tier.
# tools/sanitize runs the binary with ASan, unless NO_ASAN gives a reason against it. THREADS: its cases start threads, so it runs with TSan, too.
function(weir_test name)
  cmake_parse_arguments(ARG "OPTIMIZE;THREADS" "NO_ASAN;UNIT_LINES" "DIRS;DEPS;SOURCES;LONG;FULL" ${ARGN})
  set(sources ${ARG_SOURCES})
  foreach(dir ${ARG_DIRS})
    file(GLOB found CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${dir}/*_test.cc)
    list(APPEND sources ${found})
    if(found)
      weir_tests_need(${dir} ${name})
    endif()
  endforeach()
  if(NOT WEIR_TESTS OR NOT sources)
    return()
  endif()
  if(NOT ARG_NO_ASAN)
    file(APPEND ${WEIR_SANITIZED_TESTS} "asan ${name}\n")
  endif()
  if(ARG_THREADS)
    file(APPEND ${WEIR_SANITIZED_TESTS} "tsan ${name}\n")
  endif()
  include(GoogleTest)
  add_executable(${name} ${sources})
  target_link_libraries(${name} PRIVATE ${ARG_DEPS} weir_source_path GTest::gtest GTest::gmock GTest::gtest_main)
  if(ARG_OPTIMIZE AND NOT WEIR_SANITIZE)
    set(level LONG_TEST)
  else()
    set(level TEST)
  endif()
  weir_level(${name} ${level})
  weir_unity(${name} ${level} ${ARG_UNIT_LINES})
  set(later ${ARG_LONG} ${ARG_FULL})
  list(JOIN later ":" later)
  gtest_discover_tests(${name} DISCOVERY_MODE PRE_TEST DISCOVERY_TIMEOUT 120 TEST_FILTER "*-${later}" PROPERTIES TIMEOUT 300)
  foreach(tier LONG FULL)
    list(JOIN ARG_${tier} ":" cases)
    string(TOLOWER ${tier} label)
    if(cases)
      gtest_discover_tests(${name} DISCOVERY_MODE PRE_TEST DISCOVERY_TIMEOUT 120 TEST_FILTER "${cases}" PROPERTIES TIMEOUT 900 LABELS ${label})
    endif()
  endforeach()
endfunction()
