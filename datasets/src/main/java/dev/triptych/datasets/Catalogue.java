package dev.triptych.datasets;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.triptych.core.InvalidInputException;
import dev.triptych.core.OptionName;
import dev.triptych.core.Suggestion;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The described data sets, from a resource. Immutable and thread-safe. */
public record Catalogue(List<Dataset> datasets) {
  private static final String RESOURCE = "catalogue.json";

  /**
   * A described data set; the data itself is fetched, never shipped. One whose licence is not clear
   * has no files: it is described so that users can get it themselves.
   *
   * @param name on the command line
   * @param title what it is, in one line
   * @param task what is to be predicted
   * @param features d; 0 for ratings
   * @param classes number of labels; null for real labels and ratings
   * @param scale what the values are multiplied by for the optima to hold, such as {@code 1/255};
   *     null for nothing
   * @param source page that describes it
   * @param licence under which its owners give it
   * @param citation whom to cite
   * @param rows examples for training, where there are no files to say so; else null
   * @param files one per split
   * @param optima known optimal values of training objectives
   */
  public record Dataset(
      String name,
      String title,
      Task task,
      int features,
      @Nullable Integer classes,
      @Nullable String scale,
      String source,
      String licence,
      String citation,
      @Nullable Long rows,
      List<DataFile> files,
      List<Optimum> optima) {
    private static final double SAME_LAMBDA = 1e-9;

    public Dataset {
      files = List.copyOf(files);
      optima = List.copyOf(optima);
    }

    /** What is to be predicted. */
    public enum Task implements OptionName {
      BINARY,
      MULTICLASS,
      REGRESSION,
      RECOMMENDATION
    }

    /** Examples of all its files, or as described. */
    public long numRows() {
      return rows != null ? rows : files.stream().mapToLong(DataFile::rows).sum();
    }

    /** The file of a split ({@code train}, {@code test}, {@code all}), if there is one. */
    public Optional<DataFile> file(String split) {
      return files.stream().filter(file -> file.split().equals(split)).findFirst();
    }

    /** The known optimum of a problem on the training split, if there is one. */
    public Optional<Optimum> optimum(String loss, double lambda, Optimum.Intercept intercept) {
      return optima.stream()
          .filter(
              o ->
                  o.loss().equals(loss)
                      && o.intercept() == intercept
                      && Math.abs(o.lambda() - lambda) <= SAME_LAMBDA * lambda)
          .findFirst();
    }
  }

  /**
   * One file of a data set, as mirrors keep it.
   *
   * @param split train, test or all
   * @param path in a mirror, such as {@code a9a/a9a.train.libsvm.gz}
   * @param rows examples in it
   * @param bytes its size
   * @param sha256 its checksum, in hexadecimal
   * @param original the same examples as their publisher keeps them; null where no checksum is
   *     known
   */
  public record DataFile(
      String split,
      String path,
      long rows,
      long bytes,
      String sha256,
      @Nullable Original original) {

    /**
     * The publisher's file.
     *
     * @param url where
     * @param bytes its size
     * @param sha256 its checksum
     * @param labelMap its labels to the labels that the problem takes; empty when they are the same
     */
    public record Original(String url, long bytes, String sha256, Map<Double, Double> labelMap) {
      public Original {
        labelMap = Map.copyOf(labelMap);
      }

      /** Last part of the address. */
      String fileName() {
        return url.substring(url.lastIndexOf('/') + 1);
      }
    }

    /** Last part of the path. */
    String fileName() {
      return path.substring(path.lastIndexOf('/') + 1);
    }
  }

  /**
   * Optimal value of a training objective, mean loss + (λ/2)‖w‖².
   *
   * @param loss name on the command line
   * @param lambda λ
   * @param intercept how the model has one
   * @param objective F(w*) up to {@code gapBound}
   * @param gapBound proven bound of objective − F(w*); null where it is an estimate
   * @param testAccuracy of w* on the test split, in [0, 1]; null where there is none
   */
  public record Optimum(
      String loss,
      double lambda,
      Intercept intercept,
      double objective,
      @Nullable Double gapBound,
      @Nullable Double testAccuracy) {

    /** How the model has an intercept. */
    public enum Intercept implements OptionName {
      /** None. */
      NONE,
      /** Not part of the penalty. */
      UNPENALISED,
      /** The weight of a constant feature 1, penalized as any other. */
      PENALISED
    }
  }

  /** Reads the catalogue that comes with Triptych. */
  public static Catalogue load() {
    try (InputStream in = Catalogue.class.getResourceAsStream(RESOURCE)) {
      return new Catalogue(
          new ObjectMapper()
              .readValue(
                  Objects.requireNonNull(in, RESOURCE), new TypeReference<List<Dataset>>() {}));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public Optional<Dataset> find(String name) {
    return datasets.stream().filter(dataset -> dataset.name().equals(name)).findFirst();
  }

  /**
   * @throws InvalidInputException with the nearest name if there is no such data set
   */
  public Dataset named(String name) {
    return find(name)
        .orElseThrow(
            () -> {
              List<String> names = datasets.stream().map(Dataset::name).toList();
              return new InvalidInputException(
                  "unknown dataset \"%s\"%s (known: %s)"
                      .formatted(name, Suggestion.of(name, names), String.join(", ", names)));
            });
  }
}
