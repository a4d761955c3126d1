/**
 * Shows the progress of downloads, loading and training in the terminal and in Spark's web UI.
 * Start at {@link dev.triptych.cli.ConsoleProgress}. Internal API.
 */
@NullMarked
package dev.triptych.cli.progress;

import org.jspecify.annotations.NullMarked;
