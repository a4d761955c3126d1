package dev.triptych.cli;

import static dev.triptych.core.plan.Choice.text;

import dev.triptych.datasets.Catalogue;
import dev.triptych.datasets.Catalogue.DataFile;
import dev.triptych.datasets.Catalogue.Dataset;
import dev.triptych.datasets.Catalogue.Optimum;
import dev.triptych.datasets.SyntheticSpec;
import java.io.PrintWriter;
import java.util.Arrays;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The catalogue of data sets, and generated ones. */
@Command(
    name = "datasets",
    description = "List, describe, fetch and generate datasets.",
    subcommands = {FetchCommand.class, GenerateCommand.class})
final class DatasetsCommand extends Subcommand {
  @Command(mixinStandardHelpOptions = true, description = "List the datasets in the catalog.")
  void list() {
    for (Dataset dataset : Catalogue.load().datasets()) {
      out()
          .printf(
              Locale.ROOT,
              "%-16s %-14s %,10d rows %,9d features  %s (%s)%n",
              dataset.name(),
              dataset.task().optionName(),
              dataset.numRows(),
              dataset.features(),
              dataset.title(),
              dataset.licence());
    }
    for (SyntheticSpec.Kind kind : SyntheticSpec.Kind.values()) {
      out().println(SyntheticSpec.PREFIX + kind.optionName() + "  " + kind.description());
    }
  }

  /** All that is known of one set, or of one kind of generated sets. */
  @Command(
      mixinStandardHelpOptions = true,
      description =
          "Show a dataset's source, task, license, citation, files, checksums and known optima.")
  void describe(
      @Parameters(
              paramLabel = "NAME|synthetic:SPEC",
              description = "A name from datasets list, or a generator spec.")
          String name) {
    boolean isKind =
        Arrays.stream(SyntheticSpec.Kind.values()).anyMatch(kind -> kind.optionName().equals(name));
    if (isKind || name.startsWith(SyntheticSpec.PREFIX)) {
      describe(SyntheticSpec.parse(name), out());
    } else {
      describe(Catalogue.load().named(name), out());
    }
  }

  private static void describe(SyntheticSpec synthetic, PrintWriter out) {
    out.printf(
        """
        %s%s: generated data
        about     %s
        spec      %s
        rows      %d for training and the next %d for testing; a row depends on its number and the seed only
        """,
        SyntheticSpec.PREFIX,
        synthetic.kind().optionName(),
        synthetic.kind().description(),
        synthetic.text(),
        synthetic.rows(),
        synthetic.testRows());
  }

  private static void describe(Dataset dataset, PrintWriter out) {
    String scale = dataset.scale();
    out.printf(
        Locale.ROOT,
        """
        %s: %s
        task      %s, %,d rows, %,d features%s
        %ssource    %s
        license   %s
        cite      %s
        """,
        dataset.name(),
        dataset.title(),
        dataset.task().optionName(),
        dataset.numRows(),
        dataset.features(),
        dataset.classes() == null ? "" : ", " + dataset.classes() + " classes",
        scale == null ? "" : "scale     values times " + scale + ", unless --scale is set\n",
        dataset.source(),
        dataset.licence(),
        dataset.citation());
    if (dataset.files().isEmpty()) {
      out.println("file      none: get it from the source and give its path to --data");
    }
    dataset.files().forEach(file -> describe(file, out));
    dataset.optima().forEach(optimum -> describe(optimum, out));
  }

  private static void describe(DataFile file, PrintWriter out) {
    String content = "%,d bytes, sha256 %s%n";
    out.printf(Locale.ROOT, "file      %s: %s, %,d rows, ", file.path(), file.split(), file.rows());
    out.printf(Locale.ROOT, content, file.bytes(), file.sha256());
    DataFile.Original original = file.original();
    if (original == null) {
      out.println("          from a mirror only");
    } else {
      out.printf("          published as %s: ", original.url());
      out.printf(Locale.ROOT, content, original.bytes(), original.sha256());
    }
  }

  private static void describe(Optimum optimum, PrintWriter out) {
    Double accuracy = optimum.testAccuracy();
    out.printf(
        "optimum   %s, lambda %s, intercept %s: %s%s%n",
        optimum.loss(),
        optimum.lambda(),
        optimum.intercept().optionName(),
        optimum.objective(),
        accuracy == null ? "" : text(", test accuracy %.4f", accuracy));
  }
}
