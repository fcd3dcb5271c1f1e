package bank.transfer;

import bank.beans.Work;
import org.springframework.jdbc.core.JdbcTemplate;

/** The statements of a transfer. */
class Teller implements Transfers {
  private final JdbcTemplate postgresql;
  private final JdbcTemplate mariadb;
  private final CreditService credits;

  Teller(JdbcTemplate postgresqlTemplate, JdbcTemplate mariadbTemplate, CreditService credits) {
    this.postgresql = postgresqlTemplate;
    this.mariadb = mariadbTemplate;
    this.credits = credits;
  }

  @Override
  public void throughService(String id, long account, long amount, Work last) throws Exception {
    book(postgresql, id, account, -amount);
    credits.credit(id, account, amount);
    last.run();
  }

  @Override
  public void directly(String id, long account, long amount) {
    book(postgresql, id, account, -amount);
    book(mariadb, id, account, amount);
  }

  private static void book(JdbcTemplate database, String id, long account, long change) {
    database.update("UPDATE purses SET balance = balance + ? WHERE id = ?", change, account);
    database.update("INSERT INTO moved VALUES (?, ?)", id, Math.abs(change));
  }
}
