package assent.spring;

import assent.AssentDataSource;
import java.sql.SQLException;
import java.util.Objects;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/** Looks through Spring's wrappers and routers. */
final class DataSources {
  private DataSources() {}

  /**
   * The source and those that it borrows from, except behind one that takes part in transactions.
   * Spring does not reveal the read-only data source of a lazy proxy.
   */
  static Stream<DataSource> withTargets(DataSource source) {
    return Stream.concat(Stream.of(source), takesPart(source) ? Stream.empty()
        : targets(source).filter(Objects::nonNull).flatMap(DataSources::withTargets));
  }

  private static Stream<DataSource> targets(DataSource source) {
    if (source instanceof AbstractRoutingDataSource router) {
      try {
        return Stream.concat(router.getResolvedDataSources().values().stream(),
            Stream.of(router.getResolvedDefaultDataSource()));
      } catch (IllegalStateException notInitialized) {
        return Stream.empty();
      }
    }
    return source instanceof DelegatingDataSource outer ? Stream.of(outer.getTargetDataSource())
        : Stream.empty();
  }

  static boolean takesPart(DataSource source) {
    return source instanceof AssentDataSource || source instanceof TransactionAwareDataSourceProxy;
  }

  static boolean leadsTo(DataSource source, DataSource target) {
    return withTargets(source).anyMatch(one -> one == target);
  }

  /** Whether it chooses its connection only at the first statement. */
  static boolean isLazy(DataSource source) {
    try {
      return source.isWrapperFor(LazyConnectionDataSourceProxy.class);
    } catch (SQLException | RuntimeException unsupported) {
      return false;
    }
  }
}
