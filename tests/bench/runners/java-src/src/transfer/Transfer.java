package transfer;

/** Each PostgreSQL database pays the amount, and MariaDB or MySQL receives the sum. */
public record Transfer(long id, long account, long amount, int payers) {
  long changeIn(Database database) {
    return database.isPostgresql() ? -amount : amount * payers;
  }
}
