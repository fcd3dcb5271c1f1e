// The files of outbox/store/sql. Empty lines separate their statements, and occur in none.
#pragma once

#include <string_view>

namespace assent::outbox {

extern const std::string_view kPostgresOutboxSql;
extern const std::string_view kPostgresInboxSql;
extern const std::string_view kMysqlCommonSql;  // Precedes each of the other two.
extern const std::string_view kMysqlOutboxSql;
extern const std::string_view kMysqlInboxSql;

}  // namespace assent::outbox
