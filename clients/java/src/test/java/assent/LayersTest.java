package assent;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.syntax.ArchRuleDefinition;
import com.tngtech.archunit.library.Architectures;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each layer uses only those after it. Released names keep two layers in the package assent. */
final class LayersTest {
  private static final List<String> LAYERS = List.of("integrations", "api", "transaction", "branch",
      "drivers", "transport", "values", "generated");
  private static final JavaClasses CLASSES = new ClassFileImporter()
      .withImportOption(location -> !location.contains("/test-classes/"))
      .withImportOption(location -> !location.contains("/assent/v1/"))
      .withImportOption(location -> !location.contains("package-info")).importPackages("assent");

  private static String layerOf(JavaClass type) {
    return switch (type.getPackageName()) {
      case "assent.jakarta", "assent.javax" -> "integrations";
      case "assent" ->
          type.getName().matches("assent\\.(AssentClient|AssentDataSource|TransactionOptions)\\b.*")
              ? "api" : "values";
      default -> type.getPackageName().replace("assent.internal.", "");
    };
  }

  @Test
  void dependenciesGoOneWay() {
    Architectures.LayeredArchitecture rule = Architectures.layeredArchitecture()
        .consideringOnlyDependenciesInLayers().ensureAllClassesAreContainedInArchitecture();
    for (String layer : LAYERS) {
      rule = rule.layer(layer)
          .definedBy(DescribedPredicate.describe(layer, type -> layerOf(type).equals(layer)));
    }
    for (int i = 0; i < LAYERS.size(); i++) {
      rule = rule.whereLayer(LAYERS.get(i))
          .mayOnlyAccessLayers(LAYERS.subList(i, LAYERS.size()).toArray(String[]::new));
    }
    rule.check(CLASSES);
  }

  /** A nested class counts as part of its top-level class. */
  @Test
  void transactionLayerHasNoCycle() {
    SlicesRuleDefinition.slices().assignedFrom(new SliceAssignment() {
      @Override
      public SliceIdentifier getIdentifierOf(JavaClass type) {
        return layerOf(type).equals("transaction")
            ? SliceIdentifier.of(type.getName().split("\\$")[0]) : SliceIdentifier.ignore();
      }

      @Override
      public String getDescription() {
        return "the top-level classes of the transaction layer";
      }
    }).should().beFreeOfCycles().check(CLASSES);
  }

  @Test
  void onlyOneClassLoadsTheTypesOfDrivers() {
    ArchRuleDefinition.noClasses().that().doNotHaveSimpleName("DriverConnection").should()
        .callMethodWhere(DescribedPredicate.describe("it finds or opens members by name",
            call -> call.getTargetOwner().getPackageName().startsWith("java.lang") && call.getName()
                .matches("forName|get(Declared)?(Method|Field)|(s|tryS)etAccessible")))
        .check(CLASSES);
  }
}
