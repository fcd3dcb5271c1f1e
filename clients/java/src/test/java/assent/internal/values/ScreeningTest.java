package assent.internal.values;

import static org.junit.jupiter.api.Assertions.assertEquals;

import assent.internal.values.Screening.Kind;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ScreeningTest {
  private static String kinds(String sql, Dialect dialect) {
    return Screening.commands(sql, dialect).stream().map(command -> command.kind().name())
        .collect(Collectors.joining(" "));
  }

  @ParameterizedTest
  @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
      POSTGRESQL             | /* a /* b */ c */ commit work                  | COMMIT
      POSTGRESQL             | select 1;;end                                  | OTHER COMMIT
      POSTGRESQL             | select 'a''; commit'                           | OTHER
      POSTGRESQL             | select '\\'; abort; --'                        | OTHER ROLLBACK
      POSTGRESQL_BACKSLASHES | select '\\'; abort; --'                        | OTHER
      POSTGRESQL             | select e'\\'; abort; --'                       | OTHER
      POSTGRESQL             | do $x$ begin; $$ commit; end $x$               | OTHER
      POSTGRESQL             | select a$b$; commit; select $1, a$b$           | OTHER COMMIT OTHER
      POSTGRESQL             | create function f() begin atomic x; end; begin | OTHER BEGIN
      POSTGRESQL             | commit and chain                               | FORBIDDEN
      POSTGRESQL             | prepare transaction 'a'                        | FORBIDDEN
      POSTGRESQL             | savepoint a; rollback work to a               | SAVEPOINT ROLLBACK_TO
      MYSQL                  | /*!50000 commit */                             | COMMIT
      MYSQL                  | select 1 # ; commit                            | OTHER
      MYSQL                  | select 1--1; commit                            | OTHER COMMIT
      MYSQL                  | select `;commit`, "\\";commit"                 | OTHER
      MYSQL                  | begin not atomic select 1; end                 | OTHER OTHER
      MYSQL                  | xa recover; xa end 'a'                         | OTHER FORBIDDEN
      """)
  void findsTransactionControl(Dialect dialect, String sql, String expected) {
    assertEquals(expected, kinds(sql, dialect));
  }

  @ParameterizedTest
  @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
      POSTGRESQL | insert into t values (1) on conflict (a) do nothing | true
      POSTGRESQL | do $$ begin perform lo_get(1); end $$               | true
      POSTGRESQL | select 'on conflict do nothing', hello_get(1)       | false
      MYSQL      | select 1 from t where match(a) against ('b')        | true
      MYSQL      | select 'match against ('                            | false
      """)
  void findsUntrackedReads(Dialect dialect, String sql, boolean expected) {
    assertEquals(expected, Screening.whyNotSerializable(sql, dialect).isPresent());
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
        String escaped = dialect == Dialect.POSTGRESQL ? text : text.replace("\\", "\\\\");
        String sql = "SELECT '" + escaped.replace("'", "''") + "'; COMMIT";
        assertEquals("OTHER COMMIT", kinds(sql, dialect), sql);
        Screening.whyNotSerializable("DO " + text + " NOTHING", dialect); // Malformed, not fatal.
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
