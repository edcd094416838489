# The same templates in Debian's promtool and amtool, and in processor/monitor/template.
add_executable(weir_template_run run_templates.cc)
target_link_libraries(weir_template_run PRIVATE weir_monitor)
weir_level(weir_template_run COLD)
add_test(NAME template.compare COMMAND ${Python_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/compare_test.py $<TARGET_FILE:weir_template_run>)
set_tests_properties(template.compare PROPERTIES TIMEOUT 180)
weir_tests_need(. weir_template_run)
