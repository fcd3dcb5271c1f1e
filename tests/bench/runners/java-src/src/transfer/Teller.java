package transfer;

import java.util.List;
import java.util.function.Consumer;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** The application's service, which is the same in all modes. */
public class Teller {
  private record Ledger(Database database, JdbcTemplate jdbc) {}

  private final List<Ledger> ledgers;
  private final Consumer<Transfer> nextService;

  Teller(List<? extends Pool> pools, Consumer<Transfer> nextService) {
    this.ledgers = pools.stream()
        .map(pool -> new Ledger(pool.database(), new JdbcTemplate(pool.dataSource()))).toList();
    this.nextService = nextService;
  }

  @Transactional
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
