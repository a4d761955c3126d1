package dev.triptych.layering;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.InstanceofCheck;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Standardizable;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.plan.RowKind;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A model's rules belong to its {@link ModelFamily}. */
@Tag("slow")
class FamiliesTest {
  private static final String FAMILIES = "dev.triptych.core.family..";
  private static final List<String> SHARED =
      List.of(
          "dev.triptych.core.plan",
          "dev.triptych.core.metrics",
          "dev.triptych.core.optimizer",
          "dev.triptych.core.training",
          "dev.triptych.ml.training",
          "dev.triptych.experiment");

  @Test
  void sharedRulesTestNoModelsClass() {
    assertThat(
            ProjectClasses.MAIN.stream()
                .filter(
                    type ->
                        SHARED.contains(type.getPackageName())
                            && !type.isAssignableTo(ModelFamily.class))
                .flatMap(type -> type.getInstanceofChecks().stream())
                .filter(
                    check ->
                        Stream.of(Model.class, ModelFamily.class, RowKind.class)
                            .anyMatch(check.getRawType()::isAssignableTo))
                .map(InstanceofCheck::getOwner))
        .isEmpty();
    noClasses()
        .that()
        .resideInAnyPackage(SHARED.toArray(String[]::new))
        .should()
        .callMethod(Standardizable.class, "isAffine")
        .check(ProjectClasses.MAIN);
  }

  /** A trait of one family would be a test of its class. */
  @Test
  void sharedRulesAskTheFamilyInsteadOfRecognizingIt() {
    assertThat(ModelFamily.Trait.values())
        .extracting(Enum::name)
        .containsExactly("CONVEX", "LINEAR", "CROSS_ENTROPY", "OVERFITS");
    noClasses()
        .that()
        .doNotBelongToAnyOf(ModelFamily.class, RowKind.class)
        .should()
        .accessField(RowKind.class, "VECTORS")
        .check(ProjectClasses.MAIN);
  }

  @Test
  void onlyItsLoadersAndEstimatorsKnowAFamilysPackage() {
    noClasses()
        .that()
        .resideInAnyPackage(
            "dev.triptych.core..",
            "dev.triptych.ml.training..",
            "dev.triptych.async..",
            "dev.triptych.gossip..")
        .and()
        .resideOutsideOfPackages(FAMILIES, "dev.triptych.core.incremental")
        .should()
        .dependOnClassesThat()
        .resideInAPackage(FAMILIES)
        .check(ProjectClasses.MAIN);
  }

  @Test
  void whatTheEstimatorsShareKnowsNoneOfThem() {
    noClasses()
        .that()
        .resideInAnyPackage(
            "dev.triptych.ml", "dev.triptych.ml.training", "dev.triptych.ml.history")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "dev.triptych.ml.classification",
            "dev.triptych.ml.feature",
            "dev.triptych.ml.regression",
            "dev.triptych.ml.recommendation")
        .check(ProjectClasses.MAIN);
  }
}
