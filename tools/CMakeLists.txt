# What commands and the dashboard do to a cluster. These folders share most of their templates, so they compile faster as one library.
weir_library(weir_manage HOT admin/manage/record_* admin/manage/ordered_scan admin/manage/spread services/mirror/*_partition services/mirror/log_cursor
  WARM admin/manage/groups admin/manage/survey admin/copy/bulk_requests admin/copy/catalog_groups admin/copy/catalog_topics
       admin/backup/create admin/backup/manifest admin/backup/recorder admin/backup/repository admin/backup/restore_packs admin/backup/until
       services/mirror/assessment services/mirror/copier_feed services/mirror/reports services/mirror/watch
       drill/ack_log drill/ledger drill/load drill/relay drill/workload
  COLD cluster drill admin/backup admin/copy admin/manage services/console services/mirror
  DEPS weir_processor weir_client weir_s3)
foreach(folder command admin/client cli loadgen)
  add_subdirectory(${folder})
endforeach()
