if(COMMAND weir_e2e)
  weir_e2e(packages full 900 ${CMAKE_CURRENT_SOURCE_DIR}/packages_test.py)
endif()
