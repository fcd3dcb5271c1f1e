// The differential test's SQL for MariaDB and MySQL. Writes store what they observe in the table
// `seen`. No query returns a generated id, because gaps in AUTO_INCREMENT are allowed.
#include "tests/adapters/contract/differential/workload.h"

namespace assent::adapters::differential {
namespace {

std::string DefaultRole(bool is_mariadb, const std::string& role) {
  return "SET DEFAULT ROLE " + role + (is_mariadb ? " FOR" : " TO") + " app@localhost";
}

Script SetupScript(bool is_mariadb) {
  Script script = {
      "SET lock_wait_timeout = 120, sql_mode = ''",
      "SET GLOBAL init_connect = ''",
      "SET GLOBAL TRANSACTION ISOLATION LEVEL REPEATABLE READ",
      "DROP DATABASE IF EXISTS tenant_b",
      "DROP DATABASE IF EXISTS vault",
      "DROP DATABASE bank",
      "DROP USER IF EXISTS app@localhost",
      "DROP ROLE IF EXISTS clerk",
      "CREATE DATABASE bank CHARACTER SET utf8mb4",
      "CREATE DATABASE tenant_b COLLATE utf8mb4_bin",
      "CREATE DATABASE vault CHARACTER SET utf8mb4",
      "USE bank",
      "CREATE TABLE typed (id INT PRIMARY KEY, d DATE, x FLOAT, i INT)",
      "CREATE TABLE counted (id INT PRIMARY KEY, v DOUBLE)",
      "CREATE TABLE shape (id INT, v INT)",
      "CREATE VIEW shown AS SELECT 1 AS v",
      "CREATE TABLE item (id INT PRIMARY KEY, v DATE)",
      "CREATE TABLE tenant_b.item (id INT PRIMARY KEY, v DATETIME)",
      "CREATE TABLE word (id INT PRIMARY KEY, v VARCHAR(8))",
      "CREATE TABLE seen (id INT PRIMARY KEY AUTO_INCREMENT, v VARCHAR(600))",
      "CREATE TABLE vault.guarded (id INT PRIMARY KEY)",
      "CREATE FUNCTION fee(n INT) RETURNS INT RETURN n",
      "CREATE FUNCTION tenant_b.fee(n INT) RETURNS INT RETURN -n",
      "CREATE PROCEDURE pay(n INT, OUT total INT) BEGIN SELECT n; SELECT 2 AS b; SET total = n; "
      "END",
      "CREATE PROCEDURE configure() SET time_zone = '+03:00', @v = 9",
      std::string("CREATE FUNCTION as_column(t TEXT) RETURNS CHAR(40) BEGIN DECLARE v ") +
          (is_mariadb ? "TYPE OF typed.d" : "CHAR(40)") +
          "; SELECT COALESCE(MAX(d), t) INTO v FROM typed; RETURN v; END",
      "CREATE USER app@localhost",
      "CREATE ROLE clerk",
      "GRANT SELECT, INSERT, UPDATE, DELETE, EXECUTE ON bank.* TO app@localhost",
      "GRANT SELECT, INSERT, UPDATE, DELETE, EXECUTE ON tenant_b.* TO app@localhost",
      "GRANT SELECT, INSERT ON vault.* TO clerk",
      "GRANT clerk TO app@localhost",
      DefaultRole(is_mariadb, "clerk")};
  for (const std::string variable :
       {"sql_mode", "time_zone", "div_precision_increment", "lc_time_names", "default_week_format",
        "foreign_key_checks", "auto_increment_increment", "collation_server",
        "collation_connection", "group_concat_max_len", "max_allowed_packet",
        "innodb_lock_wait_timeout"}) {
    script.push_back("SET GLOBAL " + variable + " = DEFAULT");
  }
  if (is_mariadb) {
    script.emplace_back("SET GLOBAL binlog_format = ROW");
  } else {
    script.insert(script.end(),
                  {"GRANT XA_RECOVER_ADMIN, REPLICATION CLIENT ON *.* TO app@localhost",
                   "GRANT SELECT ON performance_schema.user_variables_by_thread TO app@localhost"});
  }
  return script;
}

// Adds a write and a query that show the values of these expressions.
Topic Observing(const std::string& expressions, Topic topic) {
  topic.writes.push_back("INSERT INTO bank.seen (v) VALUES (CONCAT_WS(' ', ?k, " + expressions +
                         "))");
  topic.queries.push_back("SELECT {1|?k} AS k, " + expressions);
  return topic;
}

// Queries of `x` have a parameter, because the text protocol rounds a FLOAT to six digits.
Topic ColumnTypes(bool is_mariadb) {
  Topic topic{
      .name = "column types",
      .changes =
          {{{"ALTER TABLE typed MODIFY d {DATE|DATETIME|DATETIME(3)|TIMESTAMP NULL|VARCHAR(40)}, "
             "MODIFY x {FLOAT|DOUBLE|DECIMAL(30, 2)}, MODIFY i {INT|BIGINT|VARCHAR(20)}"}}},
      .writes = {"INSERT INTO typed VALUES (?n, ?d, {?x|?c|?m}, {?i|?w|?m})",
                 "UPDATE typed SET d = ?d, x = ?x, i = ?i WHERE id = ?k",
                 "REPLACE INTO typed VALUES (?k, ?d, ?c, ?i)",
                 "DELETE FROM typed WHERE id > 3 AND {d = ?d|x = ?x|i = ?i}"},
      .queries =
          {"SELECT {*|id, d, x, i} FROM typed WHERE {id >= ?k|d < ?d|i = ?i|i < ?m} ORDER BY id",
           "SELECT d, i{|, COALESCE(d, ?d) AS e|, id + ?c AS e} FROM typed ORDER BY id"},
      .session_changes = {"SET time_zone = '+09:00'", "SET sql_mode = ''"}};
  if (is_mariadb)
    topic.queries.emplace_back("INSERT INTO typed VALUES (?n, ?d, ?x, ?i) RETURNING *");
  return topic;
}

// MySQL converts each parameter to the type that it derived when it prepared the statement.
Topic IntegerParameters() {
  return {.name = "column types under integer parameters",
          .changes = {{{"UPDATE counted SET v = NULL",
                        "ALTER TABLE counted MODIFY v {{BIGINT|VARCHAR(30)}|{DOUBLE|DECIMAL(30, "
                        "2)|BIGINT UNSIGNED|DATE|DATETIME|TIME|YEAR}}"}}},
          .writes = {"INSERT {|IGNORE} INTO counted VALUES (?n, ?l)",
                     "UPDATE IGNORE counted SET v = {?l|COALESCE(v, 0) + ?l} WHERE id = ?k"},
          .queries = {"SELECT id, v FROM counted WHERE v {=|<} ?l ORDER BY id",
                      "SELECT CONCAT(COALESCE(v, ?l)) AS v FROM counted ORDER BY id"},
          .session_changes = {"SET sql_mode = ''"}};
}

Topic Tables() {
  return {
      .name = "recreated tables",
      .changes =
          {{{"DROP TABLE shape",
             "CREATE TABLE shape ({id INT, v INT|v VARCHAR(9), id INT|id INT, v DECIMAL(9, 1)})",
             "INSERT INTO shape (id, v) VALUES (1, 1), (2, 2)"}},
           {{"RENAME TABLE shape TO former", "CREATE TABLE shape (id INT, v VARCHAR(9))"},
            {"DROP TABLE former"}},
           {{"CREATE OR REPLACE VIEW shown AS SELECT {2|2.5|'x'} AS v{|, 3 AS w}"}},
           {{"RENAME TABLE shown TO hidden"}, {"RENAME TABLE hidden TO shown"}}},
      .writes = {"INSERT INTO shape {|(id, v)} VALUES (?n, ?i)",
                 "UPDATE shape SET v = ?i WHERE id = ?k",
                 "INSERT INTO seen (v) SELECT CONCAT(?k, v) FROM shown"},
      .queries =
          {"SELECT {*|id, v}{|, ABS(id)|, fee(id)} FROM shape {|WHERE id >= ?k} ORDER BY id, v",
           "SELECT {*|v} FROM shown"},
      .session_changes = {"SET sql_select_limit = 1", "SET sql_safe_updates = 1"}};
}

Topic Columns() {
  Topic topic = Tables();
  topic.name = "columns and constraints";
  topic.changes = {
      {{"ALTER TABLE shape ADD extra INT DEFAULT 4 {|FIRST}"}, {"ALTER TABLE shape DROP extra"}},
      {{"ALTER TABLE shape ALTER v SET DEFAULT {5|6|7}"}},
      {{"DELETE FROM shape", "CREATE UNIQUE INDEX once ON shape (v)"},
       {"DROP INDEX once ON shape"}}};
  topic.writes.emplace_back("INSERT INTO shape (id, v) VALUES (?n, DEFAULT)");
  return topic;
}

Topic Tenants() {
  return {
      .name = "tenant databases",
      .changes = {{{"RENAME TABLE item TO spare, tenant_b.item TO item, spare TO tenant_b.item"}},
                  {{"UPDATE {bank|tenant_b}.item SET v = '2026-01-0{1|2|3}'"}}},
      .writes = {"INSERT INTO item VALUES (?n, ?d)", "UPDATE item SET v = ?d WHERE id = ?k"},
      .queries = {"SELECT {*|id, v} FROM item {|WHERE id >= ?k} ORDER BY id",
                  "SELECT DATABASE(), fee(?k) AS f"},
      .session_changes = {"{USE tenant_b|/* tenant */ use `tenant_b`|/*!50000 USE tenant_b */}"}};
}

Topic DefaultSchema() {
  Topic topic = Tenants();
  topic.name = "default schema";
  topic.changes.push_back(
      {{"SET GLOBAL init_connect = 'USE tenant_b'"}, {"SET GLOBAL init_connect = ''"}});
  return topic;
}

constexpr char kSetting[] =
    "{time_zone = {'+09:00'|'-05:00'|DEFAULT}|sql_mode = "
    "{''|'PIPES_AS_CONCAT'|'TRADITIONAL'|'NO_BACKSLASH_ESCAPES'|'HIGH_NOT_PRECEDENCE'|DEFAULT}|{"
    "div_precision_increment = {2|8}|lc_time_names = {'de_DE'|'en_US'}|default_week_format = "
    "{0|3}|foreign_key_checks = {0|1}}}";

Topic ServerDefaults() {
  const Change set = {{std::string("SET GLOBAL ") + kSetting}};
  return Observing(
      "FROM_UNIXTIME(86400), 1 || 0, LENGTH('\\\\'), NOT 1 BETWEEN -5 AND 5, 1 / 3, "
      "MONTHNAME('2026-03-01'), WEEK('2026-01-01'), @@foreign_key_checks, @@sql_mode, @v",
      {.name = "server defaults",
       .changes = {set},
       .writes = {"INSERT INTO word VALUES (?n, ?t)"},
       .session_changes = {std::string("SET {|SESSION} ") + kSetting, "CALL configure()"}});
}

Topic InitConnect() {
  Topic topic = ServerDefaults();
  topic.name = "init_connect";
  topic.changes = {
      {{std::string("SET GLOBAL init_connect = \"SET ") + kSetting + "{||, @v = 5}\""}},
      {{"SET GLOBAL init_connect = '{|CALL bank.configure()}'"}, {"SET GLOBAL init_connect = ''"}}};
  return topic;
}

Topic TransactionDefaults(bool is_mariadb) {
  return Observing(
      is_mariadb ? "@@tx_isolation" : "@@transaction_isolation",
      {.name = "transaction defaults",
       .changes = {{{"SET GLOBAL TRANSACTION ISOLATION LEVEL {READ COMMITTED|REPEATABLE "
                     "READ|SERIALIZABLE}"}},
                   {{"SET GLOBAL {autocommit = 0|TRANSACTION READ ONLY}"},
                    {"SET GLOBAL autocommit = 1", "SET GLOBAL TRANSACTION READ WRITE"}}},
       .session_changes = {"SET SESSION TRANSACTION {ISOLATION LEVEL READ COMMITTED|READ ONLY}"}});
}

Topic DatabaseDefaults() {
  return Observing(
      "@@collation_database, @@collation_server",
      {.name = "database defaults",
       .changes = {{{"ALTER DATABASE bank COLLATE utf8mb4_{bin|general_ci|unicode_ci}"}},
                   {{"SET GLOBAL collation_server = utf8mb4_{bin|general_ci|unicode_ci}"}}},
       .session_changes = {"USE {bank|tenant_b}"}});
}

Topic Collations() {
  return Observing(
      "'a' = 'A', 'ß' = 'ss', 'a' = 'a ', ?t = 'a', COLLATION('a')",
      {.name = "collations",
       .changes = {{{"ALTER TABLE word MODIFY v VARCHAR(8) COLLATE "
                     "{utf8mb4_bin|utf8mb4_unicode_ci|latin1_swedish_ci}"}},
                   {{"SET GLOBAL init_connect = '{|SET NAMES utf8mb4 COLLATE "
                     "utf8mb4_{bin|unicode_ci}|SET NAMES latin1}'"}},
                   {{"SET GLOBAL collation_connection = utf8mb4_{bin|unicode_ci}"}}},
       .writes = {"INSERT INTO word VALUES (?n, {?t|?t|?b})",
                  "UPDATE word SET v = UPPER(v) WHERE v {=|<} ?t"},
       .queries =
           {"SELECT id, v FROM word {|WHERE v = ?t|WHERE v = CAST(?t AS CHAR)} ORDER BY v, id"},
       .session_changes = {"SET NAMES utf8mb4 {|COLLATE utf8mb4_bin}",
                           "SET collation_connection = utf8mb4_unicode_ci"}});
}

Topic Routines() {
  return Observing(
      "fee({?i|'05'})",
      {.name = "routines",
       .changes =
           {{{"DROP FUNCTION fee",
              "CREATE FUNCTION fee(n {INT|CHAR(9)}) RETURNS {INT|DECIMAL(9, 2)|CHAR(20)} "
              "{|DETERMINISTIC} RETURN {n|n * 2.5}"}},
            {{"DROP PROCEDURE pay",
              "CREATE PROCEDURE pay(n INT, {OUT|INOUT} total {INT|DECIMAL(9, 2)|CHAR(9)}) "
              // Without DO, MySQL repeats the row count of the session's previous
              // statement. MysqlStream.CallCountsOnlyItsOwnRows covers that case.
              "BEGIN DO 0; {|INSERT INTO seen (v) VALUES (n);} {|SELECT * FROM shape ORDER BY id, "
              "v;} {|SELECT n; SELECT v FROM word WHERE id = 0;} {||IF n = 1 THEN SIGNAL "
              "SQLSTATE '45000'; END IF;} "
              "SET total = n * 1.5; END"}}},
       .queries = {"CALL pay(?k, {?o|?k})", "{CALL pay({2|?k}, @v)|SELECT @v}"},
       .session_changes = {"CALL configure()", "USE tenant_b"}});
}

Topic Triggers(bool is_mariadb) {
  Topic topic = Observing("as_column(?d)", ColumnTypes(is_mariadb));
  topic.name = "triggers and anchored types";
  topic.changes.push_back(
      {{"DROP TRIGGER IF EXISTS audit",
        "CREATE TRIGGER audit BEFORE {INSERT|UPDATE} ON typed FOR EACH ROW {SET NEW.i = "
        "NEW.id|INSERT INTO seen (v) VALUES (CONCAT(NEW.d, NEW.i))}"}});
  return topic;
}

Topic Grants() {
  return {.name = "grants",
          .changes = {{{"REVOKE {INSERT|SELECT|UPDATE|EXECUTE} ON bank.* FROM app@localhost"},
                       {"GRANT INSERT, SELECT, UPDATE, EXECUTE ON bank.* TO app@localhost"}},
                      {{"REVOKE {INSERT|SELECT} ON vault.* FROM clerk"},
                       {"GRANT INSERT, SELECT ON vault.* TO clerk"}},
                      {{"GRANT DELETE ON *.* TO app@localhost"},
                       {"REVOKE DELETE ON *.* FROM app@localhost"}},
                      {{"GRANT DELETE ON vault.guarded TO app@localhost"},
                       {"REVOKE DELETE ON vault.guarded FROM app@localhost"}}},
          .writes = {"INSERT INTO {item|vault.guarded} (id) VALUES (?n)",
                     "{UPDATE item SET v = ?d|DELETE FROM vault.guarded} WHERE id = ?k"},
          .queries = {"SELECT id{|, fee(?k) AS f} FROM {item|vault.guarded} ORDER BY id"},
          .session_changes = {"SET ROLE {clerk|NONE}"}};
}

Topic Roles(bool is_mariadb) {
  Topic topic =
      Observing("CURRENT_ROLE()", {.name = "default roles",
                                   .queries = {"SELECT id FROM vault.guarded ORDER BY id"},
                                   .session_changes = {"SET ROLE {clerk|clerk|NONE}"}});
  topic.changes = {{{DefaultRole(is_mariadb, "{clerk|NONE}")}},
                   {{DefaultRole(is_mariadb, "NONE")}, {DefaultRole(is_mariadb, "clerk")}},
                   {{"REVOKE clerk FROM app@localhost"},
                    {"GRANT clerk TO app@localhost", DefaultRole(is_mariadb, "clerk")}}};
  return topic;
}

Topic Limits(bool is_mariadb) {
  const std::string timeout = is_mariadb ? "max_statement_time" : "max_execution_time";
  Topic topic = Observing(
      "(SELECT GROUP_CONCAT(id, 'abc' ORDER BY id) FROM item), @@max_allowed_packet, "
      "@@innodb_lock_wait_timeout, @@" +
          timeout,
      {.name = "limits",
       .changes = {{{"SET GLOBAL {group_concat_max_len = {4|200|300}|max_allowed_packet = "
                     "{1048576|DEFAULT}|innodb_lock_wait_timeout = {60|DEFAULT}}"}},
                   {{"SET GLOBAL sql_select_limit = 1"}, {"SET GLOBAL sql_select_limit = DEFAULT"}},
                   {{"SET GLOBAL " + timeout + " = 300000"}, {"SET GLOBAL " + timeout + " = 0"}}},
       .queries = {"SELECT id FROM word ORDER BY id"},
       .session_changes = {
           "SET {group_concat_max_len = 6|innodb_lock_wait_timeout = 70|sql_select_limit = 2}"}});
  if (is_mariadb) {
    topic.changes.push_back({{"ALTER USER app@localhost WITH MAX_STATEMENT_TIME 400"},
                             {"ALTER USER app@localhost WITH MAX_STATEMENT_TIME 0"}});
  }
  return topic;
}

Topic StatementLimit(bool is_mariadb) {
  Topic topic = ColumnTypes(is_mariadb);
  topic.name = "max_prepared_stmt_count";
  topic.changes = {{{"SET GLOBAL max_prepared_stmt_count = {0|1|2|4|8}"},
                    {"SET GLOBAL max_prepared_stmt_count = DEFAULT"}}};
  return topic;
}

// Under MIXED the adapter rewrites placeholders, so that replicas receive the parameters' types.
Topic BinlogFormat() {
  Topic topic = ColumnTypes(true);
  topic.name = "binlog_format";
  topic.changes.front().apply.emplace_back("SET GLOBAL binlog_format = {MIXED|MIXED|ROW}");
  topic.writes.emplace_back("INSERT INTO seen (v) VALUES ({?m|?x|?c|?b|?c * 3|?x * ?k})");
  topic.queries.emplace_back("SELECT ?m, ?x, ?c, ?b, {?w|?x|?c} + 1");
  return topic;
}

Topic SessionState() {
  return Observing(
      "{@v|ROW_COUNT()}, LAST_INSERT_ID() = 0, IS_USED_LOCK('own') <=> CONNECTION_ID(), NOW() < "
      "'2001-01-01', @@auto_increment_increment",
      {.name = "generated ids and session state",
       .changes = {{{"SET GLOBAL auto_increment_increment = {1|1|1|3}"}}},
       .writes = {"UPDATE word SET v = {'a'|(@v := ?i)} WHERE id >= ?k"},
       .queries = {"SELECT v FROM seen WHERE id = LAST_INSERT_ID()", "SELECT ROW_COUNT(), @v"},
       .session_changes = {"{SET @v = ?m|SELECT @v := 2|SELECT 'x' INTO @v}",
                           "SELECT GET_LOCK('own', 120)",
                           "{DO LAST_INSERT_ID(1000000)|SET timestamp = 1000}"}});
}

}  // namespace

Workload MysqlWorkload(bool is_mariadb) {
  Workload workload{
      .setup = SetupScript(is_mariadb),
      .refill = {"START TRANSACTION", "DELETE FROM seen", "DELETE FROM shape"},
      .contents = {"SELECT v FROM seen ORDER BY id", "SELECT * FROM shape ORDER BY id, v"},
      .topics = {ColumnTypes(is_mariadb), IntegerParameters(), Tables(), Columns(), DefaultSchema(),
                 ServerDefaults(), InitConnect(), TransactionDefaults(is_mariadb),
                 DatabaseDefaults(), Collations(), Routines(), Triggers(is_mariadb), Grants(),
                 Roles(is_mariadb), Limits(is_mariadb), StatementLimit(is_mariadb), SessionState()},
      .opening_topics = {ColumnTypes(is_mariadb), Tenants()},
      .script_header = "DELIMITER ;;\n"};
  if (is_mariadb) workload.topics.push_back(BinlogFormat());
  for (const std::string table :
       {"typed", "counted", "item", "tenant_b.item", "word", "vault.guarded"}) {
    workload.refill.push_back("DELETE FROM " + table);
    workload.contents.push_back("SELECT * FROM " + table + " ORDER BY id");
  }
  workload.refill.insert(
      workload.refill.end(),
      {"INSERT INTO typed (id) VALUES (1), (2), (3)",
       "INSERT INTO shape (id, v) VALUES (1, 1), (2, 2)",
       "INSERT INTO counted (id) VALUES (1), (2), (3)", "INSERT INTO item (id) VALUES (1), (2)",
       "INSERT INTO tenant_b.item (id) VALUES (2), (3)",
       "INSERT INTO word VALUES (1, 'a'), (2, 'B'), (3, 'Ä')",
       "INSERT INTO vault.guarded VALUES (1), (2)", "COMMIT"});
  return workload;
}

}  // namespace assent::adapters::differential
