import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.ClassNameFilter;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * RunTests CLASS_DIRECTORY CLASS_PATTERN runs JUnit tests. It prints a line for each, and appends
 * it to $ASSENT_TEST_RESULTS as tests/support/run-unittest does.
 */
public final class RunTests implements TestExecutionListener {
  private final List<String> lines = new ArrayList<>();

  public static void main(String[] arguments) throws IOException {
    RunTests listener = new RunTests();
    LauncherFactory.create().execute(LauncherDiscoveryRequestBuilder.request()
        .selectors(DiscoverySelectors.selectClasspathRoots(Set.of(Path.of(arguments[0]))))
        .filters(ClassNameFilter.includeClassNamePatterns(arguments[1]))
        .configurationParameter("junit.jupiter.execution.timeout.default", "120 s").build(),
        listener);
    Files.write(Path.of(System.getenv().getOrDefault("ASSENT_TEST_RESULTS", "/dev/null")),
        listener.lines, java.nio.file.StandardOpenOption.APPEND);
    boolean passed = listener.lines.stream().noneMatch(line -> line.startsWith("failed"));
    System.exit(passed && !listener.lines.isEmpty() ? 0 : 1);
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    boolean passed = result.getStatus() == TestExecutionResult.Status.SUCCESSFUL;
    if (test.isTest() || !passed) {
      String name = test.getUniqueId().replaceAll("^.*?class:|\\(.*?\\)|]", "")
          .replaceAll("/\\[[\\w-]+:", ".");
      lines.add((passed ? "passed " : "failed ") + name);
      System.out.println((passed ? "ok " : "FAILED ") + name + " " + test.getDisplayName());
      result.getThrowable().ifPresent(error -> error.printStackTrace(System.out));
    }
  }
}
