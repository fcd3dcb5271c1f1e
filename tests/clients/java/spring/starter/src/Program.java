import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_SUPPORTS;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Generated application code: one transaction, and the methods that it calls. */
record Program(long seed, Entry entry, List<Step> steps) {
  /** Without Assent, each is a transactional method. */
  enum Entry { TRANSACTIONAL, RUN, JOIN }

  enum Kind {
    ENTITY_DEBIT, ENTITY_READ, ENTITY_OVERDRAFT, FLUSH, SQL_DEBIT, SQL_READ, SQL_DUPLICATE, THROW,
    HOOKS, FAILING_HOOK, WRITING_HOOK, CALL, SERVICE_CALL
  }

  /** The last five fields describe a CALL. A SERVICE_CALL has only a body. */
  record Step(Kind kind, boolean inStock, int row, boolean caught, int propagation,
      boolean readOnly, boolean serializable, boolean marksRollback, List<Step> body) {}

  private static final int DEPTH_MAX = 3;
  private static final List<Kind> SQL_KINDS = List.of(Kind.SQL_DEBIT, Kind.SQL_DEBIT,
      Kind.SQL_DEBIT, Kind.SQL_READ, Kind.SQL_READ, Kind.HOOKS, Kind.WRITING_HOOK);
  private static final List<Kind> ENTITY_KINDS = List.of(Kind.ENTITY_DEBIT, Kind.ENTITY_DEBIT,
      Kind.ENTITY_DEBIT, Kind.ENTITY_READ, Kind.FLUSH);
  private static final List<Kind> FAILURES =
      List.of(Kind.THROW, Kind.SQL_DUPLICATE, Kind.FAILING_HOOK, Kind.ENTITY_OVERDRAFT);
  private static final List<Integer> PROPAGATIONS = List.of(PROPAGATION_REQUIRED,
      PROPAGATION_REQUIRED, PROPAGATION_REQUIRED, PROPAGATION_REQUIRES_NEW, PROPAGATION_NESTED,
      PROPAGATION_NOT_SUPPORTED, PROPAGATION_SUPPORTS);

  static Program generate(long seed, boolean jpa) {
    Random random = new Random(new Random(seed).nextLong());
    Entry entry = pick(random, List.of(Entry.TRANSACTIONAL, Entry.TRANSACTIONAL, Entry.RUN,
        Entry.RUN, Entry.JOIN));
    return new Program(seed, entry, steps(random, jpa, 0));
  }

  /** The program's own steps use only accounts, and those in its service calls only items. */
  static Program generateServices(long seed) {
    Program whole = generate(seed, true);
    return new Program(seed, whole.entry, split(new Random(seed), whole.steps, false));
  }

  private static List<Step> split(Random random, List<Step> steps, boolean inService) {
    List<Step> result = new ArrayList<>();
    for (Step step : steps) {
      if (!inService && random.nextInt(3) == 0) {
        List<Step> body = new ArrayList<>(List.of(step));
        body.addAll(steps(random, true, DEPTH_MAX));
        result.add(new Step(Kind.SERVICE_CALL, true, 0, false, 0, false, false, false,
            split(random, body, true)));
      } else {
        // A called service runs beforeCommit at its response, not at the caller's commit.
        Kind kind = inService && step.kind == Kind.FAILING_HOOK ? Kind.HOOKS : step.kind;
        result.add(new Step(kind, inService, step.row, step.caught, step.propagation, step.readOnly,
            step.serializable, step.marksRollback, split(random, step.body, inService)));
      }
    }
    return result;
  }

  /** Methods that use only entities and have the default attributes, called in AssentClient.run. */
  static Program generateMethods(long seed) {
    Random random = new Random(new Random(seed).nextLong());
    List<Step> calls = new ArrayList<>();
    for (int i = 2 + random.nextInt(3); i > 0; i--) {
      Step step = simple(random, pick(random, ENTITY_KINDS), false);
      calls.add(new Step(Kind.CALL, false, 0, false, PROPAGATION_REQUIRED, false, false, false,
          List.of(step)));
    }
    return new Program(seed, Entry.RUN, calls);
  }

  private static List<Step> steps(Random random, boolean jpa, int depth) {
    List<Step> steps = new ArrayList<>();
    for (int i = (depth == 0 ? 3 : 1) + random.nextInt(3); i > 0; i--) {
      int choice = random.nextInt(20);
      if (choice < 7 && depth < DEPTH_MAX) {
        steps.add(new Step(Kind.CALL, false, 0, random.nextInt(3) > 0, pick(random, PROPAGATIONS),
            random.nextInt(6) == 0, random.nextInt(6) == 0, random.nextInt(12) == 0,
            steps(random, jpa, depth + 1)));
      } else if (choice >= 18) {
        steps.add(simple(random, pick(random, FAILURES.subList(0, jpa ? 4 : 3)),
            random.nextInt(3) == 0));
      } else {
        steps.add(simple(random,
            pick(random, jpa && random.nextBoolean() ? ENTITY_KINDS : SQL_KINDS), false));
      }
    }
    return steps;
  }

  private static Step simple(Random random, Kind kind, boolean caught) {
    return new Step(kind, random.nextBoolean(), random.nextInt(2), caught, 0, false, false, false,
        List.of());
  }

  private static <T> T pick(Random random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
