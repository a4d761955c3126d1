/** Inner loops over arrays, with vector instructions where the JVM offers them. Internal. */
@NullMarked
package dev.triptych.core.kernel;

import org.jspecify.annotations.NullMarked;
