package assent.spring;

import assent.AssentDataSource;
import assent.internal.drivers.Pools;
import java.sql.SQLException;
import java.util.Objects;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.util.ReflectionUtils;

/** Looks through Spring's wrappers and routers. */
final class DataSources {
  private DataSources() {}

  /**
   * The source and the sources that it borrows from, except behind one that takes part in
   * transactions. Spring does not reveal the read-only data source of a lazy proxy.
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

  /**
   * Whether no code of the application can prepare its connections for a tenant. A router may
   * choose among pools, because a called service compares the pool at each use.
   */
  static boolean isPlain(DataSource source) {
    if (source instanceof Advised proxy) {
      return Stream.of(proxy.getAdvisors())
          .allMatch(one -> one.getAdvice() instanceof BypassGuardInstaller.Guarding)
          && AopProxyUtils.getSingletonTarget(source) instanceof DataSource pool && isPlain(pool);
    }
    if (source instanceof AbstractRoutingDataSource) {
      return Stream.of("getConnection", "determineTargetDataSource").allMatch(method ->
          ReflectionUtils.findMethod(source.getClass(), method).getDeclaringClass()
              == AbstractRoutingDataSource.class)
          && targets(source).filter(Objects::nonNull)
              .allMatch(pool -> pool instanceof AutoCloseable && isPlain(pool));
    }
    return source.getClass() == DelegatingDataSource.class
        || source.getClass() == LazyConnectionDataSourceProxy.class
        ? targets(source).allMatch(DataSources::isPlain) : Pools.isPlain(source);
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
