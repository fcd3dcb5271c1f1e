package transfer;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Makes and times the transfers. Each worker has a thread and an account. */
final class Workers {
  private static final long IDS_PER_WORKER = 1L << 32; // As kIdsPerWorker in tests/bench.

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Bank bank;
  private final int payers;
  private int count;

  Workers(Bank bank, int payers) {
    this.bank = bank;
    this.payers = payers;
  }

  void open(int workers) throws SQLException {
    count = workers;
    for (Pool pool : bank.pools()) {
      pool.resize(workers);
      List<Connection> all = new ArrayList<>();
      while (all.size() < workers) {
        all.add(pool.dataSource().getConnection());
      }
      for (Connection connection : all) {
        connection.close();
      }
    }
  }

  /** Returns a line for each worker, as {@link Main} describes it. */
  String work(long warmupMs, long lengthMs) throws InterruptedException, ExecutionException {
    long measureFrom = System.nanoTime() + MILLISECONDS.toNanos(warmupMs);
    long end = measureFrom + MILLISECONDS.toNanos(lengthMs);
    List<Callable<String>> workers = new ArrayList<>();
    for (long worker = 0; worker < count; ++worker) {
      long account = worker;
      workers.add(() -> transferUntil(account, measureFrom, end));
    }
    StringBuilder lines = new StringBuilder();
    for (Future<String> line : threads.invokeAll(workers)) {
      lines.append(line.get()).append('\n');
    }
    for (Pool pool : bank.pools()) {
      pool.drain();
    }
    return lines.toString();
  }

  private String transferUntil(long account, long measureFrom, long end) {
    long committed = 0;
    long sum = 0;
    StringBuilder times = new StringBuilder();
    for (long begun = System.nanoTime(); begun - end < 0; begun = System.nanoTime()) {
      long id = account * IDS_PER_WORKER + committed;
      long amount = id % 2 == 0 ? 1 : -1;
      bank.teller().transfer(new Transfer(id, account, amount, payers));
      long now = System.nanoTime();
      ++committed;
      sum += amount;
      if (now - measureFrom >= 0 && now - end < 0) {
        times.append(' ').append(NANOSECONDS.toMicros(now - begun));
      }
    }
    return committed + " " + sum + times;
  }
}
