# How every folder of the tree becomes a target; one place for flags, sanitizers, linker, cache and precompiled headers.
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_CXX_FLAGS_RELEASE "-O2")
set(CMAKE_CXX_FLAGS_DEBUG "-O1 -g1 -DWEIR_DCHECK=1")

find_package(Threads REQUIRED)
find_program(WEIR_CCACHE ccache)
if(WEIR_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # Sources of two checkouts share results; the precompiled header needs the two sloppiness flags (ccache manual, "Precompiled headers").
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1
      CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${WEIR_CCACHE})
endif()
set(WEIR_PCH_FLAGS $<$<CXX_COMPILER_ID:GNU>:-fpch-preprocess> "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")  # so that ccache can cache them
set(WEIR_O1 -O1)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 13 AND CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  list(APPEND WEIR_O1 $<$<CONFIG:Release>:-munroll-only-small-loops> $<$<CONFIG:Release>:-mvzeroupper>)  # the precompiled header has them from -O2
endif()
find_program(WEIR_MOLD mold)
if(WEIR_MOLD)
  add_link_options(-fuse-ld=mold)
endif()

add_library(weir_flags INTERFACE)
target_include_directories(weir_flags INTERFACE ${CMAKE_SOURCE_DIR})
target_compile_options(weir_flags INTERFACE -Wall -Wextra -Wno-missing-field-initializers -fno-omit-frame-pointer
  # GCC 12 takes the inside of an empty std::optional<std::vector> for read when it inlines a move.
  $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>
  # GCC 12 sees overlaps and overruns in its own std::string that are not there (GCC bugs 105329, 105651, 105762); which ones depends on what it inlines.
  $<$<CXX_COMPILER_ID:GNU>:-Wno-restrict> $<$<CXX_COMPILER_ID:GNU>:-Wno-array-bounds> $<$<CXX_COMPILER_ID:GNU>:-Wno-stringop-overflow>
  $<$<CXX_COMPILER_ID:GNU>:-Wno-stringop-overread>)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  target_compile_options(weir_flags INTERFACE --param=ggc-min-heapsize=786432)  # GCC collects no garbage below 768 MiB
  # Another compiler has other warnings, which must not stop somebody who only wants to run Weir.
  if(WEIR_WERROR AND CMAKE_CXX_COMPILER_VERSION MATCHES "^12\\.")
    target_compile_options(weir_flags INTERFACE -Werror)
  endif()
endif()
target_link_libraries(weir_flags INTERFACE Threads::Threads fmt)
if(WEIR_SANITIZE)
  # A finding ends the program. Warnings are the release build's business: instrumented code gives false ones.
  # The presets use Clang, which at -O0 compiles this four times as fast as GCC at -O1.
  set(sanitize -fsanitize=${WEIR_SANITIZE} -fno-sanitize-recover=all)
  if(WEIR_SANITIZE MATCHES "undefined")
    # Checks at every use of a pointer double the time to compile, and ASan already finds most of what they would.
    list(APPEND sanitize -fsanitize=float-cast-overflow -fno-sanitize=null,alignment,vptr,object-size)
  endif()
  target_compile_options(weir_flags INTERFACE ${sanitize} -w -O0)
  target_link_options(weir_flags INTERFACE ${sanitize})
  target_compile_definitions(weir_flags INTERFACE WEIR_SANITIZED)
endif()

# weir_pch(TARGET [TEST]): the target uses the precompiled header of the libraries, or that of the unit tests.
function(weir_pch target)
  if(NOT WEIR_PCH)
    return()
  endif()
  set(headers <algorithm> <atomic> <charconv> <chrono> <cmath> <cstdint> <cstring> <deque> <filesystem> <fstream> <functional> <map> <memory> <mutex>
    <optional> <set> <span> <sstream> <string> <string_view> <thread> <unordered_map> <utility> <variant> <vector> <fmt/format.h>)
  if(ARGN STREQUAL "TEST")
    set(pch weir_test_pch)
    set(libraries GTest::gtest GTest::gmock)
    set(options -O0)
    list(APPEND headers <random> <gtest/gtest.h> <gmock/gmock.h>)
  else()
    set(pch weir_pch)
    set(libraries)
    set(options)
  endif()
  if(NOT TARGET ${pch})
    file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/${pch}.cc CONTENT "")
    add_library(${pch} OBJECT ${CMAKE_BINARY_DIR}/${pch}.cc)
    target_link_libraries(${pch} PRIVATE weir_flags ${libraries})
    target_compile_options(${pch} PRIVATE ${WEIR_PCH_FLAGS} ${options})
    target_precompile_headers(${pch} PRIVATE ${headers})
  endif()
  target_compile_options(${target} PRIVATE ${WEIR_PCH_FLAGS})
  target_precompile_headers(${target} REUSE_FROM ${pch})
endfunction()

