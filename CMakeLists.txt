cmake_minimum_required(VERSION 3.25)
# Clang compiles Weir faster than GCC does, and CI uses it.
find_program(WEIR_CLANG clang++-16)
if(WEIR_CLANG AND NOT CMAKE_CXX_COMPILER AND NOT CMAKE_TOOLCHAIN_FILE AND NOT DEFINED ENV{CXX})
  set(CMAKE_CXX_COMPILER ${WEIR_CLANG} CACHE FILEPATH "The C++ compiler")
endif()
project(weir VERSION 0.4.0 LANGUAGES CXX)

option(WEIR_SANITIZE "Sanitizers to build with: address,undefined or thread" "")
option(WEIR_TESTS "Build the tests and benchmarks, too" OFF)
option(WEIR_WERROR "Treat warnings as errors, if the compiler is the one that CI uses" OFF)
option(CMAKE_UNITY_BUILD "Compile many sources as one, which halves the time of a first build" ON)
option(WEIR_PCH "Precompile the headers that most sources include" ON)
option(WEIR_UI "Build the dashboard with npm and embed it" ON)

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "Release or Debug" FORCE)
endif()

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(weir)

foreach(folder base log replication broker processor web tools tools/weir)
  add_subdirectory(${folder})
endforeach()
if(WEIR_TESTS)
  enable_testing()
  add_subdirectory(tests)
  add_subdirectory(bench)
else()
  add_subdirectory(tests/sim)  # weir-lab
endif()
include(install)
