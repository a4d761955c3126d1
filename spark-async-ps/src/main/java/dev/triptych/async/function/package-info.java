/** The deprecated server functions, as adapters over those in {@code dev.triptych.async.api}. */
@NullMarked
package dev.triptych.async.function;

import org.jspecify.annotations.NullMarked;
