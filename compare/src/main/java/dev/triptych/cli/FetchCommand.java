package dev.triptych.cli;

import dev.triptych.core.InvalidInputException;
import dev.triptych.datasets.Catalogue;
import dev.triptych.datasets.Catalogue.DataFile;
import dev.triptych.datasets.Catalogue.Dataset;
import dev.triptych.datasets.Fetch;
import java.io.PrintWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Brings data sets to this machine. */
@Command(
    name = "fetch",
    description = {
      "Download datasets and verify their checksums.",
      "Files are cached in TRIPTYCH_DATASETS_DIR (default: ~/.triptych/datasets)."
          + " Cached files are verified, not downloaded again."
    })
final class FetchCommand extends Subcommand {

  @Parameters(arity = "1..*", paramLabel = "NAME", description = "Names from datasets list.")
  List<String> names = List.of();

  @Option(
      names = "--mirror",
      paramLabel = "URL",
      description =
          "Mirror directory, or file: or http(s): URL (default: TRIPTYCH_DATASETS_MIRROR,"
              + " otherwise the publisher).")
  @Nullable String mirror;

  @Option(names = "--no-progress", description = "Suppress progress output.")
  boolean noProgress;

  @Override
  public Integer call() {
    Catalogue catalogue = Catalogue.load();
    List<Dataset> sets = names.stream().map(catalogue::named).toList();
    Fetch fetch = Fetch.fromEnvironment(System.getenv(), mirror);
    int status = ExitStatus.OK;
    for (Dataset dataset : sets) {
      // A set without files is asked for too: the answer says why it has none.
      List<String> splits =
          dataset.files().isEmpty()
              ? List.of("train")
              : dataset.files().stream().map(DataFile::split).toList();
      for (String split : splits) {
        PrintWriter err = err();
        try {
          Fetch.Fetched fetched =
              noProgress
                  ? fetch.fetch(dataset, split)
                  : ConsoleProgress.fetch(fetch, dataset, split, err);
          out().println(fetched.path() + (fetched.downloaded() ? "" : " (cached)"));
        } catch (InvalidInputException e) {
          // The other files may be had; the status tells that one was not.
          err.println("triptych: " + e.getMessage());
          status = ExitStatus.BAD_INPUT;
        }
      }
    }
    return status;
  }
}
