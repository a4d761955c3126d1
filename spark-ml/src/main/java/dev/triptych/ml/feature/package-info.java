/** Estimators of features, with the params and models of their MLlib namesakes. */
@NullMarked
package dev.triptych.ml.feature;

import org.jspecify.annotations.NullMarked;
