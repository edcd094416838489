# What commands and the dashboard do to a cluster. These folders share most of their templates, so they compile faster as one library.
weir_library(weir_manage HOT admin/manage/record_* admin/manage/ordered_scan admin/manage/spread services/mirror/*_partition services/mirror/log_cursor
  WARM admin/manage/groups admin/manage/survey admin/copy/bulk_requests admin/copy/catalog_groups admin/copy/catalog_topics admin/backup services/mirror/assessment services/mirror/copier_feed services/mirror/reports services/mirror/watch
       drill/ack_log drill/ledger drill/load drill/observer drill/relay drill/transaction_load drill/workload
  COLD cluster admin/manage admin/copy services/mirror drill services/console admin/backup/damage admin/backup/lock admin/backup/prune* admin/backup/restore admin/backup/verify
       admin/backup/restore_act admin/backup/restore_choice admin/backup/restore_jobs admin/backup/restore_plan admin/backup/restore_records admin/backup/restore_rights admin/backup/restore_topics
  DEPS weir_client weir_jobs)
foreach(folder command admin/client cli loadgen)
  add_subdirectory(${folder})
endforeach()
