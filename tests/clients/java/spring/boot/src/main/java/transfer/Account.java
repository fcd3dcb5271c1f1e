package transfer;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;

/** An account in PostgreSQL. */
@Entity
@Table(name = "accounts")
public class Account {
  @Id private long id;
  private long balance;

  void debit(long amount) {
    balance -= amount;
  }
}
