package transfer;

import com.mysql.cj.jdbc.MysqlXADataSource;
import java.net.URI;
import java.util.Locale;
import javax.sql.XADataSource;
import org.mariadb.jdbc.MariaDbDataSource;
import org.postgresql.xa.PGXADataSource;

/** A database of the benchmark, and the driver settings that all modes share. */
record Database(String resource, String agent, Kind kind, URI url) {
  /** Each driver prepares a statement in the server at its first use, and caches it. */
  enum Kind {
    POSTGRESQL("prepareThreshold=1&sslmode=disable"),
    MARIADB("useServerPrepStmts=true&cachePrepStmts=true&sslMode=disable"),
    MYSQL("useServerPrepStmts=true&cachePrepStmts=true&useLocalSessionState=true&sslMode=DISABLED");

    private final String settings;

    Kind(String settings) {
      this.settings = settings;
    }
  }

  /** Parses RESOURCE=AGENT=URL. */
  static Database parse(String argument) {
    String[] parts = argument.split("=", 3);
    URI url = URI.create(parts[2]);
    return new Database(parts[0], parts[1], Kind.valueOf(url.getScheme().toUpperCase(Locale.ROOT)),
        url);
  }

  boolean isPostgresql() {
    return kind == Kind.POSTGRESQL;
  }

  String jdbcUrl() {
    return "jdbc:" + url.getScheme() + "://" + url.getHost() + ":" + url.getPort() + url.getPath()
        + "?user=" + url.getUserInfo() + "&" + kind.settings;
  }

  Class<? extends XADataSource> xaDataSourceClass() {
    return switch (kind) {
      case POSTGRESQL -> PGXADataSource.class;
      case MARIADB -> MariaDbDataSource.class;
      case MYSQL -> MysqlXADataSource.class;
    };
  }
}
