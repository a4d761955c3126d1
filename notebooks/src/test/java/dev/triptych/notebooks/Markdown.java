package dev.triptych.notebooks;

import org.commonmark.parser.Parser;
import org.commonmark.renderer.html.HtmlRenderer;

/** Renders a {@code %md} paragraph: CommonMark, in the element that Zeppelin's styles expect. */
final class Markdown {
  private Markdown() {}

  static String html(String text) {
    String body = HtmlRenderer.builder().build().render(Parser.builder().build().parse(text));
    return "<div class=\"markdown-body\">\n" + body + "\n</div>";
  }
}
