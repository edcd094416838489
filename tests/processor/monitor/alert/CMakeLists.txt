# Plays timelines of alerts to our notifier and to Debian's Alertmanager, and compares what the receivers get.
add_executable(weir_alert_timeline timeline_main.cc)
target_link_libraries(weir_alert_timeline PRIVATE weir_monitor)
weir_level(weir_alert_timeline COLD)
find_program(WEIR_PYTHON NAMES python3 PATHS /usr/bin NO_DEFAULT_PATH)
if(WEIR_PYTHON)
  add_test(NAME alert.alertmanager_oracle
    COMMAND ${WEIR_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/alertmanager_oracle.py prometheus-alertmanager $<TARGET_FILE:weir_alert_timeline>)
  set_tests_properties(alert.alertmanager_oracle PROPERTIES LABELS long TIMEOUT 180)
endif()
weir_tests_need(. weir_alert_timeline)
