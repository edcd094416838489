# Micro benches are built only when named: ninja -C build/release weir_bench_wire && build/release/bench/weir_bench_wire
find_package(benchmark QUIET)

# weir_bench(NAME SOURCES … DEPS …): one Google Benchmark binary, which is not part of ctest or the default target.
function(weir_bench name)
  if(NOT benchmark_FOUND)
    return()
  endif()
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  add_executable(${name} EXCLUDE_FROM_ALL ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE ${ARG_DEPS} benchmark::benchmark benchmark::benchmark_main)
endfunction()

weir_bench(weir_bench_wire SOURCES micro/wire_bench.cc DEPS weir_base)

# Not Google Benchmark: threads, rates and latencies. bench/weir_bench_io [wakeup|echo|disk|idle] [--dir DIR]
add_executable(weir_bench_io EXCLUDE_FROM_ALL micro/io_bench.cc)
target_link_libraries(weir_bench_io PRIVATE weir_base)
add_executable(weir_bench_floor EXCLUDE_FROM_ALL micro/floor_bench.cc)
target_link_libraries(weir_bench_floor PRIVATE weir_log)
add_executable(weir_bench_uring EXCLUDE_FROM_ALL micro/uring_bench.cc)
target_link_libraries(weir_bench_uring PRIVATE weir_base ${WEIR_LIBURING})
add_subdirectory(load)
weir_bench(weir_bench_log SOURCES micro/log_bench.cc DEPS weir_log)
weir_bench(weir_bench_window SOURCES micro/window_bench.cc DEPS weir_processor)
weir_bench(weir_bench_promql SOURCES micro/promql_bench.cc DEPS weir_series)
weir_bench(weir_bench_series SOURCES micro/series_bench.cc DEPS weir_series)
add_executable(weir_bench_month EXCLUDE_FROM_ALL micro/series_month.cc)  # for compare/month
target_link_libraries(weir_bench_month PRIVATE weir_series)
add_executable(weir_bench_state EXCLUDE_FROM_ALL micro/state_bench.cc)  # not Google Benchmark either
target_link_libraries(weir_bench_state PRIVATE weir_processor)
add_executable(weir_bench_distinct EXCLUDE_FROM_ALL micro/distinct_bench.cc)
target_link_libraries(weir_bench_distinct PRIVATE weir_processor)

# Not Google Benchmark: any script over any file. bench/weir_bench_job SCRIPT.sql FILE.jsonl
add_executable(weir_bench_job EXCLUDE_FROM_ALL micro/job_bench.cc)
target_link_libraries(weir_bench_job PRIVATE weir_processor)
