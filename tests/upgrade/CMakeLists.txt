if(COMMAND weir_e2e)
  weir_e2e(upgrade upgrade 300 -B ${CMAKE_CURRENT_SOURCE_DIR}/upgrade_test.py)
endif()
