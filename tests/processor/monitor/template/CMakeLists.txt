# The same templates in Debian's promtool and amtool, and in processor/monitor/template.
add_executable(weir_template_run run_templates.cc)
target_link_libraries(weir_template_run PRIVATE weir_monitor)
weir_level(weir_template_run COLD)
find_program(WEIR_PYTHON NAMES python3 PATHS /usr/bin NO_DEFAULT_PATH)
if(WEIR_PYTHON)
  add_test(NAME template.compare COMMAND ${WEIR_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/compare_test.py $<TARGET_FILE:weir_template_run>)
  set_tests_properties(template.compare PROPERTIES TIMEOUT 180)
endif()
