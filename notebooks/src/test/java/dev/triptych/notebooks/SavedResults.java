package dev.triptych.notebooks;

import com.fasterxml.jackson.core.util.DefaultIndenter;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.triptych.notebooks.NoteRunner.Shown;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.zeppelin.interpreter.InterpreterResultMessage;

/** The output of a run, stored in the note so that Zeppelin shows it on import. */
final class SavedResults {
  /** A report takes over a megabyte, so only this note stores one. */
  private static final String NOTE_WITH_REPORT = "Quick start";

  /** Paths only: the session is bound to the loopback address, so no host has a name. */
  private static final Pattern OF_A_MACHINE =
      Pattern.compile(
          "file:/|(?<![\\w.<])/(?:home|root|tmp|var|work|Users)/|"
              + Pattern.quote(Path.of("").toAbsolutePath().toString()));

  /** What Scala prints for a lazy value, a deprecated call, and output beyond 800 characters. */
  private static final Pattern INTERPRETER_NOISE =
      Pattern.compile("// unevaluated|warning: \\d+ deprecation|\\.\\.\\.$");

  private SavedResults() {}

  /**
   * Returns whether a paragraph is stored as finished. Settings are not: they were never applied.
   */
  static boolean keeps(Note note, Paragraph paragraph) {
    return !paragraph.magic().equals("spark.conf")
        && (!paragraph.claimsReport() || note.name().equals(NOTE_WITH_REPORT));
  }

  /** Copies a note, and replaces its results with those of a run. */
  static void write(Path source, List<Shown> shown, Path target) throws IOException {
    Note note = Note.read(source);
    ObjectMapper mapper = new ObjectMapper();
    JsonNode root = mapper.readTree(source.toFile());
    for (int i = 0; i < shown.size(); i++) {
      ObjectNode paragraph = (ObjectNode) root.get("paragraphs").get(i);
      boolean isKept = keeps(note, shown.get(i).paragraph());
      paragraph.put("status", isKept ? "FINISHED" : "READY").remove("results");
      if (isKept) {
        ArrayNode messages = paragraph.putObject("results").put("code", "SUCCESS").putArray("msg");
        for (InterpreterResultMessage message : shown.get(i).messages()) {
          messages.addObject().put("type", message.getType().name()).put("data", message.getData());
        }
      }
    }
    Files.writeString(target, mapper.writer(printer()).writeValueAsString(root) + "\n");
  }

  /**
   * @throws BrokenNoteException if a result is missing, is not what its paragraph promises, or
   *     names a path
   */
  static void check(Note note) throws IOException {
    for (Paragraph paragraph : note.paragraphs()) {
      if (!keeps(note, paragraph)) {
        continue;
      }
      Claims.check(new Shown(paragraph, paragraph.results()));
      List<String> texts =
          paragraph.results().stream().map(InterpreterResultMessage::getData).toList();
      if (paragraph.magic().equals("md")
          && !texts.equals(List.of(Markdown.html(paragraph.code())))) {
        throw new BrokenNoteException(paragraph.where(), "its saved HTML is not that of its text");
      }
      Matcher found = OF_A_MACHINE.matcher(String.join("\n", texts));
      if (found.find() || found.usePattern(INTERPRETER_NOISE).find(0)) {
        throw new BrokenNoteException(paragraph.where(), "its result contains " + found.group());
      }
    }
  }

  private static DefaultPrettyPrinter printer() {
    DefaultIndenter indenter = new DefaultIndenter("  ", "\n");
    return new DefaultPrettyPrinter(
            Separators.createDefaultInstance()
                .withObjectFieldValueSpacing(Separators.Spacing.AFTER)
                .withObjectEmptySeparator("")
                .withArrayEmptySeparator(""))
        .withObjectIndenter(indenter)
        .withArrayIndenter(indenter);
  }
}
