package dev.triptych.cli;

import jakarta.servlet.http.HttpServletRequest;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.spark.ui.SparkUI;
import org.apache.spark.ui.SparkUITab;
import org.apache.spark.ui.UIUtils;
import org.apache.spark.ui.WebUIPage;
import scala.Function0;
import scala.Option;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;
import scala.xml.Node;
import scala.xml.Unparsed;

/**
 * The tab "Training" of Spark's web interface, with the runs of this process. Spark has no public
 * interface for tabs: these classes are private to its packages in Scala, and public to the JVM.
 */
final class TrainingTab extends SparkUITab {
  private static final String PREFIX = "training";

  /**
   * @param runs to show; may grow
   */
  private TrainingTab(SparkUI ui, List<LiveRun> runs) {
    super(ui, PREFIX);
    attachPage(
        new WebUIPage("") {
          @Override
          public Seq<Node> render(HttpServletRequest request) {
            return page(request, html(runs));
          }
        });
  }

  /** Adds the tab; returns its address. */
  static String attach(SparkUI ui, List<LiveRun> runs) {
    ui.attachTab(new TrainingTab(ui, runs));
    return ui.webUrl() + "/" + PREFIX + "/";
  }

  private static String html(List<LiveRun> runs) {
    return "<p>The objective is evaluated during a run with --target, otherwise afterwards."
        + " Training time excludes evaluation. Reload the page to update it.</p>"
        + (runs.isEmpty() ? "<p>No run has begun.</p>" : "")
        + runs.stream().map(LiveRun::html).collect(Collectors.joining());
  }

  /** Calls {@code UIUtils.headerSparkPage}, which has one more flag from Spark 4.2 on. */
  @SuppressWarnings("unchecked")
  private Seq<Node> page(HttpServletRequest request, String html) {
    List<Node> nodes = List.of(new Unparsed(html));
    Function0<Seq<Node>> content = () -> CollectionConverters.asScala(nodes).toSeq();
    Method header =
        Arrays.stream(UIUtils.class.getMethods())
            .filter(method -> method.getName().equals("headerSparkPage"))
            .findFirst()
            .orElseThrow();
    Object[] arguments = new Object[header.getParameterCount()];
    Arrays.fill(arguments, false);
    Object[] known = {request, "Training", content, this, Option.empty()};
    System.arraycopy(known, 0, arguments, 0, known.length);
    try {
      return (Seq<Node>) header.invoke(null, arguments);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("Spark's web interface refused the page", e);
    }
  }
}
