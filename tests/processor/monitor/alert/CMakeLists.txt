# Plays timelines of alerts to our notifier and to Debian's Alertmanager, and compares what the receivers get.
add_executable(weir_alert_timeline timeline_main.cc)
target_link_libraries(weir_alert_timeline PRIVATE weir_monitor)
weir_level(weir_alert_timeline COLD)
add_test(NAME alert.alertmanager_oracle
  COMMAND ${Python_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/alertmanager_oracle.py prometheus-alertmanager $<TARGET_FILE:weir_alert_timeline>)
set_tests_properties(alert.alertmanager_oracle PROPERTIES LABELS long TIMEOUT 180)
weir_tests_need(. weir_alert_timeline)
