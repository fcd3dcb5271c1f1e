# The examples, run as their readers would run them. tests/run examples installs what they need.
if(TARGET assent::client)
  set(programs app_held assentd assent_agent bank_transfer first_program order_service stock_service)
  assent_test(NAME examples_test LABEL examples
    LIBS assent::test_support assent::mariadb_under_test
    SOURCES examples_fixture.cc first_programs_test.cc own_drivers_test.cc two_services_test.cc
    PROGRAMS ${programs})
  # Drivers of other languages are tested with MySQL's authentication methods, and its detached
  # branches.
  assent_test(NAME examples_mysql_test LABEL examples
    LIBS assent::test_support assent::mysql_under_test
    SOURCES examples_fixture.cc own_drivers_test.cc PROGRAMS ${programs})
endif()
