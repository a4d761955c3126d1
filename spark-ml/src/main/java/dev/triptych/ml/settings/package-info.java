/**
 * What a user can ask of a training. {@link dev.triptych.ml.settings.Keys} declares each setting
 * once; options, params, their help and the reference pages derive from it. Every front end builds
 * a {@link dev.triptych.ml.settings.Settings} value, and nothing below knows which one did.
 */
@NullMarked
package dev.triptych.ml.settings;

import org.jspecify.annotations.NullMarked;
