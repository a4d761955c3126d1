/** Writes rows to part files in parallel and publishes them by renaming. Internal API. */
@NullMarked
package dev.triptych.spark.write;

import org.jspecify.annotations.NullMarked;
