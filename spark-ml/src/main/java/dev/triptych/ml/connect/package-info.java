/** Lets a Spark Connect server fit MLlib's estimators with Triptych. */
@NullMarked
package dev.triptych.ml.connect;

import org.jspecify.annotations.NullMarked;
