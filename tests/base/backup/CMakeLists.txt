assent_test(NAME backup_file_test LABEL unit ONE_THREAD LIBS assent::backup SOURCES backup_file_test.cc)
