# txlog: the durable decision log; independent of transactions. Only storage/ touches its files.
add_library(assent_txlog STATIC
  storage/commit_mark.cc storage/executor.cc storage/files.cc storage/forced_mark.cc storage/format.cc storage/log_recovery.cc
  storage/log_store.cc storage/overlay_disk.cc storage/posix_disk.cc storage/shared_writes.cc storage/small_files.cc
  storage/spare_segment.cc)
add_library(assent::txlog ALIAS assent_txlog)
target_link_libraries(assent_txlog PUBLIC assent::base PRIVATE assent::warnings)

add_subdirectory(transport)
add_subdirectory(replicated)
