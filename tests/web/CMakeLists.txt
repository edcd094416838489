weir_test(weir_web_tests DIRS . http live DEPS weir_web)
# The real server over an invented cluster: for work on the dashboard, and under its browser test.
add_executable(weir_web_demo demo_main.cc ${CMAKE_SOURCE_DIR}/broker/status/event_log.cc)
target_link_libraries(weir_web_demo PRIVATE weir_web)
if(WEIR_UI)
  add_test(NAME weir_web_ui COMMAND ${WEIR_NODE} ${CMAKE_CURRENT_SOURCE_DIR}/ui_test.mjs $<TARGET_FILE:weir_web_demo> ${CMAKE_SOURCE_DIR}/web/ui)
  add_test(NAME weir_web_ui_walk COMMAND ${WEIR_NODE} ${CMAKE_CURRENT_SOURCE_DIR}/ui_walk.mjs $<TARGET_FILE:weir_web_demo> ${CMAKE_SOURCE_DIR}/web/ui)
  set_tests_properties(weir_web_ui weir_web_ui_walk PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 RUN_SERIAL ON LABELS long)
  # The dashboard's pure modules, its types, and prettier's opinion of all of it.
  add_test(NAME weir_web_ui_unit COMMAND ${WEIR_NODE} scripts/unit.mjs WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}/web/ui)
  add_test(NAME weir_web_ui_types COMMAND ${WEIR_NODE} node_modules/typescript/bin/tsc --noEmit WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}/web/ui)
  add_test(NAME weir_web_ui_format COMMAND ${WEIR_NPM} run --silent format:check WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}/web/ui)
endif()
