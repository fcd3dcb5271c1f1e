package assent.internal.values;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.Vectors;
import assent.internal.values.Screening.Kind;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class ScreeningTest {
  private static String kinds(String sql, Dialect dialect) {
    return Screening.commands(sql, dialect).stream().map(command -> command.kind().name())
        .collect(Collectors.joining(" "));
  }

  record Vector(String dialect, String sql, Boolean backslashEscapes, List<Kind> control,
      boolean untracked) {}

  static List<Vector> followsTheSharedVectors() throws IOException {
    return Vectors.read("screening.json", Vector[].class);
  }

  @ParameterizedTest
  @MethodSource
  void followsTheSharedVectors(Vector vector) {
    String sql = vector.sql();
    for (Dialect mode : Dialect.values()) {
      if (mode.isMysql() == vector.dialect().equals("mysql")
          && !Objects.equals(vector.backslashEscapes(), !mode.hasBackslashEscapes())) {
        Dialect used =
            mode.isMysql() && !Screening.dependsOnSqlMode(sql, true) ? Dialect.MYSQL : mode;
        assertEquals(vector.control(),
            Screening.control(sql, used).stream().map(Screening.Command::kind).toList(), sql);
        assertEquals(vector.untracked(), Screening.whyNotSerializable(sql, used).isPresent(), sql);
      }
    }
    assertTrue(vector.control().isEmpty() || !Screening.isPlain(sql), sql);
  }

  @Test
  void quotedTextNeverHidesOrInventsACommit() {
    Random random = new Random(1);
    List<String> pieces =
        List.of("'", "\"", "`", "\\", ";", "COMMIT", "--", "/*", "*/", "$$", "\n");
    for (int i = 0; i < 5000; i++) {
      String text = random.ints(random.nextInt(8), 0, pieces.size()).mapToObj(pieces::get)
          .collect(Collectors.joining());
      for (Dialect dialect : Dialect.values()) {
        String escaped = !dialect.hasBackslashEscapes() ? text : text.replace("\\", "\\\\");
        String sql = "SELECT '" + escaped.replace("'", "''") + "'; COMMIT";
        assertEquals("OTHER COMMIT", kinds(sql, dialect), sql);
        Screening.whyNotSerializable("DO " + text + " NOTHING", dialect); // Malformed, not fatal.
      }
    }
  }

  record WriteVector(String dialect, String sql, boolean mayWrite) {}

  static List<WriteVector> findsStatementsThatMayWrite() throws IOException {
    return Vectors.read("may_write.json", WriteVector[].class);
  }

  @ParameterizedTest
  @MethodSource
  void findsStatementsThatMayWrite(WriteVector vector) {
    assertEquals(vector.mayWrite(),
        !Screening.onlyReads(vector.sql(), vector.dialect().equals("mysql")), vector.sql());
  }

  @Test
  void anUnrecognizedStatementIsAWrite() {
    for (boolean mysql : List.of(false, true)) {
      for (String read : List.of("/* DELETE */ select 'UPDATE'", "(SELECT 1) UNION (SELECT 2);",
          "WITH a AS (SELECT replace(b, 'x', 'y') FROM t) SELECT * FROM a",
          "SHOW CREATE TABLE t", "SELECT version(), current_schema(), set_config('a.b', ?, false)",
          "select substring(a from ? for ?),cast(b as timestamp(6)) from t where (a,b) in ((?,?))",
          "with recursive c (n) as (select 1) select n from c", "RELEASE SAVEPOINT a")) {
        assertTrue(Screening.onlyReads(read, mysql), read);
      }
      for (String write : List.of("SELECT 1; DELETE FROM t", "CALL p()", "{call p()}", "DROP t",
          "WITH a AS (UPDATE t SET b = 1 RETURNING b) SELECT 1", "SELECT 1 INTO t",
          "EXPLAIN ANALYZE INSERT INTO t VALUES (1)", "SELECT assent_publish('a', 'b')",
          "SELECT 1 FROM t FOR SHARE", "SELECT 1 FROM t FOR KEY SHARE", "SET LOCAL a.b = 1",
          "SELECT 1 FROM t FOR NO KEY UPDATE", "SELECT NEXT VALUE FOR s", "XA COMMIT 'a'",
          "SET STATEMENT max_statement_time = 1 FOR DROP TABLE t", "{? = call put_b()}",
          "SELECT '\\'; DELETE FROM t -- '", "SELECT '\\''; DELETE FROM t -- '")) {
        assertFalse(Screening.onlyReads(write, mysql), write);
      }
    }
  }

  @Test
  void largeTextsNeedNoDeepStack() {
    String sql =
        "SELECT '" + "\\'".repeat(2_000_000) + "' " + "/* */".repeat(1_000_000) + ";COMMIT";
    assertEquals(Kind.COMMIT, Screening.commands(sql, Dialect.MYSQL).get(1).kind());
  }
}
