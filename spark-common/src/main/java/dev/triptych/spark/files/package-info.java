/** Hadoop's file systems: their configuration, permissions and URLs. */
@NullMarked
package dev.triptych.spark.files;

import org.jspecify.annotations.NullMarked;