# With CMAKE_UNITY_BUILD (the default), many of the target's sources are compiled as one: most of the time goes into templates they share.
function(weir_unity target)
  if(NOT CMAKE_UNITY_BUILD)
    return()
  endif()
  get_target_property(sources ${target} SOURCES)
  list(TRANSFORM sources PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ REGEX "^[^/]")
  find_program(WEIR_PYTHON NAMES python3 HINTS /usr/bin REQUIRED)
  set(groups ${CMAKE_CURRENT_BINARY_DIR}/${target}_unity.cmake)
  execute_process(COMMAND ${WEIR_PYTHON} ${CMAKE_SOURCE_DIR}/cmake/unity_groups.py ${target} ${sources}
    OUTPUT_FILE ${groups} COMMAND_ERROR_IS_FATAL ANY)
  include(${groups})
  # GCC takes an included source for a header, whose classes should not have members from an unnamed namespace.
  set_target_properties(${target} PROPERTIES UNITY_BUILD_MODE GROUP
    UNITY_BUILD_CODE_BEFORE_INCLUDE "#ifndef __clang__\n#pragma GCC diagnostic ignored \"-Wsubobject-linkage\"\n#endif")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${sources})  # the groups depend on what the sources define
endfunction()

function(weir_sources out dirs excluded)
  set(sources)
  foreach(dir ${dirs})
    file(GLOB found CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${dir}/*.cc)
    list(APPEND sources ${found})
  endforeach()
  foreach(skip ${excluded})
    list(FILTER sources EXCLUDE REGEX "/${skip}$")
  endforeach()
  set(${out} ${sources} PARENT_SCOPE)
endfunction()

# weir_library(NAME DIRS a b … COLD c d … DEPS … EXCLUDE regex…): a static library of every .cc directly in the folders (default: the current one).
# COLD folders do no work for each record. The release build compiles them with -O1, which takes a third less time.
function(weir_library name)
  cmake_parse_arguments(ARG "" "" "DIRS;COLD;DEPS;EXCLUDE" ${ARGN})
  if(NOT ARG_DIRS AND NOT ARG_COLD)
    set(ARG_DIRS .)
  endif()
  weir_sources(hot "${ARG_DIRS}" "${ARG_EXCLUDE}")
  weir_sources(cold "${ARG_COLD}" "${ARG_EXCLUDE}")
  if(NOT CMAKE_BUILD_TYPE STREQUAL Release)
    add_library(${name} STATIC ${hot} ${cold})
  elseif(NOT hot)
    add_library(${name} STATIC ${cold})
    target_compile_options(${name} PRIVATE ${WEIR_O1})
  else()
    add_library(${name} STATIC ${hot})
  endif()
  target_link_libraries(${name} PUBLIC weir_flags ${ARG_DEPS})
  weir_unity(${name})
  weir_pch(${name})
  if(hot AND cold AND CMAKE_BUILD_TYPE STREQUAL Release)
    add_library(${name}_cold OBJECT ${cold})
    target_link_libraries(${name}_cold PRIVATE weir_flags ${ARG_DEPS})
    target_compile_options(${name}_cold PRIVATE ${WEIR_O1})
    weir_unity(${name}_cold)
    weir_pch(${name}_cold)
    target_sources(${name} PRIVATE $<TARGET_OBJECTS:${name}_cold>)
  endif()
endfunction()

# weir_test(NAME DIRS … DEPS …): one GoogleTest binary of every *_test.cc in the folders under tests/, registered case by case with ctest.
# OPTIMIZE: for cases that would run for minutes without optimization. LONG: patterns of the cases that `tools/test` leaves to the next tier.
function(weir_test name)
  cmake_parse_arguments(ARG "OPTIMIZE" "" "DIRS;DEPS;SOURCES;LONG" ${ARGN})
  set(sources ${ARG_SOURCES})
  foreach(dir ${ARG_DIRS})
    file(GLOB found CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${dir}/*_test.cc)
    list(APPEND sources ${found})
  endforeach()
  if(NOT WEIR_TESTS OR NOT sources)
    return()
  endif()
  find_package(GTest REQUIRED)
  include(GoogleTest)
  add_executable(${name} ${sources})
  target_link_libraries(${name} PRIVATE ${ARG_DEPS} GTest::gtest GTest::gmock GTest::gtest_main)
  target_compile_definitions(${name} PRIVATE WEIR_SOURCE_DIR="${CMAKE_SOURCE_DIR}" WEIR_BINARY_DIR="${CMAKE_BINARY_DIR}")
  if(ARG_OPTIMIZE AND NOT WEIR_SANITIZE)
    target_compile_options(${name} PRIVATE ${WEIR_O1})
    weir_pch(${name})
  else()
    target_compile_options(${name} PRIVATE -O0)  # optimizing the cases takes longer than running them
    weir_pch(${name} TEST)
  endif()
  weir_unity(${name})
  list(JOIN ARG_LONG ":" long)
  gtest_discover_tests(${name} DISCOVERY_MODE PRE_TEST DISCOVERY_TIMEOUT 120 TEST_FILTER "*-${long}" PROPERTIES TIMEOUT 300)
  if(long)
    gtest_discover_tests(${name} DISCOVERY_MODE PRE_TEST DISCOVERY_TIMEOUT 120 TEST_FILTER "${long}" PROPERTIES TIMEOUT 900 LABELS long)
  endif()
endfunction()
