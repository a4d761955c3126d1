/** The deprecated location of the straggler settings, kept for source compatibility. */
@NullMarked
package dev.triptych.core.straggler;

import org.jspecify.annotations.NullMarked;
