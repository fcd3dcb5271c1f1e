import java.net.URI;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/** The databases that test_starter.py names in the environment, and their tables. */
enum Servers {
  POSTGRESQL("bank_pg"), MARIADB("bank_my");

  static final int ROWS = 33;

  final String resource;
  final String url = System.getenv(name() + "_JDBC_URL");
  private Connection observer;

  Servers(String resource) {
    this.resource = resource;
  }

  String address() {
    return URI.create(url.substring("jdbc:".length())).getAuthority();
  }

  /** Every amount is 100 afterwards. */
  void reset() {
    if (observer == null) {
      for (String table : List.of("shop_account", "shop_item")) {
        query("DROP TABLE IF EXISTS " + table);
        query("CREATE TABLE " + table + " (id int PRIMARY KEY, amount int CHECK (amount >= 0))");
        for (int id = 0; id < ROWS; id++) {
          query("INSERT INTO " + table + " VALUES (" + id + ", 100)");
        }
      }
      query("CREATE TABLE IF NOT EXISTS shop_receipt (id int PRIMARY KEY)");
      query("CREATE TABLE IF NOT EXISTS shop_ids (name varchar(99) PRIMARY KEY, next_id int)");
    }
    query("UPDATE shop_account SET amount = 100 WHERE amount <> 100");
    query("UPDATE shop_item SET amount = 100 WHERE amount <> 100");
  }

  /** The lock waits for every open or prepared writer. */
  List<Integer> amounts(String table) {
    return query("SELECT amount FROM " + table + " ORDER BY id FOR UPDATE");
  }

  /** Returns the first column. */
  synchronized List<Integer> query(String sql) {
    try {
      if (observer == null) {
        observer = DriverManager.getConnection(url);
      }
      try (Statement statement = observer.createStatement()) {
        List<Integer> column = new ArrayList<>();
        for (ResultSet rows = statement.execute(sql) ? statement.getResultSet() : null;
            rows != null && rows.next();) {
          column.add(rows.getInt(1));
        }
        return column;
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }
}
