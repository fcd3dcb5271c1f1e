package bank.hibernate;

import java.util.Properties;
import javax.sql.DataSource;
import org.hibernate.connection.DatasourceConnectionProvider;

/** Gives Hibernate the data source from its properties, for programs without JNDI. */
public class Connections extends DatasourceConnectionProvider {
  static final String PROPERTY = "bank.dataSource";

  @Override
  public void configure(Properties properties) {
    setDataSource((DataSource) properties.get(PROPERTY));
  }
}
