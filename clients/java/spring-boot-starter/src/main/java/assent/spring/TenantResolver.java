package assent.spring;

/**
 * A bean that names the tenant for which a DataSource prepares its connections. With safeguards, a
 * called service keeps one connection for all calls of a transaction, and aborts the transaction if
 * the tenant changes.
 */
@FunctionalInterface
public interface TenantResolver {
  /** The tenant of the calling thread, or null if it has none. It must not use a database. */
  String currentTenant();
}
