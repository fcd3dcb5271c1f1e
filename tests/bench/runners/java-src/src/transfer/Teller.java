package transfer;

import java.util.List;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** The application's service, which is the same in all modes. */
public class Teller {
  private record Ledger(Database database, JdbcTemplate jdbc) {}

  private final List<Ledger> ledgers;
  private final Consumer<Transfer> nextService;

  Teller(List<? extends Pool> pools, BeanFactory beans, Consumer<Transfer> nextService) {
    this.ledgers = pools.stream().map(Pool::database).map(database -> new Ledger(database,
        new JdbcTemplate(beans.getBean(database.resource(), DataSource.class)))).toList();
    this.nextService = nextService;
  }

  @Transactional(label = "distributed")
  public void transfer(Transfer transfer) {
    for (Ledger ledger : ledgers) {
      long change = transfer.changeIn(ledger.database());
      ledger.jdbc().update("UPDATE accounts SET balance = balance + ? WHERE id = ?", change,
          transfer.account());
      ledger.jdbc().update("INSERT INTO transfers(id, account, amount) VALUES (?, ?, ?)",
          transfer.id(), transfer.account(), change);
    }
    nextService.accept(transfer);
  }
}
