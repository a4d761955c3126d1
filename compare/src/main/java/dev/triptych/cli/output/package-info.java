/**
 * What the commands write: output folders on local or Hadoop file systems, saved models and
 * pipelines, and predictions. Start at {@link dev.triptych.cli.output.ResultFolder}. Internal API.
 */
@NullMarked
package dev.triptych.cli.output;

import org.jspecify.annotations.NullMarked;
