# The same queries on the same samples in Prometheus and in processor/monitor/promql; see README.md.
add_executable(weir_promql_run run_queries.cc)
target_link_libraries(weir_promql_run PRIVATE weir_series)
weir_level(weir_promql_run COLD)
if(WEIR_DEBIAN_PYTHON)
  add_test(NAME promql.compare COMMAND ${WEIR_DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/compare_test.py $<TARGET_FILE:weir_promql_run>)
  set_tests_properties(promql.compare PROPERTIES TIMEOUT 120)
endif()
weir_tests_need(. weir_promql_run)
