package dev.triptych.notebooks;

import java.util.function.Consumer;
import org.apache.zeppelin.interpreter.InterpreterResultMessage;

/**
 * A statement in a note's prose, and the check of it against a paragraph's result.
 *
 * @param words verbatim, so that the prose cannot change without the check
 * @param title of the paragraph whose last result is the evidence
 */
record Finding(String words, String title, Consumer<InterpreterResultMessage> assertion) {
  static Finding inTable(String words, String title, Consumer<Table> assertion) {
    return new Finding(words, title, result -> assertion.accept(Table.of(result)));
  }

  static Finding inText(String words, String title, Consumer<String> assertion) {
    return new Finding(words, title, result -> assertion.accept(result.getData()));
  }

  /**
   * @throws BrokenNoteException if the note lacks the words, or its result contradicts them
   */
  void check(Note note) {
    if (note.paragraphs().stream()
        .noneMatch(each -> each.magic().equals("md") && each.code().contains(words))) {
      throw new BrokenNoteException(note.name(), "its prose does not say \"" + words + "\"");
    }
    Paragraph evidence =
        note.paragraphs().stream()
            .filter(each -> each.title().equals(title) && !each.results().isEmpty())
            .findFirst()
            .orElseThrow(() -> new BrokenNoteException(note.name(), "no result under " + title));
    try {
      assertion.accept(evidence.results().get(evidence.results().size() - 1));
    } catch (AssertionError | NumberFormatException e) {
      throw new BrokenNoteException(
          evidence.where(), "contradicts \"" + words + "\": " + e.getMessage(), e);
    }
  }
}
