package dev.triptych.cli;

import dev.triptych.experiment.LoadedProblem;
import dev.triptych.spark.read.InputNotes;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** What all commands have: help, and where they write. They return an {@link ExitStatus}. */
@Command(mixinStandardHelpOptions = true, sortOptions = false, abbreviateSynopsis = true)
abstract class Subcommand implements Callable<Integer> {
  @Spec CommandSpec spec;

  /** Unless a command does something itself, one of its own commands must be named. */
  @Override
  public Integer call() throws Exception {
    String commands = String.join(", ", spec.subcommands().keySet());
    throw new ParameterException(
        spec.commandLine(), "Missing command; expected one of " + commands);
  }

  /** Prints the help and returns the exit status. */
  final int printUsage() {
    spec.commandLine().usage(out());
    return ExitStatus.OK;
  }

  /** For results. */
  final PrintWriter out() {
    return spec.commandLine().getOut();
  }

  /** For progress and complaints. */
  final PrintWriter err() {
    return spec.commandLine().getErr();
  }

  /** Prints the problem, and the notes on its input. */
  final void print(LoadedProblem loaded) {
    out().println(loaded.inWords());
    print(loaded.notes());
  }

  /** Prints how the input was understood, and the warnings about it. */
  final void print(InputNotes notes) {
    notes.lines().forEach(out()::println);
    notes.warnings().forEach(warning -> Triptych.complain(err(), "warning: " + warning));
  }
}
